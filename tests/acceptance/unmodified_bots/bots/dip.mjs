// The strategy of dip.py, with a timer and Binance's URL.

import { createHmac } from 'node:crypto';

const API = 'https://api.binance.com/api/v3';

setInterval(async () => {
  const [[, opened, , , closed]] = await (await fetch(`${API}/klines?symbol=BTCUSDT&interval=1m&limit=2`)).json();
  const terms = Number(closed) < Number(opened) ? 'MARKET' : `LIMIT&timeInForce=GTC&price=${(closed - 15).toFixed(2)}`;
  const query = `symbol=BTCUSDT&side=BUY&quantity=0.001&type=${terms}&timestamp=${Date.now()}`;
  const signature = createHmac('sha256', process.env.SECRET_A).update(query).digest('hex');
  const request = { method: 'POST', headers: { 'X-MBX-APIKEY': process.env.KEY_A } };
  await (await fetch(`${API}/order?${query}&signature=${signature}`, request)).json();
}, 60_000);

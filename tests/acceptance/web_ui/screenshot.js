// Takes the screenshot of the web UI that README.md shows. test_screenshot.py runs it.
//
//     node screenshot.js BINARY FILE [PORT]
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { chromium } from 'playwright-core';
import { Exchange } from './exchange.js';

/** How long the market runs first, so that the list of trades is full. */
const TRADING_MS = 10_000;
const ORDER = { symbol: 'STK001', quantity: '50' };

const [binary, file, port = '0'] = process.argv.slice(2);
const scratch = fs.mkdtempSync(path.join(os.tmpdir(), 'outcry-screenshot-'));
const exchange = new Exchange(binary, scratch, 'one', ['--stocks']);
exchange.listen = `127.0.0.1:${port}`;
const browser = await chromium.launch({
  executablePath: (process.env.PATH ?? '')
    .split(':')
    .map((it) => path.join(it, 'chromium'))
    .find((it) => fs.existsSync(it)),
  args: ['--disable-gpu', '--disable-lcd-text'],
});

try {
  await exchange.start();
  const page = await browser.newPage({ viewport: { width: 1440, height: 780 }, colorScheme: 'dark' });
  await page.goto(exchange.link);
  await page.waitForTimeout(TRADING_MS);
  const { bidPrice } = await (
    await fetch(exchange.origin + '/api/v3/ticker/bookTicker?symbol=STK001')
  ).json();
  const below = (share) => (bidPrice * (1 - share)).toFixed(2);
  const limit = { ...ORDER, side: 'BUY', type: 'LIMIT', timeInForce: 'GTC' };
  // A bot's orders: one is rejected, one is a stop, and one rests but gets a timeout as its response.
  await exchange.send('A', 'order', { ...limit, price: below(0.001) + '5' });
  await exchange.send('A', 'order', { ...ORDER, side: 'SELL', type: 'STOP_LOSS', stopPrice: below(0.002) });
  const timeout = { on: 'order.place', account: 'demo-a', do: 'fail', as: 'timeout', executed: true };
  await exchange.admin('PUT', 'faults/timeout', timeout);
  await exchange.send('A', 'order', { ...limit, price: below(0.001) });
  // A test order that is filled.
  await page.check('[value=MARKET]');
  await page.click('#go');
  await page.check('[value=LIMIT]');
  // Within a minute, a stock moves only by a tick.
  await page.getByText('15m', { exact: true }).click();
  await page.waitForTimeout(2000);
  await page.screenshot({ path: file });
} finally {
  await browser.close();
  await exchange.stop();
  fs.rmSync(scratch, { recursive: true });
}

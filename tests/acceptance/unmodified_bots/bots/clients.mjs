// Trades with a client library at its default URLs. Usage: clients.mjs PACKAGE

const { KEY_A, SECRET_A } = process.env;
const symbol = 'LTCUSDT';
const terms = { symbol, side: 'BUY', type: 'LIMIT', timeInForce: 'GTC', quantity: 1, price: 90 };

const clients = {
  async ccxt({ pro }) {
    const client = new pro.binance({ apiKey: KEY_A, secret: SECRET_A });
    await client.watchOrderBook('BTC/USDT');
    await client.watchTrades('BTC/USDT:USDT');
    const order = await client.createOrderWs('LTC/USDT', 'limit', 'buy', 1, 90);
    return client.cancelOrder(order.id, 'LTC/USDT');
  },
  async '@binance/spot'({ Spot }) {
    const keys = { apiKey: KEY_A, apiSecret: SECRET_A };
    const spot = new Spot({ configurationRestAPI: keys, configurationWebsocketAPI: keys });
    const { orderId } = (await (await spot.websocketAPI.connect()).orderPlace(terms)).data;
    return (await spot.restAPI.deleteOrder({ symbol, orderId })).data();
  },
  async binance({ MainClient, WebsocketClient }) {
    const [client, streams] = [new MainClient({ api_key: KEY_A, api_secret: SECRET_A }), new WebsocketClient()];
    await new Promise((resolve) => streams.on('message', resolve).subscribeSpotTrades('BTCUSDT'));
    return client.cancelOrder({ symbol, orderId: (await client.submitNewOrder(terms)).orderId });
  },
  async 'binance-api-node'(library) {
    const client = library.default.default({ apiKey: KEY_A, apiSecret: SECRET_A });
    await new Promise((resolve) => client.ws.trades('BTCUSDT', resolve));
    return client.cancelOrder({ symbol, orderId: (await client.order(terms)).orderId });
  },
  async 'node-binance-api'({ default: Binance }) {
    const client = new Binance({ APIKEY: KEY_A, APISECRET: SECRET_A });
    await new Promise((resolve) => client.futuresBookTickerStream('BTCUSDT', resolve));
    return client.cancel(symbol, (await client.buy(symbol, 1, 90)).orderId);
  },
};

const name = process.argv[2];
console.log((await clients[name](await import(name))).status);
process.exit();

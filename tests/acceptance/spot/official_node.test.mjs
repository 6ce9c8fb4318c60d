// Binance's official JavaScript SDK: REST, market streams, the user data stream and the WebSocket API.
// test_official_node.py runs this file, with the variables of demo.env and the table of rejections.py.

import assert from 'node:assert/strict';
import { after, before, beforeEach, describe, test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { Spot } from '@binance/spot';

const { BASE_HTTP, BASE_WS, KEY_A, SECRET_A, KEY_B, SECRET_B, REF_PRICE, REJECTIONS, SYMBOL: symbol } = process.env;
// Without an address, the SDK would connect to Binance.
for (const url of [BASE_HTTP, BASE_WS]) assert.equal(new URL(url).hostname, '127.0.0.1');

const TIMEOUT_MS = 120_000;
const POLL_MS = 20;
// Amounts are exact: integers in units of 10^-8.
const ONE = 10n ** 8n;
const TICK_SIZE = exact('0.01');
const QUANTITY = exact('0.2');

const seller = client(KEY_A, SECRET_A).restAPI;
const buyer = client(KEY_B, SECRET_B).restAPI;
let price = exact(REF_PRICE);

function client(apiKey, apiSecret) {
  return new Spot({
    configurationRestAPI: { apiKey, apiSecret, basePath: BASE_HTTP, timeout: TIMEOUT_MS, retries: 0 },
    configurationWebsocketAPI: { apiKey, apiSecret, wsURL: `${BASE_WS}/ws-api/v3`, timeout: TIMEOUT_MS },
    configurationWebsocketStreams: { wsURL: BASE_WS },
  });
}

function exact(decimal) {
  assert.match(decimal, /^\d+(\.\d{1,8})?$/);
  const [whole, fraction = ''] = decimal.split('.');
  return BigInt(whole + fraction.padEnd(8, '0'));
}

const text = (amount) => `${amount / ONE}.${String(amount % ONE).padStart(8, '0')}`;
const multiply = (left, right) => (left * right) / ONE;
const data = async (request) => (await request).data();
const orderIds = (orders) => orders.map((order) => order.orderId);
const place = (account, side, quantity, limit) => data(account.newOrder(limitOrder(side, quantity, limit)));

function limitOrder(side, quantity, limit) {
  return { symbol, side, type: 'LIMIT', timeInForce: 'GTC', quantity: text(quantity), price: text(limit) };
}

async function balances(account) {
  const rows = (await data(account.getAccount())).balances;
  return Object.fromEntries(rows.map((row) => [row.asset, { free: exact(row.free), locked: exact(row.locked) }]));
}

function plus(balance, free, locked = 0n) {
  return { free: balance.free + free, locked: balance.locked + locked };
}

/** Returns the first truthy result of `condition`. */
async function until(condition, what) {
  const deadline = Date.now() + TIMEOUT_MS;
  for (;;) {
    const result = condition();
    if (result) return result;
    assert.ok(Date.now() < deadline, `timed out waiting for: ${what}`);
    await setTimeout(POLL_MS);
  }
}

/** Empties the book and takes a new price, so that the events of earlier tests cannot satisfy an assertion. */
async function resetMarket() {
  for (const account of [seller, buyer]) {
    for (const { orderId } of await data(account.getOpenOrders({ symbol }))) {
      await account.deleteOrder({ symbol, orderId });
    }
  }
  price += 5n * TICK_SIZE;
}

describe('REST', () => {
  beforeEach(resetMarket);

  async function trade() {
    const sell = await place(seller, 'SELL', 5n * QUANTITY, price);
    const buy = await place(buyer, 'BUY', 2n * QUANTITY, price + 5n * TICK_SIZE);
    return { sell, buy, cost: multiply(2n * QUANTITY, price) };
  }

  test('the server answers a ping, and its time is now', async () => {
    assert.deepEqual(await data(seller.ping()), {});
    const start = Date.now();
    const { serverTime } = await data(seller.time());
    assert.ok(start - 2000 < serverTime && serverTime < Date.now() + 2000, `the server time is ${serverTime}`);
  });

  test('exchangeInfo lists the selected symbol', async () => {
    for (const selection of [{ symbol }, { symbols: [symbol] }]) {
      const { symbols } = await data(seller.exchangeInfo(selection));
      assert.deepEqual(symbols.map((it) => [it.symbol, it.baseAsset, it.quoteAsset]), [[symbol, 'LTC', 'USDT']]);
    }
  });

  test('a limit order rests and locks its quantity', async () => {
    const initial = await balances(seller);
    const order = await place(seller, 'SELL', 5n * QUANTITY, price);
    assert.deepEqual([order.status, order.type, order.side, order.fills], ['NEW', 'LIMIT', 'SELL', []]);
    assert.deepEqual((await balances(seller)).LTC, plus(initial.LTC, -5n * QUANTITY, 5n * QUANTITY));
    const { asks } = await data(buyer.depth({ symbol }));
    assert.deepEqual(asks[0].map(exact), [price, 5n * QUANTITY]);
    const ticker = await data(buyer.tickerBookTicker({ symbol }));
    assert.deepEqual([exact(ticker.askPrice), exact(ticker.askQty)], [price, 5n * QUANTITY]);
  });

  test("a taker pays the maker's price", async () => {
    const { buy, cost } = await trade();
    assert.deepEqual([buy.status, buy.fills.length], ['FILLED', 1]);
    assert.deepEqual([exact(buy.executedQty), exact(buy.cummulativeQuoteQty)], [2n * QUANTITY, cost]);
    const [fill] = buy.fills;
    assert.deepEqual([exact(fill.price), exact(fill.qty), fill.commissionAsset], [price, 2n * QUANTITY, 'LTC']);
    const { commissionRates } = await data(buyer.getAccount());
    assert.equal(exact(fill.commission), multiply(2n * QUANTITY, exact(commissionRates.taker)));
  });

  test('both accounts see their trade', async () => {
    const { sell, buy, cost } = await trade();
    const { tradeId } = buy.fills[0];
    const bought = (await data(buyer.myTrades({ symbol }))).filter((it) => it.orderId === buy.orderId);
    assert.deepEqual(bought.map((it) => [it.id, it.isBuyer, it.isMaker]), [[tradeId, true, false]]);
    const sold = await data(seller.myTrades({ symbol, orderId: sell.orderId }));
    assert.deepEqual(sold.map((it) => [it.id, it.isBuyer, it.isMaker]), [[tradeId, false, true]]);
    const { commissionRates } = await data(seller.getAccount());
    assert.equal(sold[0].commissionAsset, 'USDT');
    assert.equal(exact(sold[0].commission), multiply(cost, exact(commissionRates.maker)));
  });

  test('a trade settles exactly', async () => {
    const [sellerBefore, buyerBefore] = [await balances(seller), await balances(buyer)];
    const { sell, buy, cost } = await trade();
    const [sold] = await data(seller.myTrades({ symbol, orderId: sell.orderId }));
    const [sellerAfter, buyerAfter] = [await balances(seller), await balances(buyer)];
    assert.deepEqual(buyerAfter.LTC, plus(buyerBefore.LTC, 2n * QUANTITY - exact(buy.fills[0].commission)));
    assert.deepEqual(buyerAfter.USDT, plus(buyerBefore.USDT, -cost));
    assert.deepEqual(sellerAfter.LTC, plus(sellerBefore.LTC, -5n * QUANTITY, 3n * QUANTITY));
    assert.deepEqual(sellerAfter.USDT, plus(sellerBefore.USDT, cost - exact(sold.commission)));
  });

  test('market data shows a trade', async () => {
    const { buy } = await trade();
    const [last] = await data(buyer.getTrades({ symbol, limit: 1 }));
    assert.deepEqual([last.id, last.isBuyerMaker], [buy.fills[0].tradeId, false]);
    assert.deepEqual([exact(last.price), exact(last.qty)], [price, 2n * QUANTITY]);
    const [aggregate] = await data(buyer.aggTrades({ symbol, limit: 1 }));
    assert.deepEqual([exact(aggregate.p), exact(aggregate.q), aggregate.m], [price, 2n * QUANTITY, false]);
    const kline = (await data(buyer.klines({ symbol, interval: '1m' }))).at(-1);
    assert.deepEqual([kline.length, exact(kline[4])], [12, price]);
    assert.equal(exact((await data(buyer.tickerPrice({ symbol }))).price), price);
    assert.equal(exact((await data(buyer.ticker24hr({ symbol }))).lastPrice), price);
    assert.ok((await data(buyer.tickerPrice())).some((it) => it.symbol === symbol));
    assert.equal((await data(buyer.avgPrice({ symbol }))).mins, 5);
  });

  test('queries find a partially filled order', async () => {
    const { sell } = await trade();
    const order = await data(seller.getOrder({ symbol, orderId: sell.orderId }));
    assert.deepEqual([order.status, order.isWorking], ['PARTIALLY_FILLED', true]);
    assert.equal(exact(order.executedQty), 2n * QUANTITY);
    assert.deepEqual(orderIds(await data(seller.getOpenOrders({ symbol }))), [order.orderId]);
    assert.ok(orderIds(await data(seller.allOrders({ symbol }))).includes(order.orderId));
  });

  test('test orders, commissions and rate limits are available', async () => {
    assert.deepEqual(await data(seller.orderTest(limitOrder('SELL', QUANTITY, price))), {});
    assert.deepEqual(await data(seller.getOpenOrders({ symbol })), []);
    assert.ok((await data(seller.accountCommission({ symbol }))).standardCommission);
    assert.ok((await data(seller.rateLimitOrder())).length > 0);
  });

  test('a cancel unlocks what limit and market orders have left', async () => {
    const initial = await balances(seller);
    const { sell } = await trade();
    const buy = await data(buyer.newOrder({ symbol, side: 'BUY', type: 'MARKET', quantity: text(QUANTITY) }));
    assert.deepEqual([buy.status, exact(buy.executedQty)], ['FILLED', QUANTITY]);
    const canceled = await data(seller.deleteOrder({ symbol, orderId: sell.orderId }));
    assert.deepEqual([canceled.status, canceled.origClientOrderId], ['CANCELED', sell.clientOrderId]);
    assert.equal(exact(canceled.executedQty), 3n * QUANTITY);
    assert.deepEqual((await balances(seller)).LTC, plus(initial.LTC, -3n * QUANTITY));
  });

  test('cancel all returns the open order', async () => {
    const { orderId } = await place(seller, 'SELL', QUANTITY, price);
    assert.deepEqual(orderIds(await data(seller.deleteOpenOrders({ symbol }))), [orderId]);
  });

  test('cancelReplace replaces the order', async () => {
    const { orderId } = await place(seller, 'SELL', QUANTITY, price);
    const cancel = { cancelReplaceMode: 'STOP_ON_FAILURE', cancelOrderId: orderId };
    const replacement = limitOrder('SELL', 2n * QUANTITY, price + TICK_SIZE);
    const result = await data(seller.orderCancelReplace({ ...cancel, ...replacement }));
    assert.deepEqual([result.cancelResult, result.newOrderResult], ['SUCCESS', 'SUCCESS']);
    const canceled = await data(seller.deleteOrder({ symbol, orderId: result.newOrderResponse.orderId }));
    assert.equal(canceled.status, 'CANCELED');
  });
});

// The SDK names an error after the HTTP status.
describe('REST rejects', () => {
  const methods = { order: 'newOrder', cancel: 'deleteOrder', query: 'getOrder', depth: 'depth', klines: 'klines' };

  for (const [name, { operation, parameters, code, message }] of Object.entries(JSON.parse(REJECTIONS))) {
    test(name, async () => {
      await assert.rejects(seller[methods[operation]](parameters), {
        name: 'BadRequestError',
        code,
        message: message.endsWith('*') ? new RegExp(`^${message.slice(0, -1)}`) : message,
      });
    });
  }

  test('a wrong signature', async () => {
    await assert.rejects(client(KEY_A, 'wrong').restAPI.getAccount(), {
      name: 'BadRequestError',
      code: -1022,
      message: 'Signature for this request is not valid.',
    });
  });

  test('an unknown key', async () => {
    await assert.rejects(client('Z'.repeat(64), SECRET_A).restAPI.getAccount(), {
      name: 'UnauthorizedError',
      code: -2015,
      message: 'Invalid API-key, IP, or permissions for action.',
    });
  });
});

describe('WebSockets', () => {
  // By the SDK's method that subscribes to the stream.
  const showsPrice = {
    trade: (event) => exact(event.p) === price && exact(event.q) === QUANTITY,
    aggTrade: (event) => exact(event.p) === price && exact(event.q) === QUANTITY,
    bookTicker: (event) => exact(event.a) === price,
    diffBookDepth: (event) => event.a.some((level) => exact(level[0]) === price) && event.U <= event.u,
    partialBookDepth: (event) => event.asks.length > 0 && exact(event.asks[0][0]) === price,
    kline: (event) => exact(event.k.c) === price,
    ticker: (event) => exact(event.c) === price,
    miniTicker: (event) => exact(event.c) === price,
  };
  const streamOptions = {
    diffBookDepth: { updateSpeed: '100ms' },
    partialBookDepth: { levels: '5', updateSpeed: '100ms' },
    kline: { interval: '1m' },
  };
  const events = {};
  const connections = [];
  let sellerSession;
  let buyerSession;

  before(async () => {
    sellerSession = await connect(client(KEY_A, SECRET_A).websocketAPI);
    buyerSession = await connect(client(KEY_B, SECRET_B).websocketAPI);
    // Two connections, because each may send only five messages per second.
    await subscribe(Object.keys(showsPrice).slice(0, 4));
    await subscribe(Object.keys(showsPrice).slice(4));
  });
  beforeEach(resetMarket);
  after(() => Promise.all(connections.map((connection) => connection.disconnect())));

  async function connect(api) {
    const connection = await api.connect();
    connections.push(connection);
    return connection;
  }

  function collect(emitter) {
    const messages = [];
    emitter.on('message', (message) => messages.push(message));
    return messages;
  }

  async function subscribe(names) {
    const connection = await connect(client(KEY_A, SECRET_A).websocketStreams);
    const messages = collect(connection);
    for (const name of names) {
      events[name] = collect(connection[name]({ symbol: symbol.toLowerCase(), ...streamOptions[name] }));
    }
    const responses = () => messages.filter((message) => JSON.parse(message).result === null);
    await until(() => responses().length === names.length, 'the responses to SUBSCRIBE');
  }

  async function trade() {
    const sell = await sellerSession.orderPlace(limitOrder('SELL', 3n * QUANTITY, price));
    const buy = await buyerSession.orderPlace(limitOrder('BUY', QUANTITY, price));
    return { sell: sell.data, buy: buy.data };
  }

  test('orders placed over the WebSocket API trade', async () => {
    const { sell, buy } = await trade();
    assert.equal(sell.status, 'NEW');
    assert.deepEqual([buy.status, exact(buy.executedQty), buy.fills.length], ['FILLED', QUANTITY, 1]);
  });

  for (const name of Object.keys(showsPrice)) {
    test(`the stream ${name} shows the price`, async () => {
      await trade();
      await until(() => events[name].some(showsPrice[name]), `an event of ${name} at ${text(price)}`);
    });
  }

  test('depth updates have no gaps and end at the update id of REST', async () => {
    const updates = events.diffBookDepth;
    for (let round = 0; round < 3; round++) {
      for (let ticks = 30n; ticks < 35n; ticks++) {
        const { orderId } = await place(seller, 'SELL', QUANTITY, price + ticks * TICK_SIZE);
        if (ticks % 2n) await seller.deleteOrder({ symbol, orderId });
      }
      const { lastUpdateId } = await data(buyer.depth({ symbol, limit: 1000 }));
      await until(() => updates.at(-1)?.u >= lastUpdateId, 'the last update');
      assert.equal(updates.at(-1).u, lastUpdateId);
    }
    assert.ok(updates.length >= 3);
    for (let index = 1; index < updates.length; index++) assert.equal(updates[index].U, updates[index - 1].u + 1);
  });

  test('the user data stream reports a fill and the new balances', async () => {
    const received = collect((await buyerSession.userDataStreamSubscribeSignature()).stream);
    const { buy } = await trade();
    const report = await until(() => received.find((it) => it.e === 'executionReport' && it.x === 'TRADE'), 'the fill');
    assert.deepEqual([report.X, report.i, report.N], ['FILLED', buy.orderId, 'LTC']);
    assert.deepEqual([exact(report.l), exact(report.L)], [QUANTITY, price]);
    const position = await until(() => received.find((it) => it.e === 'outboundAccountPosition'), 'the balances');
    const reported = Object.fromEntries(position.B.map((row) => [row.a, { free: exact(row.f), locked: exact(row.l) }]));
    const queried = await balances(buyer);
    assert.deepEqual([reported.LTC, reported.USDT], [queried.LTC, queried.USDT]);
  });

  test('an order can be queried and canceled', async () => {
    const { orderId } = (await trade()).sell;
    assert.equal((await sellerSession.orderStatus({ symbol, orderId })).data.status, 'PARTIALLY_FILLED');
    assert.deepEqual(orderIds((await sellerSession.openOrdersStatus({ symbol })).data), [orderId]);
    assert.equal((await sellerSession.orderCancel({ symbol, orderId })).data.status, 'CANCELED');
  });

  test('queries need no logon', async () => {
    assert.ok((await sellerSession.accountStatus({})).data.balances.length > 0);
    assert.ok((await sellerSession.myTrades({ symbol })).data.length > 0);
    assert.ok((await sellerSession.depth({ symbol })).data.lastUpdateId);
    assert.deepEqual((await sellerSession.ping()).data, {});
  });

  test('an unknown symbol is rejected', async () => {
    await assert.rejects(sellerSession.depth({ symbol: 'NOSUCHCOIN' }), { code: -1121, msg: 'Invalid symbol.' });
  });

  test('a subscription is listed until it is ended', async () => {
    const { response } = await sellerSession.userDataStreamSubscribeSignature();
    assert.equal(typeof response.data.subscriptionId, 'number');
    assert.equal((await sellerSession.sessionSubscriptions()).data.length, 1);
    await sellerSession.userDataStreamUnsubscribe();
    assert.equal((await sellerSession.sessionSubscriptions()).data.length, 0);
  });
});

// Tests of `setPrice`, `fill`, and a test's own symbols, fees and rate limits.

import { expect } from 'vitest';

import { Server } from 'outcry/testing';
import { test, testWith } from 'outcry/vitest';

const place = (exchange, side, type, more) =>
  exchange.call('POST', '/api/v3/order', { symbol: 'LTCUSDT', side, type, quantity: 1, ...more });

const statuses = async (exchange, symbol = 'LTCUSDT') => (await exchange.orders(symbol)).map((it) => it.status);

async function book(exchange) {
  const { bids, asks } = await exchange._public('depth', { symbol: 'LTCUSDT' });
  return [bids, asks].map((side) => side.map((level) => level.map(Number)));
}

test.for([
  ['BUY', 'SELL', -1],
  ['SELL', 'BUY', 1],
])('a move fills resting %s orders and triggers stops on its way', async ([side, other, sign], { exchange }) => {
  for (const distance of [5, 10, 11]) await exchange.order('LTCUSDT', side, 100 + sign * distance, 1);
  await place(exchange, other, 'STOP_LOSS', { stopPrice: 100 + sign * 3 });
  await place(exchange, other, 'STOP_LOSS', { stopPrice: 100 + sign * 20 });
  await place(exchange, side, 'TAKE_PROFIT', { stopPrice: 100 + sign * 10 });
  await exchange.setPrice('LTCUSDT', 100 + sign * 10);
  expect(Number(await exchange.price('LTCUSDT'))).toBe(100 + sign * 10);
  expect(await statuses(exchange)).toEqual(['FILLED', 'FILLED', 'NEW', 'FILLED', 'NEW', 'FILLED']);
});

test('moves beyond the percent price filter work', async ({ exchange }) => {
  await place(exchange, 'SELL', 'STOP_LOSS', { symbol: 'BTCUSDT', quantity: 10, stopPrice: 50_000 });
  for (const price of ['600', '900000', '0.05', '60000.01']) {
    await exchange.setPrice('BTCUSDT', price);
    expect(Number(await exchange.price('BTCUSDT'))).toBe(Number(price));
  }
  expect(await exchange.fills('BTCUSDT')).toMatchObject([{ price: '600.00000000' }]);
});

test('a move handles more than one order can hold', async ({ exchange }) => {
  await exchange.deposit('BTC', 1000);
  await exchange.deposit('USDT', 100_000_000);
  const large = { symbol: 'BTCUSDT', quantity: 100 };
  for (let count = 0; count < 4; count += 1) {
    await place(exchange, 'BUY', 'LIMIT', { ...large, price: 59_000, timeInForce: 'GTC', icebergQty: 10 });
    await place(exchange, 'SELL', 'STOP_LOSS', { ...large, stopPrice: 58_500 });
  }
  await exchange.setPrice('BTCUSDT', 58_000);
  expect(await statuses(exchange, 'BTCUSDT')).toEqual(Array(8).fill('FILLED'));
});

test.for([
  [1, 'NEW'],
  [10, 'FILLED'],
])('after a fall in %i steps a stop limit order is %s', async ([steps, status], { exchange }) => {
  await place(exchange, 'SELL', 'STOP_LOSS_LIMIT', { stopPrice: 95, price: 94, timeInForce: 'GTC' });
  await exchange.setPrice('LTCUSDT', 90, { steps });
  expect(await statuses(exchange)).toEqual([status]);
});

test('a move leaves one bid and one ask, or says why it cannot be made', async ({ exchange }) => {
  for (const price of ['100', '100', '100.01', '100']) await exchange.setPrice('LTCUSDT', price, { liquidity: 3 });
  expect(await book(exchange)).toEqual([[[99.99, 3]], [[100.01, 3]]]);
  await exchange.setPrice('LTCUSDT', 95, { liquidity: 0 });
  expect(await book(exchange)).toEqual([[], []]);
  await expect(exchange.setPrice('LTCUSDT', '90.001')).rejects.toThrow('multiple of 0.01');
  await expect(exchange.setPrice('LTCUSDT', -1)).rejects.toThrow('above zero');
  await exchange.halt('LTCUSDT');
  await expect(exchange.setPrice('LTCUSDT', 90)).rejects.toThrow('HALT');
});

test('fill reaches an order behind others', async ({ exchange }) => {
  await exchange.setPrice('LTCUSDT', 100, { liquidity: 7 });
  await exchange.bid('LTCUSDT', 95, 2);
  await exchange.bid('LTCUSDT', 90, 500);
  const [order, later] = [await exchange.order('LTCUSDT', 'BUY', 90, 3), await exchange.order('LTCUSDT', 'BUY', 90, 3)];
  expect((await exchange.fill(order, 1)).executedQty).toBe('1.00000000');
  expect((await exchange.fill(order)).status).toBe('FILLED');
  expect((await book(exchange))[0].flat()).toEqual([90, 3, 89.99, 7]);
  await expect(exchange.fill(later, 4)).rejects.toThrow('up to its remaining 3');
});

testWith({
  symbols: { 'SOL/USDT': { price: 150, tickSize: '0.1' }, 'PEPE/USDT': { price: '0.00001' } },
  fees: { taker: '0.01' },
  funds: { USDT: 1000 },
  rateLimits: { ordersPerDay: 2, weightPerMinute: 50 },
})('own symbols, fees and rate limits', async ({ exchange }) => {
  expect(await exchange._public('klines', { symbol: 'SOLUSDT', interval: '1h', limit: 1000 })).toHaveLength(1000);
  await exchange.setPrice('PEPEUSDT', '0.000009', { steps: 5 });
  await exchange.setPrice('SOLUSDT', 140);
  await expect(exchange.order('SOLUSDT', 'BUY', '140.15', 1)).rejects.toThrow('PRICE_FILTER');
  await exchange.order('SOLUSDT', 'BUY', 141, 1);
  expect(await exchange.balances()).toMatchObject({ SOL: '0.99000000', USDT: '859.90000000' });
  const three = async () => {
    for (const price of [100, 101, 102]) await exchange.order('SOLUSDT', 'BUY', price, 1);
  };
  await expect(three()).rejects.toMatchObject({ status: 429, code: -1015 });
});

test('filters, fees and listings change during a test', async ({ exchange }) => {
  await exchange.setFilters('LTCUSDT', { tickSize: 1 });
  await expect(exchange.order('LTCUSDT', 'BUY', '90.5', 1)).rejects.toThrow('PRICE_FILTER');
  await exchange.setFees({ maker: '0.02', taker: 0 });
  await exchange.fill(await exchange.order('LTCUSDT', 'BUY', 90, 1));
  expect(await exchange.balance('LTC')).toBe('1000.98000000');
  await exchange.order('LTCUSDT', 'BUY', 90, 1);
  await exchange.delist('LTCUSDT');
  expect(await exchange.openOrders()).toEqual([]);
});

test.for([
  [{ symbols: { SOLUSDT: { price: 1 } } }, 'needs both assets'],
  [{ fees: { maker: 0.001 } }, 'not exact'],
  [{ fees: 0 }, 'as an object'],
  [{ rate_limits: true }, "no option 'rate_limits'"],
  [{ fees: { maker: 0 }, config: 'a.toml' }, 'move them into that file'],
])('bad options are explained: %j', async ([options, message]) => {
  await expect(Server.start(options)).rejects.toThrow(message);
});

const withContract = testWith({
  symbols: { 'SOL/USDT': { price: 150 }, 'SOL/USDT:USDT': { price: 150 } },
  funds: { USDT: 1000, 'USDT.F': 1000 },
});

withContract('symbols may have the spelling of ccxt', async ({ exchange }) => {
  for (const [pair, stored] of Object.entries({ 'SOL/USDT': 'SOLUSDT', 'SOL/USDT:USDT': 'SOLUSDT.P' })) {
    await exchange.setPrice(pair, 149);
    expect(await exchange.price(stored)).toBe('149.00000000');
    await exchange.fill(await exchange.order(pair, 'BUY', 147, 3), 1);
    expect(await exchange.fills(pair)).toHaveLength(1);
    await exchange.delist(pair);
    expect(await exchange.openOrders(pair)).toEqual([]);
  }
});

test('an unknown name is an error', async ({ exchange }) => {
  expect(await exchange.requests('order.cancel')).toEqual([]);
  for (const method of ['order.plaec', { method: 'order.place' }]) {
    await expect(exchange.requests(method)).rejects.toThrow('no request is named');
  }
  await expect(exchange.setPrice('LTCUSDT', 90, { step: 2 })).rejects.toThrow("no option 'step'");
  await expect(exchange.waitFor(() => true, 5000)).rejects.toThrow('as an object');
});

testWith({ stocks: true })('a stock exchange fills an order with the default funds', async ({ exchange }) => {
  await exchange.setPrice('STK001', 20);
  await exchange.order('STK001', 'BUY', 19, 10);
  await exchange.setPrice('STK001', 18);
  expect(await statuses(exchange, 'STK001')).toEqual(['FILLED']);
});

// Tests of the helpers for futures.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import ccxt from 'ccxt';
import { test, testWith } from 'outcry/vitest';
import { afterAll, expect } from 'vitest';

const [PAIR, CONTRACT] = ['LTC/USDT:USDT', 'LTCUSDT.P'];
const prices = (fills) => fills.map((it) => Number(it.price));

test('a position pays funding and is liquidated at the new price', async ({ exchange }) => {
  await expect(exchange.mark('ETHUSDT', 1)).rejects.toThrow('ETHUSDT is no futures contract');
  await exchange.deposit('USDT.F', 1000);
  expect(await exchange.balances()).not.toHaveProperty(['USDT.F']);
  const given = await exchange.setPosition('LTCUSDT', -10, { entryPrice: 100, leverage: 10, marginType: 'ISOLATED' });
  expect(given).toMatchObject({ quantity: '-10.00000000', isolatedWallet: '100.00000000' });
  await exchange.funding('LTCUSDT', '-0.001');
  expect(await exchange.balance('USDT.F')).toBe('999.00000000');
  expect(await exchange.mark('LTCUSDT', 105)).toBe('105.00000000');
  expect(await exchange.position('LTCUSDT')).toMatchObject({ unrealized: '-50.00000000' });
  await exchange.mark('LTCUSDT', '109.5');
  expect(await exchange.position('LTCUSDT')).toBeUndefined();
  expect(prices(await exchange.fills(CONTRACT))).toEqual([109.51]);
  expect(await exchange.balance('USDT.F')).toBe('900.00000000');
});

test('ccxt trades and throws the errors of futures', async ({ exchange }) => {
  await exchange.deposit('USDT.F', 100);
  const client = await exchange.ccxt({ futures: true, enableRateLimit: false });
  await exchange.setPrice(CONTRACT, 100);
  await expect(client.createOrder(PAIR, 'market', 'buy', 100)).rejects.toBeInstanceOf(ccxt.InsufficientFunds);
  const filled = await exchange.fill(await client.createOrder(PAIR, 'limit', 'buy', 2, 99), 1);
  expect(Number(filled.executedQty)).toBe(1);
  expect(await exchange.openOrders()).toHaveLength(1);
  await client.cancelAllOrders(PAIR);
  const stop = await client.createOrder(PAIR, 'market', 'sell', 1, undefined, { stopLossPrice: 90 });
  for (const text of [await exchange.explain(stop), await exchange.report()]) expect(text).toContain('not fall to 90');
  await exchange.setPrice(CONTRACT, 80);
  expect(prices(await exchange.fills(CONTRACT))).toEqual([99, 79.99]);
  expect(await exchange.price(CONTRACT)).toBe('79.99000000');
});

test('the order of a hit is filled', async ({ exchange }) => {
  await exchange.deposit('USDT.F', 100);
  const fault = await exchange.fault('order.place', { fail: 'timeout', executed: true });
  await expect(exchange.order(CONTRACT, 'BUY', 99, 1)).rejects.toThrow('-1007');
  expect(await exchange.fill((await fault.hits())[0])).toMatchObject({ status: 'FILLED' });
});

const folder = mkdtempSync(join(tmpdir(), 'outcry-futures-'));
afterAll(() => rmSync(folder, { recursive: true }));

function writeCandles(name, price) {
  const rows = [0, 1, 2, 3, 4].map((it) => `2024-08-05T00:0${it}:00Z,${price},${price},${price},${price},100`);
  writeFileSync(join(folder, name), ['time,open,high,low,close,volume', ...rows].join('\n'));
  return join(folder, name);
}

const [market, mark] = [writeCandles('BTCUSDT-1m.csv', 60_000), writeCandles('BTCUSDT-marks.csv', 59_000)];

const testWithMarks = testWith({ market, futures: true, mark, fundingRate: '0' });

testWithMarks('a recording plays with its mark prices', async ({ exchange }) => {
  await exchange.clock.run('2m');
  expect(await exchange.mark('BTCUSDT')).toBe('59000.00000000');
  expect(await exchange.balance('USDT.F')).toBe('10000.00000000');
});

const testWithOwnContract = testWith({ symbols: { 'SOL/USDT:USDT': { price: 150 } } });

testWithOwnContract('order ids above 2^53 stay exact', async ({ exchange }) => {
  const id = 2n ** 62n + 1n;
  await exchange._admin('PUT', 'order-ids', { next: String(id) });
  await exchange.deposit('USDT.F', 1000);
  const order = await exchange.order('SOLUSDT.P', 'BUY', 149, 2);
  expect(order.orderId).toBe(id);
  expect(await exchange.fill(order, 1)).toMatchObject({ orderId: id, status: 'PARTIALLY_FILLED' });
  for (const text of [await exchange.explain(order), await exchange.report()]) expect(text).toContain(String(id));
});

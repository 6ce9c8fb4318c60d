// Tests of `outcry/testing` against a real exchange. They also serve as examples of bot tests.

import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { expect } from 'vitest';

import { Refused, Server } from 'outcry/testing';
import { test } from 'outcry/vitest';

test('a bot buys what somebody sells', async ({ exchange }) => {
  await exchange.ask('BTCUSDT', 60000, 1);
  await exchange.order('BTCUSDT', 'BUY', '60000.5', 1);
  const [fill] = await exchange.fills('BTCUSDT');
  expect(fill.price).toBe('60000.00000000');
  expect(Number(await exchange.balance('BTC'))).toBeCloseTo(11 - Number(fill.commission));
  expect(await exchange.balance('USDT')).toBe('940000.00000000');
});

test('the next test finds an empty book and a fresh account', async ({ exchange }) => {
  expect(await exchange.balance('BTC')).toBe('10.00000000');
  expect(await exchange.orders('BTCUSDT')).toEqual([]);
  expect((await exchange.order('BTCUSDT', 'BUY', '60000.5', 1)).status).toBe('NEW');
});

test('a halted symbol rejects orders and trades again afterwards', async ({ exchange }) => {
  await exchange.halt('LTCUSDT');
  await exchange.halt('LTCUSDT');
  await expect(exchange.order('LTCUSDT', 'BUY', 90, 1)).rejects.toMatchObject({ code: -1013 });
  await exchange.resume('LTCUSDT');
  await exchange.order('LTCUSDT', 'BUY', 90, 1);
  expect(await exchange.cancel()).toBe(1);
});

test('a rejection is kept with its reason', async ({ exchange }) => {
  await expect(exchange.order('LTCUSDT', 'BUY', 90, 10_000_000)).rejects.toBeInstanceOf(Refused);
  const [refusal, ...more] = await exchange.refusals();
  expect([refusal.asked.symbol, refusal.code < 0, more]).toEqual(['LTCUSDT', true, []]);
});

test('fractions that are not strings are rejected', async ({ exchange }) => {
  await expect(exchange.order('LTCUSDT', 'BUY', 90.1, 1)).rejects.toThrow('not exact');
});

test('an amount may have an exponent', async ({ onTestFinished }) => {
  const symbols = { 'TINY/USDT': { price: '1e-3', tickSize: '1E-6' } };
  const server = await Server.start({ symbols, fees: { taker: '2e-3' } });
  onTestFinished(() => server.stop());
  const exchange = await server.exchange({ USDT: '1.5e+3' });
  expect([await exchange.price('TINYUSDT'), await exchange.balance('USDT')]).toEqual(['0.00100000', '1500.00000000']);
  const order = await exchange.order('TINYUSDT', 'BUY', '9.99e-4', '100000e-1');
  expect(order).toMatchObject({ price: '0.00099900', origQty: '10000.00000000' });
});

test('the report keeps the requests after close', async ({ exchange }) => {
  await exchange.order('LTCUSDT', 'BUY', 90, 1);
  await exchange.close();
  expect(await exchange.report()).toContain('requests: 1 order.place');
});

test('deposits and withdrawals change the balance', async ({ exchange }) => {
  await exchange.deposit('BTC', '0.5');
  await exchange.withdraw('USDT', 1_000_000n);
  expect([await exchange.balance('BTC'), await exchange.balance('USDT')]).toEqual(['10.50000000', '0.00000000']);
});

test('a checkpoint restores balances and orders', async ({ exchange }) => {
  await exchange.order('LTCUSDT', 'BUY', 90, 2);
  await exchange.checkpoint();
  await exchange.others.order('LTCUSDT', 'SELL', 90, 1);
  await exchange.revert();
  expect(await exchange.balance('LTC')).toBe('1000.00000000');
  expect((await exchange.orders('LTCUSDT')).at(-1)).toMatchObject({ status: 'NEW', origQty: '2.00000000' });
});

test('a server that cannot start says why', async () => {
  await expect(Server.start({ settings: ['server.sockets_max=many'] })).rejects.toThrow('server.sockets_max');
  await expect(Server.start({ program: '/nowhere/outcry' })).rejects.toThrow('ENOENT');
});

test('nothing is left behind', async () => {
  const server = await Server.start();
  const match = /keys and addresses in (\S+)/.exec(server.log());
  const folder = dirname(dirname(match?.[1] ?? ''));
  expect(existsSync(folder)).toBe(true);
  await server.stop();
  await server.stop();
  expect(existsSync(folder)).toBe(false);
});

test('bid and ask trade with each other', async ({ exchange }) => {
  await exchange.bid('ETHUSDT', 2900, 5);
  expect((await exchange.ask('ETHUSDT', 2900, 2)).status).toBe('FILLED');
});

// Tests of short sales: the option, positions and debts, lending terms, recalls, and what a test leaves behind.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';

import { Running, Server } from 'outcry/testing';
import { test, testWith } from 'outcry/vitest';

const OPTIONS = { stocks: true, shortSales: true };
const shortSales = testWith(OPTIONS);

const sell = (account, quantity) =>
  account.call('POST', '/api/v3/order', { symbol: 'STK001', side: 'SELL', type: 'MARKET', quantity });

const quantity = async (account) => Number((await account.position('STK001')).quantity);

async function held(account) {
  const balances = Object.entries(await account.balances()).map(([asset, amount]) => [asset, Number(amount)]);
  return Object.fromEntries(balances.filter(([, amount]) => amount > 0));
}

async function start(options) {
  const server = await Server.start(options);
  onTestFinished(() => server.stop());
  return server;
}

shortSales('a sale borrows and a purchase repays', async ({ exchange }) => {
  expect(await held(exchange)).toEqual({ USD: 1_000_000 });
  expect(await exchange.position('STK001')).toBeUndefined();
  await exchange.setPrice('STK001', 20);
  await (await exchange.ccxt()).createOrder('STK001/USD', 'market', 'sell', 100);
  await exchange.order('STK001', 'SELL', 21, 30);
  const position = { symbol: 'STK001', quantity: '-100.00000000', borrowed: '130.00000000' };
  expect(await exchange.position('STK001/USD')).toEqual(position);
  expect(await exchange.position('STK001', 'LONG')).toBeUndefined();
  expect([await exchange.debt('STK001'), await exchange.debt('USD')]).toEqual(['130.00000000', '0.00000000']);
  expect(await exchange.report()).toContain('the account has borrowed 130 STK001');
  await exchange.cancel();
  await exchange.order('STK001', 'BUY', 21, 105);
  expect([await quantity(exchange), await exchange.debts()]).toEqual([5, {}]);
});

shortSales('the terms limit a sale and set its fee', async ({ exchange }) => {
  await exchange.setPrice('STK001', 20);
  await exchange.setLending('STK001/USD', { borrowable: 100 });
  await exchange.setLending('STK001', { borrowFee: '0.36' });
  await expect(sell(exchange, 101)).rejects.toMatchObject({ code: -2010 });
  await sell(exchange, 100);
  await exchange.setPrice('STK001', 20);
  const cash = Number(await exchange.balance('USD'));
  await exchange.endDay();
  expect(cash - Number(await exchange.balance('USD'))).toBeCloseTo(2, 6);
  await expect(exchange.setLending('STK001', {})).rejects.toThrow('borrowFee or borrowable');
});

shortSales('a recall buys in only this account', async ({ exchange }) => {
  const other = await exchange.server.account();
  await exchange.setPrice('STK001', 20);
  await sell(exchange, 100);
  await sell(other, 100);
  await exchange.recall('STK001/USD', 40);
  expect(await quantity(exchange)).toBe(-60);
  await exchange.recall('STK001');
  expect([await exchange.position('STK001'), await quantity(other)]).toEqual([undefined, -100]);
  const buyIns = (await exchange.orders('STK001')).slice(1);
  expect(buyIns.map((order) => order.clientOrderId.slice(0, 7))).toEqual(['buy-in-', 'buy-in-']);
  expect(await exchange.report()).not.toContain('cannot read');
  expect(await exchange.refusals()).toEqual([]);
  await expect(exchange.recall('STK001')).rejects.toThrow('has not borrowed');
});

testWith({ ...OPTIONS, funds: { USD: 1100 } })('a shortfall is bought in at the next opening', async ({ exchange }) => {
  await exchange.setVolatilityBand('STK001', 0);
  await exchange.setPrice('STK001', 20);
  await sell(exchange, 100);
  await exchange.setPrice('STK001', 25);
  await exchange.endDay();
  // The equity of about 600 USD covers 30 % of no more than 80 shares.
  expect(await quantity(exchange)).toBeGreaterThanOrEqual(-80);
  expect(await quantity(exchange)).toBeLessThanOrEqual(-75);
});

test('an own stock has lending terms', async () => {
  const server = await start({ ...OPTIONS, symbols: { AAPL: { price: 230, borrowable: 5, borrowFee: '0.1' } } });
  const { borrowable, borrowFee } = await server.admin('GET', 'instruments/AAPL/lending');
  expect([borrowable, borrowFee].map(Number)).toEqual([5, 0.1]);
});

test.for([false, true])('an account can differ from a server with shortSales: %s', async (isDefault) => {
  const server = await start({ stocks: true, shortSales: isDefault });
  const exchange = await server.exchange(undefined, { shortSales: true });
  const usual = await server.account(undefined, { shortSales: false });
  expect([await held(exchange), (await held(usual)).STK001]).toEqual([{ USD: 1_000_000 }, 1000]);
  await exchange.setPrice('STK001', 20);
  await sell(exchange, 1001);
  await expect(sell(usual, 1001)).rejects.toThrow('insufficient balance');
});

test('short sales need stocks', async ({ exchange }) => {
  await expect(exchange.server.account(undefined, { shortSales: true })).rejects.toThrow('stocks: true');
  await expect(Server.start({ shortSales: true })).rejects.toThrow('stocks: true');
});

test.for([false, true])('the next test finds no loan, no buy-in and the usual terms; shared: %s', async (shared) => {
  const server = await start({ ...OPTIONS, shared });
  const lending = (symbol) => server.admin('GET', `instruments/${symbol}/lending`);
  const before = await lending('STK001');
  const first = await server.exchange();
  await first.setPrice('STK001', 20);
  await sell(first, 100);
  await first.order('STK002', 'SELL', 21, 10);
  await first.setLending('STK001', { borrowFee: '0.5', borrowable: 100 });
  await first.setLending('STK001', { borrowable: 0 });
  await first.halt('STK001');
  await first.recall('STK001');
  expect((await lending('STK001')).loans[0]).toHaveProperty('buyIn');
  await first.close();

  const second = await server.exchange();
  expect([await lending('STK001'), (await lending('STK002')).loans]).toEqual([before, []]);
  await second.setPrice('STK001', 20);
  expect((await sell(second, 200)).status).toBe('FILLED');
});

shortSales('a short position survives a revert and a crash', async ({ exchange }) => {
  await exchange.setPrice('STK001', 20);
  await sell(exchange, 100);
  await exchange.checkpoint();
  await exchange.recall('STK001');
  await exchange.revert();
  expect(await quantity(exchange)).toBe(-100);
  await exchange.restart({ crash: true });
  expect(await quantity(exchange)).toBe(-100);
});

testWith({ ...OPTIONS, market: 'generated' })('generated stocks can be sold short', async ({ exchange }) => {
  await exchange.clock.run('1h');
  expect(await held(exchange)).toEqual({ USD: 10_000 });
  await sell(exchange, 10);
  expect(await quantity(exchange)).toBe(-10);
});

function recording() {
  const folder = mkdtempSync(join(tmpdir(), 'outcry-recording-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const market = join(folder, 'ACME.csv');
  const days = [4, 5, 6, 7, 8].map((day) => `2024-03-0${day},100,102,99,101,100000`);
  writeFileSync(market, ['Date,Open,High,Low,Close,Volume', ...days].join('\n'));
  return market;
}

test('symbols adds a pair beside a recorded stock', async () => {
  const symbols = { 'X/USD': { price: 7 } };
  const exchange = await (await start({ stocks: true, market: recording(), symbols })).exchange();
  await exchange.clock.run('49h');
  await exchange.ask('X/USD', 7, 2);
  expect((await exchange.order('X/USD', 'BUY', 7, 2)).status).toBe('FILLED');
  expect(await exchange.clock.state()).toHaveProperty('session');
});

test('an account of a running exchange has the currency of its recorded stock', async () => {
  const server = await start({ stocks: true, market: recording() });
  const account = await new Running(server.http, server._token()).account();
  expect([await account.balance('USD'), await account.balance('USDT')].map(Number)).toEqual([10_000, 0]);
});

test('a recorded stock is lent only with the option', async () => {
  const market = recording();
  const usual = await start({ stocks: true, market });
  await expect(usual.account(undefined, { shortSales: true })).rejects.toThrow('shortSales: true');

  const exchange = await (await start({ ...OPTIONS, market })).exchange();
  await exchange.clock.run('49h');
  await exchange.order('ACME/USD', 'SELL', 95, 10);
  expect((await exchange.position('ACME')).quantity).toBe('-10.00000000');
});

test.for([
  ['ACME', { stocks: true }],
  ['ACME/USD', { stocks: true }],
  ['ACMEUSD', { hours: 'America/New_York,09:30-16:00' }],
])('a recorded stock has the name %s without short sales too', async ([name, options]) => {
  const server = await start({ ...options, market: recording() });
  const exchange = await server.exchange();
  await exchange.clock.run('49h');
  await exchange.order('ACMEUSD', 'BUY', 105, 7);
  expect(await exchange.balance(name)).toBe('7.00000000');
  expect((await exchange.position(name)).quantity).toBe('7.00000000');
  expect(await exchange.fills(name)).toHaveLength(1);
});

test.for(['ACME', 'ACME/USD', 'ACMEUSD'])('calls take the name %s of a recorded stock', async (name) => {
  const server = await start({ ...OPTIONS, market: recording() });
  const exchange = await server.exchange();
  await exchange.clock.run('49h');
  await exchange.order(name, 'SELL', 95, 10);
  expect([await exchange.debt(name), (await exchange.fills(name)).length]).toEqual(['10.00000000', 1]);
  expect(await exchange.price(name)).toBe(await exchange.price('ACMEUSD'));
  await exchange.setLending(name, { borrowable: 50 });
  expect(Number((await server.admin('GET', 'instruments/ACMEUSD/lending')).borrowable)).toBe(50);
  await exchange.recall(name, 4);
  await exchange.clock.run('1h');
  expect(await exchange.debt(name)).toBe('6.00000000');
  await exchange.order(name, 'BUY', 105, 9);
  expect(await exchange.balance(name)).toBe('3.00000000');
});

// Tests of the option `market`, `exchange.clock`, `exchange.performance()` and `connect()`.

import { once } from 'node:events';
import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, onTestFinished, vi } from 'vitest';

import { Server, connect } from 'outcry/testing';
import { test as live, testWith } from 'outcry/vitest';

const START = Date.parse('2024-08-05T00:00Z');
const [MINUTE, HOUR, DAY] = [60_000, 3_600_000, 86_400_000];
const PAIR = 'BTC/USDT';

const folder = mkdtempSync(join(tmpdir(), 'outcry-recording-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** Prices that swing, as Binance's one-minute klines. */
function writeCandles(name, minutes) {
  const priceAt = (minute) => 60_000 + Math.round(300 * Math.sin(minute / 10));
  const rows = minutes.map((minute) => {
    const [time, open, close] = [START + minute * MINUTE, priceAt(minute), priceAt(minute + 1)];
    const prices = `${open}.01,${Math.max(open, close) + 20}.05,${Math.min(open, close) - 20}.07,${close}.01`;
    return `${time},${prices},120.12345,${time + MINUTE - 1},7200000,400,60,3600000,0\n`;
  });
  const path = join(folder, `BTCUSDT-1m-${name}.csv`);
  writeFileSync(path, rows.join(''));
  return path;
}

async function collect(times) {
  const all = [];
  for await (const time of times) all.push(time);
  return all;
}

const market = writeCandles('2024-08-05', [...Array(24 * 60).keys()]);
const test = testWith({ market });
const units = (amount) => BigInt(amount.replace(/\.(\d*)$|$/, (_, digits = '') => digits.padEnd(8, '0')));

test('a recorded day has the profit that the balances show', async ({ exchange }) => {
  await exchange.setFees({ maker: 0, taker: 0 });
  const client = await exchange.ccxt();
  let side = 'sell';
  for await (const _ of exchange.clock.closes('1h')) {
    side = side === 'buy' ? 'sell' : 'buy';
    await client.createMarketOrder(PAIR, side, 0.01);
  }
  const result = await exchange.performance();
  const value = units(await exchange.balance('USDT')) + units(await exchange.price('BTCUSDT')) / 100n;
  expect(units(result.profit)).toBe(value - units('10000'));
  expect(result).toMatchObject({ account: exchange.name, fills: 23, trades: 11 });
});

test('the clock waits and moves as told', async ({ exchange }) => {
  const { clock } = exchange;
  expect(await clock.state()).toMatchObject({ time: START, running: false });
  expect(await clock.run('90s')).toBe(START + 90_000);
  expect(await clock.run(30_000)).toBe(START + 2 * MINUTE);
  expect(await clock.run({ until: '2024-08-05T01:00' })).toBe(START + HOUR);
  expect(await clock.run({ until: '2024-08-05T04:00+02:00' })).toBe(START + 2 * HOUR);
  expect(await clock.run({ until: new Date(START + 3 * HOUR) })).toBe(START + 3 * HOUR);
  const { next } = await clock.state();
  expect(await clock.step()).toBe(next);
  await clock.resume(10);
  await exchange.waitFor(async () => (await clock.now()) > next);
  expect(await clock.pause()).toBe(await clock.now());
  expect(await clock.run({ until: 'end' })).toBe(START + DAY - 1);
});

const withGap = testWith({ market: writeCandles('2024-08', [0, 1, 2, 7, 8]) });

withGap('closes stop at each new candle and skip gaps', async ({ exchange: { clock } }) => {
  expect(await collect(clock.closes('1m'))).toEqual([1, 2, 7, 8].map((it) => START + it * MINUTE));
  expect(await clock.now()).toBe(START + 9 * MINUTE - 1);
  expect(await collect(clock.closes('1m'))).toEqual([]);
});

const damaged = writeCandles('2024', [0, 1, 2]);
appendFileSync(damaged, `${START + 3 * MINUTE},x,1,1,1,1,${START + 4 * MINUTE - 1},1,1,1,1,0\n`);

testWith({ market: damaged })('a damaged recording fails the test', async ({ exchange }) => {
  await expect(exchange.clock.run({ until: 'end' })).rejects.toThrow('line 4');
});

live('each test starts the recording again', async () => {
  const span = { from: '2024-08-05T12:00', to: new Date(START + 13 * HOUR) };
  const server = await Server.start({ market: [market], ...span, funds: { USDT: 700 } });
  onTestFinished(() => server.stop());
  for (let round = 0; round < 2; round += 1) {
    const exchange = await server.exchange();
    expect([await exchange.clock.now(), await exchange.balance('USDT')]).toEqual([START + 12 * HOUR, '700.00000000']);
    expect(await exchange.clock.run({ until: 'end' })).toBe(START + 13 * HOUR - 1);
    await exchange.close();
  }
});

const book = { spread: 0, slippage: '0.1%', depth: '0.5' };
const withOptions = testWith({ market, ...book, latency: 30, symbol: 'BTCUSDT', seed: 1 });

withOptions('the options reach the market', async ({ exchange }) => {
  const { bids, asks } = await (await exchange.ccxt()).fetchOrderBook(PAIR);
  const [spread, slippage] = [asks[0][0] - bids[0][0], asks[1][0] - asks[0][0]];
  expect([spread.toFixed(2), slippage.toFixed(0), asks[0][1]]).toEqual(['0.01', '60', 0.5]);
  expect((await exchange.order('BTCUSDT', 'BUY', 59_000, '0.01')).transactTime).toBe(START + 30);
});

test('ccxt has the recorded time', async ({ exchange }) => {
  const client = await exchange.ccxt();
  await exchange.clock.run('2h');
  expect(client.milliseconds()).toBe(START + 2 * HOUR);
  expect(await client.fetchOHLCV(PAIR, '1m', client.milliseconds() - 10 * MINUTE)).toHaveLength(11);
  await exchange.server.admin('POST', 'clock', { action: 'run', for: HOUR });
  expect((await client.createMarketBuyOrder(PAIR, 0.01)).timestamp).toBe(START + 3 * HOUR);
});

test('a move of the clock has no timeout', async ({ exchange }) => {
  const timeout = vi.spyOn(AbortSignal, 'timeout').mockImplementation(() => AbortSignal.abort());
  try {
    await expect(exchange.balances()).rejects.toThrow('aborted');
    expect(await exchange.clock.run({ duration: 200, speed: 1 })).toBe(START + 200);
  } finally {
    timeout.mockRestore();
  }
});

test('a separate bot moves the clock', async ({ exchange }) => {
  const source = `
    import { connect } from 'outcry/testing';
    const exchange = await connect();
    await exchange.order('BTCUSDT', 'BUY', 59_990, '0.01');
    await exchange.clock.run('1h');
    process.exitCode = (await exchange.performance()).fills > 0 ? 0 : 1;`;
  const bot = await exchange.startBot(['node', '--input-type=module', '--eval', source]);
  expect(await once(bot, 'exit')).toEqual([0, null]);
  expect([await exchange.clock.now(), await exchange.balance('BTC')]).toEqual([START + HOUR, '0.00999000']);
});

test('a duration is written as for the program', async ({ exchange }) => {
  const lengths = { 0: 0, ' 250 ms ': 250, '1.5s': 1500, '1 min 30 seconds': 90_000, '2000us': 2, '0.001d': 86_400 };
  for (const [text, length] of Object.entries(lengths)) {
    const before = await exchange.clock.now();
    expect(await exchange.clock.run(text), text).toBe(before + length);
  }
  for (const text of ['', '30', '-1s', '1s ago', '1,000ms', '1M', '1mo', '1e3s']) {
    await expect(async () => exchange.clock.run(text), text).rejects.toThrow('is not a duration');
  }
});

test('a mistake is named', async ({ exchange }) => {
  const mistakes = [
    [() => exchange.clock.run('soon'), 'soon is not a duration'],
    [() => exchange.clock.run({}), 'takes a duration or `until`'],
    [() => exchange.clock.run({ until: 'March 1' }), 'March 1 is not a time'],
    [() => exchange.clock.run({ until: 1 }), 'status 409'],
    [() => collect(exchange.clock.closes(0)), 'above zero'],
    [() => exchange.setPrice('BTCUSDT', 50_000), 'move `exchange.clock` instead'],
    [() => exchange.restart(), 'cannot be restarted'],
    [() => Server.start({ latency: '1s' }), 'latency can only be used with a recording'],
    [() => Server.start({ market: 'missing.csv' }), 'missing.csv'],
    [() => connect({}), 'lacks BASE_HTTP'],
  ];
  for (const [call, message] of mistakes) await expect(call()).rejects.toThrow(message);
});

live('a live market has no clock', async ({ exchange }) => {
  await expect(exchange.clock.now()).rejects.toThrow('only a recorded market has a clock');
  expect(exchange.environment).not.toHaveProperty('ADMIN_TOKEN');
});

// Tests of `exchange.fault`, `restart`, `startBot` and `waitFor`.

import { expect } from 'vitest';

import { test } from 'outcry/vitest';

const BUSY = { fail: 'busy', executed: false };

const buy = (exchange) => exchange.order('LTCUSDT', 'BUY', 90, 1);

test('a failure is a name, an error code or a status', async ({ exchange }) => {
  const cases = [
    [{ fail: 'busy' }, 503, -1008],
    [{ fail: 'gateway' }, 502, 0],
    [{ fail: -1007 }, 504, -1007],
    [{ fail: -1021 }, 400, -1021],
    [{ fail: -1234, msg: 'New.' }, 400, -1234],
    [{ fail: 503 }, 503, 0],
  ];
  for (const [options, status, code] of cases) {
    await exchange.fault('order.place', { executed: false, ...options }, async () => {
      await expect(buy(exchange)).rejects.toMatchObject({ status, code });
    });
  }
  await buy(exchange);
  expect(await exchange.orders('LTCUSDT')).toHaveLength(1);
});

test('every action is accepted', async ({ exchange }) => {
  const rules = [
    ['connect', { cut: true }],
    ['query', { delay: '10ms..20ms', chance: 0.5 }],
    ['trade', { delay: true, before: { median: '2ms', p99: '9ms' } }],
    ['user:TRADE', { drop: true, nth: 2 }],
    [['user', 'stream:*'], { repeat: true, every: 3 }],
    ['stream:*@depth*', { swap: true }],
    ['connect', { silence: true, pings: true }],
    ['query', { lag: '3s', duration: '5s' }],
    ['*', { clock: '-2s' }],
    ['*', { novelty: true }],
  ];
  for (const [on, options] of rules) {
    await exchange.fault(on, { ...options, required: false }, async () => {
      expect(await exchange.server.admin('GET', 'faults')).toMatchObject([{ do: Object.keys(options)[0] }]);
    });
  }
});

test('a bad rule is explained', async ({ exchange }) => {
  await expect(exchange.fault('user', { drop: true, swap: true })).rejects.toThrow('exactly one of fail');
  await expect(exchange.fault('user', { drop: true, time: 1 })).rejects.toThrow("no option 'time'");
  await expect(exchange.fault('order.plaec', BUSY)).rejects.toThrow('order.plaec');
});

test('a rule that never hit fails the test, unless the block has failed', async ({ exchange }) => {
  await expect(exchange.fault('order.cancel', BUSY, () => buy(exchange))).rejects.toThrow(/never hit.*1 order\.place/s);
  await expect(exchange.fault('order.cancel', BUSY, () => Promise.reject(new Error('mine')))).rejects.toThrow('mine');
  expect(await exchange.server.admin('GET', 'faults')).toEqual([]);
});

test('the helpers neither hit a rule nor count for it', async ({ exchange }) => {
  const order = await buy(exchange);
  const fault = await exchange.fault('*', { ...BUSY, nth: 1 }, async () => {
    await exchange.bid('LTCUSDT', 80, 1);
    await exchange.setPrice('LTCUSDT', 95);
    await exchange.fill(order);
    await Promise.all([exchange.orders('LTCUSDT'), exchange.fills('LTCUSDT'), exchange.balances()]);
    await expect(buy(exchange)).rejects.toMatchObject({ code: -1008 });
  });
  expect(await fault.hits()).toMatchObject([{ match: 1 }]);
});

test('the test can wait for a hit and fill the order during the hold', async ({ exchange }) => {
  const fault = await exchange.fault('order.place', { fail: 'timeout', executed: true, hold: '5s' });
  const response = buy(exchange).catch((error) => error.code);
  expect((await exchange.fill(await fault.wait())).status).toBe('FILLED');
  expect(await Promise.race([response, 'held'])).toBe('held');
  expect(await response).toBe(-1007);
  await expect(fault.wait({ timeout: 0 })).rejects.toThrow('no hit came');
});

test('onHit acts while the bot waits, and its errors reach the test', async ({ exchange }) => {
  const onHit = (hit) => exchange.fill(hit);
  await exchange.fault('order.place', { fail: 'timeout', executed: true, hold: '5s', onHit }, async () => {
    await expect(buy(exchange)).rejects.toMatchObject({ code: -1007 });
    expect(await exchange.openOrders()).toEqual([]);
  });
  const notExecuted = exchange.fault('order.place', { ...BUSY, onHit }, () => buy(exchange).catch(() => {}));
  await expect(notExecuted).rejects.toThrow('executed: true');
});

test('requests show what the bot sent and received', async ({ exchange }) => {
  const began = Date.now();
  const { name } = await exchange.fault('order.place', { fail: 'weight', duration: '30s' }, async () => {
    const { retryAfter } = await buy(exchange).catch((error) => error);
    expect(retryAfter).toBeLessThanOrEqual(30);
    expect(retryAfter).toBeGreaterThanOrEqual(30 - (Date.now() - began) / 1000);
  });
  await buy(exchange);
  const expected = [{ params: { price: '90' }, status: 429, rule: name }, { status: 200 }];
  expect(await exchange.requests('order.place')).toMatchObject(expected);
});

test.for([false, true])('a restart keeps keys and orders and ends rules (crash: %s)', async (crash, { exchange }) => {
  const order = await buy(exchange);
  const fault = await exchange.fault('order.place', BUSY);
  await expect(buy(exchange)).rejects.toMatchObject({ code: -1008 });
  await exchange.restart({ crash });
  await buy(exchange);
  const lists = [await fault.hits(), await exchange.requests(), await exchange.openOrders()];
  expect(lists.map((it) => it.length)).toEqual([1, 3, 2]);
  expect((await exchange.fill(order)).status).toBe('FILLED');
});

test('a bot is awaited and ends with its test', async ({ exchange }) => {
  const source = 'fetch(`${process.env.BASE_HTTP}/api/v3/time`); setInterval(() => {}, 1000)';
  const bot = await exchange.startBot([process.execPath, '-e', source]);
  expect(await exchange.waitFor(() => exchange.requests())).toMatchObject([{ method: 'time' }]);
  await exchange.close();
  expect(bot.signalCode).toBe('SIGTERM');
});

test('a bot needs no other URL', async ({ exchange }) => {
  const script = 'grep -q api.binance.com /etc/hosts && curl https://api.binance.com/api/v3/time';
  await exchange.startBot(['sh', '-c', script]);
  expect(await exchange.waitFor(() => exchange.requests())).toMatchObject([{ method: 'time' }]);
});

test('a wait that fails names the condition and what the bot did', async ({ exchange }) => {
  const orders = () => exchange.openOrders();
  await expect(exchange.waitFor(orders, { timeout: 50 })).rejects.toThrow(/openOrders.*returned \[\]\nno request has/s);
  await expect(exchange.waitFor(() => expect(1).toBe(2), { timeout: 50 })).rejects.toThrow('last failed with');
  await expect(exchange.startBot(['/nowhere/bot'])).rejects.toThrow('ENOENT');
  await exchange.startBot([process.execPath, '-e', 'console.error("no \\x1b[2J key"); process.exit(3)']);
  await expect(exchange.waitFor(orders)).rejects.toThrow(/exited with an error.*status 3.*no \\x1b\[2J key/s);
});

// Tests of the option `cluster`. The one with `startBot` needs Linux.

import { afterAll, beforeAll, expect, test as plain } from 'vitest';

import { Running, Server } from 'outcry/testing';

const ASKS_EACH_ADDRESS = `
  const names = ['BASE_HTTP', 'BASE_HTTP_1', 'BASE_HTTP_2', 'BASE_HTTP_3'];
  (async () => {
    for (;;) {
      for (const [index, name] of names.entries()) {
        const url = process.env[name] + '/api/v3/depth?symbol=BTCUSDT&limit=' + (index + 1);
        await fetch(url).then((response) => response.text()).catch(() => {});
      }
    }
  })();`;

let server;
beforeAll(async () => {
  const symbols = { 'SOL/USDT': { price: 150 } };
  server = await Server.start({ cluster: true, shared: true, symbols, fees: { maker: 0, taker: 0 } });
}, 120_000);
afterAll(() => server.stop(), 120_000);

const test = plain.extend({
  exchange: async ({}, use) => {
    const exchange = await server.exchange();
    await use(exchange);
    await exchange.close();
  },
});

test.for([
  ['kill', 'restart'],
  ['freeze', 'thaw'],
])('the fixture works on after %s and %s', async ([fail, heal], { exchange }) => {
  await exchange.setPrice('SOLUSDT', 150);
  const order = await exchange.order('SOLUSDT', 'BUY', 140, 1);
  const old = await exchange.cluster[fail]();
  expect(await exchange.cluster.waitForLeader()).not.toBe(old);
  await exchange.setPrice('SOLUSDT', 139);
  expect(Number(await exchange.balance('SOL'))).toBe(1);
  expect(await exchange.explain(order)).toContain('filled');
  await exchange.fault('order.place', { fail: -1021, executed: false, times: 1 });
  await expect(exchange.order('SOLUSDT', 'BUY', 130, 1)).rejects.toThrow('-1021');
  await exchange.cluster[heal](old);
  expect((await new Running(exchange.nodes[old].http, server._token()).admin('GET', 'cluster')).node).toBe(old);
  expect((await exchange.requests('order.place')).map((request) => request.status)).toEqual([200, 400]);
});

test('a leader dies with the response to an order', async ({ exchange }) => {
  const fault = await exchange.fault('order.place', { delay: '20s', onHit: () => exchange.cluster.kill() });
  await expect(exchange.order('BTCUSDT', 'BUY', 50_000, '0.1')).rejects.toThrow('fetch failed');
  await fault.remove();
  expect(await fault.hits()).toHaveLength(1);
  expect(await exchange.openOrders()).toHaveLength(1);
  expect(await exchange.report()).toMatch(/node \d was killed/);
});

test('an isolated bot reaches each node, also after its restart', async ({ exchange }) => {
  await exchange.startBot([process.execPath, '-e', ASKS_EACH_ADDRESS]);
  await exchange.cluster.restart(await exchange.cluster.kill());
  const before = (await exchange.requests('depth')).length;
  const limits = async () => (await exchange.requests('depth')).slice(before).map((request) => request.params.limit);
  await exchange.waitFor(async () => new Set(await limits()).size === 4, { timeout: 50_000 });
});

test('a wrong call names the next step', async ({ exchange }) => {
  await expect(exchange.cluster.kill(4)).rejects.toThrow('there is no node 4: pass a number from 1 to 3');
  await expect(exchange.cluster.restart()).rejects.toThrow('needs the number of a node');
  await expect(exchange.restart()).rejects.toThrow('call cluster.restart(node)');
  await expect(Server.start({ cluster: true, itch: true })).rejects.toThrow('`itch` needs a single node');
});

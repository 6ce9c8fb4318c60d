// A failed test names the streams that stayed silent. Each advice is followed here, to see that it works.

import { once } from 'node:events';
import { connect } from 'node:net';
import { expect, onTestFinished } from 'vitest';

import { test, testWith } from 'outcry/vitest';

const HANDSHAKE =
  'Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n' +
  'Sec-WebSocket-Version: 13\r\n';
const MOVE = "setPrice('BTCUSDT', PRICE)";

/** Opens a WebSocket or an HTTP stream, and sends a message on it. Nothing reads its events. */
async function subscribe(exchange, path, message) {
  const { host, hostname, port } = new URL(exchange.http);
  const link = connect(Number(port), hostname).on('error', () => {});
  onTestFinished(() => link.destroy());
  link.write(`GET ${path} HTTP/1.1\r\nHost: ${host}\r\n${path.includes('/sse') ? '' : HANDSHAKE}\r\n`);
  expect(String(await once(link, 'data'))).toMatch(/^HTTP\/1.1 (101|200)/);
  if (!message) return;
  const payload = JSON.stringify({ id: 1, ...message }).padEnd(255);
  link.write(Buffer.concat([Buffer.from([0x81, 0xfe, 0, 255, 0, 0, 0, 0]), Buffer.from(payload)]));
  await exchange.waitFor(async () => {
    const last = (await exchange.requests()).at(-1);
    return last.method === message.method && last.status;
  });
}

/** The advice for each stream, as `waitFor` reports it. */
async function silent(exchange) {
  const { message } = await exchange.waitFor(() => false, { timeout: 0 }).catch((error) => error);
  const section = /streams that have sent nothing:((\n {2}.*)+)/.exec(message)?.[1] ?? '';
  return Object.fromEntries([...section.matchAll(/ {2}(.+?): (.*)/g)].map((line) => line.slice(1)));
}

async function checkAdvice(exchange, names, words, follow) {
  const countSilent = async () => Object.keys(await silent(exchange)).filter((name) => names.includes(name)).length;
  await exchange.waitFor(async () => (await countSilent()) === names.length);
  for (const name of names) expect((await silent(exchange))[name], name).toContain(words);
  await follow();
  await exchange.waitFor(async () => (await countSilent()) === 0);
}

const listenKey = async (exchange) => (await exchange.call('POST', '/fapi/v1/listenKey')).listenKey;

test('a move makes the streams of spot send', async ({ exchange }) => {
  const topics = 'trade aggTrade bookTicker depth depth@100ms kline_1m kline_1h@+08:00 orders'.split(' ');
  const names = [...topics.map((topic) => `btcusdt@${topic}`), '!bookTicker', '!miniTicker@arr', '!ticker_4h@arr'];
  await subscribe(exchange, `/ws/${names.slice(0, 4).join('/')}`);
  await subscribe(exchange, `/stream?streams=${names.slice(4, 7).join('/')}`);
  await subscribe(exchange, `/stream/sse?streams=${names[7]}`);
  await subscribe(exchange, '/ws', { method: 'SUBSCRIBE', params: names.slice(8) });
  await checkAdvice(exchange, names, MOVE, () => exchange.setPrice('BTCUSDT', 60_100));
});

test('a move makes the streams of futures send', async ({ exchange }) => {
  await subscribe(exchange, '/public/ws/ltcusdt@depth/ltcusdt@trade');
  await subscribe(exchange, '/market/ws/ltcusdt@aggTrade/ltcusdt_perpetual@continuousKline_1h');
  const names = ['ltcusdt@depth on /public', 'ltcusdt@trade on /public', 'ltcusdt@aggTrade on /market'];
  names.push('ltcusdt_perpetual@continuousKline_1h on /market');
  await checkAdvice(exchange, names, "setPrice('LTCUSDT.P', PRICE)", () => exchange.setPrice('LTCUSDT.P', 101));
});

testWith({ funds: { 'USDT.F': 100 } })('other streams have advice of their own', async ({ exchange }) => {
  const check = async (path, name, words, follow) => {
    await subscribe(exchange, path);
    await checkAdvice(exchange, [name], words, follow);
  };
  await exchange.setPosition('LTCUSDT', 10, { leverage: 20 });
  await check('/ws/btcusdt@auction', 'btcusdt@auction', 'instruments/BTCUSDT/status', async () => {
    await exchange.server.admin('PUT', 'instruments/BTCUSDT/status', { status: 'OPENING_AUCTION' });
    await exchange.resume('BTCUSDT');
  });
  const liquidate = () => exchange.mark('LTCUSDT', 50);
  await check('/market/ws/ltcusdt@forceOrder', 'ltcusdt@forceOrder on /market', "mark('LTCUSDT.P'", liquidate);
  const halt = () => exchange.halt('BTCUSDT.P');
  await check('/market/ws/!contractInfo', '!contractInfo on /market', "halt('BTCUSDT.P')", halt);
  const deposit = () => exchange.deposit('USDT.F', 1);
  await check(`/private/ws/${await listenKey(exchange)}`, 'user data on /private', 'deposit()', deposit);
});

testWith({ market: 'generated' })('the clock makes the streams of a recording send', async ({ exchange }) => {
  await subscribe(exchange, '/ws/btcusdt@depth/btcusdt@kline_1m');
  await checkAdvice(exchange, ['btcusdt@depth', 'btcusdt@kline_1m'], 'clock.run()', () => exchange.clock.run('2m'));
});

test('a stream that no move helps gets its own cause', async ({ exchange }) => {
  const causes = {
    'BTCUSDT@trade': 'lower case',
    'nosuch@trade': 'no spot symbol NOSUCH',
    'btcusdt@depth7': 'no stream of this name',
    'btcusdt@markPrice': 'only on /market/ws',
    'btcusdt@mirror': 'the option `market`',
    'btcusdt@aggTrade': 'has withheld its events',
    'btcusdt@depth on /market': 'only on /ws or /public/ws',
    'user data on /market': 'only on /private',
  };
  await subscribe(exchange, `/stream?streams=${Object.keys(causes).slice(0, 6).join('/')}`);
  await subscribe(exchange, `/market/ws/btcusdt@depth/${await listenKey(exchange)}`);
  await exchange.fault('stream:*@aggTrade', { drop: true });
  await exchange.setPrice('BTCUSDT', 60_100);
  await exchange.setPrice('BTCUSDT.P', 60_100);
  await exchange.deposit('USDT.F', 1);
  await exchange.waitFor(async () => (await silent(exchange))['btcusdt@aggTrade'].includes('withheld'));
  const found = await silent(exchange);
  for (const [name, words] of Object.entries(causes)) expect(found[name], name).toContain(words);
});

test('streams whose events look alike are not called silent', async ({ exchange }) => {
  const names = 'btcusdt@depth5/ethusdt@depth20/btcusdt@depth/btcusdt@depth@100ms/btcusdt@obi5/ethusdt@trade';
  await subscribe(exchange, `/ws/${names}`);
  await subscribe(exchange, '/ws', { method: 'SUBSCRIBE', params: ['not a name'] });
  await exchange.setPrice('BTCUSDT', 60_100);
  await exchange.waitFor(async () => Object.keys(await silent(exchange)).join() === 'ethusdt@trade');
});

test('a stream is silent again after a reconnect', async ({ exchange }) => {
  for (const price of [60_100, 60_200]) {
    await subscribe(exchange, '/ws/btcusdt@trade');
    await checkAdvice(exchange, ['btcusdt@trade'], MOVE, () => exchange.setPrice('BTCUSDT', price));
  }
});

test('the streams of ccxt are named until they send', async ({ exchange }) => {
  const client = await exchange.ccxt({ pro: true });
  const events = Promise.all([client.watchTrades('BTC/USDT'), client.watchOrders('BTC/USDT')]);
  const names = async () => Object.keys(await silent(exchange)).sort();
  await exchange.waitFor(async () => (await names()).join() === 'btcusdt@trade,user data', { timeout: 30_000 });
  await exchange.fill(await exchange.order('BTCUSDT', 'BUY', 60_000, 1));
  await events;
  expect(await names()).toEqual([]);
});

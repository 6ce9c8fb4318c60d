// Tests of the isolation of `startBot`. They need Linux.

import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, expect, onTestFinished, vi } from 'vitest';

import { test, testWith } from 'outcry/vitest';

const TRIES_A_PORT = `
  const connection = require('node:net').connect(Number(process.argv[1]), '127.0.0.1');
  connection.on('connect', () => process.exit(0)).on('error', () => process.exit(7));`;
const REFUSED = 7;
const COUNTS = `
  fs.appendFileSync(process.argv[1], 'x');
  process.exit(fs.statSync(process.argv[1]).size);`;

afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

/** The port of a server beside the exchange. */
async function otherPort() {
  const server = createServer((connection) => connection.destroy()).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  return server.address().port;
}

/** Returns the bot's exit status. */
async function run(exchange, source, argument, options) {
  const bot = await exchange.startBot([process.execPath, '-e', source, String(argument)], options);
  return (await once(bot, 'exit'))[0];
}

/** Returns what the end of the test prints. */
async function close(exchange) {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
  await exchange.close();
  return warn.mock.calls.join('\n');
}

test('a bot reaches no other server, and its test fails', async ({ exchange }) => {
  const port = await otherPort();
  for (const options of [{}, { isolate: true }]) expect(await run(exchange, TRIES_A_PORT, port, options)).toBe(REFUSED);
  await expect(exchange.close()).rejects.toThrow(new RegExp(`forward: \\[${port}\\].*without: \\[${port}\\]`));
});

test('a restarted bot finds its files, and only shared ones are real', async ({ exchange }) => {
  const cwd = mkdtempSync(join(tmpdir(), 'bot-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  for (const name of ['private', 'shared']) writeFileSync(join(cwd, name), '');
  const options = { cwd, share: join(cwd, 'shared') };
  for (const name of ['private', 'shared']) {
    for (const starts of [1, 2]) expect(await run(exchange, COUNTS, name, options)).toBe(starts);
  }
  expect(['private', 'shared'].map((name) => readFileSync(join(cwd, name), 'utf8'))).toEqual(['', 'xx']);
});

test('a test may go on without a server', async ({ exchange }) => {
  const port = await otherPort();
  expect(await run(exchange, TRIES_A_PORT, port, { without: port })).toBe(REFUSED);
  expect(await close(exchange)).toMatch(new RegExp(`could not reach localhost:${port}, .*forward: \\[PORT\\]`));
});

test('a forwarded port and the way out reach a local server', async ({ exchange }) => {
  const port = await otherPort();
  const ways = [{ forward: [port] }, { forward: port }, { isolate: [`--forward=${port}`] }, { isolate: false }];
  for (const options of ways) {
    expect(await run(exchange, TRIES_A_PORT, port, options)).toBe(0);
  }
  await expect(exchange.startBot(['true'], { forward: 'db' })).rejects.toThrow('forward: [5432]');
  expect(await close(exchange)).toBe('');
});

test('the result names a host that the bot went on without', async ({ exchange }) => {
  expect(await run(exchange, "require('node:dns').lookup(process.argv[1], () => {})", 'venue.test')).toBe(0);
  expect(await exchange.report()).toContain('could not reach venue.test, ');
  expect(await close(exchange)).toMatch(/could not reach venue.test, .*forward: /);
});

test('where isolation is impossible both ways on are named', async ({ exchange }) => {
  vi.stubEnv('OUTCRY_PLATFORM', 'portable');
  await expect(exchange.startBot(['true'])).rejects.toThrow(/needs Linux.*--image.*; or pass isolate: false/);
  expect(await run(exchange, '0', '', { isolate: false })).toBe(0);
});

test('a bot keeps the URL that its test gives it', async ({ exchange }) => {
  const source = `
    require('node:assert').equal(process.env.BASE_HTTP, process.argv[1]);
    fetch(process.env.BASE_HTTP + '/api/v3/time');`;
  const url = exchange.server.http;
  expect(await run(exchange, source, url, { env: { BASE_HTTP: url } })).toBe(0);
});

testWith({ itch: true })('a bot does not lose the ITCH feed unnoticed', async ({ exchange }) => {
  await expect(exchange.startBot(['true'])).rejects.toThrow(/ITCH feed .*isolate: true .*isolate: false/);
  expect(await run(exchange, '0', '', { isolate: true })).toBe(0);
});

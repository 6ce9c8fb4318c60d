// The options `tls` and `itch`, and the FIX port.

import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { get } from 'node:https';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';

import { Server } from 'outcry/testing';
import { test } from 'outcry/vitest';

const statusOfTime = (base, ca) =>
  new Promise((resolve, reject) => {
    get(`${base}/api/v3/time`, { ca, agent: false }, (it) => resolve(it.resume().statusCode)).on('error', reject);
  });

test('extras are off by default', ({ exchange }) => {
  expect(existsSync(join(exchange.server.data, 'tls'))).toBe(false);
  expect(Object.keys(exchange.environment).filter((it) => /^(BASE_HTTPS|ITCH_)/.test(it))).toEqual([]);
  expect(() => exchange.https).toThrow('pass tls: true');
  expect(() => exchange.server.itch).toThrow('pass itch: true');
});

test('one CA is valid for all markets and lanes of a server', async () => {
  const server = await Server.start({ tls: true });
  onTestFinished(() => server.stop());
  const { caFile } = server;
  const ca = readFileSync(caFile);
  for (let market = 0; market < 2; market += 1) {
    const exchange = await server.exchange();
    expect(await statusOfTime(exchange.https, ca)).toBe(200);
    expect((await exchange.requests()).map((it) => it.method)).toEqual(['time']);
    expect(exchange.environment).toMatchObject({ CA_FILE: caFile, BASE_WSS: exchange.ws.replace('ws', 'wss') });
    await exchange.close();
  }
  expect(await statusOfTime(server.https, ca)).toBe(200);
  await server.stop();
  expect(existsSync(caFile)).toBe(false);
});

test('the ITCH feed is on loopback', async () => {
  const server = await Server.start({ itch: true });
  onTestFinished(() => server.stop());
  const exchange = await server.exchange();
  expect(server.itch.ITCH_GROUP).toMatch(/^239\.255\.77\.1:\d+$/);
  expect(exchange.environment.ITCH_SNAPSHOT).toMatch(/^127\.0\.0\.1:\d+$/);
});

test('a FIX engine logs on without a password', async ({ exchange }) => {
  const { FIX_OE = '', FIX_SENDER_A } = exchange.environment;
  const now = new Date().toISOString().replace(/-|Z/g, '').replace('T', '-');
  const body = `35=A|49=${FIX_SENDER_A}|56=OUTCRY|34=1|52=${now}|98=0|108=0|141=Y|`;
  const logon = Buffer.from(`8=FIX.4.2|9=${body.length}|${body}`.replaceAll('|', '\x01'));
  const checksum = String(logon.reduce((sum, byte) => sum + byte, 0) % 256).padStart(3, '0');
  const [host, port] = FIX_OE.split(':');
  const socket = connect(Number(port), host);
  onTestFinished(() => void socket.destroy());
  socket.write(`${logon}10=${checksum}\x01`);
  expect(String(await once(socket, 'data'))).toContain('\x0135=A\x01');
});

test('a restart keeps the FIX port while the next port is in use', async ({ exchange }) => {
  const { FIX_OE = '' } = exchange.environment;
  const [host, port] = FIX_OE.split(':');
  const neighbor = createServer().listen(Number(port) + 1, host);
  onTestFinished(() => void neighbor.close());
  // If this fails, another socket has the port, which serves as well.
  await once(neighbor, 'listening').catch(() => {});
  await exchange.restart();
  expect(exchange.environment.FIX_OE).toBe(FIX_OE);
});

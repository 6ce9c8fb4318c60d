// The calls that steer the generated venues. The tests of the Python package cover the exchange's part.

import { Server } from 'outcry/testing';
import { testWith } from 'outcry/vitest';
import { expect } from 'vitest';

// On a busy machine no book may become stale by itself.
const PATIENT = { feed: 'generated', settings: ['feed.delay_max_ms=600000'] };
const test = testWith(PATIENT);

async function book(exchange, venue) {
  const response = await fetch(`${exchange.http}/feed/v1/obi?symbol=BTCUSDT&venue=${venue}`);
  const [{ state, obi, bid }] = await response.json();
  return state === 'synced' ? { imbalance: Number(obi[0].obi), bid: Number(bid[0]) } : state;
}

test('a test sets books, and they follow the price', async ({ exchange }) => {
  await exchange.setPrice('BTCUSDT', 60_000);
  await exchange.setImbalance('BTC/USDT', -0.25);
  await exchange.setBook('BTCUSDT', { bids: [[59_990, 3]], asks: [['60010.5', 1]], venue: 'generated-b' });
  await exchange.setPrice('BTCUSDT', 61_000);
  expect(await book(exchange, 'generated-a')).toEqual({ imbalance: -0.25, bid: 60_999.99 });
  expect(await book(exchange, 'generated-b')).toEqual({ imbalance: 0.5, bid: 60_990 });
});

test('an outage lasts until it is ended', async ({ exchange }) => {
  await exchange.startOutage('generated-b', 'gap');
  expect(await book(exchange, 'generated-b')).toBe('resyncing');
  await exchange.endOutage('generated-b');
  expect(await book(exchange, 'generated-b')).toMatchObject({ imbalance: 0 });
});

test.for([false, true])('the next test has no trace of the steering (shared: %s)', async (shared) => {
  const server = await Server.start({ ...PATIENT, shared });
  try {
    const first = await server.exchange();
    await first.setImbalance('BTCUSDT', 0.5);
    await first.startOutage('generated-a', 'disconnect');
    await first.close();
    expect(await book(await server.exchange(), 'generated-a')).toMatchObject({ imbalance: 0 });
  } finally {
    await server.stop();
  }
});

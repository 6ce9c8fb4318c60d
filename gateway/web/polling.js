// A fast recording produces more messages than a browser can read. While it does, the web UI leaves the
// market streams and polls instead.
import { on, sleep } from './base.js';
import { loadBook } from './book.js';
import { loadCandles } from './candles.js';
import { loadTickers, loadTrades } from './market.js';
import { setPolling } from './net.js';
import { S } from './state.js';

/** Polling begins above this many updates of the recording in a second. */
const UPDATES_MAX = 200;
/** It ends when the recording has been slower for this long. */
const CALM_MS = 2000;
const POLL_MS = 500;
/** Polls after the end, which cover the time until the streams are subscribed again. */
const LAST_POLLS = 3;

/** The count of played updates at the start of the current second. */
let mark = { played: Infinity, at: 0 };
let fastAt = -Infinity;
let isRunning = false;

on('state', ({ clock }) => {
  if (!clock) return;
  const at = performance.now();
  if (clock.played - mark.played > UPDATES_MAX) expectFastMarket();
  if (at - mark.at > 1000 || clock.played < mark.played) mark = { played: clock.played, at };
});

export function expectFastMarket() {
  fastAt = performance.now();
  if (!isRunning) void poll();
}

async function poll() {
  isRunning = true;
  for (let left = LAST_POLLS; left > 0; left = S.isPolling ? LAST_POLLS : left - 1) {
    setPolling(performance.now() - fastAt < CALM_MS);
    if (S.isLive && !S.isFrozen) {
      await Promise.allSettled([loadBook(), loadTrades(true), loadTickers(), loadCandles()]);
    }
    await sleep(POLL_MS);
  }
  isRunning = false;
}

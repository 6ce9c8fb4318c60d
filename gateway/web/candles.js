// The data of the chart: the candles of the selected symbol and interval, and the account's fills.
import { emit, on } from './base.js';
import { accountCall, get } from './net.js';
import { S } from './state.js';

/** The intervals that can be selected, with their lengths in seconds. */
export const INTERVALS = new Map([
  ['1s', 1],
  ['1m', 60],
  ['5m', 300],
  ['15m', 900],
  ['1h', 3600],
  ['4h', 14_400],
  ['1d', 86_400],
]);
/** The number of candles and of fills that are kept. It is also the most that one request returns. */
const KEPT = 1000;
/** Unless the user has selected an interval, a market with fewer minutes than this is shown in seconds. */
const MINUTES_MIN = 10;

/** The oldest first; null while they are loading. @type {Candle[] | null} */
export let candles = null;
/** By trade id and side: an account can trade with itself. @type {Map<string, Fill>} */
export const fills = new Map();

export const intervalMs = () => (INTERVALS.get(S.interval) ?? 60) * 1000;

/** The interval of a recording's candles. A shorter one would show the made-up path inside them. */
function recordedInterval() {
  const length = S.state?.clock?.candle;
  return length ? ([...INTERVALS].find(([, seconds]) => seconds * 1000 >= length)?.[0] ?? '1d') : null;
}

const defaultInterval = () => sessionStorage.getItem('interval') ?? recordedInterval() ?? '1m';

/** @param {string} interval */
export function chooseInterval(interval) {
  sessionStorage.setItem('interval', interval);
  setCandleInterval(interval);
}

/** @param {string} interval */
function setCandleInterval(interval) {
  S.interval = interval;
  candles = null;
  emit('interval', null);
  void loadCandles();
}

const RETRY_MS = 5000;
let retry = 0;

export async function loadCandles() {
  const { symbol, interval } = S;
  if (!S.instruments.has(symbol)) return;
  clearTimeout(retry);
  const rows = await get(`/api/v3/klines?symbol=${symbol}&interval=${interval}&limit=${KEPT}`).catch(
    () => null,
  );
  // A mirror rejects the request until it has its venue's candles.
  if (!rows) retry = setTimeout(loadCandles, RETRY_MS);
  if (!rows || symbol !== S.symbol || interval !== S.interval) return;
  const isAutomatic = interval === '1m' && !sessionStorage.getItem('interval') && !recordedInterval();
  if (isAutomatic && rows.length < MINUTES_MIN) return setCandleInterval('1s');
  candles = rows.map((/** @type {any[]} */ [t, o, h, l, c, v]) => candleOf({ t, o, h, l, c, v }));
  emit('chart', null);
}

/** @param {{ t: number, o: string, h: string, l: string, c: string, v: string }} kline @returns {Candle} */
const candleOf = ({ t, o, h, l, c, v }) => ({ time: t, open: +o, high: +h, low: +l, close: +c, volume: +v });

/** Inserts or replaces a candle. @param {Candle} candle */
function store(candle) {
  if (!candles || S.isFrozen) return;
  const index = candles.findLastIndex((it) => it.time <= candle.time);
  if (candles[index]?.time === candle.time) candles[index] = candle;
  else candles.splice(index + 1, 0, candle);
  if (candles.length > KEPT) candles.shift();
  emit('chart', null);
}

on('candle', ({ k }) => k.i === S.interval && store(candleOf(k)));

// A trade updates the current candle before its kline arrives.
on('trade', ({ T, p }) => {
  const [time, price, last] = [T - (T % intervalMs()), Number(p), candles?.at(-1)];
  if (last && last.time > time) return;
  const { open, high, low, volume } = last?.time === time ? last : { open: price, high: price, low: price, volume: 0 };
  store({ time, open, high: Math.max(high, price), low: Math.min(low, price), close: price, volume });
});

// ---- Fills

/** @param {{ id: number, time: number, isBuyer: boolean, price: string, qty: string }} trade */
function storeFill({ id, time, isBuyer, price, qty }) {
  fills.set(`${id} ${isBuyer}`, { time, isBuy: isBuyer, price: Number(price), quantity: Number(qty) });
  if (fills.size > KEPT) fills.delete(fills.keys().next().value ?? '');
}

async function loadFills() {
  const { symbol, account } = S;
  fills.clear();
  emit('chart', null);
  if (!S.isOperator || !S.instruments.has(symbol)) return;
  const response = await accountCall('myTrades', { symbol, limit: KEPT }).catch(() => null);
  if (!response || symbol !== S.symbol || account !== S.account) return;
  response.result.forEach(storeFill);
  emit('chart', null);
}

on('user', (it) => {
  if (it.e !== 'executionReport' || it.x !== 'TRADE' || it.s !== S.symbol) return;
  storeFill({ id: it.t, time: it.T, isBuyer: it.S === 'BUY', price: it.L, qty: it.l });
  emit('chart', null);
});

on('symbol', () => {
  setCandleInterval(defaultInterval());
  void loadFills();
});
on('state', () => recordedInterval() && S.interval !== defaultInterval() && setCandleInterval(defaultInterval()));
on('who', loadFills);
on('live', (is) => is && void loadCandles());
on('frozen', (is) => !is && void loadCandles());

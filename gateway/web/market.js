// Market data of the selected symbol (price and trades), and the symbol tabs.
import {
  $,
  clock,
  draw,
  emit,
  exact,
  fill,
  fitted,
  grouped,
  h,
  on,
  set,
  setAttr,
  signed,
  size,
} from './base.js';
import { get } from './net.js';
import { M, S, changeOf, instrument, instrumentOf, marketOf, nameOf, polledSymbols } from './state.js';

/** The number of characters that fit between a trade's price and its time. */
const SIZE_LENGTH = 8;

const TRADES_KEPT = 60;
const ROW = 21;

/** The range of trade ids that should have arrived for the symbol, and those that are missing. */
export const seen = { first: 0, last: 0, late: /** @type {Set<number>} */ (new Set()), lost: 0 };
export const count = () => (seen.first ? seen.last - seen.first + 1 : 0);
export const missing = () => seen.late.size + seen.lost;

/** How many missing trade ids are tracked. This is more than one response can contain. */
const LATE_MAX = 2000;

const forgetTradeIds = () => Object.assign(seen, { first: 0, last: 0, late: new Set(), lost: 0 });

/** @param {number} id */
function recordTradeId(id) {
  if (!seen.first) [seen.first, seen.last] = [id, id - 1];
  seen.late.delete(id);
  if (id <= seen.last) return;
  const late = Math.min(id - seen.last - 1, Math.max(LATE_MAX - seen.late.size, 0));
  seen.lost += id - seen.last - 1 - late;
  for (let it = id - late; it < id; it += 1) seen.late.add(it);
  seen.last = id;
}

// ---- Symbol tabs

/** @type {Map<string, { button: HTMLElement, last: HTMLElement, change: HTMLElement }>} */
const tabs = new Map();

/**
 * Stocks are listed in the order of their symbols, which says nothing about them. The first keeps its place, because
 * the examples trade it.
 * @param {{ symbol: string }[]} symbols
 * @param {{ symbol: string, quoteVolume: string }[]} tickers
 */
function sortByValue(symbols, tickers) {
  const values = new Map(tickers.map(({ symbol, quoteVolume }) => [symbol, Number(quoteVolume)]));
  const others = symbols.splice(1).sort((one, other) => (values.get(other.symbol) ?? 0) - (values.get(one.symbol) ?? 0));
  for (const listed of others) symbols.push(listed);
}

/** @param {(contracts: Contract[]) => Promise<void>} addContracts */
export async function openSymbols(addContracts) {
  const [{ symbols }, tickers, contracts] = await Promise.all([
    get('/api/v3/exchangeInfo'),
    // A node that is not current rejects this.
    get('/api/v3/ticker/24hr').catch(() => []),
    fetch('/page/contracts').then((it) => it.json()),
  ]);
  if (symbols.every((/** @type {any} */ listed) => listed.symbol === listed.baseAsset)) sortByValue(symbols, tickers);
  for (const listed of symbols) S.instruments.set(listed.symbol, instrumentOf(listed));
  if (contracts.length) await addContracts(contracts);
  for (const { symbol, base, quote, contract } of S.instruments.values()) {
    const last = h('span', { class: 'num' }, '\u2013');
    const change = h('span', { class: 'num dim' });
    const name = h('b', {}, base, symbol !== base && h('i', {}, '/' + quote), contract && ' Perp');
    const attributes = { 'aria-pressed': false, 'data-symbol': symbol, onclick: () => choose(symbol) };
    const button = h('button', attributes, name, last, change);
    tabs.set(symbol, { button, last, change });
  }
  fill($('symbols'), ...[...tabs.values()].map((tab) => tab.button));
  storeTickers(tickers);
  const wanted = S.symbol || (sessionStorage.getItem('symbol') ?? 'BTCUSDT');
  const known = S.instruments.has(wanted) ? wanted : [...S.instruments.keys()][0];
  if (known) choose(known);
}

/** @param {string} symbol */
export function choose(symbol) {
  const isOther = symbol !== S.symbol;
  S.symbol = symbol;
  sessionStorage.setItem('symbol', symbol);
  for (const [name, tab] of tabs) setAttr(tab.button, 'aria-pressed', name === symbol);
  if (isOther) {
    Object.assign(M, { book: null, trades: [], shownTrades: [], last: '' });
    forgetTradeIds();
    times.length = 0;
    void loadTrades();
  }
  emit('symbol', symbol);
  // The event ends a search, which moves the tabs.
  tabs.get(symbol)?.button.scrollIntoView?.({ block: 'nearest', inline: 'nearest' });
  draw(drawPrice);
  draw(drawTrades);
}

/** Selects the previous or next symbol. @param {number} step */
export function step(step) {
  const names = [...S.instruments.keys()];
  const next = names[(names.indexOf(S.symbol) + step + names.length) % names.length];
  if (next) choose(next);
}

/** Loads recent trades, including those missed while disconnected. */
export async function loadTrades(isPoll = S.isPolling) {
  // Trades between two polls are skipped, not missing.
  if (isPoll) forgetTradeIds();
  const [{ symbol }, shown] = [S, new Set(M.trades)];
  try {
    const trades = await get(`/api/v3/trades?symbol=${symbol}&limit=${seen.first ? 1000 : TRADES_KEPT}`);
    if (symbol !== S.symbol) return;
    // Trades from before the first load do not count as missing.
    for (const { id } of trades) if (seen.first || id === trades.at(-1).id) recordTradeId(id);
    if (S.isFrozen && M.trades.length) return;
    const loaded = trades.toReversed().map((/** @type {any} */ it) => ({
      id: it.id,
      price: it.price,
      quantity: it.qty,
      time: it.time,
      isSell: it.isBuyerMaker,
    }));
    // The stream may have sent newer trades while the response was on its way.
    const newer = M.trades.filter((it) => !shown.has(it) && it.id > (loaded[0]?.id ?? 0));
    M.trades = [...newer, ...loaded].slice(0, TRADES_KEPT);
    showLastTrade();
  } catch {
    // It is loaded again after reconnecting.
  }
}

on('live', (is) => is && S.symbol && void loadTrades());
on('frozen', (is) => !is && void loadTrades());

// ---- Last price and 24-hour statistics

/**
 * @param {string} symbol
 * @param {Ticker} ticker
 */
function storeTicker(symbol, ticker) {
  M.tickers.set(symbol, ticker);
  // The selected symbol has newer prices than its ticker.
  if (symbol !== S.symbol) drawTab(symbol, ticker);
}

/**
 * @param {string} symbol
 * @param {Ticker} ticker
 */
function drawTab(symbol, ticker) {
  const tab = tabs.get(symbol);
  const has = Number(ticker.last) > 0;
  set(tab?.last, has ? grouped(ticker.last, instrument(symbol).price) : 'no trades yet');
  set(tab?.change, has ? percent(ticker) : '');
}

/** @param {any[]} tickers as `ticker/24hr` returns them */
function storeTickers(tickers) {
  for (const it of tickers) {
    const { openPrice: open, highPrice: high, lowPrice: low, quoteVolume: volume } = it;
    storeTicker(it.symbol, { last: it.lastPrice, open, high, low, volume });
  }
  draw(drawPrice);
}

export async function loadTickers() {
  const symbols = polledSymbols(false);
  if (symbols.length) storeTickers(await get('/api/v3/ticker/24hr?symbols=' + JSON.stringify(symbols)));
}

/** @param {Ticker} ticker */
const percent = (ticker) => signed(changeOf(ticker), 2) + ' %';

on('tickers', (tickers) => {
  if (S.isFrozen) return;
  for (const { s, c: last, o: open, h: high, l: low, q: volume } of tickers)
    storeTicker(s, { last, open, high, low, volume });
  draw(drawPrice);
});

let titleSetAt = 0;

function drawPrice() {
  const { price, quote } = instrument();
  const day = M.tickers.get(S.symbol);
  // The ticker also knows a last price whose trade is no longer listed.
  const latest = M.last || (Number(day?.last) ? day?.last : '');
  const ticker = day && latest ? { ...day, last: latest } : undefined;
  const last = latest && exact(latest, price);
  if (day) drawTab(S.symbol, ticker ?? day);
  set($('last'), last || '\u2013');
  set($('change'), ticker ? percent(ticker) : day ? 'no trades yet' : '');
  const rise = ticker ? Number(changeOf(ticker).toFixed(2)) : 0;
  setAttr($('change'), 'data-side', rise > 0 ? 'buy' : rise < 0 ? 'sell' : '');
  const shown = (/** @type {string} */ value) => (Number(value) ? grouped(value, price) : '\u2013');
  set($('high'), day ? shown(day.high) : '\u2013');
  set($('low'), day ? shown(day.low) : '\u2013');
  set($('volume'), day ? `${grouped(day.volume)} ${quote}` : '\u2013');
  if (performance.now() - titleSetAt > 1000) {
    titleSetAt = performance.now();
    document.title = `${last ? last + ' ' : ''}${marketOf()} \u00b7 Open Outcry`;
  }
}

// ---- Trades

/** @type {number[]} */
const times = [];
/** @type {HTMLElement[]} */
let rows = [];

function drawTrades() {
  const box = $('trades');
  const count = Math.floor(size(box)[1] / ROW);
  if (count < 1) return;
  if (rows.length !== count) {
    rows = Array.from({ length: count }, () => h('div', { class: 'trade' }, h('span'), h('span'), h('span')));
    fill(box, ...rows);
  }
  const { price, quantity } = instrument();
  rows.forEach((row, index) => {
    const trade = M.shownTrades[index];
    const [first, second, third] = row.children;
    set(first, trade ? exact(trade.price, price) : '');
    set(second, trade ? fitted(trade.quantity, quantity, SIZE_LENGTH) : '');
    set(third, trade ? clock(trade.time) : '');
    setAttr(row, 'data-side', !trade ? '' : trade.isSell ? 'sell' : 'buy');
  });
}

/** All panels take the new price in the same frame, so the page never shows two last prices. */
function showLastTrade() {
  M.last = M.trades[0]?.price ?? '';
  M.shownTrades = [...M.trades];
  draw(drawTrades);
  draw(drawPrice);
  emit('last', null);
}

let showTimer = 0;

function showLastTradeSoon() {
  showTimer ||= setTimeout(() => {
    showTimer = 0;
    showLastTrade();
  }, 100);
}

on('size', () => draw(drawTrades));

on('trade', ({ t: id, p: price, q: quantity, T: time, m: isSell }) => {
  recordTradeId(id);
  if (S.isFrozen || id <= (M.trades[0]?.id ?? 0)) return;
  M.trades.unshift({ id, price, quantity, time, isSell });
  M.trades.length = Math.min(M.trades.length, TRADES_KEPT);
  times.push(performance.now());
  showLastTradeSoon();
});

setInterval(() => {
  if (S.isPolling) times.length = 0;
  while ((times[0] ?? Infinity) < performance.now() - 10_000) times.shift();
  set($('rate'), times.length && !S.isFrozen ? (times.length / 10).toFixed(1) + ' per second' : '');
}, 1000);

on('symbol', () => {
  const { base, quote, contract } = instrument();
  set($('last-symbol'), `${base} ${contract ? 'Perp' : quote}`);
});

function drawName() {
  set($('last-name'), nameOf());
  $('last-name').hidden = !nameOf();
}

on(['rows', 'symbol'], drawName);

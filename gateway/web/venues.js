// The venues view: order book imbalance per venue, and the consolidated book.
import { $, draw, exact, fill, grouped, h, on, placesOf, set, setAttr, signed, size } from './base.js';
import { ApiError, get } from './net.js';
import { addSamples, chart, clearChart, drawChart, setSamples } from './venues-chart.js';
import { clearDepth, depthChart, drawDepth } from './venues-depth.js';
import { S, instrument, isStock } from './state.js';

const POLL_MS = 1000;
const LADDER_LEVELS = 12;
const DEPTH_LEVELS = 100;
/** After a longer pause between two polls, the chart loads the past again. */
const PAUSE_MAX_MS = 5000;
/** The depths for which the exchange publishes an imbalance. */
const DEPTHS = ['5 levels', '10 levels', '20 levels'];
/** @type {Record<string, string>} */
const NAMES = {
  outcry: 'This exchange',
  binance: 'Binance',
  'binance-us': 'Binance.US',
  bitget: 'Bitget',
  'generated-a': 'Generated A',
  'generated-b': 'Generated B',
};
/** @type {Record<string, string>} */
const STATES = {
  synced: 'live',
  connecting: 'connecting',
  buffering: 'starting',
  resyncing: 'resyncing',
  stale: 'stale',
  down: 'down',
};

/** The symbol as other venues write it. */
let symbol = '';
/** Its books, the exchange's own first. @type {Source[]} */
let sources = [];
/** @type {any} */
let consolidated = null;
/** The symbol and the sequence of the last poll. */
let polledAt = '';
/** The browser's time of the last poll of this symbol. */
let polledTime = 0;

const symbols = /** @type {HTMLSelectElement} */ (
  h('select', { 'aria-label': 'Symbol', hidden: true, onchange: () => chooseSymbol(symbols.value) })
);
const title = h('h1', {}, 'Venues');
const list = h('div', { class: 'venues num' });
const LOADING = 'Loading the order books.';
const status = h('p', { class: 'hint', role: 'status' }, LOADING);
const hint = h(
  'p',
  { class: 'hint', hidden: true },
  'To add the books of Binance and Bitget, start with ',
  h('code', {}, '--feed BTCUSDT'),
  '. Without a network, try ',
  h('code', {}, '--feed generated'),
  '.',
);
const [note, ladder] = [h('span', { class: 'dim' }), h('div', { class: 'ladder num' })];

export function openVenues() {
  const heads = ['', '', 'Mid price', 'Difference', ...DEPTHS];
  const about = h('span', { class: 'dim' }, 'order book imbalance: bids against asks at the top levels');
  fill(
    $('v-venues'),
    h('header', {}, title, about, symbols),
    h(
      'div',
      { class: 'venue heads' },
      heads.map((it) => h('span', {}, it)),
    ),
    list,
    status,
    hint,
    chart,
    h('div', { class: 'subhead' }, h('h3', {}, 'Consolidated book'), note),
    depthChart,
    ladder,
  );
  setInterval(poll, POLL_MS);
}

/** @param {Source | undefined} it */
const middle = (it) =>
  it?.state === 'synced' && it.bid && it.ask ? (Number(it.bid[0]) + Number(it.ask[0])) / 2 : null;

/** @param {{ venue: string, market: string }} it */
const nameOf = (it) => (NAMES[it.venue] ?? it.venue) + (it.market === 'spot' ? '' : ' futures');

/** The decimal places that the prices (0) or the quantities (1) of the book need. @param {0 | 1} column */
const places = (column) =>
  Math.max(0, ...[...consolidated.bids, ...consolidated.asks].map((it) => placesOf(it[column])));

function drawVenues() {
  if (!size(list)[0] || !consolidated) return;
  const [price, first] = [places(0), middle(sources[0])];
  if (list.children.length !== sources.length) fill(list, ...sources.map(line));
  sources.forEach((it, index) => {
    const [name, state, at, difference, ...bars] = /** @type {HTMLElement[]} */ ([
      .../** @type {Element} */ (list.children[index]).children,
    ]);
    const mid = middle(it);
    set(name, nameOf(it));
    setAttr(/** @type {HTMLElement} */ (state), 'data-state', it.state === 'synced' ? 'ok' : 'warn');
    set(state?.lastChild, stateText(it));
    set(at, mid ? exact(mid.toFixed(price + 1), price) : '\u2013');
    set(difference, index && mid && first ? signed(mid - first, price) : '');
    fill(/** @type {HTMLElement} */ (bars.pop()), ...freshness(it));
    bars.forEach((bar, depth) => imbalanceBar(bar, it.obi[depth]?.obi));
  });
  drawChart(price);
  drawDepth(consolidated);
  drawLadder(price, places(1));
}

/** @param {Source} source */
function stateText({ state, venue }) {
  if (state === 'synced' && venue.startsWith('generated')) return 'generated';
  return state === 'synced' && S.state?.clock ? 'recording' : (STATES[state] ?? state);
}

/** The state and the lag of a source's book, trades and mark price. @param {Source} source */
const freshness = (source) =>
  Object.entries(source.channels ?? {}).map(([name, { state, reason, lagMs }]) => {
    // Without messages, the last lag says nothing.
    const hasLag = lagMs !== null && ['synced', 'stale'].includes(state);
    const lag = !hasLag || S.state?.clock ? '' : `, lag ${Math.round(Number(lagMs))} ms`;
    const text = `${name} ${state}${reason && ` (${reason})`}${lag}`;
    return h('span', { 'data-state': state === 'synced' ? 'ok' : 'warn' }, text);
  });

/** The row of one venue. A phone has no column headings, and shows each `data-label` instead. */
function line() {
  return h(
    'div',
    { class: 'venue' },
    h('b'),
    h('span', { class: 'state' }, h('i'), h('span')),
    h('span', { 'data-label': 'Mid price' }),
    h('span', { class: 'dim', 'data-label': 'Difference' }),
    DEPTHS.map((depth) => h('span', { class: 'imbalance', 'data-label': depth }, h('i'), h('em'))),
    h('div', { class: 'freshness dim' }),
  );
}

/** @param {HTMLElement} bar @param {string | null | undefined} ratio from -1 (only asks) to 1 (only bids) */
function imbalanceBar(bar, ratio) {
  const value = Number(ratio ?? 0);
  /** @type {HTMLElement} */ (bar.firstChild).style.transform = `scaleX(${value})`;
  setAttr(bar, 'data-side', value > 0 ? 'buy' : 'sell');
  set(bar.lastChild, ratio == null ? '\u2013' : signed(value, 2));
}

/** @param {number} price decimal places @param {number} quantity decimal places */
function drawLadder(price, quantity) {
  const names = consolidated.venues.map(nameOf);
  const at = (/** @type {any} */ level) => {
    const venue = consolidated.venues[level[2][0][0]];
    return venue.venue === 'outcry' ? 'here' : `at ${nameOf(venue)}`;
  };
  const [bid, ask] = [consolidated.bids[0], consolidated.asks[0]];
  const gap = bid && ask ? Number(bid[0]) - Number(ask[0]) : 0;
  const crossed = () => `crossed by ${grouped(gap.toFixed(price), price)}: buy ${at(ask)}, sell ${at(bid)}`;
  set(note, gap > 0 ? crossed() : bid || ask ? 'not crossed' : 'empty');
  const row = (/** @type {any} */ [at, amount, where]) =>
    h(
      'div',
      { class: 'rung' },
      h('span', {}, grouped(at, price)),
      h('span', {}, grouped(amount, quantity)),
      h('span', { class: 'dim' }, where.map((/** @type {any} */ [index]) => names[index]).join(', ')),
    );
  const side = (/** @type {any[]} */ levels, /** @type {string} */ kind, /** @type {string} */ name) =>
    h(
      'div',
      { class: kind },
      h(
        'div',
        { class: 'columns' },
        [name, 'Amount', 'Venues'].map((it) => h('span', {}, it)),
      ),
      levels.slice(0, LADDER_LEVELS).map(row),
    );
  fill(ladder, side(consolidated.bids, 'bids', 'Bid'), side(consolidated.asks, 'asks', 'Ask'));
}

async function poll() {
  // Nothing changes in a paused recording, whose rate limits are not reset either.
  const [asked, now] = [symbol, `${symbol} ${S.state?.sequence}`];
  const isFrozen = () => S.isFrozen && polledAt !== '';
  if (!S.isLive || !asked || !size(list)[0] || isFrozen() || (S.state?.clock && now === polledAt)) return;
  try {
    const all = /** @type {Source[]} */ ((await get('/feed/v1/status')).sources);
    const [own, others] = [await ownBook(), all.filter((it) => it.symbol === asked)];
    const named = encodeURIComponent((others[0] ?? own[0])?.symbol ?? asked);
    const book = await get(`/feed/v1/book?symbol=${named}&limit=${DEPTH_LEVELS}`);
    const needsPast = Date.now() - polledTime > PAUSE_MAX_MS;
    const venues = [...(others.length ? [''] : []), ...own.map(({ market }) => (market === 'spot' ? '&venue=outcry' : '&venue=outcry-usdm'))];
    // With very many symbols, the last ones have no history. Their charts begin now.
    const loadHistory = (/** @type {string} */ venue) => get(`/feed/v1/history?symbol=${named}${venue}`).catch(() => []);
    const past = needsPast ? (await Promise.all(venues.map(loadHistory))).flat() : [];
    if (asked !== symbol || isFrozen()) return;
    status.hidden = true;
    // Beside other venues, the exchange leaves out a book of its own that has invented prices.
    const isOwnLeftOut = own[0]?.symbol === asked && book.venues[0].venue === 'outcry' && !book.venues[0].isIncluded;
    sources = isOwnLeftOut ? others : [...own, ...others];
    consolidated = book;
    polledAt = now;
    polledTime = Date.now();
    listSymbols(all);
    hint.hidden = all.length > 0 || isStock(asked);
    past.forEach(loadPast);
    const time = S.state?.clock?.time ?? Date.now() + S.ahead;
    const sampleOf = (/** @type {Source} */ source) => ({
      time,
      price: middle(source),
      ratios: source.obi.map(({ obi }) => obi),
    });
    addSamples(new Map(sources.map((source) => [nameOf(source), sampleOf(source)])));
    draw(drawVenues);
  } catch (error) {
    // The connection status shows any other failure.
    if (!(error instanceof ApiError) || asked !== symbol) return;
    set(status, `The order books are not available: ${error.message}`);
    status.hidden = false;
  }
}

/** @param {VenueHistory} history */
function loadPast(history) {
  const samples = history.samples.map(({ time, mid, obi5, obi10, obi20 }) => ({
    time,
    price: mid === null ? null : Number(mid),
    ratios: [obi5, obi10, obi20],
  }));
  setSamples(nameOf(history), samples);
}

/** The selected instrument as other venues write it. A mirror's own symbol may have a suffix. */
const venueSymbol = () => (isStock() ? S.symbol : instrument().base + instrument().quote);

/** @returns {Promise<Source[]>} */
async function ownBook() {
  const own = symbol === venueSymbol() ? instrument() : S.instruments.get(symbol);
  if (!own) return [];
  const [name, venue] = own.contract ? [own.contract.name, 'outcry-usdm'] : [own.symbol, 'outcry'];
  return get(`/feed/v1/obi?symbol=${encodeURIComponent(name)}&venue=${venue}`);
}

/** @param {Source[]} all */
function listSymbols(all) {
  const names = [...new Set([venueSymbol(), ...all.map((it) => it.symbol)])];
  symbols.hidden = names.length < 2;
  if (names.join('') !== symbols.textContent) fill(symbols, ...names.map((it) => h('option', {}, it)));
  if (symbols.value !== symbol) symbols.value = symbol;
}

/** @param {string} name */
function chooseSymbol(name) {
  symbol = name;
  polledAt = '';
  polledTime = 0;
  set(title, `Venues: ${name}`);
  // The previous symbol's figures must not stay under this title, even if the next load fails.
  sources = [];
  consolidated = null;
  for (const part of [list, note, ladder]) fill(part);
  clearChart();
  clearDepth();
  set(status, LOADING);
  status.hidden = false;
  void poll();
}

on('symbol', () => chooseSymbol(venueSymbol()));
on('size', () => (consolidated ? draw(drawVenues) : void poll()));

// The venues view: order book imbalance per venue, and the consolidated book.
import { $, draw, exact, fill, grouped, h, on, placesOf, set, setAttr, signed, size } from './base.js';
import { instrument } from './market.js';
import { S, get } from './net.js';
import { addSample, chart, clearChart, drawChart } from './venues-chart.js';

const POLL_MS = 1000;
const LEVELS = 12;
/** The depths for which the exchange publishes an imbalance. */
const DEPTHS = ['5 levels', '10 levels', '20 levels'];
/** @type {Record<string, string>} */
const NAMES = { outcry: 'This exchange', binance: 'Binance', bitget: 'Bitget' };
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

const symbols = /** @type {HTMLSelectElement} */ (
  h('select', { 'aria-label': 'Symbol', hidden: true, onchange: () => chooseSymbol(symbols.value) })
);
const title = h('h1', {}, 'Venues');
const list = h('div', { class: 'venues num' });
const hint = h(
  'p',
  { class: 'hint', hidden: true },
  'To add books of real venues, start with ',
  h('code', {}, '--set feed.sources=binance:BTCUSDT'),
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
    hint,
    chart,
    h('div', { class: 'subhead' }, h('h3', {}, 'Consolidated book'), note),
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
  hint.hidden = sources.some((it) => it.channels);
  if (list.children.length !== sources.length) fill(list, ...sources.map(line));
  sources.forEach((it, index) => {
    const [name, state, at, difference, ...bars] = /** @type {HTMLElement[]} */ ([
      .../** @type {Element} */ (list.children[index]).children,
    ]);
    const [mid, isRecorded] = [middle(it), it.state === 'synced' && S.state?.clock];
    set(name, nameOf(it));
    setAttr(/** @type {HTMLElement} */ (state), 'data-state', it.state === 'synced' ? 'ok' : 'warn');
    set(state?.lastChild, isRecorded ? 'recording' : (STATES[it.state] ?? it.state));
    set(at, mid ? exact(mid.toFixed(price + 1), price) : '\u2013');
    set(difference, index && mid && first ? signed(mid - first, price) : '');
    fill(/** @type {HTMLElement} */ (bars.pop()), ...freshness(it));
    bars.forEach((bar, depth) => imbalanceBar(bar, it.obi[depth]?.obi));
  });
  drawChart(price);
  drawLadder(price, places(1));
}

/** The state and the lag of a source's book, trades and mark price. @param {Source} source */
const freshness = (source) =>
  Object.entries(source.channels ?? {}).map(([name, { state, reason, lagMs }]) => {
    const lag = lagMs === null || S.state?.clock ? '' : `, lag ${Math.round(Number(lagMs))} ms`;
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
  set(note, gap > 0 ? crossed() : 'not crossed');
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
      levels.map(row),
    );
  fill(ladder, side(consolidated.bids, 'bids', 'Bid'), side(consolidated.asks, 'asks', 'Ask'));
}

async function poll() {
  // Nothing changes in a paused recording, whose rate limits are not reset either.
  const [asked, now] = [symbol, `${symbol} ${S.state?.sequence}`];
  if (!S.isLive || !size(list)[0] || (S.state?.clock && now === polledAt)) return;
  try {
    const all = /** @type {Source[]} */ ((await get('/feed/v1/status')).sources);
    const [own, others] = [await ownBook(), all.filter((it) => it.symbol === asked)];
    const named = encodeURIComponent((others[0] ?? own[0])?.symbol ?? asked);
    const book = await get(`/feed/v1/book?symbol=${named}&limit=${LEVELS}`);
    if (asked !== symbol) return;
    [sources, consolidated, polledAt] = [[...own, ...others], book, now];
    listSymbols(all);
    const values = sources.map((it) => ({ name: nameOf(it), price: middle(it), ratios: it.obi }));
    addSample(S.state?.clock?.time ?? Date.now() + S.ahead, values);
    draw(drawVenues);
  } catch {
    // The connection status already shows the failure.
  }
}

/** The selected instrument as other venues write it. A mirror's own symbol may have a suffix. */
const venueSymbol = () => instrument().base + instrument().quote;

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
  [symbol, polledAt] = [name, ''];
  set(title, `Venues: ${name}`);
  clearChart();
  void poll();
}

on('symbol', () => chooseSymbol(venueSymbol()));
on('size', () => (consolidated ? draw(drawVenues) : void poll()));

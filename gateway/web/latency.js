// The latency view: order latency by stage, from first byte to response, and the browser's round trips.
import { $, color, draw, fill, grouped, h, on, plural, prepareCanvas, set } from './base.js';
import { S } from './state.js';

const PLOTTED = 120;
/** The stages that the exchange measures, in order, and the event that ends each. */
export const STAGES = /** @type {const} */ ([
  ['parsed', 'Parsed', 'signature and limits are checked'],
  ['queued', 'Queued', 'it is in the input ring of the node'],
  ['sequenced', 'Sequenced', 'it has a sequence number'],
  ['committed', 'Committed', 'it is written, or in a cluster a majority has it'],
  ['applied', 'Applied', 'the engine has executed it'],
  ['published', 'Published', 'it is as durable as configured, and its events can be read'],
  ['written', 'Written', 'the response is written to the socket'],
]);

/** @typedef {{ count: number, p50: number, p99: number, p999: number, max: number }} Times nanoseconds */
/** @typedef {{ cells: HTMLElement[], range: HTMLElement | undefined }} Row */
/** @type {Map<string, Row>} */
const rows = new Map();
/** Percentiles of the last 10 s. @type {Record<string, Times> | null} */
let times = null;
/** Those that are shown. @type {number[]} */
let roundTrips = [];

/** The name of each unit, and its length in nanoseconds. @type {[string, number][]} */
const UNITS = [
  ['s', 1e9],
  ['ms', 1e6],
  ['\u00b5s', 1e3],
];

/** A duration with three digits, and its unit. @param {number} ns @returns {[string, string]} */
function numberAndUnit(ns) {
  const rounded = Number(ns.toPrecision(3));
  const unit = UNITS.find(([, length]) => rounded >= length);
  if (!unit) return [(ns / 1000).toFixed(2), '\u00b5s'];
  const value = rounded / unit[1];
  return [value < 1000 ? value.toPrecision(3) : grouped(value), unit[0]];
}

/** Formats "85.3 µs" or "1.04 s". @param {number} ns */
export const duration = (ns) => numberAndUnit(ns).join(' ');

/** @param {HTMLElement} figure @param {number | undefined} ns */
function setFigure(figure, ns) {
  const [number, unit] = ns == null ? ['\u2013', ''] : numberAndUnit(ns);
  set(figure.firstChild, number);
  set(figure.lastChild, ` ${unit}`);
}

const newFigure = () => h('dd', {}, h('b', {}, '\u2013'), h('small'));
const [p50, p99, own] = [newFigure(), newFigure(), newFigure()];
const stack = h(
  'div',
  { class: 'stack', 'aria-hidden': true },
  STAGES.map(([, name]) => h('i', { title: name })),
);
const basis = h('p', { class: 'hint' });
const engine = h('p', { class: 'hint', id: 'engine' });
const plot = h('canvas', { role: 'img', 'aria-label': 'Browser round trips in the last two minutes' });

export function openLatency() {
  /** @param {string} name @param {HTMLElement} figure */
  const fact = (name, figure) => h('div', {}, h('dt', {}, name), figure);
  const about = 'from the first byte of an order until its response is written, over the last 10 s';
  fill(
    $('v-latency'),
    h('header', {}, h('h1', {}, 'Latency'), h('span', { class: 'dim' }, about)),
    h('dl', { class: 'big num' }, fact('median', p50), fact('p99', p99), fact('browser round trip', own)),
    basis,
    stack,
    table(),
    engine,
    h('h3', {}, 'Browser round-trip time, one request per second'),
    h('div', { class: 'trips' }, plot),
  );
}

function table() {
  const row = (/** @type {string} */ key, /** @type {string} */ name, /** @type {string} */ meaning) => {
    const cells = [h('td'), h('td'), h('td')];
    const range = key === 'whole' ? undefined : h('span', {}, h('i'), h('b'));
    rows.set(key, { cells, range });
    const title = h('th', { scope: 'row' }, key !== 'whole' && h('i'), name);
    return h(
      'tr',
      {},
      title,
      h('td', { class: 'dim' }, meaning),
      ...cells,
      h('td', { class: 'range' }, range),
    );
  };
  const heads = ['Stage', 'ends when', 'median', 'p99', 'p99.9', ''].map((it) =>
    h('th', { scope: 'col' }, it),
  );
  return h(
    'table',
    { class: 'stages num' },
    h('thead', {}, h('tr', {}, heads)),
    h(
      'tbody',
      {},
      STAGES.map(([key, name, meaning]) => row(key, name, meaning)),
    ),
    h('tfoot', {}, row('whole', 'Total', 'measured end to end')),
  );
}

function drawStages() {
  const has = Boolean(times?.whole?.count);
  const where = S.state?.node ? ` at node ${S.state.node}` : '';
  const counted = `${plural(times?.whole?.count ?? 0, 'request')} measured${where}, of all accounts. A demo's own bots count too.`;
  set(basis, !times ? '' : has ? counted : `No orders${where} in the last 10 s.`);
  stack.hidden = !has;
  setFigure(p50, has ? times?.whole?.p50 : undefined);
  setFigure(p99, has ? times?.whole?.p99 : undefined);
  if (!times) return;
  const most = Math.max(...STAGES.map(([key]) => times?.[key]?.p999 ?? 0), 1);
  STAGES.forEach(([key], index) => {
    const it = times?.[key];
    /** @type {HTMLElement} */ (stack.children[index]).style.flexGrow = String(it?.p50 ?? 0);
    const range = rows.get(key)?.range;
    if (!range || !it) return;
    const [whole, middle] = /** @type {HTMLElement[]} */ ([...range.children]);
    const share = (/** @type {number} */ ns) => (ns / most) * 100;
    if (whole) whole.style.width = share(it.p999) + '%';
    if (middle) [middle.style.left, middle.style.width] = [share(it.p50) + '%', share(it.p99 - it.p50) + '%'];
  });
  for (const [key, { cells }] of rows) {
    // Without samples the exchange sends percentiles of 0.
    const measured = times[key]?.count ? times[key] : undefined;
    [measured?.p50, measured?.p99, measured?.p999].forEach((ns, index) =>
      set(cells[index], ns == null ? '\u2013' : duration(ns)),
    );
  }
}

function drawLatency() {
  const sorted = [...roundTrips].sort((a, b) => a - b);
  const [middle, last] = [sorted[sorted.length >> 1], sorted.at(-1)];
  setFigure(own, middle == null ? undefined : middle * 1e6);
  drawStages();
  const space = prepareCanvas(plot);
  if (!space || last == null) return;
  const [context, width, height] = space;
  const wide = width / PLOTTED;
  context.fillStyle = color('buy');
  roundTrips.forEach((it, index) => {
    const tall = Math.max(1, (it / last) * (height - 16));
    const left = width - (roundTrips.length - index) * wide;
    context.fillRect(left, height - tall, Math.max(1, wide - 1.5), tall);
  });
  context.fillStyle = color('ink3');
  context.fillText(duration(last * 1e6), 0, 6);
}

on('state', () => {
  const placement = S.state?.engine;
  if (!placement) return set(engine, '');
  const { isPinned, cores, thread, threadId } = placement;
  const where = isPinned ? `is pinned to core ${cores[0]}` : 'is not pinned; outcry serve --pin pins it';
  set(engine, `The matching engine (thread ${thread}, id ${threadId}) ${where}.`);
});
on('roundTrip', () => {
  if (S.isFrozen) return;
  roundTrips = [...S.roundTrips];
  draw(drawLatency);
});
on('latency', (payload) => {
  S.measuredSince = payload.since;
  if (S.isFrozen) return;
  times = payload['10s'];
  draw(drawLatency);
});
on('size', () => draw(drawLatency));

// The audit trail of an order, read from the log: queue position, fills, and why the rest is unfilled.
import { $, arrange, clock, emit, exact, fill, grouped, h, on, oneAtATime, plural, sentence, svgImage, trimmed, withCode } from './base.js';
import { concerns, hitDetails, hitsOf } from './faults.js';
import { STAGES, duration } from './latency.js';
import { failedValues, percentOf, reasonOf, sentValue, titleOf, typeOf } from './order-text.js';
import { BLANK, cancel as cancelOrder, find, isOpen, listOf } from './orders.js';
import { ApiError, admin } from './net.js';
import { S, instrument, marketOf, now, spotType } from './state.js';
import { failureText } from './ticket.js';

const QUEUE = { width: 440, height: 72 };
/** The exchange replays its log for each trail, so the pause after a read is this many times as long as the read. */
const PAUSE_FACTOR = 3;

const panel = /** @type {HTMLElement} */ ($('life'));
/** @type {Order | null} */
let shown = null;
/**
 * @typedef {object} Reading what the panel has read of its order
 * @property {boolean} isFinal the order has ended, so the market no longer changes its trail
 * @property {number} sequence the last command that the trail covers
 * @property {string} status of the symbol, when the last read began
 * @property {number} dueAt the end of the pause after that read
 * @property {Promise<any>} [trace]
 */
/** @returns {Reading} */
const newReading = () => ({ isFinal: false, sequence: 0, status: '', dueAt: 0 });
let reading = newReading();
/** The element that had the focus before the panel opened. @type {Element | null} */
let from = null;

const close = h('button', { class: 'ghost close', 'aria-label': 'Close' }, '\u00d7');
close.addEventListener('click', () => emit('chosen', null));
const body = h('div');
const cancelFailure = h('p', { class: 'warn', role: 'status' });
panel.append(close, body, cancelFailure);

/** Loads and shows the audit trail. */
const read = oneAtATime(() => shown, async () => {
  const order = /** @type {Order} */ (shown);
  const current = reading;
  const began = performance.now();
  current.status = instrument(order.symbol).status;
  current.dueAt = Infinity;
  const children = await loadTrail(order, current);
  const ended = performance.now();
  current.dueAt = ended + (ended - began) * PAUSE_FACTOR;
  if (shown && current === reading) update(children.filter(Boolean));
});

/** The parts that have not changed stay, and with them the focus, a selection and a click in progress. @param {Element[]} parts */
function update(parts) {
  const before = [...body.children];
  arrange(body, parts.map((part) => before.find((old) => old.isEqualNode(part)) ?? part));
}

/** Reads an open order's trail again when the market has changed. A new status of its symbol does not wait for the pause. */
function followMarket() {
  if (!shown || reading.isFinal || document.hidden) return;
  const hasNewStatus = instrument(shown.symbol).status !== reading.status;
  const isBehind = (S.state?.sequence ?? 0) > reading.sequence;
  if (hasNewStatus || (isBehind && !S.isFrozen && performance.now() >= reading.dueAt)) void read();
}

on('chosen', (order) => {
  if (!order) {
    if (!shown) return;
    shown = null;
    panel.hidden = true;
    return /** @type {HTMLElement | null} */ (from)?.focus?.({ preventScroll: true });
  }
  const isOther = order.key !== shown?.key;
  if (!shown) from = document.activeElement;
  shown = order;
  panel.hidden = false;
  if (isOther) {
    reading = newReading();
    fill(body, head(titleOf(order), name(order), order), h('p', { class: 'dim' }, 'Reading the log'));
    fill(cancelFailure);
    panel.scrollTop = 0;
    close.focus({ preventScroll: true });
  }
  void read();
});
on('who', () => !S.isOperator && emit('chosen', null));
on('canceled', (error) => fill(cancelFailure, error && failureText(error)));
on('account', () => emit('chosen', null));
on('state', followMarket);
on('algo', ({ orderId }) => orderId === shown?.id && void read());
on('user', (it) => it.e === 'executionReport' && it.i === shown?.id && void read());
on('hits', (hits) => hits.some((it) => shown && concerns(it, shown)) && void read());

/** @param {Order} order @param {Reading} current @returns {Promise<any[]>} */
async function loadTrail(order, current) {
  const title = head(titleOf(order), name(order), order);
  current.isFinal = !order.id;
  // A rejected request is in the log only if it became a command and has a client order id.
  const hasLife = order.id > 0 || (order.refusal?.check && order.name);
  if (!hasLife) return renderRejection(order, null);
  try {
    const wanted = order.id ? String(order.id) : 'id:' + order.name;
    const { orders, upTo } = await admin(`orders/${encodeURIComponent(wanted)}/life`);
    if (!order.id) return renderRejection(order, rejectionAt(order.time, orders));
    // A conditional order has no order id until it is triggered.
    const life = { ...orders[0], orderId: orders[0].orderId || order.id };
    current.isFinal = !isOpen(life);
    current.sequence = upTo.sequence;
    if (!order.isAlgo) current.trace ??= fetchTrace(life);
    return renderOrder(life, await current.trace, timeOf({ at: upTo }));
  } catch (error) {
    // Another read would not find it either.
    if (error instanceof ApiError && error.status === 404) current.isFinal = true;
    // The log has no trail for a rejected order list.
    if (order.refusal) return renderRejection(order, null);
    return [title, h('p', { class: 'lead' }, withCode(sentence(/** @type {Error} */ (error).message)))];
  }
}

/**
 * The rejected command that is nearest to a time. A bot may send the same client order id many times.
 * @param {number} time
 * @param {any[]} lives
 */
function rejectionAt(time, lives) {
  const distance = (/** @type {any} */ it) => Math.abs(timeOf(it.command) - time);
  const rejected = lives.filter((it) => it.status === 'REFUSED' && it.account === S.account);
  return rejected.sort((a, b) => distance(a) - distance(b))[0];
}

/** @param {Order} order */
const name = (order) => [order.id && `order ${order.id}`, order.name].filter(Boolean).join(', ');

/** @param {string} title @param {string} below @param {{ side: string }} order */
const head = (title, below, { side }) =>
  h('header', {}, h('h2', { 'data-side': side.toLowerCase() }, title), h('p', { class: 'dim num' }, below));

/** Adds thousands separators to the numbers in a text, except ids and times. @param {string} text */
const groupNumbers = (text) =>
  text.replace(/(?<![\d.,#:-])\d{4,}(\.\d+)?(?![\d:-])/g, (it) => grouped(it, it.split('.')[1]?.length ?? 0));

/** @param {[string, string][]} pairs */
const facts = (pairs) =>
  h(
    'dl',
    { class: 'facts num' },
    pairs.map(([term, value]) => h('div', {}, h('dt', {}, term), h('dd', {}, value))),
  );

/** The hits of fault rules that concern an order. @param {Order} order @param {any} life */
function renderHits(order, life) {
  const hits = /** @type {Hit[]} */ (life?.faults?.length ? life.faults : hitsOf(order));
  const line = (/** @type {Hit} */ it) =>
    h('li', {}, h('time', {}, clock(it.time)), h('div', {}, ...hitDetails(it)));
  const list = h('ol', { class: 'steps num' }, hits.map(line));
  return hits.length > 0 && h('section', { class: 'injected' }, h('h3', {}, 'Injected faults'), list);
}

// ---- Rejected requests

/** @param {Order} order @param {any} life */
function renderRejection(order, life) {
  const { refusal } = order;
  const failed = life?.checks.failed;
  const values = failedValues(life).map(([term, value]) => [sentence(term).slice(0, -1), value]);
  const asked = Object.keys(refusal?.asked ?? {}).map((term) => `${term}=${sentValue(order, term)}`);
  return [
    head(`${titleOf(order)}: rejected`, name(order), order),
    h('p', { class: 'lead' }, sentence(reasonOf(order))),
    facts(
      /** @type {any} */ ([
        ['Code', String(refusal?.code ?? '')],
        ['At', clock(order.time, true)],
        ...values,
      ]),
    ),
    life &&
      h(
        'p',
        { class: 'dim' },
        `Failed check: ${failed?.check}. ${plural(life.checks.passed.length, 'other check')} passed.`,
      ),
    !refusal?.check &&
      h('p', { class: 'dim' }, 'It was rejected before it became a command, so it is not in the log.'),
    renderHits(order, life),
    h('h3', {}, 'Request'),
    h('code', { class: 'request' }, [refusal?.method, ...asked].join('\n')),
    h('h3', {}, 'Response'),
    h('code', { class: 'request' }, `${refusal?.code} ${refusal?.msg}`),
  ];
}

// ---- Accepted orders

/** The time of a step in milliseconds. The log uses nanoseconds. @param {{ at: { stamp: number } }} step */
const timeOf = (step) => step.at.stamp / 1e6;

/** @param {number} ms */
function after(ms) {
  if (ms < 1) return '0 ms';
  if (ms < 1000) return ms.toFixed(0) + ' ms';
  if (ms < 60_000) return (ms / 1000).toFixed(1) + ' s';
  const minutes = Math.floor(ms / 60_000);
  return minutes < 60
    ? `${minutes} min ${Math.floor((ms / 1000) % 60)} s`
    : `${Math.floor(minutes / 60)} h ${minutes % 60} min`;
}

/**
 * Fetches the order's latency trace from the node that measured it.
 * @param {any} life
 * @returns {Promise<any>}
 */
async function fetchTrace(life) {
  // In a cluster the trace may be on another node.
  if (!S.measuredSince || timeOf(life.command) < S.measuredSince || S.state?.nodes) return null;
  // A response that a fault rule replaced is not measured, and an order that the exchange has placed has none.
  if (life.faults?.length || !life.checks.passed.length) return null;
  return admin('trace/' + life.orderId).catch(() => null);
}

/** @param {any} trace */
function renderTrace({ whole, stages }) {
  const took = STAGES.map(([key, name]) => {
    const stage = stages.find((/** @type {any} */ it) => it.stage === key);
    return { name, ns: stage?.took ?? 0 };
  });
  const bar = h('div', { class: 'stack' });
  for (const { name, ns } of took) {
    const part = h('i', { title: `${name} ${duration(ns)}` });
    part.style.flexGrow = String(ns);
    bar.append(part);
  }
  const longest = took.reduce((most, it) => (it.ns > most.ns ? it : most));
  const text = `Response after ${duration(whole)}. The slowest stage was ${longest.name}: `;
  return [
    h('h3', {}, 'Latency by stage'),
    h('p', { class: 'dim num' }, text + duration(longest.ns)),
    bar,
  ];
}

/** @param {any} life @param {any} trace @param {number} readAt the time of the log up to which it was read */
function renderOrder(life, trace, readAt) {
  const { quote, price } = instrument(life.symbol);
  const began = timeOf(life.command);
  const steps = life.steps.map((/** @type {any} */ it) => ({ ...it, after: timeOf(it) - began }));
  const order = find(life.orderId);
  const isStillOpen = isOpen(life);
  const ended = steps.at(-1)?.after ?? 0;
  const until = isStillOpen ? Math.max(now() - began, ended) : ended;
  const reasons = life.whyNotFilled.map(groupNumbers);
  const lead =
    life.status === 'FILLED'
      ? `Fully filled in ${life.fills} ${life.fills === 1 ? 'trade' : 'trades'}, ${ended < 1 ? 'immediately' : `${after(ended)} after it was placed`}`
      : (reasons.shift() ?? (isStillOpen ? 'It is open' : (steps.at(-1)?.text ?? '')));
  // In a synthetic book, a place in the queue decides nothing.
  const hasQueue = !life.market?.isSynthetic;
  const ahead = steps.filter((/** @type {any} */ step) => hasQueue && step.ahead != null);
  const first = ahead[0]?.ahead ?? '0';
  const last = ahead.at(-1)?.ahead ?? '0';
  const queued = life.place
    ? `${exact(life.place.ahead)} in ${life.place.ordersAhead} ${life.place.ordersAhead === 1 ? 'order' : 'orders'}`
    : exact(last) + ' at the end';
  const isByQuote = life.quantityUnit === 'QUOTE';
  const filled = isByQuote ? life.cumulativeQuote : life.cumulativeQuantity;
  const verb = life.side === 'BUY' ? 'Buy' : 'Sell';
  const amount = order?.closesPosition ? 'the position in' : exact(life.quantity);
  const limit = Number(life.price) ? ` at ${exact(life.price, price)}` : '';
  const cancel = order && h('button', { class: 'full-width', onclick: () => cancelOrder(order) }, 'Cancel the order');
  return [
    head(
      `${verb} ${amount} ${isByQuote ? `${quote} of ` : ''}${marketOf(life.symbol)}${limit}`,
      `order ${life.orderId}, ${life.clientOrderId}`,
      life,
    ),
    h('p', { class: 'lead' }, withCode(sentence(lead))),
    reasons.length > 0 &&
      h(
        'ul',
        { class: 'reasons' },
        reasons.map((/** @type {string} */ it) => h('li', {}, withCode(sentence(it)))),
      ),
    isStillOpen && h('p', { class: 'dim num' }, `As of ${clock(readAt)}.`),
    renderHits(order ?? { ...BLANK, id: life.orderId }, life),
    facts([
      ...termsOf(life, order),
      // A futures stop is never filled itself, but places an order.
      ['Filled', order?.isAlgo ? '\u2013' : `${exact(filled)} of ${exact(life.quantity)}`],
      ['Queue ahead', !ahead.length ? '\u2013' : Number(last) ? queued : 'nothing'],
      ['Other trades', String(life.market?.trades ?? 0)],
      [
        isStillOpen ? 'Best opposite' : 'Best opposite at its end',
        Number(life.market?.bestOpposite) ? grouped(life.market.bestOpposite, price) : '\u2013',
      ],
    ]),
    Number(first) > 0 &&
      until > 0 &&
      h(
        'figure',
        {},
        h('figcaption', {}, `Quantity ahead in the queue: from ${exact(first)} to ${exact(last)}`),
        queue(ahead, steps, until),
        h('div', { class: 'axis num dim' }, h('span', {}, 'placed'), h('span', {}, after(until))),
      ),
    h('h3', {}, 'Events'),
    h(
      'ol',
      { class: 'steps num' },
      steps.map((/** @type {any} */ it) =>
        h(
          'li',
          { 'data-what': it.what },
          h('time', { title: it.at.time }, it.after < 1 ? '0 ms' : '+' + after(it.after)),
          h('div', {}, ...describeStep(it, life, price)),
        ),
      ),
    ),
    life.stepsLeftOut > 0 && h('p', { class: 'dim' }, `${grouped(life.stepsLeftOut)} steps are not shown.`),
    ...(trace ? renderTrace(trace) : []),
    renderChecks(life.checks.passed),
    isStillOpen && cancel,
  ];
}

/** An order that the exchange has placed, such as a buy-in, has no checks. @param {string[]} passed */
const renderChecks = (passed) =>
  passed.length > 0 &&
  h(
    'details',
    { open: body.querySelector('details')?.open },
    h('summary', {}, `Passed all ${passed.length} checks`),
    h('p', { class: 'dim' }, passed.join(', ')),
  );

/** The type of an order, and its optional terms. @param {any} life @param {Order | undefined} order */
function termsOf(life, order) {
  const terms = [
    ['Type', typeOf(order?.isAlgo ? { ...life, type: spotType(life.type) } : life)],
    ['Stop price', Number(life.stopPrice) ? exact(life.stopPrice, instrument(life.symbol).price) : ''],
    ['Trailing delta', life.trailingDelta ? percentOf(String(life.trailingDelta)) : ''],
    ['Order list', order ? listOf(order) : ''],
  ];
  return /** @type {[string, string][]} */ (terms.filter(([, value]) => value));
}

/**
 * Describes one step, with details in a smaller second line.
 * @param {any} step
 * @param {any} life
 * @param {number} price decimal places
 */
function describeStep(step, life, price) {
  const below = (/** @type {string} */ text) => h('small', {}, text);
  if (step.what === 'fill') {
    const share = Math.floor((Number(step.cumulativeQuantity) / Number(life.quantity)) * 100);
    const filled = life.quantityUnit === 'QUOTE' ? '' : `${share} % filled, `;
    const { contract, quote } = instrument(life.symbol);
    const fee = `${trimmed(step.commission)} ${step.commissionAsset === contract?.wallet ? quote : step.commissionAsset}`;
    const rest = `${step.isMaker ? 'as maker' : 'as taker'}, ${filled}commission ${fee}`;
    return [`Traded ${exact(step.quantity)} at ${exact(step.price, price)}`, below(rest)];
  }
  if (step.what === 'rests' && !life.market?.isSynthetic) {
    const { betterLevels: better = 0 } = step;
    const first = Number(step.ahead)
      ? `Joined the queue behind ${exact(step.ahead)}`
      : 'First in the queue at its price';
    return [first, better > 0 && below(`${better} better ${better === 1 ? 'price' : 'prices'} ahead`)];
  }
  if (step.what === 'queue' && !life.market?.isSynthetic) {
    const first = Number(step.ahead) ? `${exact(step.ahead)} still ahead` : 'Nothing is ahead of it any more';
    return [first, below(groupNumbers(step.text.split(':')[0]))];
  }
  return withCode(sentence(groupNumbers(step.text)).slice(0, -1));
}

/**
 * A step chart of the quantity ahead of the order over time, with a mark for each fill.
 * @param {any[]} ahead
 * @param {any[]} steps
 * @param {number} until
 */
function queue(ahead, steps, until) {
  const { width, height } = QUEUE;
  const most = Math.max(...ahead.map((it) => Number(it.ahead)));
  const x = (/** @type {number} */ ms) => ((ms / until) * width).toFixed(1);
  const y = (/** @type {string} */ quantity) =>
    (height - 2 - (Number(quantity) / most) * (height - 8)).toFixed(1);
  const line =
    `M0 ${y(ahead[0].ahead)}` + ahead.map((it) => `H${x(it.after)}V${y(it.ahead)}`).join('') + `H${width}`;
  const fills = steps
    .filter((it) => it.what === 'fill')
    .map((it) => `M${x(it.after)} ${height}V${height - 16}`);
  const paths = /** @type {[string, string][]} */ ([
    ['area', `${line}V${height}H0Z`],
    ['line', line],
    ['hit', fills.join('')],
  ]);
  const svg = svgImage(`0 0 ${width} ${height}`, 'queue', ...paths);
  svg.setAttribute('preserveAspectRatio', 'none');
  return svg;
}

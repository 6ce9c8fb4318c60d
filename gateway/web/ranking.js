// The Ranking view: all accounts by their return in the current round, as a table and as curves.
import { $, arrange, axisValues, clock, color, dateTime, exact, fill, grouped, h, on, prepareCanvas, set, setAttr, signed } from './base.js';
import { ApiError, admin } from './net.js';
import { S } from './state.js';

/** The pause between two requests. After a slow one it is `SLOW_FACTOR` times what that took. */
const PAUSE_MS = 1000;
const SLOW_FACTOR = 5;
/** While the view is hidden, it looks this often whether it is shown. */
const HIDDEN_PAUSE_MS = 200;
const AXIS_WIDTH = 64;
const DAY_MS = 86_400_000;
/** If no account is worth this much, cents would hide too much. */
const VALUE_IN_CENTS_MIN = 1000;
/** The leading accounts get these, and the others are gray. */
const COLORS = ['buy', 'sell', 'venue-a', 'venue-b', 'warn', 'ink'];

/**
 * @typedef {object} Standing
 * @property {number} rank
 * @property {string} name
 * @property {number} round
 * @property {boolean} truncated
 * @property {string} value
 * @property {string} profit
 * @property {string | null} return
 * @property {string | null} maxDrawdown
 * @property {number} fills
 * @property {string} fees
 * @property {{ times: number[], returns: string[] }} curve
 */

/** @type {Standing[]} */
let standings = [];
/** An account keeps its color while it is among the leaders. @type {Map<string, string>} */
const colors = new Map();
/** The account under the pointer. */
let highlighted = '';

/** @param {string} amount */
function money(amount) {
  const hasCents = standings.some(({ value }) => Number(value) >= VALUE_IN_CENTS_MIN);
  const size = amount.replace('-', '');
  const text = hasCents ? grouped(Number(size).toFixed(2), 2) : exact(size, 2);
  return amount.startsWith('-') && /[1-9]/.test(text) ? '\u2212' + text : text;
}

/** @param {string} text */
const withPlus = (text) => (/^[\d,.]*[1-9]/.test(text) ? '+' + text : text);
/** @param {string | null} ratio */
const percent = (ratio) => (ratio === null ? '\u2013' : `${signed(Number(ratio) * 100, 2)} %`);

/** The class, heading and text of each column. @type {[string, string, (standing: Standing) => string][]} */
const COLUMNS = [
  ['rank', 'Rank', ({ rank }) => String(rank)],
  ['name', 'Account', ({ name }) => name],
  ['round wide', 'Round', ({ round, truncated }) => round + (truncated ? '*' : '')],
  ['return', 'Return', (standing) => percent(standing.return)],
  ['value wide', 'Value', ({ value }) => money(value)],
  ['gain', 'Profit', ({ profit }) => withPlus(money(profit))],
  ['drawdown wide', 'Drawdown', ({ maxDrawdown }) => percent(maxDrawdown).replace('+', '')],
  ['fills wide', 'Fills', ({ fills }) => grouped(fills)],
  ['fees wide', 'Fees', ({ fees }) => money(fees)],
];

const about = h('span', { class: 'dim' });
const unavailable = h('p', { class: 'explanation', role: 'status' });
const canvas = h('canvas', { role: 'img', 'aria-label': 'Return of each account in its current round' });
const body = h('tbody');
const heads = COLUMNS.map(([name, heading]) => h('th', { scope: 'col', class: name }, heading));
const note = h('p', { class: 'hint' });
const content = h(
  'div',
  { hidden: true },
  h('div', { class: 'venue-chart' }, canvas),
  h('table', { class: 'table ranking num' }, h('thead', {}, h('tr', {}, heads)), body),
  note,
);
/** @type {Map<string, HTMLElement>} */
const rows = new Map();

export function openRanking() {
  fill($('v-ranking'), h('header', {}, h('h1', {}, 'Ranking'), about), unavailable, content);
  on('size', drawChart);
  void poll();
}

async function poll() {
  if ($('v-ranking').hidden || document.hidden || S.isFrozen) return void setTimeout(poll, HIDDEN_PAUSE_MS);
  const began = performance.now();
  const failure = S.isOperator ? await load().then(() => '', failureText) : 'To see the ranking, log in.';
  set(unavailable, failure);
  unavailable.hidden = !failure;
  setTimeout(poll, Math.max(PAUSE_MS, (performance.now() - began) * SLOW_FACTOR));
}

/** @param {Error} error */
const failureText = (error) => (error instanceof ApiError ? error.message : 'No response from the exchange, so the figures may be old.');

async function load() {
  const { quote, time, isCurrent, accounts } = await admin('ranking?curves=true');
  standings = accounts;
  set(about, isCurrent ? `by the return in the current round; amounts are in ${quote}` : `as of ${dateTime(time)} UTC, while the log is read`);
  const hasTruncated = standings.some(({ truncated }) => truncated);
  set(note, hasTruncated ? '* The log no longer has the start of this round, so the figures begin later.' : '');
  content.hidden = false;
  assignColors();
  arrange(body, standings.map(rowOf));
  drawChart();
}

function assignColors() {
  const leaders = standings.slice(0, COLORS.length).map(({ name }) => name);
  for (const name of colors.keys()) if (!leaders.includes(name)) colors.delete(name);
  const free = COLORS.filter((name) => ![...colors.values()].includes(name));
  for (const name of leaders) if (!colors.has(name)) colors.set(name, free.shift() ?? 'ink');
}

/** @param {string} name */
const colorOf = (name) => colors.get(name) ?? 'edge';

/** @param {string} name */
function highlight(name) {
  highlighted = name;
  drawChart();
}

/** @param {Standing} standing */
function rowOf(standing) {
  const { name } = standing;
  const cells = () => COLUMNS.map(([column]) => h('td', { class: column }));
  const row = rows.get(name) ?? h('tr', { onpointerenter: () => highlight(name), onpointerleave: () => highlight('') }, cells());
  rows.set(name, row);
  COLUMNS.forEach(([, , textOf], index) => set(row.children[index], textOf(standing)));
  setAttr(row, 'data-side', ['sell', '', 'buy'][Math.sign(Number(standing.profit)) + 1] ?? '');
  row.style.setProperty('--curve', `var(--${colorOf(name)})`);
  return row;
}

function drawChart() {
  const prepared = prepareCanvas(canvas);
  const times = standings.flatMap(({ curve }) => [curve.times[0], curve.times.at(-1)]).filter((time) => time !== undefined);
  if (!prepared || !times.length) return;
  const [context, width, height] = prepared;
  const percents = standings.flatMap(({ curve }) => curve.returns.map((ratio) => Number(ratio) * 100));
  const high = percents.reduce((highest, value) => Math.max(highest, value), 0.01);
  const low = percents.reduce((lowest, value) => Math.min(lowest, value), -0.01);
  const begin = Math.min(...times);
  const end = Math.max(...times);
  const x = (/** @type {number} */ time) => ((time - begin) / (end - begin || 1)) * (width - AXIS_WIDTH);
  const y = (/** @type {number} */ value) => 8 + ((high - value) / (high - low)) * (height - 32);
  const { values, places } = axisValues(low, high, 6);
  for (const value of values) {
    context.fillStyle = color('line');
    context.fillRect(0, Math.round(y(value)), width - AXIS_WIDTH, 1);
    context.fillStyle = color('ink3');
    context.fillText(`${signed(value, places)} %`, width - AXIS_WIDTH + 8, y(value));
  }
  const label = end - begin > DAY_MS ? dateTime : clock;
  context.fillText(label(begin), 0, height - 8);
  context.textAlign = 'right';
  context.fillText(label(end), width - AXIS_WIDTH, height - 8);
  // The leader's curve is drawn last, on top of the others.
  for (const { name, curve } of standings.toReversed()) {
    context.beginPath();
    curve.times.forEach((time, index) => context.lineTo(x(time), y(Number(curve.returns[index]) * 100)));
    context.strokeStyle = color(name === highlighted && !colors.has(name) ? 'ink' : colorOf(name));
    context.globalAlpha = highlighted && name !== highlighted ? 0.25 : 1;
    context.lineWidth = 1.5;
    context.stroke();
  }
  context.globalAlpha = 1;
}

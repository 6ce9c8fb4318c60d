// Draws the charts of a report. They share one time span, which the reader changes by dragging or with keys.

/** @typedef {[time: number, value: number]} Point */
/** @typedef {[time: number, open: number, high: number, low: number, close: number]} CandleRow */
/** @typedef {[time: number, price: number, quantity: number, count: number]} Fills */
/**
 * @typedef {object} Chart
 * @property {{ class: string, points: Point[] }[]} [lines]
 * @property {boolean} [isDrawdown] its line is in percent, and is filled up to zero
 * @property {number} [intervalMs] of the candles and of the groups of fills
 * @property {CandleRow[]} [candles]
 * @property {Fills[]} [buys]
 * @property {Fills[]} [sells]
 */
/** @typedef {{ x: (time: number) => number, y: (value: number) => number, width: number, height: number }} Frame */

const DAY_MS = 86_400_000;
/** The lengths of candles and of the steps of the time axis, in seconds. Beyond the last they double. */
const SECONDS = [1, 2, 5, 15, 30, 60, 120, 300, 900, 1800, 3600, 7200, 14_400, 21_600, 43_200, 86_400];
const CANDLE_WIDTH_MIN = 3;
const TIME_LABEL_WIDTH = 120;
/** With longer steps, an axis without closed hours names only the dates. */
const SESSION_STEP_MAX_MS = 7_200_000;
const VALUE_STEPS_MAX = 5;
/** A shorter drag is a click. */
const DRAG_MIN = 6;
/** The narrowest span, as a share of the run. The data has about 2,000 intervals. */
const SPAN_MIN = 1 / 200;
/** Triangles whose tips are at the price. */
const MARKERS = { buy: 'l4.5 8h-9z', sell: 'l4.5 -8h-9z' };

const section = /** @type {HTMLElement} */ (document.querySelector('.charts'));
const runFrom = Number(section.dataset.from);
const runTo = Math.max(Number(section.dataset.to), runFrom + 1);
const testFrom = Number(section.dataset.test);
/** The times in which the market is closed, which take no room on the time axis. */
const closures = readClosures(JSON.parse(section.dataset.closed ?? '[]'));
const plots = [...section.querySelectorAll('svg')].map((svg) => ({
  svg,
  chart: /** @type {Chart} */ (JSON.parse(svg.dataset.chart ?? '{}')),
}));
const spanText = document.createElement('span');
const showAll = document.createElement('button');
/** The times that are shown, and their positions on the axis. */
let span = { from: runFrom, to: runTo, start: runFrom, length: 1 };

/** Gives each closed time its position on the axis. @param {[from: number, to: number][]} times */
function readClosures(times) {
  let closedMs = 0;
  return times.map(([from, to]) => {
    const position = from - closedMs;
    closedMs += to - from;
    return { from, to, position };
  });
}

/** The last closure that passes a test, which the earlier ones pass too. @param {(closure: typeof closures[0]) => boolean} test */
function lastClosure(test) {
  let low = 0;
  let high = closures.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    const closure = closures[middle];
    if (closure && test(closure)) low = middle + 1;
    else high = middle;
  }
  return closures[low - 1];
}

/** The position of a time on the axis, which counts only the milliseconds with an open market. @param {number} time */
function toAxis(time) {
  const closure = lastClosure(({ from }) => from <= time);
  return closure ? closure.position + Math.max(time - closure.to, 0) : time;
}

/** The last time at a position of the axis. @param {number} position */
function toTime(position) {
  const closure = lastClosure((candidate) => candidate.position <= position);
  return closure ? closure.to + position - closure.position : position;
}

/** @param {Element} parent @param {string} tag @param {Record<string, string | number>} attributes */
function add(parent, tag, attributes, text = '') {
  const element = document.createElementNS(section.querySelector('svg')?.namespaceURI ?? null, tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, String(value));
  element.textContent = text;
  return parent.appendChild(element);
}

const timeText = (/** @type {number} */ time) => new Date(time).toISOString().slice(0, 19).replace('T', ' ');
const numberText = (/** @type {number} */ value) => value.toLocaleString('en-US', { maximumFractionDigits: 8 });

/** @param {number} ms */
function durationText(ms) {
  if (ms % DAY_MS === 0) return ms === DAY_MS ? '1 day' : `${ms / DAY_MS} days`;
  if (ms % 3_600_000 === 0) return `${ms / 3_600_000} h`;
  return ms % 60_000 === 0 ? `${ms / 60_000} min` : `${ms / 1000} s`;
}

/** The shortest usual duration that is at least `leastMs`, and a multiple of `unitMs`. @param {number} leastMs */
function usualDuration(leastMs, unitMs = 1) {
  const usual = SECONDS.map((seconds) => seconds * 1000).find((ms) => ms >= leastMs && ms % unitMs === 0);
  const longest = Math.max(DAY_MS, unitMs);
  return usual ?? longest * 2 ** Math.max(0, Math.ceil(Math.log2(leastMs / longest)));
}

/** The points in the span, and one on each side, so that a line reaches the edges. @param {Point[]} points */
function pointsInSpan(points) {
  const first = points.findLastIndex(([time]) => time <= span.from);
  const last = points.findIndex(([time]) => time >= span.to);
  return points.slice(Math.max(first, 0), last < 0 ? undefined : last + 1);
}

/**
 * Merges the rows of each interval that overlaps the span. A merged row has the time of its first one.
 * @template {CandleRow | Fills} Row
 * @param {Row[]} rows @param {number} intervalMs @param {(earlier: Row, later: Row) => Row} merge
 */
function merged(rows, intervalMs, merge) {
  /** @type {Map<number, Row>} */
  const byStart = new Map();
  for (const row of rows) {
    const start = row[0] - (row[0] % intervalMs);
    if (start + intervalMs <= span.from || start > span.to) continue;
    const earlier = byStart.get(start);
    byStart.set(start, earlier ? merge(earlier, row) : row);
  }
  return [...byStart.values()];
}

/** @type {(earlier: CandleRow, later: CandleRow) => CandleRow} */
const mergeCandles = ([time, open, high, low], [, , laterHigh, laterLow, close]) => [
  time,
  open,
  Math.max(high, laterHigh),
  Math.min(low, laterLow),
  close,
];

/** @type {(earlier: Fills, later: Fills) => Fills} */
const mergeFills = ([time, price, quantity, count], [, laterPrice, laterQuantity, laterCount]) => [
  time,
  (price * quantity + laterPrice * laterQuantity) / (quantity + laterQuantity),
  quantity + laterQuantity,
  count + laterCount,
];

/** The dates on which the market opens, and round times where there is room. @param {Frame['x']} x @param {number} width */
function timeLabels(x, width) {
  /** @type {{ time: number, label: string }[]} */
  const labels = [];
  const hasRoom = (/** @type {number} */ time) =>
    labels.every((other) => Math.abs(x(other.time) - x(time)) >= TIME_LABEL_WIDTH * 0.9);
  const openings = closures.map(({ to }) => to).filter((time) => time >= span.from && time < span.to);
  for (const time of openings) {
    const label = timeText(time).slice(0, 10);
    if (label !== labels.at(-1)?.label && hasRoom(time)) labels.push({ time, label });
  }
  const step = usualDuration((span.length * TIME_LABEL_WIDTH) / width);
  if (openings.length && step > SESSION_STEP_MAX_MS) return labels;
  for (let time = Math.ceil(span.from / step) * step; time <= span.to; time += step) {
    const text = timeText(time);
    const label = time % DAY_MS === 0 ? text.slice(0, 10) : text.slice(11, step < 60_000 ? 19 : 16);
    if (toTime(toAxis(time)) === time && hasRoom(time)) labels.push({ time, label });
  }
  return labels;
}

/** The middle and the width of the interval that contains a time. @param {number} time @param {number} intervalMs @param {Frame['x']} x */
function placeOf(time, intervalMs, x) {
  const start = time - (time % intervalMs);
  const width = x(start + intervalMs) - x(start);
  return { middle: x(start) + width / 2, width };
}

/**
 * Draws the grid and both axes around these values.
 * @param {SVGSVGElement} svg @param {number[]} values @param {boolean} isPercent @returns {Frame}
 */
function drawFrame(svg, values, isPercent) {
  const { width, height } = svg.getBoundingClientRect();
  const least = values.length ? Math.min(...values) : 0;
  const most = values.length ? Math.max(...values) : 0;
  const stepMin = Math.max((most - least) / VALUE_STEPS_MAX, isPercent ? 0.01 : Math.abs(most) / 1e5, 1e-8);
  const exponent = Math.floor(Math.log10(stepMin));
  const step = ([1, 2, 5].find((factor) => factor * 10 ** exponent >= stepMin) ?? 10) * 10 ** exponent;
  const highest = Math.ceil(most / step);
  const lowest = Math.min(Math.floor(least / step), highest - 1);
  const x = (/** @type {number} */ time) => ((toAxis(time) - span.start) / span.length) * width;
  const y = (/** @type {number} */ value) => ((highest - value / step) / (highest - lowest)) * height;
  const axis = add(svg, 'g', { class: 'axis' });
  const minimumFractionDigits = Math.min(Math.max(0, -Math.floor(Math.log10(step) + 1e-9)), 8);
  for (let line = lowest; line <= highest; line += 1) {
    const label = (line * step).toLocaleString('en-US', { minimumFractionDigits });
    add(axis, 'line', { x2: width, y1: y(line * step), y2: y(line * step) });
    add(axis, 'text', { x: width + 8, y: y(line * step) + 4 }, label + (isPercent ? ' %' : ''));
  }
  for (const { time, label } of timeLabels(x, width)) {
    // A label at the left edge would be cut off.
    const anchor = x(time) < TIME_LABEL_WIDTH / 3 ? 'start' : 'middle';
    add(axis, 'text', { x: x(time), y: height + 18, 'text-anchor': anchor }, label);
  }
  return { x, y, width, height };
}

/** @param {Element} area @param {CandleRow[]} candles @param {number} intervalMs @param {Frame} frame */
function drawCandles(area, candles, intervalMs, { x, y }) {
  const paths = { wick: '', rising: '', falling: '' };
  for (const [time, open, high, low, close] of candles) {
    const { middle, width } = placeOf(time, intervalMs, x);
    const half = Math.min(width * 0.35, 8);
    paths.wick += `M${middle} ${y(high)}V${y(low)}`;
    paths[close >= open ? 'rising' : 'falling'] += `M${middle - half} ${y(open)}h${2 * half}V${y(close)}h${-2 * half}z`;
  }
  for (const [name, d] of Object.entries(paths)) add(area, 'path', { class: name, d });
}

/** @param {Element} svg @param {'buy' | 'sell'} side @param {Fills[]} groups @param {number} intervalMs @param {Frame} frame */
function drawFills(svg, side, groups, intervalMs, { x, y, width }) {
  for (const [time, price, quantity, count] of groups) {
    const middle = Math.min(Math.max(placeOf(time, intervalMs, x).middle, 0), width);
    const marker = add(svg, 'path', { class: side, d: `M${middle} ${y(price)}${MARKERS[side]}` });
    const what = `${side === 'buy' ? 'Bought' : 'Sold'} ${numberText(quantity)} at ${numberText(price)}`;
    add(marker, 'title', {}, `${what} in ${count} fill${count === 1 ? '' : 's'}, from ${timeText(time)}`);
  }
}

/** @param {SVGSVGElement} svg @param {Chart} chart */
function drawChart(svg, chart) {
  svg.replaceChildren();
  const shortest = (span.length * CANDLE_WIDTH_MIN) / Math.max(svg.getBoundingClientRect().width, 1);
  const intervalMs = usualDuration(Math.max(shortest, chart.intervalMs ?? 1), chart.intervalMs);
  const candles = merged(chart.candles ?? [], intervalMs, mergeCandles);
  const buys = merged(chart.buys ?? [], intervalMs, mergeFills);
  const sells = merged(chart.sells ?? [], intervalMs, mergeFills);
  const lines = (chart.lines ?? []).map((line) => ({ ...line, points: pointsInSpan(line.points) }));
  const values = [
    ...[...lines.flatMap((line) => line.points), ...buys, ...sells].map(([, value]) => value),
    ...candles.flatMap(([, , high, low]) => [high, low]),
    ...(chart.isDrawdown ? [0] : []),
  ];
  const frame = drawFrame(svg, values, Boolean(chart.isDrawdown));
  const { x, y, width, height } = frame;
  if (testFrom <= span.to) {
    const left = Math.max(x(testFrom), 0);
    add(svg, 'rect', { class: 'tested', x: left, width: width - left, height });
    if (testFrom >= span.from) add(svg, 'line', { class: 'test-date', x1: left, x2: left, y2: height });
    if (svg === plots[0]?.svg) add(svg, 'text', { class: 'test-label', x: left + 6, y: 14 }, 'Test period');
  }
  // A nested image cuts off what lies outside the span.
  const area = add(svg, 'svg', { class: 'area', width, height });
  for (const { class: name, points } of lines.filter((line) => line.points.length)) {
    const outline = points.map(([time, value]) => `${x(time)} ${y(value)}`).join(' ');
    const closing = chart.isDrawdown ? `V${y(0)}H${x(points[0]?.[0] ?? 0)}z` : '';
    add(area, 'path', { class: name, d: `M${outline}${closing}` });
  }
  drawCandles(area, candles, intervalMs, frame);
  drawFills(svg, 'buy', buys, intervalMs, frame);
  drawFills(svg, 'sell', sells, intervalMs, frame);
  svg.parentElement?.querySelector('.interval')?.replaceChildren(`of ${durationText(intervalMs)}`);
}

/** Shows these positions of the axis, or the nearest span that is inside the run and not too narrow. @param {number} from @param {number} to */
function zoom(from, to) {
  const whole = toAxis(runTo) - runFrom;
  const length = Math.min(Math.max(to - from, whole * SPAN_MIN), whole);
  const start = Math.min(Math.max((from + to - length) / 2, runFrom), runFrom + whole - length);
  // Prices from before the first opening are at the left edge too.
  span = { from: start === runFrom ? runFrom : toTime(start), to: toTime(start + length), start, length };
  showAll.hidden = length === whole;
  spanText.textContent = showAll.hidden
    ? 'Drag across a chart to zoom, or use the keys + and \u2212.'
    : `${timeText(span.from)} to ${timeText(span.to)} UTC`;
  if (closures.length) spanText.textContent += showAll.hidden ? ' Closed hours are left out.' : ', without closed hours';
  for (const { svg, chart } of plots) drawChart(svg, chart);
}

/** @param {SVGSVGElement} svg @param {PointerEvent} pressed */
function drag(svg, pressed) {
  const { left, width, height } = svg.getBoundingClientRect();
  const xOf = (/** @type {PointerEvent} */ event) => Math.min(Math.max(event.clientX - left, 0), width);
  const positionAt = (/** @type {number} */ x) => span.start + (x / width) * span.length;
  const selection = add(svg, 'rect', { class: 'selection', height });
  let range = { start: 0, end: 0 };
  svg.setPointerCapture(pressed.pointerId);
  svg.onpointermove = (moved) => {
    range = { start: Math.min(xOf(pressed), xOf(moved)), end: Math.max(xOf(pressed), xOf(moved)) };
    selection.setAttribute('x', String(range.start));
    selection.setAttribute('width', String(range.end - range.start));
  };
  svg.onpointerup = () => range.end - range.start >= DRAG_MIN && zoom(positionAt(range.start), positionAt(range.end));
  // This also follows a drag that the browser has turned into scrolling.
  svg.onlostpointercapture = () => {
    svg.onpointermove = svg.onpointerup = null;
    selection.remove();
  };
}

/** Shows the value of each named line at the pointer. @param {SVGSVGElement} svg @param {Chart} chart @param {PointerEvent} event */
function showValues(svg, { lines = [], isDrawdown }, event) {
  hideValues();
  if (!lines.length) return;
  const { left, width, height } = svg.getBoundingClientRect();
  const x = Math.min(Math.max(event.clientX - left, 0), width);
  const time = toTime(span.start + (x / width) * span.length);
  const texts = [timeText(time)];
  // The most important line is the last. Lines that share their style have no name.
  for (const line of [...lines].reverse()) {
    const point = line.points.findLast(([at]) => at <= time);
    if (!point || lines.some((other) => other !== line && other.class === line.class)) continue;
    const name = svg.parentElement?.querySelector(`.key.${line.class}`)?.textContent;
    const digits = isDrawdown || Math.abs(point[1]) >= 100 ? 2 : 6;
    const value = point[1].toLocaleString('en-US', { minimumFractionDigits: 2, maximumFractionDigits: digits });
    texts.push(`${name ? `${name}: ` : ''}${value}${isDrawdown ? ' %' : ''}`);
  }
  const isLeft = x < width / 2;
  const group = add(svg, 'g', { class: 'pointer', 'text-anchor': isLeft ? 'start' : 'end' });
  add(group, 'line', { x1: x, x2: x, y2: height });
  texts.forEach((text, row) => add(group, 'text', { x: x + (isLeft ? 8 : -8), y: 32 + 16 * row }, text));
}

function hideValues() {
  section.querySelector('.pointer')?.remove();
}

/** @param {KeyboardEvent} event */
function zoomByKey(event) {
  /** How far each end moves, in quarters of the span. @type {Record<string, [number, number]>} */
  const moves = { '+': [1, -1], '=': [1, -1], '-': [-2, 2], ArrowLeft: [-1, -1], ArrowRight: [1, 1] };
  const move = moves[event.key];
  if (!move || event.ctrlKey || event.metaKey || event.altKey) return;
  event.preventDefault();
  const quarter = span.length / 4;
  zoom(span.start + move[0] * quarter, span.start + span.length + move[1] * quarter);
}

const zoomBar = document.createElement('p');
zoomBar.className = 'zoom';
showAll.textContent = 'Show all';
showAll.onclick = () => zoom(runFrom, runTo);
zoomBar.append(spanText, showAll);
section.prepend(zoomBar);
for (const { svg, chart } of plots) {
  svg.addEventListener('pointermove', (event) => showValues(svg, chart, event));
  svg.addEventListener('pointerdown', (event) => showValues(svg, chart, event));
  // After a tap the values stay, because the finger has covered them.
  svg.onpointerleave = (event) => event.pointerType === 'touch' || hideValues();
  svg.tabIndex = 0;
  svg.onpointerdown = (event) => event.button === 0 && drag(svg, event);
  svg.ondblclick = () => zoom(runFrom, runTo);
  svg.onkeydown = zoomByKey;
}
zoom(runFrom, runTo);
addEventListener('resize', () => zoom(span.start, span.start + span.length));

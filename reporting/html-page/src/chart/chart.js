// Draws the charts of a report, and shows their values under the pointer. The charts of a group share one horizontal
// axis. If that has dates, the reader zooms by dragging or with keys.

/** @typedef {[place: number, value: number, ...more: number[]]} Row */
/** @typedef {{ key: HTMLElement, name: string, style: string, shape: string, rows: Row[] }} Series */
/** @typedef {{ group: Group, svg: SVGSVGElement, unit: Unit, axisValues: number[], series: Series[] }} Chart */
/** @typedef {{ x: (place: number) => number, y: (value: number) => number, width: number, height: number }} Frame */
/**
 * @typedef {object} Group
 * @property {Axis} axis
 * @property {Span} whole
 * @property {Span} span
 * @property {[from?: number, to?: number]} shaded
 * @property {number} intervalMs of candles, fills and bars
 * @property {boolean} hasDates
 * @property {Chart[]} charts
 */

/** A shorter drag is a click. */
const DRAG_MIN = 6;
/** The narrowest span, as a share of the whole. The data has about 2,000 intervals. */
const SPAN_MIN = 1 / 200;
/** The axis of rates goes on by this factor, so that no point lies on its edge. */
const RATE_MARGIN = 1.15;
/** A pixel can cover many samples. This near to an edge, the pointer shows the first or the last one. */
const EDGE_REACH = 4;
/** The distance of spans below their chart. */
const SPAN_OFFSET = 4;

/** @param {HTMLElement} section @returns {Group} */
function readGroup(section) {
  const read = (/** @type {string} */ name) => JSON.parse(section.dataset[name] ?? '[]');
  const intervalMs = Number(section.dataset.interval ?? 1);
  const hasDates = section.dataset.axis === 'dates';
  const rates = read('rates');
  let axis = hasDates ? dateAxis(read('closed')) : elapsedAxis(intervalMs);
  let [from, to] = read('ends');
  if (rates.length) {
    axis = rateAxis(rates);
    from = rates[0] / RATE_MARGIN;
    to = rates.at(-1) * RATE_MARGIN;
  }
  const start = axis.positionOf(from);
  const whole = { from, to, start, length: axis.positionOf(to) - start || 1 };
  /** @type {Group} */
  const group = { axis, whole, span: whole, shaded: read('shaded'), intervalMs, hasDates, charts: [] };
  group.charts = [...section.querySelectorAll('figure')].map((figure) => readChart(group, figure));
  return group;
}

/** @param {Group} group @param {HTMLElement} figure @returns {Chart} */
function readChart(group, figure) {
  const series = [...figure.querySelectorAll('span')].map((key) => {
    const { style = '', shape = '', rows = '[]' } = key.dataset;
    return { key, name: key.textContent ?? '', style, shape, rows: JSON.parse(rows) };
  });
  const svg = /** @type {SVGSVGElement} */ (figure.querySelector('svg'));
  const unit = /** @type {Unit} */ (UNITS[figure.dataset.unit ?? '']);
  return { group, svg, unit, axisValues: JSON.parse(figure.dataset.axisValues ?? '[]'), series };
}

/** @param {Element} parent @param {string} tag @param {Record<string, string | number>} attributes */
function add(parent, tag, attributes, text = '') {
  const element = document.createElementNS(parent.namespaceURI, tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, String(value));
  element.textContent = text;
  return parent.appendChild(element);
}

/** @param {Chart} chart */
function drawChart(chart) {
  const { group, svg } = chart;
  svg.replaceChildren();
  const { intervalMs, candles, buys, sells } = shownCandles(chart);
  const paths = chart.series.filter(({ shape }) => shape !== 'candles' && shape !== 'fills');
  const shown = paths.map((series) => ({ ...series, rows: rowsInSpan(series.rows, group.span) }));
  const rowsWithValue = shown.filter(({ shape }) => shape !== 'spans').flatMap(({ rows }) => rows);
  const frame = drawFrame(chart, [
    ...chart.axisValues,
    ...[...rowsWithValue, ...buys, ...sells].map(([, value]) => value),
    ...candles.flatMap(([, , high, low]) => [high, low]),
  ]);
  drawShade(chart, frame);
  // A nested image cuts off what lies outside the span. Only dates can be zoomed, so other rows are all inside.
  const area = group.hasDates ? add(svg, 'svg', { width: frame.width, height: frame.height }) : svg;
  for (const series of shown.filter(({ rows }) => rows.length).reverse()) drawSeries(area, series, group, frame);
  drawCandles(area, candles, intervalMs, frame);
  drawFills(svg, 'buy', buys, intervalMs, frame);
  drawFills(svg, 'sell', sells, intervalMs, frame);
  chart.series.find(({ shape }) => shape === 'candles')?.key.setAttribute('data-interval', durationText(intervalMs));
}

/** The rows in the span, and one on each side, so that a line reaches the edges. @param {Row[]} rows @param {Span} span */
function rowsInSpan(rows, span) {
  const first = rows.findLastIndex(([place]) => place <= span.from);
  const last = rows.findIndex(([place]) => place >= span.to);
  return rows.slice(Math.max(first, 0), last < 0 ? undefined : last + 1);
}

/** Draws the grid and both axes around these values. @param {Chart} chart @param {number[]} values @returns {Frame} */
function drawFrame({ group: { axis, span }, svg, unit }, values) {
  const { width, height } = svg.getBoundingClientRect();
  const { y, lines } = valueAxis(values, unit, height);
  const x = (/** @type {number} */ place) => ((axis.positionOf(place) - span.start) / span.length) * width;
  const vertical = add(svg, 'g', { class: 'axis' });
  for (const { value, text } of lines) {
    add(vertical, 'line', { x2: width, y1: y(value), y2: y(value) });
    add(vertical, 'text', { x: width + 8, y: y(value) + 4 }, text);
  }
  const horizontal = add(svg, 'g', { class: 'axis horizontal' });
  /** @type {number[]} */
  const taken = [];
  for (const { place, text } of axis.labels(span, width)) {
    if (taken.some((other) => Math.abs(other - x(place)) < axis.labelWidth * 0.9)) continue;
    taken.push(x(place));
    // A label at the left edge would be cut off.
    const anchor = x(place) < axis.labelWidth / 3 ? 'start' : 'middle';
    add(horizontal, 'text', { x: x(place), y: height + 20, 'text-anchor': anchor }, text);
  }
  return { x, y, width, height };
}

/** Among dates, the shaded time is the test period. @param {Chart} chart @param {Frame} frame */
function drawShade(chart, { x, width, height }) {
  const { group, svg } = chart;
  const [from, to] = group.shaded;
  if (from === undefined || to === undefined || from > group.span.to) return;
  const left = Math.max(x(from), 0);
  add(svg, 'rect', { class: 'shaded', x: left, width: Math.max(Math.min(x(to), width) - left, 0), height });
  if (!group.hasDates) return;
  if (from >= group.span.from) add(svg, 'line', { class: 'test-date', x1: left, x2: left, y2: height });
  if (chart === group.charts[0]) add(svg, 'text', { class: 'test-label', x: left + 6, y: 14 }, 'Test period');
}

/** @param {Element} area @param {Series} series @param {Group} group @param {Frame} frame */
function drawSeries(area, { style, shape, rows }, { intervalMs }, { x, y, height }) {
  const draw = (/** @type {string} */ d, kind = shape) => add(area, 'path', { class: `${style} ${kind}`, d });
  const points = rows.map(([place, value]) => `${x(place)} ${y(value)}`);
  if (shape === 'bars') {
    const width = (x(intervalMs) - x(0)) * 0.8;
    // The smallest value must not look like none.
    const top = (/** @type {number} */ value) => Math.min(y(value), height - 1);
    draw(rows.map(([place, value]) => (value ? `M${x(place)} ${top(value)}h${width}V${height}h${-width}z` : '')).join(''));
  } else if (shape === 'spans') {
    draw(rows.map(([from, to]) => `M${x(from)} ${height + SPAN_OFFSET}H${x(to)}`).join(''));
  } else {
    draw(`M${points.join(' ')}${shape === 'area' ? `V${y(0)}H${x(rows[0]?.[0] ?? 0)}z` : ''}`);
  }
  if (shape === 'points') draw(points.map((point) => `M${point}h0`).join(''), 'dots');
}

/** @param {Series} series */
const isContinuous = ({ shape }) => shape === 'line' || shape === 'area';

/** The time of the shown sample that is nearest to a share of the width. @param {Chart} chart @param {number} share */
function nearestSample({ group: { axis, span }, series }, share) {
  const position = span.start + share * span.length;
  const distance = (/** @type {number} */ time) => Math.abs(axis.positionOf(time) - position);
  const times = series.filter(isContinuous).flatMap(({ rows }) => rows.map(([time]) => time));
  const shown = times.filter((time) => time >= span.from && time <= span.to);
  // The samples around closed hours have one position, so the pointer's side of it decides.
  const bySide = (/** @type {number} */ one, /** @type {number} */ other) =>
    share > 0 && axis.positionOf(one) <= position ? other - one : one - other;
  return shown.sort((one, other) => distance(one) - distance(other) || bySide(one, other))[0];
}

/** The place whose values are shown. @param {Chart} chart @param {number} offset of the pointer @param {number} width */
function pointedPlace(chart, offset, width) {
  const { axis, span, hasDates } = chart.group;
  const share = Math.min(Math.max(offset, 0), width - 0.01) / width;
  const place = axis.snap(axis.placeAt(span.start + share * span.length));
  if (!hasDates) return place;
  if (offset <= EDGE_REACH) return nearestSample(chart, 0) ?? place;
  return nearestSample(chart, offset >= width - EDGE_REACH ? 1 : share) ?? place;
}

/** The place, and the value of each series there. @param {Chart} chart @param {number} place */
function valueTexts({ group, unit, series: all }, place) {
  const texts = [group.axis.text(place)];
  for (const series of all) {
    const { name, style, shape, rows } = series;
    // Series that share their style have no name of their own.
    if (all.some((other) => other !== series && other.style === style)) continue;
    if (shape === 'spans') {
      if (rows.some(([from, to]) => from <= place && place < to)) texts.push(name);
      continue;
    }
    const found = isContinuous(series) ? rows.filter(([at]) => at <= place).slice(-1) : rows.filter(([at]) => at === place);
    texts.push(...found.map(([, value]) => (name ? `${name}: ` : '') + unit.text(value)));
  }
  return texts;
}

/** @param {Chart} chart @param {PointerEvent} event */
function showValues(chart, event) {
  hideValues();
  const { axis, span } = chart.group;
  const { left, width, height } = chart.svg.getBoundingClientRect();
  const place = pointedPlace(chart, event.clientX - left, width);
  const x = ((axis.positionOf(place) - span.start) / span.length) * width;
  const hasCandles = chart.series.some(({ shape }) => shape === 'candles');
  const texts = hasCandles ? candleTexts(chart, place) : valueTexts(chart, place);
  const isLeft = x < width / 2;
  const pointer = add(chart.svg, 'g', { class: 'pointer', 'text-anchor': isLeft ? 'start' : 'end' });
  add(pointer, 'line', { x1: x, x2: x, y2: height });
  const top = Math.min(32, height / 4);
  const rows = texts.map((text, row) => add(pointer, 'text', { x: x + (isLeft ? 8 : -8), y: top + 16 * row }, text));
  // On a phone, half of the chart can be too narrow for a text.
  for (const row of rows) {
    const box = row.getBoundingClientRect();
    // If it fits nowhere, its end stays visible, because that has the value.
    row.setAttribute('dx', String(Math.min(Math.max(left - box.left, 0), left + width - box.right)));
  }
}

function hideValues() {
  document.querySelector('.pointer')?.remove();
}

/** Lets the reader zoom into a group's dates. @param {Group} group @param {HTMLElement} section */
function addZoom(group, section) {
  const { axis, whole } = group;
  const hasClosures = whole.length < whole.to - whole.from;
  const spanText = document.createElement('span');
  const showAll = document.createElement('button');

  /** Shows these positions, or the nearest span that is inside the whole and not too narrow. @type {Zoom} */
  function zoom(from, to) {
    const length = Math.min(Math.max(to - from, whole.length * SPAN_MIN), whole.length);
    const start = Math.min(Math.max((from + to - length) / 2, whole.start), whole.start + whole.length - length);
    // Prices from before the first opening are at the left edge too.
    const first = start === whole.start ? whole.from : axis.placeAt(start);
    group.span = { from: first, to: axis.placeAt(start + length), start, length };
    showAll.hidden = length === whole.length;
    spanText.textContent = showAll.hidden
      ? 'Drag across a chart to zoom, or use the keys + and \u2212.'
      : `${timeText(first)} to ${timeText(group.span.to)} UTC`;
    if (hasClosures) spanText.textContent += showAll.hidden ? ' Closed hours are left out.' : ', without closed hours';
    group.charts.forEach(drawChart);
  }

  const zoomOut = () => zoom(whole.start, whole.start + whole.length);
  const bar = document.createElement('p');
  bar.className = 'zoom';
  showAll.textContent = 'Show all';
  showAll.onclick = zoomOut;
  bar.append(spanText, showAll);
  section.prepend(bar);
  for (const { svg } of group.charts) {
    svg.tabIndex = 0;
    svg.onpointerdown = (event) => event.button === 0 && drag(svg, event, group.span, zoom);
    svg.ondblclick = zoomOut;
    svg.onkeydown = (event) => zoomByKey(event, group.span, zoom);
  }
  zoomOut();
}

/** @typedef {(from: number, to: number) => void} Zoom */

/** @param {SVGSVGElement} svg @param {PointerEvent} pressed @param {Span} span @param {Zoom} zoom */
function drag(svg, pressed, span, zoom) {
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

/** @param {KeyboardEvent} event @param {Span} span @param {Zoom} zoom */
function zoomByKey(event, span, zoom) {
  /** How far each end moves, in quarters of the span. @type {Record<string, [number, number]>} */
  const moves = { '+': [1, -1], '=': [1, -1], '-': [-2, 2], ArrowLeft: [-1, -1], ArrowRight: [1, 1] };
  const move = moves[event.key];
  if (!move || event.ctrlKey || event.metaKey || event.altKey) return;
  event.preventDefault();
  const quarter = span.length / 4;
  zoom(span.start + move[0] * quarter, span.start + span.length + move[1] * quarter);
}

for (const section of /** @type {NodeListOf<HTMLElement>} */ (document.querySelectorAll('.charts'))) {
  const group = readGroup(section);
  for (const chart of group.charts) {
    chart.svg.addEventListener('pointermove', (event) => showValues(chart, event));
    chart.svg.addEventListener('pointerdown', (event) => showValues(chart, event));
    // After a tap the values stay, because the finger has covered them.
    chart.svg.onpointerleave = (event) => event.pointerType === 'touch' || hideValues();
  }
  if (group.hasDates) addZoom(group, section);
  else group.charts.forEach(drawChart);
  addEventListener('resize', () => group.charts.forEach(drawChart));
}

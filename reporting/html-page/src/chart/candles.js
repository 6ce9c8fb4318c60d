// Candles, and the fills on them. Both are merged into longer intervals until they fit the width of their chart.

/** @typedef {[time: number, open: number, high: number, low: number, close: number]} CandleRow */
/** @typedef {[time: number, price: number, quantity: number, count: number]} Fills */

const CANDLE_WIDTH_MIN = 3;
/** A fill is shown if the pointer is this many pixels beside it, because a finger is wider than a candle. */
const FILL_REACH = 12;
/** Triangles whose tips are at the price. */
const MARKERS = { buy: 'l4.5 8h-9z', sell: 'l4.5 -8h-9z' };

/** The candles and fills in the span. @param {Chart} chart */
function shownCandles({ group, svg, series }) {
  const shortest = (group.span.length * CANDLE_WIDTH_MIN) / Math.max(svg.getBoundingClientRect().width, 1);
  const intervalMs = usualDuration(Math.max(shortest, group.intervalMs), group.intervalMs);
  const rowsOf = (/** @type {string} */ name) => series.find(({ shape, style }) => [shape, style].includes(name))?.rows ?? [];
  const candles = merged(/** @type {CandleRow[]} */ (rowsOf('candles')), group.span, intervalMs, mergeCandles);
  const buys = merged(/** @type {Fills[]} */ (rowsOf('buy')), group.span, intervalMs, mergeFills);
  const sells = merged(/** @type {Fills[]} */ (rowsOf('sell')), group.span, intervalMs, mergeFills);
  return { intervalMs, candles, buys, sells };
}

/**
 * Merges the rows of each interval that overlaps the span. A merged row has the time of its first one.
 * @template {CandleRow | Fills} Merged
 * @param {Merged[]} rows @param {Span} span @param {number} intervalMs @param {(earlier: Merged, later: Merged) => Merged} merge
 */
function merged(rows, span, intervalMs, merge) {
  /** @type {Map<number, Merged>} */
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

/** @param {number} ms */
function durationText(ms) {
  if (ms % DAY_MS === 0) return ms === DAY_MS ? '1 day' : `${ms / DAY_MS} days`;
  if (ms % 3_600_000 === 0) return `${ms / 3_600_000} h`;
  return ms % 60_000 === 0 ? `${ms / 60_000} min` : `${ms / 1000} s`;
}

/** The middle and the width of the interval that contains a time. @param {number} time @param {number} intervalMs @param {Frame['x']} x */
function placeOf(time, intervalMs, x) {
  const start = time - (time % intervalMs);
  const width = x(start + intervalMs) - x(start);
  return { middle: x(start) + width / 2, width };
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
  for (const [time, price] of groups) {
    const middle = Math.min(Math.max(placeOf(time, intervalMs, x).middle, 0), width);
    add(svg, 'path', { class: side, d: `M${middle} ${y(price)}${MARKERS[side]}` });
  }
}

/** The candle at a time with its fills, or that of a fill nearby. @param {Chart} chart @param {number} time */
function candleTexts(chart, time) {
  const { axis, span } = chart.group;
  const { intervalMs, candles, buys, sells } = shownCandles(chart);
  const startOf = (/** @type {number} */ at) => at - (at % intervalMs);
  const distance = (/** @type {Fills} */ [at]) => Math.abs(axis.positionOf(startOf(at) + intervalMs / 2) - axis.positionOf(time));
  const reach = (FILL_REACH / chart.svg.getBoundingClientRect().width) * span.length;
  const [nearest] = [...buys, ...sells].filter((fills) => distance(fills) <= reach).sort((one, other) => distance(one) - distance(other));
  const start = startOf(nearest?.[0] ?? time);
  const isShown = (/** @type {CandleRow | Fills} */ [at]) => startOf(at) === start;
  const [, open, high, low, close] = candles.find(isShown)?.map(numberText) ?? [];
  const texts = [timeText(start), ...(open ? [`Open ${open}, close ${close}`, `High ${high}, low ${low}`] : [])];
  for (const [verb, groups] of Object.entries({ Bought: buys, Sold: sells })) {
    for (const [, price, quantity, count] of groups.filter(isShown)) {
      texts.push(`${verb} ${numberText(quantity)} at ${numberText(price)}${count > 1 ? ` in ${count} fills` : ''}`);
    }
  }
  return texts;
}

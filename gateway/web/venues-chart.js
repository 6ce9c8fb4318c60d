// The chart of the venues view: the mid price of each venue, and below it the order book imbalance.
import { axisValues, clock, color, fill, grouped, h, prepareCanvas, signed } from './base.js';

const SAMPLES_KEPT = 300;
const AXIS = 76;
/** Blue and orange mean bids and asks. */
const COLORS = ['venue-a', 'venue-b', 'ink3', 'warn', 'ink'];
/** On a shared price axis, the venue that moves most must fill this part of the height. */
const MOVE_SHARE_MIN = 0.4;
const BASIS_POINTS = 10_000;

/** @typedef {{ time: number, price: number | null, ratios: (string | null)[] }} Sample */
/** By the name of the venue. @type {Map<string, Sample[]>} */
const series = new Map();
let pricePlaces = 0;

const canvas = /** @type {HTMLCanvasElement} */ (
  h('canvas', { role: 'img', 'aria-label': 'Mid price and order book imbalance of each venue' })
);
const depth = /** @type {HTMLSelectElement} */ (
  h(
    'select',
    { 'aria-label': 'Depth', onchange: () => drawChart(pricePlaces) },
    [5, 10, 20].map((it) => h('option', {}, `${it} levels`)),
  )
);
const legend = h('span', { class: 'venue-legend' });
export const chart = h(
  'div',
  {},
  h('div', { class: 'subhead' }, h('h3', {}, 'Price and imbalance'), legend, depth),
  h('div', { class: 'venue-chart' }, canvas),
);

export function clearChart() {
  series.clear();
  fill(legend);
  canvas.getContext('2d')?.reset();
}

/** @param {string} name @param {Sample[]} samples */
export function setSamples(name, samples) {
  series.set(name, samples.slice(-SAMPLES_KEPT));
}

/** Adds a sample for each of these venues, and removes the other venues. @param {Map<string, Sample>} samples */
export function addSamples(samples) {
  for (const name of series.keys()) if (!samples.has(name)) series.delete(name);
  for (const [name, sample] of samples) {
    const earlier = (series.get(name) ?? []).filter(({ time }) => time < sample.time);
    setSamples(name, [...earlier, sample]);
  }
}

/** @param {number} index */
const colorOf = (index) => color(COLORS[index % COLORS.length] ?? 'ink');

/** @param {number[]} values */
const range = (values) => Math.max(...values) - Math.min(...values);

/** @param {Sample[]} samples */
const pricesOf = (samples) => samples.flatMap(({ price }) => price ?? []);

/**
 * @typedef {object} Scale
 * @property {number} high
 * @property {number} low
 * @property {(value: number, places: number) => string} label
 * @property {(sample: Sample, samples: Sample[]) => number | null} valueOf
 */

/**
 * Prices, or each venue's change in basis points if the venues are so far apart that their lines would be flat.
 * @param {number} places
 * @returns {Scale | null}
 */
function priceScale(places) {
  const byVenue = [...series.values()].map(pricesOf).filter((prices) => prices.length);
  if (!byVenue.length) return null;
  const all = byVenue.flat();
  const tick = 10 ** -places;
  if (Math.max(tick, ...byVenue.map(range)) >= MOVE_SHARE_MIN * range(all)) {
    return {
      high: Math.max(...all) + tick,
      low: Math.min(...all) - tick,
      label: (price, needed) => grouped(price.toFixed(needed), needed),
      valueOf: ({ price }) => price,
    };
  }
  const change = (/** @type {number} */ price, first = price) => (price / first - 1) * BASIS_POINTS;
  const changes = byVenue.flatMap((prices) => prices.map((price) => change(price, prices[0])));
  const reach = Math.max(0.1, ...changes.map(Math.abs));
  return {
    high: reach,
    low: -reach,
    label: (value, needed) => `${signed(value, needed)} bps`,
    valueOf: ({ price }, samples) => price && change(price, samples.find((first) => first.price)?.price ?? price),
  };
}

/** @type {Scale} */
const IMBALANCE_SCALE = {
  high: 1,
  low: -1,
  label: (value) => ['\u22121 asks', '0', '+1 bids'][value + 1] ?? '',
  valueOf({ ratios }) {
    const ratio = ratios[depth.selectedIndex];
    return ratio == null ? null : Number(ratio);
  },
};

/** @param {number} places of prices */
export function drawChart(places) {
  pricePlaces = places;
  const prepared = prepareCanvas(canvas);
  const times = [...series.values()].flat().map(({ time }) => time);
  if (!prepared || !times.length) return;
  const [context, width, height] = prepared;
  const labels = [...series.keys()].map((name) => h('span', {}, name));
  labels.forEach((label, index) => (label.style.borderColor = colorOf(index)));
  fill(legend, ...labels);
  const begin = Math.min(...times);
  const end = Math.max(...times);
  const x = (/** @type {number} */ time) => ((time - begin) / (end - begin || 1)) * (width - AXIS);

  /** A line has a gap where its book was not synced. @param {number} top @param {number} bottom @param {Scale} scale */
  function drawPane(top, bottom, { high, low, label, valueOf }) {
    const y = (/** @type {number} */ value) => top + ((high - value) / (high - low)) * (bottom - top);
    const { values, places } = axisValues(low, high, 5);
    for (const value of values) {
      context.fillStyle = color('line');
      context.fillRect(0, Math.round(y(value)), width - AXIS, 1);
      context.fillStyle = color('ink3');
      context.fillText(label(value, places), width - AXIS + 8, y(value));
    }
    [...series.values()].forEach((samples, index) => {
      let isDrawing = false;
      context.beginPath();
      for (const sample of samples) {
        const value = valueOf(sample, samples);
        if (value !== null) context[isDrawing ? 'lineTo' : 'moveTo'](x(sample.time), y(value));
        isDrawing = value !== null;
      }
      context.strokeStyle = colorOf(index);
      context.lineWidth = 1.5;
      context.stroke();
    });
  }

  const prices = priceScale(places);
  if (prices) drawPane(8, height / 2 - 20, prices);
  drawPane(height / 2 + 4, height - 24, IMBALANCE_SCALE);
  context.fillText(clock(begin), 0, height - 8);
  context.textAlign = 'right';
  context.fillText(clock(end), width - AXIS, height - 8);
}

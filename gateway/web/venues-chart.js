// The chart of the venues view: the mid price of each venue, and below it the order book imbalance.
import { clock, color, fill, grouped, h, prepareCanvas } from './base.js';

const SAMPLES_KEPT = 300;
const AXIS = 76;
const COLORS = ['ink3', 'buy', 'sell', 'warn', 'ink'];

/** @typedef {{ name: string, price: number | null, ratios: { obi: string | null }[] }} Value */
/** @type {{ time: number, values: Value[] }[]} */
let samples = [];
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

export const clearChart = () => void (samples = []);

/** @param {number} time @param {Value[]} values */
export function addSample(time, values) {
  samples = [...samples.slice(1 - SAMPLES_KEPT), { time, values }];
}

/** @param {number} index */
const colorOf = (index) => color(COLORS[index % COLORS.length] ?? 'ink');

/** @param {number} places of prices */
export function drawChart(places) {
  pricePlaces = places;
  const [prepared, first, last] = [prepareCanvas(canvas), samples[0], samples.at(-1)];
  if (!prepared || !first || !last) return;
  const [context, width, height] = prepared;
  const names = last.values.map((it) => it.name);
  const labels = names.map((it) => h('span', {}, it));
  labels.forEach((it, index) => (it.style.borderColor = colorOf(index)));
  fill(legend, ...labels);
  const x = (/** @type {number} */ time) => ((time - first.time) / (last.time - first.time || 1)) * (width - AXIS);

  /**
   * A line has a gap where its book was not synced.
   * @param {[number, number]} rows top and bottom
   * @param {[number, number]} range highest and lowest value
   * @param {(value: number) => string} label
   * @param {(value: Value) => string | number | null | undefined} pick
   */
  function pane([top, bottom], [high, low], label, pick) {
    const y = (/** @type {number} */ value) => top + ((high - value) / (high - low)) * (bottom - top);
    for (const value of [high, (high + low) / 2, low]) {
      context.fillStyle = color('line');
      context.fillRect(0, Math.round(y(value)), width - AXIS, 1);
      context.fillStyle = color('ink3');
      context.fillText(label(value), width - AXIS + 8, y(value));
    }
    names.forEach((name, index) => {
      let isDrawing = false;
      context.beginPath();
      for (const { time, values } of samples) {
        const value = values.filter((it) => it.name === name).map(pick)[0];
        if (value != null) context[isDrawing ? 'lineTo' : 'moveTo'](x(time), y(Number(value)));
        isDrawing = value != null;
      }
      [context.strokeStyle, context.lineWidth] = [colorOf(index), 1.5];
      context.stroke();
    });
  }

  const [prices, tick] = [samples.flatMap((it) => it.values.flatMap((it) => it.price ?? [])), 10 ** -places];
  const price = (/** @type {number} */ it) => grouped(it.toFixed(places), places);
  if (prices.length) {
    pane([8, height / 2 - 20], [Math.max(...prices) + tick, Math.min(...prices) - tick], price, (it) => it.price);
  }
  const side = (/** @type {number} */ it) => ['\u22121 asks', '0', '+1 bids'][it + 1] ?? '';
  pane([height / 2 + 4, height - 24], [1, -1], side, (it) => it.ratios[depth.selectedIndex]?.obi);
  context.fillText(clock(first.time), 0, height - 8);
  context.textAlign = 'right';
  context.fillText(clock(last.time), width - AXIS, height - 8);
}

// The depth chart of the consolidated book: the total quantity from the best price up to each price.
import { color, grouped, h, prepareCanvas } from './base.js';

const AXIS = 76;
const TOP = 8;
const BOTTOM = 24;

const canvas = /** @type {HTMLCanvasElement} */ (
  h('canvas', { role: 'img', 'aria-label': 'Depth of the consolidated book' })
);
export const depthChart = h('div', { class: 'venue-chart venue-depth' }, canvas);

/** @typedef {{ price: number, total: number }} Step */

/** @param {Level[]} levels best first @returns {Step[]} */
function accumulate(levels) {
  let total = 0;
  return levels.map(([price, quantity]) => ({ price: Number(price), total: (total += Number(quantity)) }));
}

/** @param {{ bids: Level[], asks: Level[] }} book @param {number} pricePlaces @param {number} quantityPlaces */
export function drawDepth(book, pricePlaces, quantityPlaces) {
  const prepared = prepareCanvas(canvas);
  const sides = { buy: accumulate(book.bids), sell: accumulate(book.asks) };
  const all = [...sides.buy, ...sides.sell];
  if (!prepared || !all.length) return;
  const [context, width, height] = prepared;
  const low = Math.min(...all.map(({ price }) => price));
  const high = Math.max(...all.map(({ price }) => price));
  const most = Math.max(...all.map(({ total }) => total));
  const x = (/** @type {number} */ price) => ((price - low) / (high - low || 1)) * (width - AXIS);
  const y = (/** @type {number} */ total) => height - BOTTOM - (total / most) * (height - BOTTOM - TOP);

  for (const total of [0, most / 2, most]) {
    context.fillStyle = color('line');
    context.fillRect(0, Math.round(y(total)), width - AXIS, 1);
    context.fillStyle = color('ink3');
    context.fillText(grouped(total.toFixed(quantityPlaces), quantityPlaces), width - AXIS + 8, y(total));
  }
  for (const [side, steps] of Object.entries(sides)) {
    let before = 0;
    context.beginPath();
    for (const { price, total } of steps) {
      context.lineTo(x(price), y(before));
      context.lineTo(x(price), y(total));
      before = total;
    }
    context.strokeStyle = color(side);
    context.lineWidth = 1.5;
    context.stroke();
    // A side ends at its last level: what lies beyond is unknown.
    context.lineTo(x(steps.at(-1)?.price ?? low), y(0));
    context.fillStyle = color(`${side}-back`);
    context.fill();
  }
  /** @type {[CanvasTextAlign, number][]} */
  const labels = [
    ['left', low],
    ['center', (low + high) / 2],
    ['right', high],
  ];
  context.fillStyle = color('ink3');
  for (const [align, price] of labels) {
    context.textAlign = align;
    context.fillText(grouped(price.toFixed(pricePlaces), pricePlaces), x(price), height - 8);
  }
}

// The depth chart of the consolidated book: the total quantity from the best price up to each price.
import { accumulate, axisValues, color, fitted, grouped, h, prepareCanvas } from './base.js';

const AXIS = 76;
const TOP = 8;
const BOTTOM = 24;
const LABEL_WIDTH = 80;

const canvas = /** @type {HTMLCanvasElement} */ (
  h('canvas', { role: 'img', 'aria-label': 'Depth of the consolidated book' })
);
export const depthChart = h('div', { class: 'venue-chart venue-depth' }, canvas);

export const clearDepth = () => canvas.getContext('2d')?.reset();

/** @param {{ bids: Level[], asks: Level[] }} book */
export function drawDepth(book) {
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

  const totals = axisValues(0, most);
  for (const total of totals.values) {
    context.fillStyle = color('line');
    context.fillRect(0, Math.round(y(total)), width - AXIS, 1);
    context.fillStyle = color('ink3');
    context.fillText(fitted(total.toFixed(totals.places), totals.places), width - AXIS + 8, y(total));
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
  const { values, places } = axisValues(low, high, Math.min(8, (width - AXIS) / LABEL_WIDTH));
  context.fillStyle = color('ink3');
  for (const price of values) {
    context.textAlign = x(price) < LABEL_WIDTH / 3 ? 'left' : 'center';
    context.fillText(grouped(price.toFixed(places), places), x(price), height - 8);
  }
}

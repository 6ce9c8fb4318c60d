// The candlestick chart, with the account's open orders and fills. Rising candles are hollow, so that
// direction does not depend on colour alone.
import {
  $,
  clock,
  color,
  dateTime,
  draw,
  exact,
  fill,
  grouped,
  h,
  on,
  plural,
  prepareCanvas,
  roundStep,
  setAttr,
  throttle,
} from './base.js';
import { INTERVALS, candles, chooseInterval, fills, intervalMs } from './candles.js';
import { open } from './orders.js';
import { M, S, instrument } from './state.js';

const [MINUTE, HOUR, DAY] = [60, 3600, 86_400];
const MONTH = 30 * DAY;
/** Possible distances between labels of the time axis, in seconds. */
const MARKS = [
  ...[5, 15, 30],
  ...[1, 2, 5, 15, 30].map((it) => it * MINUTE),
  ...[1, 2, 3, 6, 12].map((it) => it * HOUR),
  ...[1, 2, 4, 7, 14].map((it) => it * DAY),
  ...[1, 3, 6].map((it) => it * MONTH),
];
const MONTHS = 'Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec'.split(' ');
const AXIS = { right: 74, bottom: 22 };
/** The space between the newest candle and the price axis. */
const GAP = 12;
/** With more open orders than this, they are marked only on the axis. */
const LINES = 12;
/** Pixels from one candle to the next. */
const STEP = { least: 1, initial: 8, most: 24 };

let step = STEP.initial;
/** The time of the newest candle shown; null follows the market. @type {number | null} */
let until = null;
/** @type {{ x: number, y: number } | null} */
let pointer = null;

/**
 * The visible part of the chart, and its scales.
 * @typedef {object} Plot
 * @property {CanvasRenderingContext2D} context
 * @property {Candle[]} shown
 * @property {number} right
 * @property {number} bottom
 * @property {number} low
 * @property {number} high
 * @property {(index: number) => number} x
 * @property {(price: number) => number} y
 */
/** The fills of one side in one candle. @typedef {{ index: number, isBuy: boolean, count: number, quantity: number, value: number }} Marker */

function drawChart() {
  const space = prepareCanvas($('chart'));
  if (!space) return;
  const [context, width, height] = space;
  if (!candles?.length) {
    context.fillStyle = color('ink3');
    context.textAlign = 'center';
    context.fillText(candles ? 'No trades yet.' : '', width / 2, height / 2);
    return drawLegend([]);
  }
  const plot = plotOf(context, candles, width - AXIS.right, height - AXIS.bottom);
  const markers = markersOf(plot.shown);
  drawVolumes(plot);
  drawPrices(plot, Number(M.last) || (candles.at(-1)?.close ?? 0));
  drawTimes(plot);
  drawCandles(plot);
  drawLevels(plot);
  drawMarkers(plot, markers);
  drawLegend(markers);
  drawPointer(plot, markers);
}

/** The index of the newest candle shown. @param {Candle[]} all */
const lastShown = (all) =>
  Math.max(
    all.findLastIndex((it) => it.time <= (until ?? Infinity)),
    0,
  );

/** @param {CanvasRenderingContext2D} context @param {Candle[]} all @param {number} right @param {number} bottom @returns {Plot} */
function plotOf(context, all, right, bottom) {
  const shown = all.slice(0, lastShown(all) + 1).slice(-Math.max(1, Math.floor((right - GAP) / step)));
  const [least, most] = [Math.min(...shown.map((it) => it.low)), Math.max(...shown.map((it) => it.high))];
  const margin = (most - least) * 0.12 || most * 0.0005;
  const [low, high] = [least - margin, most + margin];
  const x = (/** @type {number} */ index) => Math.round(right - GAP - (shown.length - 1 - index) * step);
  const y = (/** @type {number} */ price) => Math.round(((high - price) / (high - low)) * bottom) + 0.5;
  return { context, shown, right, bottom, low, high, x, y };
}

/** @param {number} price */
function priceText(price) {
  const places = instrument().price;
  return grouped(price.toFixed(places), places);
}

/** A horizontal line. @param {Plot} plot @param {number} at @param {string} colour @param {number[]} [dashes] */
function line({ context, right }, at, colour, dashes = []) {
  context.strokeStyle = color(colour);
  context.setLineDash(dashes);
  context.beginPath();
  context.moveTo(0, at);
  context.lineTo(right, at);
  context.stroke();
  context.setLineDash([]);
}

/** A highlighted price on the axis. @param {Plot} plot @param {number} at @param {number} price */
function tag({ context, right }, at, price) {
  context.fillStyle = color('ink');
  context.beginPath();
  context.roundRect(right + 2, at - 9, AXIS.right - 4, 18, 3);
  context.fill();
  context.fillStyle = color('bg');
  context.fillText(priceText(price), right + 8, at + 0.5, AXIS.right - 12);
}

/** A grid step of 1, 2 or 5 times a power of ten that gives about five lines. @param {number} span */
function gridOf(span) {
  return Math.max(roundStep(span / 6), 10 ** -instrument().price);
}

/** Draws the grid, the open orders and the last price. @param {Plot} plot @param {number} last */
function drawPrices(plot, last) {
  const { context, right, low, high, y } = plot;
  const isShown = (/** @type {number} */ price) => price > Math.max(low, 0) && price < high && y(price) >= 8;
  // Axis labels must not overlap. The last price has priority, then the account's orders.
  const taken = isShown(last) ? [y(last)] : [];
  const label = (/** @type {number} */ price) => {
    if (taken.some((it) => Math.abs(it - y(price)) < 16)) return;
    taken.push(y(price));
    context.fillText(priceText(price), right + 8, y(price), AXIS.right - 12);
  };
  const grid = gridOf(high - low);
  const first = Math.ceil(low / grid);
  const prices = Array.from({ length: 7 }, (_, index) => (first + index) * grid).filter(isShown);
  for (const price of prices) line(plot, y(price), 'line');

  const own = open().filter((it) => it.symbol === S.symbol && it.status !== 'PENDING_NEW');
  for (const it of own) {
    const price = Number(it.isWorking ? it.price : it.stopPrice);
    if (!isShown(price)) continue;
    const [at, side] = [y(price), it.side.toLowerCase()];
    context.fillStyle = color(side);
    if (own.length <= LINES) line(plot, at, side, it.isWorking ? [2, 4] : [8, 4]);
    if (own.length <= LINES && !it.isWorking) context.fillText('stop', 16, at - 8);
    context.beginPath();
    context.moveTo(right + 1, at - 3.5);
    context.lineTo(right + 6, at);
    context.lineTo(right + 1, at + 3.5);
    context.fill();
    label(price);
  }
  context.fillStyle = color('ink3');
  prices.forEach(label);
  if (!isShown(last)) return;
  line(plot, y(last), 'ink3', [1, 3]);
  tag(plot, y(last), last);
}

/** @param {Plot} plot */
function drawTimes({ context, shown, x, right, bottom }) {
  const every = MARKS.find((it) => ((it * 1000) / intervalMs()) * step > 76) ?? 12 * MONTH;
  const periodOf = (/** @type {number} */ time) => {
    const date = new Date(time);
    const months = date.getUTCFullYear() * 12 + date.getUTCMonth();
    return Math.floor(every < MONTH ? time / 1000 / every : months / (every / MONTH));
  };
  context.fillStyle = color('ink3');
  context.textAlign = 'center';
  let drawn = -Infinity;
  shown.forEach(({ time }, index) => {
    const at = x(index);
    const isDue = periodOf(time) !== periodOf(shown[index - 1]?.time ?? time - 1);
    if (!isDue || at < 30 || at > right - 10 || at - drawn < 64) return;
    drawn = at;
    context.fillText(timeLabel(time, every), at, bottom + 13);
  });
  context.textAlign = 'left';
}

/** A month, a day or a time of day. @param {number} time @param {number} every seconds between labels */
function timeLabel(time, every) {
  const date = new Date(time);
  const month = MONTHS[date.getUTCMonth()];
  if (every >= MONTH) return `${month} ${date.getUTCFullYear()}`;
  if (every >= DAY || time % (DAY * 1000) === 0) return `${month} ${date.getUTCDate()}`;
  return clock(time).slice(0, every < MINUTE ? 8 : 5);
}

/** @param {Plot} plot */
function drawCandles({ context, shown, x, y }) {
  const wide = step < 4 ? 1 : Math.max(3, Math.round(step * 0.6)) | 1;
  shown.forEach((it, index) => {
    const rises = it.close >= it.open;
    const at = x(index);
    const top = Math.round(y(Math.max(it.open, it.close)) - 0.5);
    const tall = Math.max(1, Math.round(y(Math.min(it.open, it.close)) - 0.5) - top);
    context.strokeStyle = context.fillStyle = color(rises ? 'buy' : 'sell');
    context.beginPath();
    context.moveTo(at + 0.5, y(it.high));
    context.lineTo(at + 0.5, top);
    context.moveTo(at + 0.5, top + tall);
    context.lineTo(at + 0.5, y(it.low));
    context.stroke();
    const left = at - (wide >> 1);
    if (rises && tall > 2 && wide > 1) context.strokeRect(left + 0.5, top + 0.5, wide - 1, tall - 1);
    else context.fillRect(left, top, wide, tall);
  });
}

/** Draws bars in the lowest sixth, behind everything else. @param {Plot} plot */
function drawVolumes({ context, shown, x, bottom }) {
  const [most, wide] = [Math.max(...shown.map((it) => it.volume)), Math.max(1, Math.round(step * 0.6)) | 1];
  context.fillStyle = color('line');
  shown.forEach((it, index) => context.fillRect(x(index) - (wide >> 1), bottom, wide, (-it.volume / most) * (bottom / 6)));
}

/** Draws the prices of a position. One that is out of range is named at that edge. @param {Plot} plot */
function drawLevels(plot) {
  const { context, bottom, low, high, y } = plot;
  /** @type {number[]} */
  const taken = [];
  for (const { price, name, colour } of (S.futures?.levels() ?? []).slice(0, LINES)) {
    const edge = price > high ? 'above' : price < low ? 'below' : '';
    if (!edge) line(plot, y(price), colour, name === 'entry' ? [] : [8, 4]);
    let at = Math.min(bottom - 10, Math.max(10, y(price) - 9));
    const away = at < bottom / 2 ? 1 : -1;
    while (taken.some((it) => Math.abs(it - at) < 16)) at += away;
    taken.push(at);
    const text = `${name} ${priceText(price)}${edge && ` (${edge})`}`;
    context.fillStyle = color('bg');
    context.fillRect(12, at - 8, context.measureText(text).width + 8, 15);
    context.fillStyle = color(colour);
    context.fillText(text, 16, at);
  }
}

// ---- The account's fills

/** @param {Candle[]} shown */
function markersOf(shown) {
  const indexes = new Map(shown.map((it, index) => [it.time, index]));
  /** @type {Map<string, Marker>} */
  const markers = new Map();
  for (const { time, isBuy, price, quantity } of fills.values()) {
    const index = indexes.get(time - (time % intervalMs()));
    if (index == null) continue;
    const key = `${index} ${isBuy}`;
    const marker = markers.get(key) ?? { index, isBuy, count: 0, quantity: 0, value: 0 };
    marker.count += 1;
    marker.quantity += quantity;
    marker.value += price * quantity;
    markers.set(key, marker);
  }
  return [...markers.values()];
}

/** Draws triangles whose tips are at the average price: up for buys, down for sells. @param {Plot} plot @param {Marker[]} markers */
function drawMarkers({ context, x, y }, markers) {
  context.fillStyle = color('ink');
  context.strokeStyle = color('bg');
  for (const { index, isBuy, quantity, value } of markers) {
    const [at, tip] = [x(index) + 0.5, y(value / quantity)];
    const base = tip + (isBuy ? 10 : -10);
    context.beginPath();
    context.moveTo(at, tip);
    context.lineTo(at + 6, base);
    context.lineTo(at - 6, base);
    context.closePath();
    context.fill();
    context.stroke();
  }
}

/** Counts the fills that are shown. @param {Marker[]} markers */
function drawLegend(markers) {
  const texts = ['buy', 'sell'].map((side) => {
    const own = markers.filter((it) => it.isBuy === (side === 'buy'));
    const count = own.reduce((sum, it) => sum + it.count, 0);
    return { side, text: count ? plural(count, `${side} fill`) : '' };
  });
  const legend = $('own-fills');
  if (legend.textContent === texts.map((it) => it.text).join('')) return;
  fill(legend, ...texts.map(({ side, text }) => text !== '' && h('span', { 'data-side': side }, text)));
}

// ---- The pointer

/** Draws the crosshair, and the values and fills of the candle under it. @param {Plot} plot @param {Marker[]} markers */
function drawPointer(plot, markers) {
  const { context, shown, right, bottom, low, high, x } = plot;
  if (!pointer || pointer.x > right || pointer.y > bottom) return;
  const index = Math.min(shown.length - 1, Math.max(0, Math.round((pointer.x - x(0)) / step)));
  const it = /** @type {Candle} */ (shown[index]);
  line(plot, pointer.y + 0.5, 'ink3');
  context.beginPath();
  context.moveTo(x(index) + 0.5, 0);
  context.lineTo(x(index) + 0.5, bottom);
  context.stroke();
  tag(plot, pointer.y, high - (pointer.y / bottom) * (high - low));
  const describe = (/** @type {Marker} */ { isBuy, quantity, value }) =>
    `${isBuy ? 'bought' : 'sold'} ${exact(quantity.toFixed(8))} at ${priceText(value / quantity)}`;
  const lines = [
    dateTime(it.time),
    `open ${priceText(it.open)}   close ${priceText(it.close)}`,
    `high ${priceText(it.high)}   low ${priceText(it.low)}`,
    `volume ${exact(it.volume.toFixed(8))}`,
    ...markers.filter((marker) => marker.index === index).map(describe),
  ];
  const width = Math.max(...lines.map((text) => context.measureText(text).width)) + 16;
  // The box is on the other side than the pointer.
  const left = pointer.x > right / 2 ? 8 : right - width - 8;
  context.fillStyle = color('raised');
  context.fillRect(left, 4, width, lines.length * 16 + 8);
  context.fillStyle = color('ink');
  lines.forEach((text, row) => context.fillText(text, left + 8, 17 + row * 16));
}

/** Dragging scrolls through the candles, the wheel zooms, and a double click resets both. @param {HTMLElement} chart */
function listen(chart) {
  /** Where the drag began, and the newest candle then. @type {{ x: number, index: number } | null} */
  let drag = null;
  chart.onpointerdown = ({ offsetX }) => (drag = candles && { x: offsetX, index: lastShown(candles) });
  chart.onpointermove = ({ offsetX, offsetY, buttons }) => {
    pointer = { x: offsetX, y: offsetY };
    if (drag && buttons && candles) {
      const oldest = Math.floor((chart.clientWidth - AXIS.right - GAP) / step) - 1;
      const index = Math.max(oldest, drag.index - Math.round((offsetX - drag.x) / step));
      until = index < candles.length - 1 ? (candles[index]?.time ?? null) : null;
    }
    draw(drawChart);
  };
  chart.onpointerleave = () => {
    pointer = drag = null;
    draw(drawChart);
  };
  chart.onwheel = (event) => {
    event.preventDefault();
    step = Math.min(STEP.most, Math.max(STEP.least, step * 2 ** (-event.deltaY / 400)));
    draw(drawChart);
  };
  chart.ondblclick = () => {
    [step, until] = [STEP.initial, null];
    draw(drawChart);
  };
}

export function openChart() {
  const button = (/** @type {string} */ name) => h('button', { onclick: () => chooseInterval(name) }, name);
  const buttons = [...INTERVALS.keys()].map(button);
  fill($('intervals'), buttons);
  listen($('chart'));
  on('interval', () => {
    for (const it of buttons) setAttr(it, 'aria-pressed', it.textContent === S.interval);
    until = null;
    draw(drawChart);
  });
}

on(['chart', 'orders', 'margin'], throttle(drawChart, 100));
on(['last', 'size'], () => draw(drawChart));

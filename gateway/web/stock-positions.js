// The table of the selected account's stock positions. It stands above the orders, in the Trade and the Orders view.
import { $, arrange, average, dateTime, draw, exact, grouped, h, on, placesOf, set, setAttr } from './base.js';
import { choose } from './market.js';
import { gain } from './performance.js';
import { S, instrument } from './state.js';
import { money, shares, stockAccount } from './stock-account.js';

/** An average price has this many decimal places more than the tick. */
const AVERAGE_PLACES = 2;
const BUY_IN_CAUSES = { MARGIN_CALL: 'margin call', RECALL: 'recall' };

/** @typedef {StockPosition & { traded: TradedPosition | undefined, isAhead: boolean }} Row */
/** @typedef {{ name: string, heading: string, text: (row: Row) => string, size?: (row: Row) => number }} Column */

/** The response of `performance` that is shown. @type {Record<string, any> | null} */
let figures = null;
/** A newer one, which waits for the positions of its time. @type {Record<string, any> | null} */
let nextFigures = null;
/** The quantities at the time of `figures`, by symbol. @type {Map<string, string>} */
let quantitiesThen = new Map();

/** @type {Column[]} */
const COLUMNS = [
  { name: 'symbol', heading: 'Symbol', text: ({ symbol }) => symbol },
  { name: 'quantity', heading: 'Quantity', text: ({ quantity }) => shares(quantity), size: ({ quantity }) => Number(quantity) },
  { name: 'average', heading: 'Average price', text: averageOf },
  { name: 'last', heading: 'Last price', text: ({ symbol, lastPrice }) => priceText(symbol, lastPrice) },
  { name: 'value', heading: 'Value', text: valueOf, size: ({ value }) => Number(value) },
  { name: 'gain', heading: 'Profit', text: profitOf, size: ({ traded }) => Number(traded?.unrealized ?? 0) },
  { name: 'note', heading: 'Note', text: (row) => notesOf(row).join('; ') },
];

/** @param {string} symbol @param {string} price */
const priceText = (symbol, price) => (Number(price) ? exact(price, instrument(symbol).price) : '\u2013');

/** @param {Row} row */
function averageOf({ symbol, traded }) {
  if (!traded) return '\u2013';
  const { price } = instrument(symbol);
  return average(traded.entryPrice, Math.max(price, Math.min(placesOf(traded.entryPrice), price + AVERAGE_PLACES)));
}

/** @param {Row} row */
function valueOf({ lastPrice, value }) {
  return Number(lastPrice) ? money(value) : '\u2013';
}

/** @param {Row} row */
function profitOf({ traded }) {
  return traded ? gain(traded.unrealized) : '\u2013';
}

/** A pending buy-in, locked shares, and what the profit covers if the other columns do not show it. @param {Row} row */
function notesOf({ symbol, quantity, locked, lastPrice, buyIn, traded, isAhead }) {
  const notes = [];
  if (buyIn) notes.push(`buy-in of ${shares(buyIn.quantity)} pending after a ${BUY_IN_CAUSES[buyIn.cause]}`);
  if (isAhead) notes.push('profit is being updated');
  if (traded && Number(traded.position) !== Number(quantity)) {
    const how = traded.position.startsWith('-') ? 'sold short' : 'bought';
    notes.push(`average and profit cover the ${shares(traded.position.replace('-', ''))} ${how}`);
  }
  // The profit can be older than the price. In a mirrored market it also ignores the prices of local takers.
  if (traded && Number(traded.lastPrice) !== Number(lastPrice)) {
    notes.push(`profit valued at ${priceText(symbol, traded.lastPrice)}`);
  }
  if (Number(locked)) notes.push(`${shares(locked)} in open orders`);
  return notes;
}

// ---- Sorting

/** The column that the user has selected, and its direction. @type {{ column?: Column, sign: number }} */
const order = { sign: 1 };

/** Until a column is selected, buy-ins and traded positions come before deposited shares. @param {Row} row */
function rank({ buyIn, traded, isAhead }) {
  if (buyIn) return 0;
  return traded || isAhead ? 1 : 2;
}

/** @param {Row} one @param {Row} other */
function compare(one, other) {
  const bySymbol = one.symbol.localeCompare(other.symbol);
  if (!order.column) return rank(one) - rank(other) || bySymbol;
  const { size } = order.column;
  return order.sign * (size ? size(other) - size(one) : bySymbol) || bySymbol;
}

/** @param {Column} column */
function sortBy(column) {
  order.sign = order.column === column ? -order.sign : 1;
  order.column = column;
  for (const head of heads) head.removeAttribute('aria-sort');
  const isDescending = Boolean(column.size) === order.sign > 0;
  heads[COLUMNS.indexOf(column)]?.setAttribute('aria-sort', isDescending ? 'descending' : 'ascending');
  draw(drawPositions);
}

// ---- The table

const heads = COLUMNS.map((column) => {
  const isSortable = column.size || column.name === 'symbol';
  const content = isSortable ? h('button', { onclick: () => sortBy(column) }, column.heading) : column.heading;
  return h('th', { scope: 'col', class: column.name }, content);
});
const body = h('tbody');
const table = h('table', { class: 'table holdings num' }, h('thead', {}, h('tr', {}, heads)), body);
const scroller = h('div', { class: 'scroll', role: 'region', tabindex: 0, 'aria-label': 'Table of positions' }, table);
const count = h('span', { class: 'dim' });
const basis = h('span', { class: 'dim basis' });
const header = h('header', {}, h('h2', {}, 'Positions'), count, basis);
const box = h('section', { id: 'stock-positions', 'aria-label': 'Positions', hidden: true }, header, scroller);

/** By symbol. The elements stay, so the focus and a click in progress do too. @type {Map<string, HTMLTableRowElement>} */
const elements = new Map();

/** @param {string} symbol */
function newElement(symbol) {
  const select = () => {
    choose(symbol);
    location.hash = 'trade';
  };
  const name = h('th', { scope: 'row', class: 'symbol' }, h('button', {}, symbol));
  const cells = COLUMNS.slice(1).map((column) => h('td', { class: column.name }));
  const element = h('tr', { onclick: select }, name, cells);
  elements.set(symbol, element);
  return element;
}

/** @param {Row} row */
function drawRow(row) {
  const element = elements.get(row.symbol) ?? newElement(row.symbol);
  COLUMNS.forEach(({ text }, index) => index && set(element.cells[index], text(row)));
  setAttr(element, 'aria-current', row.symbol === S.symbol);
  setAttr(element, 'data-buy-in', Boolean(row.buyIn));
  const profit = Number(row.traded?.unrealized ?? 0);
  setAttr(element, 'data-side', profit > 0 ? 'buy' : profit < 0 ? 'sell' : '');
  return element;
}

/** Says what the average prices and the profits are measured from. @param {Row[]} rows */
function basisOf(rows) {
  if (!rows.length) return '';
  if (!figures) return 'Profit is not loaded.';
  const text = `Unrealized profit since ${dateTime(figures.from)}, before fees.`;
  return rows.every(({ traded, isAhead }) => traded || isAhead) ? text : `${text} Only traded shares have one.`;
}

/** A position that has changed since its profit was loaded gets none. @param {StockPosition[]} positions @returns {Row[]} */
function withProfit(positions) {
  /** @type {TradedPosition[]} */
  const symbols = figures?.symbols ?? [];
  // Without fills, the entry price of a short position is only its price when the figures began.
  const withAverage = symbols.filter(({ entryPrice, fills }) => entryPrice && fills);
  const traded = new Map(withAverage.map((entry) => [entry.symbol, entry]));
  return positions.map((position) => {
    const isAhead = Boolean(figures) && quantitiesThen.get(position.symbol) !== position.quantity;
    return { ...position, isAhead, traded: isAhead ? undefined : traded.get(position.symbol) };
  });
}

function drawPositions() {
  const account = stockAccount();
  box.hidden = !account;
  if (!account) return;
  const next = $('v-orders').hidden ? $('mine').previousElementSibling : $('all-orders');
  if (box.nextElementSibling !== next) next.before(box);
  const rows = withProfit(account.positions);
  const shortCount = rows.filter(({ quantity }) => quantity.startsWith('-')).length;
  const counts = [rows.length > shortCount && `${grouped(rows.length - shortCount)} long`, shortCount && `${grouped(shortCount)} short`];
  set(count, counts.filter(Boolean).join(', ') || 'none');
  set(basis, basisOf(rows));
  scroller.hidden = !rows.length;
  arrange(body, rows.sort(compare).map(drawRow));
}

on('performance', (result) => {
  nextFigures = result;
  if (!result) figures = null;
});
on('stockAccount', () => {
  const account = stockAccount();
  if (account && nextFigures) {
    figures = nextFigures;
    nextFigures = null;
    quantitiesThen = new Map(account.positions.map(({ symbol, quantity }) => [symbol, quantity]));
  }
  draw(drawPositions);
});
on('size', () => draw(drawPositions));

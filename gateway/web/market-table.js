// The Market view: all symbols in one table, and the operator's buttons for those that it shows.
import { $, arrange, attempt, draw, exact, fill, grouped, h, on, plural, set, setAttr, signed } from './base.js';
import { choose } from './market.js';
import { auctionTexts, changeStatus, labelOf, loadRows, refreshRows } from './phases.js';
import { M, S, changeOf, instrument, marketOf, matches } from './state.js';

/** @typedef {{ order: number | string, text: string, sign?: number }} Cell */

const NO_VALUE = { order: -Number.MAX_VALUE, text: '\u2013' };

/** The class, heading and cell of each column. @type {[string, string, (row: MarketRow) => Cell][]} */
const COLUMNS = [
  ['symbol', 'Symbol', ({ symbol }) => ({ order: symbol, text: marketOf(symbol) })],
  ['name', 'Name', ({ name = '' }) => ({ order: name, text: name })],
  ['last', 'Price', priceCell],
  ['change', 'Change', changeCell],
  ['volume', 'Traded value', volumeCell],
  ['ratio', 'Imbalance', imbalanceCell],
  ['status', 'Status', ({ status }) => ({ order: labelOf(status), text: labelOf(status) })],
  ['indication', 'Auction', auctionCell],
];

/** @type {[string, string][]} */
const ACTIONS = [
  ['Opening auction', 'OPENING_AUCTION'],
  ['Open', 'TRADING'],
  ['Closing auction', 'CLOSING_AUCTION'],
  ['Close', 'CLOSED'],
  ['Halt', 'HALT'],
  ['Resume', 'RESUME'],
];

/** Before the first trade, the ticker has the last price of the history. @param {MarketRow} row */
const lastOf = ({ symbol, last }) => (Number(last) ? last : (M.tickers.get(symbol)?.last ?? '0'));

/** @param {MarketRow} row @returns {Cell} */
function priceCell(row) {
  const last = lastOf(row);
  return Number(last) ? { order: Number(last), text: exact(last, instrument(row.symbol).price) } : NO_VALUE;
}

/** @param {MarketRow} row @returns {Cell} */
function changeCell(row) {
  const ticker = M.tickers.get(row.symbol);
  if (!ticker || !Number(ticker.open)) return NO_VALUE;
  const change = Number(changeOf({ ...ticker, last: lastOf(row) }).toFixed(2));
  return { order: change, text: `${signed(change, 2)} %`, sign: change };
}

/** @param {MarketRow} row @returns {Cell} */
function volumeCell({ symbol }) {
  const volume = M.tickers.get(symbol)?.volume;
  return volume ? { order: Number(volume), text: `${grouped(volume)} ${instrument(symbol).quote}` } : NO_VALUE;
}

/** @param {MarketRow} row @returns {Cell} */
function imbalanceCell({ bids, asks }) {
  const ratio = (Number(bids) - Number(asks)) / (Number(bids) + Number(asks));
  return Number.isNaN(ratio) ? NO_VALUE : { order: ratio, text: signed(ratio, 2) };
}

/** @param {MarketRow} row @returns {Cell} */
function auctionCell(row) {
  const order = Number(row.auction?.quantity ?? 0);
  const [price, paired, surplus] = auctionTexts(row);
  return { order, text: order ? `${paired} paired at ${price}, surplus ${surplus}` : '' };
}

const search = h('input', {
  type: 'search',
  class: 'small',
  placeholder: 'Search',
  'aria-label': 'Search the table',
  oninput: () => draw(drawTable),
});
const sorting = { column: COLUMNS.findIndex(([name]) => name === 'volume'), direction: -1 };
const heads = COLUMNS.map(([name, heading], column) =>
  h('th', { scope: 'col', class: name }, h('button', { onclick: () => sortBy(column) }, heading)),
);
const body = h('tbody');
const table = h('table', { class: 'table quotes num' }, h('thead', {}, h('tr', {}, heads)), body);
const count = h('span', { class: 'dim' });
const scope = h('span', { class: 'dim' });
const failure = h('span', { class: 'warn', role: 'status' });
const buttons = ACTIONS.map(([label, status]) => h('button', { class: 'small', onclick: () => changeAll(status) }, label));
const controls = h('div', { class: 'actions market-controls', hidden: true }, scope, buttons, failure);
/** @type {Map<string, { element: HTMLElement, texts: HTMLElement[] }>} */
const lines = new Map();

/** Numbers begin with the largest. @param {number} column */
function sortBy(column) {
  const isText = ['symbol', 'name', 'status'].includes(COLUMNS[column]?.[0] ?? '');
  const first = isText ? 1 : -1;
  sorting.direction = sorting.column === column ? -sorting.direction : first;
  sorting.column = column;
  draw(drawTable);
}

/** @param {Cell[]} one @param {Cell[]} other */
function compare(one, other) {
  const left = one[sorting.column]?.order ?? 0;
  const right = other[sorting.column]?.order ?? 0;
  return (Number(left > right) - Number(left < right)) * sorting.direction;
}

const shownRows = () =>
  [...M.rows.values()].filter(({ symbol }) => S.instruments.has(symbol) && matches(symbol, search.value));

/** @param {string} status */
async function changeAll(status) {
  const change = async () => {
    await loadRows();
    // A contract has no auctions.
    const fits = (/** @type {MarketRow} */ row) => !status.endsWith('AUCTION') || !instrument(row.symbol).contract;
    const rows = shownRows().filter((row) => !row.isDelisted && fits(row));
    await Promise.all(rows.map((row) => changeStatus(row, status)));
  };
  await attempt(failure, change, buttons);
  refreshRows();
}

/** @param {string} symbol */
function addLine(symbol) {
  const texts = COLUMNS.map(([name]) => h(name === 'symbol' ? 'button' : 'span'));
  const cells = COLUMNS.map(([name], index) => h('td', { class: name }, texts[index]));
  const open = () => {
    location.hash = 'trade';
    $('v-trade').hidden = false;
    choose(symbol);
  };
  const line = { element: h('tr', { onclick: open }, cells), texts };
  lines.set(symbol, line);
  return line;
}

function drawTable() {
  if ($('v-market').hidden) return;
  const rows = shownRows().map((row) => ({ row, cells: COLUMNS.map(([, , cellOf]) => cellOf(row)) }));
  rows.sort((one, other) => compare(one.cells, other.cells));
  const elements = rows.map(({ row, cells }) => {
    const { element, texts } = lines.get(row.symbol) ?? addLine(row.symbol);
    cells.forEach(({ text }, index) => set(texts[index], text));
    const sign = cells.find((cell) => cell.sign)?.sign;
    setAttr(element, 'data-side', !sign ? '' : sign > 0 ? 'buy' : 'sell');
    setAttr(element, 'data-status', row.status);
    return element;
  });
  arrange(body, elements);
  table.classList.toggle('has-names', rows.some(({ row }) => row.name));
  const direction = sorting.direction > 0 ? 'ascending' : 'descending';
  heads.forEach((head, column) => setAttr(head, 'aria-sort', column === sorting.column ? direction : 'none'));
  set(count, plural(rows.length, 'symbol'));
  set(scope, search.value.trim() ? `For the ${plural(rows.length, 'symbol')} shown:` : 'For all symbols:');
  controls.hidden = !S.isOperator || !rows.length;
}

export function openMarketTable() {
  const about = h('span', { class: 'dim wide' }, 'change and traded value over 24 hours, imbalance of the best 5 levels');
  fill(
    $('v-market'),
    h('header', {}, h('h1', {}, 'Market'), count, about, h('span', { class: 'grow' }), search),
    controls,
    table,
  );
}

on(['rows', 'size'], () => draw(drawTable));

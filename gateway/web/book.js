// The order book panel. It has a fixed set of rows, and updates change only their text.
import { $, accumulate, draw, emit, exact, fill, fitted, grouped, h, on, set, setAttr, size } from './base.js';
import { choose } from './market.js';
import { open } from './orders.js';
import { get } from './net.js';
import { M, S, instrument } from './state.js';

const ROW = 21;
const MIDDLE = 38;
const LEVELS = { most: 20, phone: 7 };
const isPhone = matchMedia('(max-width: 760px)');

/** @typedef {{ row: HTMLElement, bar: HTMLElement, cells: HTMLElement[], price: string }} Line */

/** @type {{ asks: Line[], bids: Line[] }} the best first */
const lines = { asks: [], bids: [] };
const last = h('b');
const spread = h('span', { class: 'dim' });
const middle = h('div', { class: 'middle' }, last, spread);

/** @param {string} side @returns {Line} */
function line(side) {
  const bar = h('i');
  const cells = [h('span'), h('span'), h('span')];
  const it = { bar, cells, price: '', row: h('div', { class: 'level ' + side }, bar, cells) };
  it.row.addEventListener('click', () => it.price && emit('price', it.price));
  return it;
}

function build() {
  const room = Math.floor((size($('book'))[1] - MIDDLE) / 2 / ROW);
  const count = isPhone.matches ? LEVELS.phone : Math.min(LEVELS.most, room);
  if (count < 1 || count === lines.asks.length) return;
  lines.asks = Array.from({ length: count }, () => line('ask'));
  lines.bids = Array.from({ length: count }, () => line('bid'));
  const rows = (/** @type {Line[]} */ side) => side.map((it) => it.row);
  fill($('book'), ...rows(lines.asks).reverse(), middle, ...rows(lines.bids));
}

function drawBook() {
  build();
  const { price, quantity } = instrument();
  const { asks = [], bids = [] } = M.book ?? {};
  const count = lines.asks.length;
  const own = new Set(
    open()
      .filter((it) => it.symbol === S.symbol && it.isWorking)
      .map((it) => Number(it.price)),
  );
  const sums = { asks: accumulate(asks.slice(0, count)), bids: accumulate(bids.slice(0, count)) };
  const most = Math.max(sums.asks.at(-1)?.total ?? 0, sums.bids.at(-1)?.total ?? 0) || 1;
  for (const [side, levels] of /** @type {['asks' | 'bids', Level[]][]} */ ([
    ['asks', asks],
    ['bids', bids],
  ])) {
    lines[side].forEach((it, index) => {
      const level = levels[index];
      const total = sums[side][index]?.total ?? 0;
      it.price = level?.[0] ?? '';
      set(it.cells[0], level ? exact(level[0], price) : '');
      set(it.cells[1], level ? fitted(level[1], quantity) : '');
      set(it.cells[2], level ? fitted(total.toFixed(Math.min(quantity, 3)), Math.min(quantity, 3)) : '');
      it.bar.style.transform = `scaleX(${level ? (total / most).toFixed(3) : 0})`;
      setAttr(it.row, 'data-own', Boolean(level) && own.has(Number(level?.[0])));
    });
  }
  const [ask, bid] = [asks[0]?.[0], bids[0]?.[0]];
  const isEmpty = M.book && !ask && !bid;
  set(last, M.last ? exact(M.last, price) : isEmpty ? 'Empty' : '\u2013');
  const gap = ask && bid ? (Number(ask) - Number(bid)).toFixed(price) : '';
  set(spread, isEmpty ? 'no resting orders' : gap && 'spread ' + grouped(gap, price));
}

on('depth', (book) => {
  if (S.isFrozen) return;
  M.book = book;
  draw(drawBook);
});

/** A paused recording sends no book, and a fast one too many. */
export async function loadBook() {
  const [{ symbol }, before] = [S, M.book];
  const book = await get(`/api/v3/depth?symbol=${symbol}&limit=${LEVELS.most}`);
  if (symbol === S.symbol && M.book === before) emit('depth', book);
}

/** The symbol whose book was last asked about. */
let described = '';
/** Whether the symbol is only the default, which the recording may not have. */
let isDefault = !sessionStorage.getItem('symbol');

/** Opens a recorded symbol at the first visit, and says if a symbol's book is made up. */
async function describe() {
  if (!S.state?.clock || !S.instruments.has(S.symbol) || described === S.symbol) return;
  described = S.symbol;
  const [mirrors] = await Promise.all([get('/feed/v1/mirror'), loadBook()]);
  const mirror = mirrors.find((/** @type {any} */ it) => it.symbol === S.symbol);
  $('synthetic').hidden = mirror?.book !== 'synthetic';
  if (isDefault && !mirror && mirrors.length) choose(mirrors[0].symbol);
  isDefault = false;
}

on(['symbol', 'state'], () => describe().catch(() => (described = '')));
on(['symbol', 'last', 'orders', 'size'], () => draw(drawBook));

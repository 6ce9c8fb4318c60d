// The tables of orders and rejected requests in the Trade view and in the Orders view.
import { $, arrange, clock, dateTime, draw, emit, h, on, plural, set, setAttr, size, throttle } from './base.js';
import { clients } from './clients.js';
import { hitsOf } from './faults.js';
import { LOGIN_FAILURES } from './net.js';
import { amountOf, filledOf, priceOf, reasonOf, statusLabel, stopOf, titleOf, typeOf } from './order-text.js';
import { cancel as cancelOrder, find, isLoaded, isOpen, listOf, open, sorted } from './orders.js';
import { S } from './state.js';
import { failureText } from './ticket.js';

/** The class, heading and text of each column. @type {[string, string, (order: Order) => string][]} */
const COLUMNS = [
  ['time', 'Time', (it) => (S.state?.clock ? dateTime : clock)(it.time)],
  ['title', 'Order', titleOf],
  ['type', 'Type', (it) => [typeOf(it), listOf(it)].filter(Boolean).join(', ')],
  ['amount', 'Amount', amountOf],
  ['price', 'Price', priceOf],
  ['stop', 'Stop', stopOf],
  ['filled', 'Filled', filledOf],
  ['status', 'Status', (it) => statusLabel(it.status)],
  ['reason', 'Reason', reasonOf],
];

/** @typedef {{ row: HTMLElement, texts: HTMLElement[], tag: HTMLElement, cancel: HTMLElement }} Row */
/** @typedef {{ box: HTMLElement, table: HTMLElement, body: HTMLElement, limit: number, rows: Map<string, Row>, none?: HTMLElement | undefined }} Table */
/** @type {Table[]} */
const tables = [];
/** The key of the order whose audit trail is shown. */
let chosen = '';

/** @param {HTMLElement} box @param {number} limit the maximum number of rows */
export function buildOrders(box, limit) {
  const heads = COLUMNS.map(([name, heading]) => h('th', { scope: 'col', class: name }, heading));
  const [head, body] = [h('thead', {}, h('tr', {}, heads, h('td', { class: 'cancel' }))), h('tbody')];
  const table = h('table', { class: 'table orders num', hidden: true }, head, body);
  box.append(table);
  tables.push({ box, table, body, limit, rows: new Map() });
  draw(drawOrders);
}

function drawOrders() {
  const all = sorted();
  for (const table of tables) {
    table.table.hidden = !all.length;
    drawEmptyState(table, !all.length && (isLoaded || !S.isOperator));
    if (!size(table.box)[0]) continue;
    const shown = all.slice(0, table.limit);
    table.rows = new Map(shown.map((it) => [it.key, write(table.rows.get(it.key) ?? rowOf(it), it)]));
    arrange(
      table.body,
      [...table.rows.values()].map((it) => it.row),
    );
  }
  // Open orders come first, so rejections may be out of sight.
  const rejected = all.filter((it) => it.refusal).length;
  const unknown = all.filter(({ status }) => status === 'UNKNOWN').length;
  const counts = [`${open().length} open`, unknown && `${unknown} unknown`, rejected && plural(rejected, 'rejected request')];
  set($('open'), all.length && isLoaded ? counts.filter(Boolean).join(', ') : '');
  $('hint').hidden = !all.length;
  $('cancel-all').hidden = !S.isOperator;
  $('cancel-all').disabled = !open().length;
}

/** @param {Order} order @returns {Row} */
function rowOf(order) {
  const tag = h('span', { class: 'tag' });
  const texts = COLUMNS.map(([name]) => (name === 'title' ? h('button', { class: 'name' }) : h('span')));
  const cells = COLUMNS.map(([name], index) =>
    h('td', { class: name }, name === 'reason' && tag, texts[index]),
  );
  const cancel = h('button', { class: 'small', 'aria-label': `Cancel order ${order.id}` }, 'Cancel');
  cancel.addEventListener('click', (event) => {
    event.stopPropagation();
    void cancelOrder(order);
  });
  cells.push(h('td', { class: 'cancel' }, cancel));
  return { row: h('tr', { onclick: () => (order.id || order.refusal) && emit('chosen', find(order.key) ?? order) }, cells), texts, tag, cancel };
}

/** @param {Row} it @param {Order} order */
function write(it, order) {
  COLUMNS.forEach(([, , text], index) => set(it.texts[index], text(order)));
  set(it.tag, hitsOf(order).length ? 'fault' : '');
  it.cancel.hidden = !isOpen(order);
  setAttr(it.row, 'data-side', order.side.toLowerCase());
  setAttr(it.row, 'data-state', !order.id ? 'refused' : isOpen(order) ? 'open' : 'done');
  setAttr(it.row, 'aria-current', chosen === order.key);
  return it;
}

/** @param {Table} table @param {boolean} isEmpty */
function drawEmptyState(table, isEmpty) {
  const who = isEmpty ? `${S.account} ${S.isOperator} ${S.loginFailure}` : undefined;
  if (table.none?.dataset.who === who) return;
  table.none?.remove();
  table.none = isEmpty ? h('div', { class: 'none', 'data-who': who }, emptyState()) : undefined;
  if (table.none) table.box.append(table.none);
}

/** The empty state, which tells the user what to do next. */
function emptyState() {
  if (S.loginFailure === 'unavailable') return [h('p', {}, `${LOGIN_FAILURES.unavailable}. Trying again.`)];
  const signIn = h('button', { class: 'small', onclick: () => $('who').click() }, 'Paste a token');
  const words = S.isOperator
    ? [
        h('h3', {}, 'No orders yet'),
        h(
          'p',
          {},
          `Change the address in your bot and use the keys of ${S.account}. Each of its orders shows up \
here, with its status and the reason. Or place a test order.`,
        ),
      ]
    : [
        h('h3', {}, S.loginFailure ? LOGIN_FAILURES[S.loginFailure] : 'Read-only mode'),
        h(
          'p',
          {},
          'Orders belong to an account, so they need a token. Paste the admin token, or open the link that a demo prints at each start.',
          S.loginFailure === 'remote'
            ? ' But first start the exchange with OUTCRY_ADMIN_REMOTE=true: it rejects operators from this address.'
            : '',
        ),
        signIn,
      ];
  return [h('div', {}, ...words), h('div', {}, ...clients())];
}

on(['orders', 'hits'], throttle(drawOrders, 100));
on('canceled', (error) => set($('cancel-failure'), error ? failureText(error).join('') : ''));
on('who', () => set($('cancel-failure'), ''));
// The reasons contain the distance to the best price, and the statuses of all symbols.
on(['depth', 'state'], throttle(drawOrders, 1000));
on('chosen', (order) => {
  chosen = order?.key ?? '';
  draw(drawOrders);
});
on(['symbol', 'size'], () => draw(drawOrders));

// The selected account's futures wallet, positions and conditional orders.
import { $, draw, emit, exact, fill, grouped, h, on, set, setAttr, signed, throttle } from './base.js';
import { contractOf, futuresCall, stored } from './futures-net.js';
import { choose, instrument } from './market.js';
import { S } from './net.js';

/** The responses of the futures API. */
export const F = {
  /** @type {any} */
  account: null,
  /** @type {any[]} */
  positions: [],
  /** @type {any[]} */
  algos: [],
};

/** The leverage and margin type of a contract, once for each position side. @param {string} [name] */
export const settingsOf = (name) =>
  /** @type {any[]} */ (F.account?.positions ?? []).filter((it) => it.symbol === name);

let [isLoading, isStale] = [false, false];

/** Loads them, one request at a time. A change during a request causes one more. */
export async function loadPositions() {
  isStale = true;
  if (isLoading) return;
  isLoading = true;
  while (isStale && S.isOperator && S.isLive) {
    isStale = false;
    const { account } = S;
    const methods = ['account.status', 'v2/account.position', 'openAlgoOrders.status'];
    // After a failure they are loaded again with the next status.
    const responses = await Promise.all(methods.map((it) => futuresCall(it))).catch(() => null);
    if (!responses) F.account = null;
    if (!responses || account !== S.account) continue;
    const [status, positions, algos] = responses.map((it) => it.result);
    Object.assign(F, { account: status, positions, algos });
    draw(drawAll);
    emit('margin', null);
  }
  isLoading = false;
}

/** @param {string} text */
const money = (text) => grouped(text, 2).replace('-', '\u2212');

/** @param {string} name @param {string[]} headings */
function table(name, headings) {
  const heads = headings.map((it) => h('th', { scope: 'col' }, it));
  return h('table', { class: 'table num ' + name, hidden: true }, h('thead', {}, h('tr', {}, heads)), h('tbody'));
}

/**
 * Writes the rows of a table. The first cell of each has a button, and the elements stay, so the focus does too.
 * @param {HTMLTableElement} to
 * @param {{ texts: string[], side?: string, act?: (button: HTMLElement) => void }[]} rows
 */
function write(to, rows) {
  const body = /** @type {HTMLTableSectionElement} */ (to.tBodies[0]);
  to.hidden = !rows.length;
  while (body.rows.length > rows.length) body.deleteRow(-1);
  rows.forEach(({ texts, side = '', act }, index) => {
    if (!body.rows[index]) {
      const cells = texts.slice(1).map(() => h('td'));
      body.append(h('tr', {}, h('th', { scope: 'row' }, h(act ? 'button' : 'span')), cells));
    }
    const row = /** @type {HTMLTableRowElement} */ (body.rows[index]);
    const first = /** @type {HTMLElement} */ (row.firstChild?.firstChild);
    first.onclick = () => act?.(first);
    setAttr(row, 'data-side', side);
    texts.forEach((text, column) => set(column ? row.cells[column] : first, text));
  });
}

const HEADINGS = ['Position', 'Amount', 'Entry', 'Mark', 'Liquidation', 'Unrealized', 'Margin', 'Maintenance', 'Type'];
const positions = table('positions', HEADINGS);
const algos = table('algos', ['Conditional order', 'Amount', 'Trigger', 'Type']);
const wallet = table('balances wallet', ['Futures wallet', '']);
const box = h('div', { id: 'positions', role: 'region', tabindex: 0, 'aria-label': 'Positions' }, positions, algos);
$('mine').parentElement.prepend(box);
$('balances').prepend(wallet);

/** @param {any} it */
function positionRow(it) {
  const { symbol, base, price, quantity } = instrument(stored(it.symbol));
  const [isLong, [settings]] = [Number(it.positionAmt) > 0, settingsOf(it.symbol)];
  const texts = [
    `${isLong ? 'Long' : 'Short'} ${base}`,
    exact(it.positionAmt.replace('-', ''), quantity),
    grouped(it.entryPrice, price),
    grouped(it.markPrice, price),
    Number(it.liquidationPrice) ? grouped(it.liquidationPrice, price) : 'none',
    signed(Number(it.unRealizedProfit), 2),
    money(settings?.isolated ? it.isolatedMargin : it.positionInitialMargin),
    money(it.maintMargin),
    `${settings?.isolated ? 'Isolated' : 'Cross'} ${settings?.leverage}x`,
  ];
  return { texts, side: isLong ? 'buy' : 'sell', act: () => choose(symbol) };
}

/** @param {any} it */
function algoRow(it) {
  const { base, price, quantity } = instrument(stored(it.symbol));
  const limit = Number(it.price) ? ` at ${exact(it.price, price)}` : '';
  const by = it.workingType === 'MARK_PRICE' ? 'mark' : 'last';
  const texts = [
    `Cancel ${it.side.toLowerCase()} ${base}`,
    it.closePosition ? 'the position' : exact(it.quantity, quantity),
    `${by} ${Number(it.callbackRate) ? `${it.callbackRate} % back` : exact(it.triggerPrice, price)}`,
    it.orderType.toLowerCase().replaceAll('_', ' ') + limit,
  ];
  const act = (/** @type {HTMLElement} */ button) =>
    void futuresCall('algoOrder.cancel', { algoId: it.algoId }).catch((error) => set(button, error.message));
  return { texts, side: it.side.toLowerCase(), act };
}

function drawAll() {
  write(positions, F.positions.filter((it) => Number(it.positionAmt)).map(positionRow));
  write(algos, F.algos.map(algoRow));
  box.hidden = Boolean(positions.hidden && algos.hidden);
  const asset = contractOf() && F.account?.assets.find((/** @type {any} */ it) => it.asset === instrument().quote);
  const rows = asset && [
    ['Balance', money(asset.walletBalance)],
    ['Unrealized', signed(Number(asset.unrealizedProfit), 2)],
    ['Available', money(asset.availableBalance)],
    ['Maintenance margin', money(asset.maintMargin)],
  ];
  write(wallet, (rows || []).map((/** @type {string[]} */ texts) => ({ texts })));
  fill(/** @type {Element} */ (wallet.rows[0]?.lastChild), asset?.asset);
}

on('positions', throttle(loadPositions, 250));
// A change of the mark price causes no event of the account.
on('state', () => {
  const isDue = !F.account || F.positions.length > 0;
  if (isDue && !document.hidden && !S.isFrozen) void loadPositions();
});
on('symbol', () => draw(drawAll));
on('who', () => {
  Object.assign(F, { account: null, positions: [], algos: [] });
  draw(drawAll);
  void loadPositions();
});
box.hidden = true;

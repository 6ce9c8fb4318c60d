// The selected account's futures wallet, positions and conditional orders.
import { $, draw, emit, exact, fill, grouped, h, on, set, setAttr, signed, throttle } from './base.js';
import { contractOf, futuresCall, stored } from './futures-net.js';
import { choose } from './market.js';
import { S, instrument } from './state.js';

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
 * Writes the rows of a table. A row that can `act` has a button, and the elements stay, so the focus does too.
 * @param {HTMLTableElement} to
 * @param {{ texts: string[], side?: string, act?: (button: HTMLElement) => void }[]} rows
 * @param {number} [buttonColumn]
 */
function write(to, rows, buttonColumn = 0) {
  const body = /** @type {HTMLTableSectionElement} */ (to.tBodies[0]);
  to.hidden = !rows.length;
  while (body.rows.length > rows.length) body.deleteRow(-1);
  rows.forEach(({ texts, side = '', act }, index) => {
    if (!body.rows[index]) {
      const content = (/** @type {number} */ column) => h(act && column === buttonColumn ? 'button' : 'span');
      const cells = texts.map((_, at) => (at ? h('td', {}, content(at)) : h('th', { scope: 'row' }, content(at))));
      body.append(h('tr', {}, cells));
    }
    const row = /** @type {HTMLTableRowElement} */ (body.rows[index]);
    const button = row.querySelector('button');
    if (button) button.onclick = () => act?.(button);
    setAttr(row, 'data-side', side);
    texts.forEach((text, column) => set(row.cells[column]?.firstElementChild, text));
  });
}

const HEADINGS = ['Position', 'Amount', 'Unrealized', 'Entry', 'Liquidation', 'Mark', 'Margin', 'Maintenance', 'Type'];
const positions = table('positions', HEADINGS);
/** @type {Record<string, string>} */
const ALGO_NAMES = {
  STOP: 'Stop limit',
  STOP_MARKET: 'Stop',
  TAKE_PROFIT: 'Take-profit limit',
  TAKE_PROFIT_MARKET: 'Take-profit',
  TRAILING_STOP_MARKET: 'Trailing stop',
};
const ALGO_HEADINGS = ['Conditional order', 'Type', 'Amount', 'Trigger', 'Action'];
/** One table for the Trade view, and one for the Orders view. */
const [algos, allAlgos] = [table('algos', ALGO_HEADINGS), table('all-algos', ALGO_HEADINGS)];
$('all-orders').before(h('div', { id: 'all-algos' }, allAlgos));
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
    signed(Number(it.unRealizedProfit), 2),
    grouped(it.entryPrice, price),
    Number(it.liquidationPrice) ? grouped(it.liquidationPrice, price) : 'none',
    grouped(it.markPrice, price),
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
    `${it.side === 'BUY' ? 'Buy' : 'Sell'} ${base} Perp`,
    ALGO_NAMES[it.orderType] + limit,
    it.closePosition ? 'the position' : exact(it.quantity, quantity),
    `${by} ${Number(it.callbackRate) ? `${it.callbackRate} % back` : exact(it.triggerPrice, price)}`,
    'Cancel',
  ];
  const act = (/** @type {HTMLElement} */ button) =>
    void futuresCall('algoOrder.cancel', { algoId: it.algoId }).catch((error) => set(button, error.message));
  return { texts, side: it.side.toLowerCase(), act };
}

/** @param {any} it */
const isSelected = (it) => it.symbol === contractOf()?.name;

/** @type {Futures['levels']} */
export function levels() {
  const ofPositions = F.positions.filter(isSelected).flatMap((it) => [
    { price: Number(it.entryPrice), name: 'entry', colour: 'ink2' },
    { price: Number(it.liquidationPrice), name: 'liquidation', colour: 'sell' },
  ]);
  const triggers = F.algos.filter(isSelected).map(({ triggerPrice, orderType, side }) => {
    return { price: Number(triggerPrice), name: `${ALGO_NAMES[orderType]}`.toLowerCase(), colour: side.toLowerCase() };
  });
  return [...ofPositions, ...triggers].filter((it) => it.price > 0);
}

/** On a phone, the table of positions is far below the price. */
export const summary = h('p', { class: 'num', id: 'position-summary' });

function drawSummary() {
  const own = F.positions.filter((it) => isSelected(it) && Number(it.positionAmt)).map(positionRow);
  const line = (/** @type {string[]} */ [name, amount, profit]) =>
    h('span', {}, `${name} ${amount}, unrealized `, h('b', {}, `${profit} ${instrument().quote}`));
  fill(summary, ...own.map((it) => line(it.texts)));
}

function drawAll() {
  write(positions, F.positions.filter((it) => Number(it.positionAmt)).map(positionRow));
  for (const it of [algos, allAlgos]) write(it, F.algos.map(algoRow), ALGO_HEADINGS.length - 1);
  drawSummary();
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

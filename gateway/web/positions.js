// The selected account's futures wallet and positions.
import { $, average, draw, emit, exact, fill, grouped, h, on, oneAtATime, set, setAttr, signed, throttle } from './base.js';
import { contractOf, futuresCall, stored } from './futures-net.js';
import { choose } from './market.js';
import { S, instrument } from './state.js';

/** The responses of the futures API. */
export const F = {
  /** @type {any} */
  account: null,
  /** @type {any[]} */
  positions: [],
};

/** The leverage and margin type of a contract, once for each position side. @param {string} [name] */
export const settingsOf = (name) =>
  /** @type {any[]} */ (F.account?.positions ?? []).filter((it) => it.symbol === name);

export const loadPositions = oneAtATime(() => S.isOperator && S.isLive, async () => {
  const { account } = S;
  const methods = ['account.status', 'v2/account.position'];
  // After a failure they are loaded again with the next status.
  const responses = await Promise.all(methods.map((it) => futuresCall(it))).catch(() => null);
  if (!responses) F.account = null;
  if (!responses || account !== S.account) return;
  const [status, positions] = responses.map((it) => it.result);
  Object.assign(F, { account: status, positions });
  draw(drawAll);
  emit('margin', null);
});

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
 * @param {{ texts: string[], side?: string, act?: () => void }[]} rows
 */
function write(to, rows) {
  const body = /** @type {HTMLTableSectionElement} */ (to.tBodies[0]);
  to.hidden = !rows.length;
  while (body.rows.length > rows.length) body.deleteRow(-1);
  rows.forEach(({ texts, side = '', act }, index) => {
    if (!body.rows[index]) {
      const content = (/** @type {number} */ column) => h(act && !column ? 'button' : 'span');
      const cells = texts.map((_, at) => (at ? h('td', {}, content(at)) : h('th', { scope: 'row' }, content(at))));
      body.append(h('tr', {}, cells));
    }
    const row = /** @type {HTMLTableRowElement} */ (body.rows[index]);
    const button = row.querySelector('button');
    if (button) button.onclick = () => act?.();
    setAttr(row, 'data-side', side);
    texts.forEach((text, column) => set(row.cells[column]?.firstElementChild, text));
  });
}

const HEADINGS = ['Position', 'Amount', 'Unrealized', 'Entry', 'Liquidation', 'Mark', 'Margin', 'Maintenance', 'Type'];
const positions = table('positions', HEADINGS);
const wallet = table('balances wallet', ['Futures wallet', '']);
const box = h('div', { id: 'positions', role: 'region', tabindex: 0, 'aria-label': 'Positions' }, positions);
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
    average(it.entryPrice, price),
    Number(it.liquidationPrice) ? grouped(it.liquidationPrice, price) : 'none',
    grouped(it.markPrice, price),
    money(settings?.isolated ? it.isolatedMargin : it.positionInitialMargin),
    money(it.maintMargin),
    `${settings?.isolated ? 'Isolated' : 'Cross'} ${settings?.leverage}x`,
  ];
  return { texts, side: isLong ? 'buy' : 'sell', act: () => choose(symbol) };
}

/** @param {any} it */
const isSelected = (it) => it.symbol === contractOf()?.name;

/** @type {Futures['levels']} */
export function levels() {
  const prices = F.positions.filter(isSelected).flatMap((it) => [
    { price: Number(it.entryPrice), name: 'entry', colour: 'ink2' },
    { price: Number(it.liquidationPrice), name: 'liquidation', colour: 'sell' },
  ]);
  return prices.filter(({ price }) => price > 0);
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
  drawSummary();
  box.hidden = positions.hidden;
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
  Object.assign(F, { account: null, positions: [] });
  draw(drawAll);
  void loadPositions();
});
box.hidden = true;

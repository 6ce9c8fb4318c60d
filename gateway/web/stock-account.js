// The selected account as a stock broker shows it. While a stock is selected, it replaces the balances.
// The exchange computes every figure: the margin as its engine does, and the profit as its reports do.
import { $, draw, emit, exact, grouped, h, on, oneAtATime, set, setAttr } from './base.js';
import { admin } from './net.js';
import { S, instrument, isStock, knownStocks } from './state.js';

/** If no new profit has arrived for this long, the account is loaded without waiting for it. */
const PROFIT_WAIT_MS = 2500;

/** The last response, with one entry for each currency. @type {StockAccount[]} */
let accounts = [];
/** Why the last request failed. */
let failure = '';
/** When the last request began, and the exchange's sequence number then. */
const loaded = { time: 0, sequence: 0 };

/** The account in the currency of the selected stock, if it is loaded. */
export function stockAccount() {
  if (!isStock()) return undefined;
  return accounts.find(({ currency }) => currency === instrument().quote);
}

/** The position in the selected stock, if the account has one. */
export const selectedPosition = () => stockAccount()?.positions.find(({ symbol }) => symbol === S.symbol);

/** Formats an amount in cents. @param {string} amount */
export const money = (amount) => grouped(amount, 2).replace('-', '\u2212');

/** Formats a quantity, with its sign if it is short. @param {string} quantity */
export const shares = (quantity) => (quantity.startsWith('-') ? '\u2212' : '') + exact(quantity.replace('-', ''));

// ---- Loading

async function findStocks() {
  if (!S.isOperator) return;
  /** @type {{ symbol: string, isStock?: boolean }[]} */
  const instruments = await admin('instruments').catch(() => []);
  for (const listed of instruments) if (listed.isStock) knownStocks.add(listed.symbol);
}

const load = oneAtATime(() => S.isOperator && S.isLive && isStock(), async () => {
  loaded.time = performance.now();
  loaded.sequence = S.state?.sequence ?? 0;
  const name = S.account;
  const [response, error] = await admin(`accounts/${encodeURIComponent(name)}/stocks`).then(
    (result) => [result, ''],
    ({ message }) => [[], `The account is not available: ${message}`],
  );
  if (name === S.account) show(response, error);
});

/** @param {StockAccount[]} response */
function show(response, error = '') {
  accounts = response;
  failure = error;
  draw(drawAccount);
  emit('stockAccount', null);
}

// ---- The panel

/** The label, the meaning and the value of each figure. @type {[string, string, (account: StockAccount) => string | undefined][]} */
const FIGURES = [
  ['Equity', 'Cash and long positions, less short positions', ({ equity }) => equity],
  ['Cash', 'With what open orders hold, and with the proceeds of short sales', ({ cash }) => cash],
  ['Buying power', 'The value of the new long positions that the account can open', ({ buyingPower }) => buyingPower],
  ['Short selling power', 'The value of the new short positions that it can open', ({ shortSales }) => shortSales?.sellingPower],
  ['Initial margin', 'The equity that positions and open orders need', ({ shortSales }) => shortSales?.initialMargin],
  ['Maintenance margin', "The equity that positions need at the day's end", ({ shortSales }) => shortSales?.maintenanceMargin],
  ['Long value', 'At the last prices', ({ longValue }) => longValue],
  ['Short value', 'At the last prices', ({ shortSales }) => shortSales?.shortValue],
];

const rows = FIGURES.map(([label, title, valueOf]) => {
  const cell = h('td');
  return { valueOf, cell, row: h('tr', { title }, h('th', { scope: 'row' }, label), cell) };
});
const table = h('table', { class: 'table balances num' }, h('tbody', {}, rows.map(({ row }) => row)));
const warning = h('p', { class: 'hint warn', role: 'status' });
const box = h('div', { id: 'stock-account', hidden: true }, warning, table);
$('balances').append(box);

/** What needs the owner's attention. @param {StockAccount} account */
function warningsOf({ currency, equity, positions, shortSales }) {
  if (!shortSales) return [];
  const warnings = [];
  const buyIns = positions.filter(({ buyIn }) => buyIn).map(({ symbol }) => symbol);
  if (buyIns.length) warnings.push(`Buy-in pending: ${buyIns.length > 3 ? `${buyIns.length} stocks` : buyIns.join(', ')}.`);
  if (shortSales.hasMarginCall) warnings.push('Margin call: positions are closed as soon as they trade, unless a deposit meets it.');
  else if (Number(equity) < Number(shortSales.maintenanceMargin)) warnings.push('Equity is below the maintenance margin.');
  if (Number(shortSales.cashDebt)) warnings.push(`Cash debt: ${exact(shortSales.cashDebt, 2)} ${currency}.`);
  return warnings;
}

function drawAccount() {
  const account = stockAccount();
  box.hidden = !S.isOperator || !isStock();
  set($('funds-title'), box.hidden ? 'Balances' : 'Account');
  set($('funds-currency'), account?.currency ?? '');
  set(warning, account ? warningsOf(account).join(' ') : failure);
  warning.hidden = !warning.textContent;
  setAttr($('v-trade'), 'data-stock', !box.hidden);
  for (const { valueOf, cell, row } of rows) {
    const value = account && valueOf(account);
    row.hidden = !value;
    set(cell, value ? money(value) : '');
  }
}

// Positions are loaded right after their profit, so that both have the same prices.
on('performance', (result) => result && void load());
on('state', ({ sequence }) => {
  const isDue = performance.now() - loaded.time > PROFIT_WAIT_MS && (sequence !== loaded.sequence || failure);
  if (isDue && !document.hidden && !S.isFrozen) void load();
});
on('symbol', () => {
  show(accounts, failure);
  if (!stockAccount()) void load();
});
on('who', async () => {
  show([]);
  await findStocks();
  void load();
});

// The account selectors, and the balances of the selected account.
import { $, draw, emit, exact, fill, h, on, set, throttle } from './base.js';
import { accountCall, admin, switchAccount } from './net.js';
import { S, instrument } from './state.js';

/** Balances show all their digits, and at least this many decimal places. */
const PLACES = 2;

/** Free and locked amounts by asset. @type {Map<string, [string, string]>} */
const balances = new Map();
let isLoaded = false;

// ---- Selectors

const selectors = [...document.querySelectorAll('.account')].map((box) => {
  const select = h('select', { 'aria-label': 'Account', hidden: true });
  select.addEventListener('change', () => switchAccount(select.value));
  select.addEventListener('focus', loadAccounts);
  box.append(select);
  return select;
});

/** Each list of accounts calls this when it gets the focus: a test may have created an account meanwhile. */
export async function loadAccounts() {
  const accounts = await admin('accounts').catch(() => null);
  const names = accounts?.map((/** @type {any} */ it) => it.name);
  if (!names || names.join() === S.accounts.join()) return;
  S.accounts = names;
  for (const select of selectors) fill(select, ...S.accounts.map((it) => h('option', { value: it }, it)));
  drawSelectors();
  emit('accounts', null);
}

function drawSelectors() {
  for (const select of selectors) {
    select.hidden = !S.isOperator;
    select.value = S.account;
  }
}

// ---- Balances

async function loadBalances() {
  const { account } = S;
  const { result } = await accountCall('account.status');
  if (account !== S.account) return;
  balances.clear();
  for (const { asset, free, locked } of result.balances) balances.set(asset, [free, locked]);
  isLoaded = true;
  draw(drawBalances);
}

const heads = ['Asset', 'Free', 'Locked'].map((it) => h('th', { scope: 'col' }, it));
const body = h('tbody');
const table = h('table', { class: 'table balances num' }, h('thead', {}, h('tr', {}, heads)), body);
const hint = h('p', { class: 'hint' });
fill($('balances'), table, hint);

/** Lists the assets of the selected symbol, then all others that the account has. */
function drawBalances() {
  const { base, quote } = instrument();
  const owned = [...balances].filter(([, amounts]) => amounts.some(Number)).map(([asset]) => asset);
  const assets = isLoaded && quote ? [...new Set([base, quote, ...owned.sort()])] : [];
  table.hidden = !assets.length;
  hint.hidden = S.isOperator;
  set(hint, 'Balances belong to an account, so they need a token.');
  if (body.children.length !== assets.length) {
    fill(body, ...assets.map(() => h('tr', {}, h('th', { scope: 'row' }), h('td'), h('td'))));
  }
  assets.forEach((asset, index) => {
    const texts = [asset, ...(balances.get(asset) ?? ['0', '0']).map((it) => exact(it, PLACES))];
    texts.forEach((text, column) => set(body.children[index]?.children[column], text));
  });
}

const drawSoon = throttle(drawBalances, 100);
on('user', (it) => {
  if (it.e !== 'outboundAccountPosition') return;
  for (const { a: asset, f: free, l: locked } of it.B) balances.set(asset, [free, locked]);
  drawSoon();
});
on('symbol', () => draw(drawBalances));
on('who', () => {
  isLoaded = false;
  drawSelectors();
  draw(drawBalances);
  // After a failure they are loaded again when the connection is back.
  if (S.isOperator) Promise.all([loadAccounts(), loadBalances()]).catch(() => {});
});

// The profit and loss of the selected account: one figure above its balances, and all in the Orders view.
import { $, clock, dateTime, emit, exact, fill, grouped, h, on, set, setAttr, signed } from './base.js';
import { ApiError, admin } from './net.js';
import { S, instrument, marketOf } from './state.js';

/** The pause between two requests. After a slow one it is `SLOW_FACTOR` times what that took. */
const PAUSE_MS = 1000;
const SLOW_FACTOR = 10;

/** Currencies in which less than a cent does not matter. */
const HAS_CENTS = /USD|EUR/;

/** In cents, but an amount below 1 of a coin such as BTC keeps all its digits. @param {string} amount */
function unsigned(amount) {
  const digits = amount.replace('-', '');
  return Number(digits) < 1 && !HAS_CENTS.test(instrument().quote) ? exact(digits, 2) : grouped(digits, 2);
}
/** @param {string} amount */
export function gain(amount) {
  const shown = unsigned(amount);
  if (!/[1-9]/.test(shown)) return shown;
  return (amount.startsWith('-') ? '\u2212' : '+') + shown;
}
/** @param {string} it */
const cost = (it) => gain(it).replace('+', '');
/** @param {string} it */
const change = (it) => signed(Number(it) * 100, 2) + ' %';
/** @param {string} it */
const share = (it) => Math.abs(Number(it) * 100).toFixed(2) + ' %';

/** @param {number} count */
const countSinceStart = (count) => grouped(count) + (S.state?.startTime ? ` since ${clock(S.state.startTime)}` : '');

/** The field, label and format of each figure. @type {[string, string, (value: any) => string][]} */
const FIGURES = [
  ['tradingProfit', 'Trading profit', gain],
  ['impact', 'Impact not charged', (range) => range.map(cost).join(' to ')],
  ['holdingsProfit', 'Holdings profit', gain],
  ['profit', 'Total profit', gain],
  ['realized', 'Realized', gain],
  ['unrealized', 'Unrealized', gain],
  ['fees', 'Fees', cost],
  ['funding', 'Funding', gain],
  ['liquidations', 'Liquidations', grouped],
  ['borrowFees', 'Borrow fees', cost],
  ['slippage', 'Slippage', cost],
  ['return', 'Return', change],
  ['buyAndHoldReturn', 'Buy and hold', change],
  ['maxDrawdown', 'Max drawdown', share],
  ['trades', 'Closed trades', grouped],
  ['winRate', 'Win rate', share],
  ['makerShare', 'Maker share', share],
  ['maxVolumeShare', 'Share of volume', share],
  ['rejectedOrders', 'Rejected new orders', countSinceStart],
  ['marginCalls', 'Margin calls', grouped],
  ['buyIns', 'Buy-ins', grouped],
];

const ONLY_FUTURES = ['funding', 'liquidations'];
const ONLY_SPOT = ['holdingsProfit', 'profit'];
const ONLY_SHORT_SALES = ['borrowFees', 'marginCalls', 'buyIns'];

const values = FIGURES.map(() => h('dd'));
const note = h('p', { class: 'hint' });
const list = h(
  'dl',
  { class: 'num' },
  FIGURES.map(([, label], index) => h('div', {}, h('dt', {}, label), values[index])),
);
const warnings = h('p', { class: 'hint', 'data-side': 'sell' });
fill($('performance'), list, warnings, note);

/** More symbols with one source of prices are only counted. */
const NAMED_MAX = 5;

/** @param {{ symbol: string, source: string }[]} traded */
function priceSources(traded) {
  const texts = [...new Set(traded.map(({ source }) => source))].map((source) => {
    const symbols = [...new Set(traded.filter((entry) => entry.source === source).map(({ symbol }) => marketOf(symbol)))];
    return `${source} (${symbols.length > NAMED_MAX ? `${symbols.length} symbols` : symbols.join(', ')})`;
  });
  return texts.length ? `Prices: ${texts.join('; ')}.` : '';
}

/** The log does not have all rejected requests, so a gateway counts its own. */
function rejectionsNote() {
  const { node, startTime } = S.state ?? {};
  if (!startTime) return '';
  return `Rejected orders are counted since ${node ? `node ${node}` : 'the exchange'} last started, at ${dateTime(startTime)}.`;
}

/** @param {Record<string, any> | null} result @param {string} [error] */
function show(result, error = '') {
  emit('performance', result);
  $('profit').hidden = !result;
  $('performance').hidden = !S.isOperator;
  const [figures, { contract, quote }] = [{ ...result, ...result?.futures }, instrument()];
  figures.impact = figures.impactLow && [figures.impactLow, figures.impactHigh];
  const hasNoImpact = figures.impact ? !/[1-9]/.test(cost(figures.impactHigh)) : !figures.symbols?.length;
  set(warnings, figures.sizeWarnings?.join(' ') ?? '');
  warnings.hidden = !warnings.textContent;
  const hasShortSales = 'borrowFees' in figures;
  const hidden = [...(contract ? ONLY_SPOT : ONLY_FUTURES), ...(hasShortSales ? [] : ONLY_SHORT_SALES), hasNoImpact && 'impact'];
  setAttr(list, 'data-short-sales', hasShortSales);
  FIGURES.forEach(([field, , format], index) => {
    set(values[index], figures[field] == null ? '\u2013' : format(figures[field]));
    list.children[index]?.toggleAttribute('hidden', hidden.includes(field));
  });
  const meaning = contract
    ? 'They cover all contracts of this futures wallet, at their mark prices.'
    : 'Holdings profit is what the balances would have made without any trade.';
  set(note, result ? `Amounts are in ${quote}. ${meaning} ${rejectionsNote()} ${priceSources(result.symbols)}` : error);
  if (!result) return;
  const profit = Number(result.tradingProfit);
  const side = profit > 0 ? 'buy' : profit < 0 ? 'sell' : '';
  for (const element of [$('profit').lastChild, values[0]]) {
    set(element, `${gain(result.tradingProfit)} ${quote}`);
    setAttr(element, 'data-side', side);
  }
}

function currentPath() {
  const { contract, quote } = instrument();
  return `accounts/${encodeURIComponent(S.account)}/performance?quote=${encodeURIComponent(contract?.wallet ?? quote)}`;
}

/** The request whose result is shown, and the exchange's sequence number at that time. */
let shown = { path: '', sequence: 0 };
let dueAt = 0;

async function load() {
  const wanted = { path: currentPath(), sequence: S.state?.sequence ?? 0 };
  const isCurrent = wanted.path === shown.path && (wanted.sequence === shown.sequence || S.isFrozen);
  const began = performance.now();
  if (isCurrent || began < dueAt || !S.isOperator || !S.isLive || !instrument().quote) return;
  dueAt = Infinity;
  const [result, error] = await admin(wanted.path).then(
    (it) => [it, ''],
    (it) => [null, `Profit and loss is not available: ${it instanceof ApiError ? it.message : 'no response'}`],
  );
  const took = performance.now() - began;
  dueAt = performance.now() + Math.max(PAUSE_MS, took * SLOW_FACTOR);
  if (wanted.path !== currentPath()) return;
  shown = wanted;
  show(result, error);
}

function reset() {
  if (S.isOperator && shown.path === currentPath()) return;
  shown = { path: '', sequence: 0 };
  show(null);
  if (dueAt !== Infinity) dueAt = 0;
  void load();
}

on(['who', 'symbol'], reset);
on('state', () => document.hidden || void load());

// Futures contracts: their entries in the list of symbols, the mark price and funding, and their fields of the
// order form. The page loads this module only if the exchange lists a contract.
import { $, emit, fill, grouped, h, on, set, setAttr } from './base.js';
import { callContract, contractOf, follow, futuresCall, getContract, stored, symbols } from './futures-net.js';
import { get } from './net.js';
import { levels, loadPositions, settingsOf, summary } from './positions.js';
import { showError, showMessage } from './ticket.js';
import { S, instrument, instrumentOf, now, polledSymbols } from './state.js';

const LEVERAGES = [1, 2, 3, 5, 10, 20, 25, 50, 75, 100, 125];

/** Adds the contracts to `S.instruments`. @param {Contract[]} contracts */
export async function openFutures(contracts) {
  const info = await get('/fapi/v1/exchangeInfo');
  for (const contract of contracts) {
    const { symbol, name } = contract;
    const it = info.symbols.find((/** @type {any} */ it) => it.symbol === name);
    if (!it) continue;
    symbols.set(name, symbol);
    S.instruments.set(symbol, { ...instrumentOf(it), symbol, contract });
  }
  S.futures = { get: getContract, call: send, request, trigger, levels };
}

document.head.append(h('link', { rel: 'stylesheet', href: '/page/futures.css' }));

// ---- Mark price and funding

const values = ['Mark', 'Index', 'Funding rate', 'Next funding'].map((term) => ({ term, value: h('dd') }));
const items = values.map(({ term, value }) => h('div', {}, h('dt', {}, term), value));
const facts = h('dl', { class: 'num', id: 'funding', hidden: true }, items);
document.querySelector('.market > header')?.after(facts, summary);

/** @type {Mark | null} */
let prices = null;

/** @param {number} ms */
function countdown(ms) {
  const seconds = Math.max(Math.ceil(ms / 1000), 0);
  const parts = [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60, seconds % 60];
  return 'in ' + parts.map((it) => String(it).padStart(2, '0')).join(':');
}

function drawPrices() {
  const price = (/** @type {string} */ it) => (Number(it) ? grouped(it, instrument().price) : '');
  const texts = prices && [
    price(prices.mark),
    price(prices.index),
    (Number(prices.rate) * 100).toFixed(4).replace('-', '\u2212') + ' %',
    prices.next ? countdown(prices.next - (S.state?.clock?.time ?? now())) : '',
  ];
  values.forEach(({ value }, index) => set(value, texts?.[index] || '\u2013'));
}

on('mark', (mark) => {
  if (S.isFrozen) return;
  prices = mark;
  drawPrices();
});

/** Loads what the streams send only later, or not at all while a recording is paused or fast. */
async function loadPrices() {
  const { symbol } = S;
  const query = (/** @type {string} */ it) => '?symbol=' + encodeURIComponent(contractOf(it)?.name ?? '');
  const [it, ...tickers] = await Promise.all([
    contractOf() && get('/fapi/v1/premiumIndex' + query(symbol)),
    ...polledSymbols(true).map((it) => get('/fapi/v1/ticker/24hr' + query(it))),
  ]);
  const mini = (/** @type {any} */ { symbol, lastPrice, openPrice, highPrice, lowPrice, quoteVolume }) => {
    return { s: stored(symbol), c: lastPrice, o: openPrice, h: highPrice, l: lowPrice, q: quoteVolume };
  };
  emit('tickers', tickers.map(mini));
  if (!it || symbol !== S.symbol) return;
  emit('mark', { mark: it.markPrice, index: it.indexPrice, rate: it.lastFundingRate, next: it.nextFundingTime });
}

// ---- The order form

const leverage = h('select', { id: 'leverage' });
const reduceOnly = h('input', { type: 'checkbox', id: 'reduce-only' });
const terms = h(
  'div',
  { class: 'terms', hidden: true },
  h('label', {}, 'Leverage', leverage),
  h('label', {}, reduceOnly, 'Reduce-only'),
);
/** @param {string} id @param {string} name @param {Record<string, string>} labels by value */
const select = (id, name, labels) =>
  h('select', { id, name }, ...Object.entries(labels).map(([value, label]) => h('option', { value }, label)));
const algoType = select('algo-type', 'algoType', { STOP_MARKET: 'Stop', TAKE_PROFIT_MARKET: 'Take-profit' });
const workingType = select('working-type', 'workingType', { CONTRACT_PRICE: 'last price', MARK_PRICE: 'mark' });
const triggerFields = [h('label', {}, 'Type', algoType), h('label', {}, 'On', workingType)];
$('go').before(h('div', { class: 'terms trigger' }, triggerFields), terms);

/** @type {Futures['trigger']} */
function trigger() {
  if (!contractOf()) return undefined;
  const mark = workingType.value === 'MARK_PRICE' ? Number(prices?.mark ?? 0) : 0;
  return { isTakeProfit: algoType.value === 'TAKE_PROFIT_MARKET', mark };
}

function drawLeverage() {
  const contract = contractOf();
  const current = Number(settingsOf(contract?.name)[0]?.leverage ?? 0);
  const most = contract?.maxLeverage ?? 0;
  const choices = [...new Set([...LEVERAGES, most, current])].filter((it) => it && (it <= most || it === current));
  const key = `${choices} ${current}`;
  leverage.disabled = !current;
  if (leverage.dataset.key === key) return;
  leverage.dataset.key = key;
  fill(leverage, ...choices.sort((a, b) => a - b).map((it) => h('option', { value: it }, it + 'x')));
  leverage.value = String(current);
}

leverage.addEventListener('change', async () => {
  try {
    const { result } = await futuresCall('leverage', { symbol: contractOf()?.name, leverage: Number(leverage.value) });
    const most = `${grouped(result.maxNotionalValue)} ${instrument().quote}`;
    showMessage('good', `Leverage ${result.leverage}x`, `, for up to ${most}`);
  } catch (error) {
    showError(error);
  }
  leverage.dataset.key = '';
  void loadPositions();
});

/**
 * Converts the form's spot order to a method and the parameters of a futures order.
 * @param {Record<string, any>} order
 * @returns {[string, Record<string, any>]}
 */
function convert({ type, stopPrice, newOrderRespType: _, newClientOrderId, ...order }) {
  const name = contractOf(order.symbol)?.name;
  const isHedged = settingsOf(name).some((it) => it.positionSide !== 'BOTH');
  const positionSide = (order.side === 'BUY') === reduceOnly.checked ? 'SHORT' : 'LONG';
  const position = isHedged ? { positionSide } : reduceOnly.checked && { reduceOnly: true };
  const params = { ...order, symbol: name, ...position };
  if (type === 'STOP_LOSS') {
    const trigger = { type: algoType.value, triggerPrice: stopPrice, workingType: workingType.value };
    const id = newClientOrderId && { clientAlgoId: newClientOrderId };
    return ['algoOrder', { ...params, algoType: 'CONDITIONAL', ...trigger, ...id }];
  }
  const kind = type === 'LIMIT_MAKER' ? { type: 'LIMIT', timeInForce: 'GTX' } : { type };
  return ['order', { ...params, ...kind, newOrderRespType: 'RESULT', ...(newClientOrderId && { newClientOrderId }) }];
}

/** The request that a bot would send for a contract. @param {Record<string, any>} order */
function request(order) {
  if (!contractOf(order.symbol)) return undefined;
  const [route, params] = convert(order);
  return `POST /fapi/v1/${route}?${new URLSearchParams(params)}`;
}

/** @param {string} method @param {Record<string, any>} params */
function send(method, params) {
  if (method !== 'order.place' || !contractOf(params.symbol)) return callContract(method, params);
  const [route, converted] = convert(params);
  return futuresCall(route + '.place', converted);
}

// ---- Selecting a symbol

on('symbol', () => {
  const isContract = Boolean(contractOf());
  sessionStorage.setItem('contract', isContract ? 'yes' : '');
  setAttr($('v-trade'), 'data-contract', isContract);
  facts.hidden = terms.hidden = !isContract;
  reduceOnly.checked = false;
  prices = null;
  drawPrices();
  drawLeverage();
  follow();
  loadPrices().catch(() => {}); // The connection status already shows the failure.
});
/** The recording's count of played updates at the last load. */
let played = -1;

on('state', ({ clock }) => {
  follow();
  if (!S.isFrozen) drawPrices();
  // Request weight is counted by the recording's clock, so it does not reset during a pause.
  if (!clock || clock.played === played || (clock.running && !S.isPolling)) return;
  played = clock.played;
  loadPrices().catch(() => {});
});
on(['interval', 'live'], follow);
on(['margin', 'who'], drawLeverage);

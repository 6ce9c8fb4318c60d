// The test order form. It shows the request that a bot would send, and the response.
import { $, draw, fill, h, isDecimal, on, sentence, set, setAttr, trimmed } from './base.js';
import { failedValues, reasonOf, statusLabel } from './order-text.js';
import { acknowledge, find, findByName, isOpen } from './orders.js';
import { ApiError, admin, get } from './net.js';
import { M, S, instrument } from './state.js';
import { money, selectedPosition, shares, stockAccount } from './stock-account.js';
import { newName, place as placeOrder } from './unconfirmed.js';

/** The approximate notional of the default order. */
const DEFAULT_NOTIONAL = 1000;
/** The code of an order that the engine rejects. */
const ORDER_REJECTED = -2010;
/** How far a suggested stop price is from the market, as a fraction. */
const STOP_DISTANCE = 0.01;

/** @typedef {{ side: RadioNodeList, type: RadioNodeList, price: HTMLInputElement, quantity: HTMLInputElement, timeInForce: HTMLSelectElement, expireDate: HTMLInputElement }} Fields */

const form = /** @type {HTMLFormElement} */ ($('ticket'));
const fields = /** @type {Fields} */ (/** @type {unknown} */ (form.elements));

/** @typedef {{ name: string, key?: string, took: number | undefined, detail: string | null }} SentOrder */

/** The last order of the form, whose state the message follows. @type {SentOrder | null} */
let sent = null;
let isSending = false;
/** The user has typed the price, or taken it from the book, so it does not follow the side. */
let isOwnPrice = false;
/** The average or mark price when the symbol was selected. It stands in for a book and trades that are missing. */
let referencePrice = '';

const isStop = () => fields.type.value === 'STOP_LOSS';

const tradingDay = () => M.rows.get(S.symbol)?.tradingDay;

/** Whether the symbol takes an order of this type in its present phase. @param {string} type */
function allowsType(type) {
  const { contract, orderTypes, status } = instrument();
  if (contract) return true;
  if (type === 'LIMIT_MAKER' && tradingDay() && status.endsWith('AUCTION')) return false;
  return orderTypes?.includes(type) ?? true;
}

/** Whether an order of the selected type can have this time in force now. @param {string} timeInForce */
function allowsTimeInForce(timeInForce) {
  const type = fields.type.value;
  const joinsAuctions = type === 'LIMIT' || type === 'MARKET';
  if (timeInForce === 'OPG') return joinsAuctions && instrument().status === 'OPENING_AUCTION';
  if (timeInForce === 'CLS') return joinsAuctions && Boolean(M.rows.get(S.symbol)?.hasClosingAuction);
  return timeInForce !== 'GTD' || type !== 'MARKET';
}

/** Disables the choices that make no valid order. If one of them is selected, the first valid one takes its place. */
function offerValidChoices() {
  const types = /** @type {HTMLInputElement[]} */ ([...fields.type]);
  for (const radio of types) radio.disabled = !S.isOperator || !allowsType(radio.value);
  if (!allowsType(fields.type.value)) fields.type.value = types.find(({ value }) => allowsType(value))?.value ?? 'LIMIT';
  for (const option of fields.timeInForce.options) option.disabled = !allowsTimeInForce(option.value);
  if (!allowsTimeInForce(fields.timeInForce.value)) fields.timeInForce.value = 'DAY';
  const today = tradingDay()?.date ?? '';
  const isDated = Boolean(today) && fields.timeInForce.value === 'GTD';
  Object.assign(fields.expireDate, { hidden: !isDated, required: isDated, min: today });
  if (!isDated) fields.expireDate.value = today;
  // A maker order that crosses the spread is always rejected.
  $('cross').disabled = !S.isOperator || fields.type.value === 'LIMIT_MAKER';
}

/** The parameters that say how long the order lasts. @returns {Record<string, string>} */
function validity() {
  const timeInForce = tradingDay() ? fields.timeInForce.value : 'GTC';
  if (timeInForce === 'GTD') return { timeInForce, expireDate: fields.expireDate.value };
  return timeInForce !== 'GTC' || fields.type.value === 'LIMIT' ? { timeInForce } : {};
}

/** The order as parameters of a request. */
function orderParams() {
  const [side, type] = [fields.side.value, fields.type.value];
  return {
    symbol: S.symbol,
    side,
    type,
    ...validity(),
    quantity: fields.quantity.value.trim(),
    ...(type.startsWith('LIMIT') && { price: fields.price.value.trim() }),
    // By default the response to a stop order has no status.
    ...(type === 'STOP_LOSS' && { stopPrice: fields.price.value.trim(), newOrderRespType: 'RESULT' }),
  };
}

/** The text of the form's button. It says if a sale opens or enlarges a short position. */
function actionLabel() {
  const amount = `${fields.quantity.value || '0'} ${instrument().base}`;
  if (fields.side.value === 'BUY') return `Buy ${amount}`;
  if (!stockAccount()?.shortSales || !(Number(fields.quantity.value) > freeShares())) return `Sell ${amount}`;
  return freeShares() ? `Sell ${amount}, partly short` : `Sell ${amount} short`;
}

/** The shares of the selected stock that no open order holds. */
function freeShares() {
  const { quantity = 0, locked = 0 } = selectedPosition() ?? {};
  return Math.max(Number(quantity) - Number(locked), 0);
}

/** The limit of a stock account that an order exceeds; empty if there is none. @param {Record<string, string>} order */
function exceededLimit({ symbol, side, quantity, price, stopPrice }) {
  const account = stockAccount();
  if (!account || symbol !== S.symbol) return '';
  const position = selectedPosition();
  if (side === 'SELL' && !account.shortSales) {
    const free = freeShares();
    return Number(quantity) > free ? `Free shares: ${shares(free.toFixed(instrument().quantity))}. The account may not sell short.` : '';
  }
  const closable = Math.max(Number(position?.quantity ?? 0) * (side === 'SELL' ? 1 : -1), 0);
  const opened = (Number(quantity) - closable) * Number(price ?? stopPrice ?? M.last);
  const sellingPower = side === 'SELL' && account.shortSales?.sellingPower;
  const name = sellingPower ? 'Short selling power' : 'Buying power';
  const power = sellingPower || account.buyingPower;
  return opened > Number(power) ? `${name}: ${money(power)} ${account.currency}.` : '';
}

function drawTicket() {
  const { base, quote, status } = instrument();
  for (const control of form.querySelectorAll('input, button')) control.toggleAttribute('disabled', !S.isOperator);
  offerValidChoices();
  if (fields.type.value === 'MARKET') fields.price.disabled = true;
  const go = $('go');
  set(go, actionLabel());
  setAttr(go, 'data-side', fields.side.value.toLowerCase());
  setAttr(form, 'data-type', fields.type.value);
  set($('price-label'), isStop() ? 'Stop' : 'Price');
  $('validity').hidden = !tradingDay();
  set($('quote'), quote);
  set($('base'), base);
  set($('as'), S.isOperator ? 'as ' + S.account : '');
  set($('sent'), S.futures?.request(orderParams()) ?? 'POST /api/v3/order?' + new URLSearchParams(orderParams()));
  drawSent();
  // Do not overwrite a response that is being shown.
  const { is } = $('result').dataset;
  const isNotTrading = S.isOperator && status !== 'TRADING' && !status.endsWith('AUCTION');
  if (isNotTrading && !is)
    showMessage('warning', 'The symbol is not trading: ', 'send an order to see the response.');
  if (!isNotTrading && is === 'warning') showMessage('');
}

/**
 * @param {string} kind
 * @param {string} [first]
 * @param {string} [rest]
 */
export function showMessage(kind, first = '', rest = '') {
  sent = null;
  writeMessage(kind, first, rest);
}

/** @param {string} kind @param {string} first @param {string} rest */
function writeMessage(kind, first, rest) {
  // A screen reader repeats a status whenever it is written.
  if ($('result').dataset.is === kind && $('result').textContent === first + rest) return;
  $('result').dataset.is = kind;
  fill($('result'), first && h('b', {}, first), rest);
}

/**
 * A stop price in ticks that does not trigger immediately.
 * @param {number[]} prices the market's @param {number} tick
 */
function stopTicks(prices, tick) {
  const { isTakeProfit = false, mark = 0 } = S.futures?.trigger() ?? {};
  const watched = mark ? [mark] : prices;
  const firesOnRise = (fields.side.value === 'BUY') !== isTakeProfit;
  if (firesOnRise) return Math.ceil((Math.max(...watched) * (1 + STOP_DISTANCE)) / tick);
  return Math.floor((Math.min(...watched) * (1 - STOP_DISTANCE)) / tick);
}

/**
 * Sets the price to the same side's best, the opposite side's best, or 1 % away. A stop has only one suggestion.
 * @param {string} where
 */
function place(where) {
  const { price, filters } = instrument();
  const isBuy = fields.side.value === 'BUY';
  const last = Number(M.last || referencePrice);
  const bid = Number(M.book?.bids[0]?.[0] || last);
  const ask = Number(M.book?.asks[0]?.[0] || last);
  if (!bid || !ask) return;
  const [own, other] = isBuy ? [bid, ask] : [ask, bid];
  const to = { join: own, cross: other, far: own * (isBuy ? 0.99 : 1.01) }[where] ?? own;
  const tick = Number(filters.PRICE_FILTER?.tickSize) || 10 ** -price;
  const ticks = isStop() ? stopTicks([bid, ask, last || bid], tick) : Math.round(to / tick);
  fields.price.value = (ticks * tick).toFixed(price);
  isOwnPrice = false;
  draw(drawTicket);
}

/** Fills in a price that passes the filters, even if the symbol has no trades. What the user enters meanwhile stays. */
async function begin() {
  fields.price.value = referencePrice = '';
  isOwnPrice = false;
  const [{ symbol }, before] = [S, fields.quantity.value];
  const { price } = await get('/api/v3/avgPrice?symbol=' + symbol);
  if (symbol !== S.symbol) return;
  const digits = Math.max(Math.floor(Math.log10(DEFAULT_NOTIONAL / Number(price))), -instrument().quantity);
  const quantity = Number.isFinite(digits) ? (10 ** digits).toFixed(Math.max(0, -digits)) : '1';
  if (fields.quantity.value === before) fields.quantity.value = quantity;
  referencePrice = price;
  if (!fields.price.value) place('join');
  draw(drawTicket);
}

/** Shows the present state of the last order. Until it has a row, its response stays. */
function drawSent() {
  const order = sent && (find(sent.key ?? '') ?? findByName(sent.name));
  if (!sent || !order) return;
  // A cancel changes the client order id.
  if (order.id) sent.key = order.key;
  const label = statusLabel(order.status);
  const reason = reasonOf(order);
  if (!order.id) {
    if (order.refusal?.check && !order.figures && sent.detail === null) void loadDetail(sent);
    const parts = [order.refusal?.code, sentence(reason), sent.detail];
    return writeMessage('bad', label, ' ' + parts.filter(Boolean).join(' '));
  }
  const isUnfilled = !isOpen(order) && order.status !== 'FILLED';
  const took = sent.took == null ? '' : `, response in ${sent.took.toFixed(1)} ms`;
  const rest = isUnfilled ? reason && `: ${reason}` : took;
  writeMessage(order.status === 'REJECTED' ? 'bad' : 'good', label, ` order ${order.id}${rest}`);
}

async function send() {
  if (isSending) return;
  const order = orderParams();
  const malformed = [fields.price, fields.quantity].find(({ disabled, value }) => !disabled && !isDecimal(value.trim()));
  if (malformed) {
    const what = malformed === fields.price ? 'price' : 'amount';
    return showMessage('bad', 'Not sent', ` Write the ${what} with only digits and a point, as in 1000.5.`);
  }
  const { account } = S;
  const name = newName();
  isSending = true;
  showMessage('good', 'Sending');
  const { result, took, error } = await placeOrder(order, name).catch((failure) => /** @type {any} */ ({ error: failure }));
  isSending = false;
  if (account !== S.account) return;
  if (error) showError(error);
  else showMessage('good', statusLabel(result.status ?? result.algoStatus), ` order ${result.orderId ?? result.algoId}`);
  if (result?.orderId) acknowledge(order.symbol, result.orderId);
  sent = { name, took, detail: (error?.code === ORDER_REJECTED && exceededLimit(order)) || null };
  drawSent();
}

/** Loads the figures of the check that has rejected an order, such as the day's limits. @param {SentOrder} rejected */
async function loadDetail(rejected) {
  rejected.detail = '';
  const trail = await admin(`orders/id:${rejected.name}/life`).catch(() => null);
  const values = failedValues(trail?.orders[0]);
  if (values.length) rejected.detail = sentence(values.map((pair) => pair.join(' ')).join('; '));
  draw(drawTicket);
}

/** What became of a request that has failed, and why. @param {unknown} error @returns {[string, string]} */
export function failureText(error) {
  const { message } = /** @type {Error} */ (error);
  if (!(error instanceof ApiError) || !error.code) return ['Not sent', ' ' + sentence(message)];
  if (error.isUnknown) return ['Unknown', ' There was no response, so the request may have been executed.'];
  return ['Rejected', ` ${error.code} ${message}`];
}

/** @param {unknown} error */
export const showError = (error) => showMessage('bad', ...failureText(error));

export function openTicket() {
  let wasStop = false;
  form.addEventListener('input', (event) => {
    const { name } = /** @type {HTMLInputElement} */ (event.target);
    if (name === 'price') isOwnPrice = fields.price.value !== '';
    // A stop price is on the other side of the market than a limit price.
    const movesPrice = ['side', 'algoType', 'workingType'].includes(name) || isStop() !== wasStop;
    if (movesPrice && !isOwnPrice) place('join');
    wasStop = isStop();
    // Enter may follow before the next frame.
    drawTicket();
  });
  form.addEventListener('click', (event) => {
    const { at } = /** @type {HTMLElement} */ (event.target).dataset;
    if (at) place(at);
  });
  form.addEventListener('submit', (event) => {
    event.preventDefault();
    void send();
    $('result').scrollIntoView({ block: 'nearest' });
  });
  drawTicket();
}

/** Handles the buy and sell shortcuts: sets the side, and focuses the first field that the order has. @param {'BUY' | 'SELL'} side */
export function focusTicket(side) {
  fields.side.value = side;
  if (!isOwnPrice) place('join');
  draw(drawTicket);
  const first = fields.type.value === 'MARKET' ? fields.quantity : fields.price;
  first.focus();
  first.select();
}

on('price', (price) => {
  fields.price.value = trimmed(price);
  isOwnPrice = true;
  draw(drawTicket);
});
/** The symbol that the fields are for. */
let formSymbol = '';
on('symbol', (symbol) => {
  if (symbol === formSymbol) return;
  formSymbol = symbol;
  showMessage('');
  begin().catch(() => {}); // The connection status already shows the failure.
});
on('account', () => showMessage(''));
on('canceled', (error) => error && showError(error));
on(['who', 'orders', 'stockAccount', 'rows'], () => draw(drawTicket));

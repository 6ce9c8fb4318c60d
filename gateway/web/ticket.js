// The test order form. It shows the request that a bot would send, and the response.
import { $, draw, fill, grouped, h, on, set, setAttr, trimmed } from './base.js';
import { statusLabel } from './order-text.js';
import { acknowledge } from './orders.js';
import { ApiError, accountCall, get } from './net.js';
import { M, S, instrument } from './state.js';
import { money, selectedPosition, shares, stockAccount } from './stock-account.js';

/** The approximate notional of the default order. */
const DEFAULT_NOTIONAL = 1000;
/** The code of an order that the engine rejects. */
const ORDER_REJECTED = -2010;

/** @typedef {{ side: RadioNodeList, type: RadioNodeList, price: HTMLInputElement, quantity: HTMLInputElement, timeInForce: HTMLSelectElement, expireDate: HTMLInputElement }} Fields */

const form = /** @type {HTMLFormElement} */ ($('ticket'));
const fields = /** @type {Fields} */ (/** @type {unknown} */ (form.elements));

const isStop = () => fields.type.value === 'STOP_LOSS';

const tradingDay = () => M.rows.get(S.symbol)?.tradingDay;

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
  const owned = Math.max(Number(selectedPosition()?.quantity ?? 0), 0);
  if (!stockAccount()?.shortSales || !(Number(fields.quantity.value) > owned)) return `Sell ${amount}`;
  return owned ? `Sell ${amount}, partly short` : `Sell ${amount} short`;
}

/** The limit of a stock account that an order exceeds; empty if there is none. @param {Record<string, string>} order */
function exceededLimit({ symbol, side, quantity, price, stopPrice }) {
  const account = stockAccount();
  if (!account || symbol !== S.symbol) return '';
  const position = selectedPosition();
  if (side === 'SELL' && !account.shortSales) {
    const free = Number(position?.quantity ?? 0) - Number(position?.locked ?? 0);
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
  const isMarket = fields.type.value === 'MARKET';
  const go = $('go');
  set(go, actionLabel());
  setAttr(go, 'data-side', fields.side.value.toLowerCase());
  setAttr(form, 'data-type', fields.type.value);
  set($('price-label'), isStop() ? 'Stop' : 'Price');
  $('validity').hidden = !tradingDay();
  fields.expireDate.hidden = fields.timeInForce.value !== 'GTD';
  if (fields.expireDate.hidden) fields.expireDate.value = tradingDay()?.date ?? '';
  set($('quote'), quote);
  set($('base'), base);
  set($('as'), S.isOperator ? 'as ' + S.account : '');
  set($('sent'), S.futures?.request(orderParams()) ?? 'POST /api/v3/order?' + new URLSearchParams(orderParams()));
  for (const it of form.querySelectorAll('input, button')) {
    /** @type {HTMLInputElement} */ (it).disabled = !S.isOperator || (it === fields.price && isMarket);
  }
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
  $('result').dataset.is = kind;
  fill($('result'), first && h('b', {}, first), rest);
}

/**
 * Sets the price to the same side's best, the opposite side's best, or 1 % away. A stop price is always set
 * 1 % beyond the opposite side, where it does not trigger immediately.
 * @param {string} where
 */
function place(where) {
  const { price, filters } = instrument();
  const isBuy = fields.side.value === 'BUY';
  const bid = Number(M.book?.bids[0]?.[0] || M.last);
  const ask = Number(M.book?.asks[0]?.[0] || M.last);
  if (!bid || !ask) return;
  const [own, other] = isBuy ? [bid, ask] : [ask, bid];
  const to = { join: own, cross: other, far: own * (isBuy ? 0.99 : 1.01) }[where] ?? own;
  const tick = Number(filters.PRICE_FILTER?.tickSize) || 10 ** -price;
  const ticks = Math.round((isStop() ? other * (isBuy ? 1.01 : 0.99) : to) / tick);
  fields.price.value = (ticks * tick).toFixed(price);
  draw(drawTicket);
}

/** Fills in a price that passes the filters, even if the symbol has no trades. What the user enters meanwhile stays. */
async function begin() {
  fields.price.value = '';
  const [{ symbol }, before] = [S, fields.quantity.value];
  const { price } = await get('/api/v3/avgPrice?symbol=' + symbol);
  if (symbol !== S.symbol) return;
  const digits = Math.max(Math.floor(Math.log10(DEFAULT_NOTIONAL / Number(price))), -instrument().quantity);
  const quantity = Number.isFinite(digits) ? (10 ** digits).toFixed(Math.max(0, -digits)) : '1';
  if (fields.quantity.value === before) fields.quantity.value = quantity;
  if (!fields.price.value) {
    fields.price.value = trimmed(grouped(price, instrument().price).replaceAll(',', ''));
    place('join');
  }
  draw(drawTicket);
}

async function send() {
  const order = orderParams();
  try {
    const { result, took } = await accountCall('order.place', order);
    if (result.orderId) acknowledge(order.symbol, result.orderId);
    showMessage(
      'good',
      statusLabel(result.status ?? result.algoStatus),
      ` order ${result.orderId ?? result.algoId}, response in ${took.toFixed(1)} ms`,
    );
  } catch (error) {
    showError(error, error instanceof ApiError && error.code === ORDER_REJECTED ? exceededLimit(order) : '');
  }
}

/** @param {unknown} error @param {string} [detail] */
export function showError(error, detail = '') {
  const code = error instanceof ApiError && error.code ? ` ${error.code}` : '';
  showMessage('bad', 'Rejected', `${code} ${/** @type {Error} */ (error).message} ${detail}`.trimEnd());
}

export function openTicket() {
  let wasStop = false;
  form.addEventListener('input', (event) => {
    const { name } = /** @type {HTMLInputElement} */ (event.target);
    // A stop price is on the other side of the market than a limit price.
    if (name === 'side' || isStop() !== wasStop) place('join');
    wasStop = isStop();
    draw(drawTicket);
  });
  form.addEventListener('click', (event) => {
    const { at } = /** @type {HTMLElement} */ (event.target).dataset;
    if (at) place(at);
  });
  form.addEventListener('submit', (event) => {
    event.preventDefault();
    void send();
  });
  drawTicket();
}

/** Handles the buy and sell shortcuts: sets the side and focuses the price. @param {'BUY' | 'SELL'} side */
export function focusTicket(side) {
  fields.side.value = side;
  place('join');
  fields.price.focus();
  fields.price.select();
}

on('price', (price) => {
  fields.price.value = trimmed(price);
  draw(drawTicket);
});
on('symbol', () => {
  showMessage('');
  begin().catch(() => {}); // The connection status already shows the failure.
});
on('who', () => draw(drawTicket));
on('orders', () => draw(drawTicket));
on('stockAccount', () => draw(drawTicket));
on('rows', () => draw(drawTicket));

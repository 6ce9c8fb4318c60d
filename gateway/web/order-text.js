// The words and numbers that describe an order or a rejected request.
import { average, exact, grouped, isDecimal, placesOf, trimmed } from './base.js';
import { PRICES, QUANTITIES } from './filters.js';
import { isOpen } from './orders.js';
import { labelOf, obstacleOf } from './phases.js';
import { M, S, instrument, isStock, marketOf } from './state.js';

const STATUSES = new Map([
  ['NEW', 'Open'],
  ['PARTIALLY_FILLED', 'Partly filled'],
  ['PENDING_NEW', 'Pending'],
  ['FILLED', 'Filled'],
  ['CANCELED', 'Canceled'],
  ['EXPIRED', 'Expired'],
  ['EXPIRED_IN_MATCH', 'Expired'],
  ['REJECTED', 'Rejected'],
  ['REFUSED', 'Rejected'],
  ['TRIGGERED', 'Triggered'],
  ['UNKNOWN', 'Unknown'],
  ['NOT_PLACED', 'Not placed'],
]);
const TYPES = new Map([
  ['LIMIT', 'Limit'],
  ['LIMIT_MAKER', 'Limit maker'],
  ['MARKET', 'Market'],
  ['STOP_LOSS', 'Stop loss'],
  ['STOP_LOSS_LIMIT', 'Stop loss limit'],
  ['TAKE_PROFIT', 'Take profit'],
  ['TAKE_PROFIT_LIMIT', 'Take profit limit'],
  ['STOP', 'Stop limit'],
  ['STOP_MARKET', 'Stop'],
  ['TAKE_PROFIT_MARKET', 'Take profit'],
  ['TRAILING_STOP_MARKET', 'Trailing stop'],
]);
/** The types that trade at any price. */
const MARKET_TYPES = /MARKET$|^STOP_LOSS$|^TAKE_PROFIT$/;

/** @param {string} status */
export const statusLabel = (status) => STATUSES.get(status) ?? status;

/** @param {Order} order */
export function titleOf({ id, name, side, symbol, refusal }) {
  const market = marketOf(symbol);
  // The exchange names its own order after the order id.
  if (isStock(symbol) && name === `buy-in-${id}`) return `Buy-in of ${market}`;
  if (isStock(symbol) && name === `sell-out-${id}`) return `Sell-out of ${market}`;
  const verb = { BUY: 'Buy', SELL: 'Sell' }[side.toUpperCase()];
  if (verb) return `${verb} ${market}`;
  const list = /^orderList\.place\.(\w+)$/.exec(refusal?.method ?? '')?.[1];
  if (list) return `${list.toUpperCase()} ${market}`;
  return refusal?.method.includes('ancel') ? `Cancel ${market}` : (refusal?.method ?? market);
}

/**
 * The type, with the time in force unless that is GTC.
 * @param {{ type: string, timeInForce: string, expireDate?: string | undefined }} order
 */
export function typeOf({ type, timeInForce, expireDate }) {
  // A market order is executed at once, unless it waits for an auction.
  const isImplied = type === 'MARKET' ? !['OPG', 'CLS'].includes(timeInForce) : timeInForce === 'GTC';
  return [TYPES.get(type) ?? type, !isImplied && timeInForce, expireDate].filter(Boolean).join(' ');
}

/**
 * A parameter of a rejected request as it was sent. The engine pads the amounts that it rejects with zeros,
 * which are removed again.
 * @param {Order} order
 * @param {string} name
 */
export function sentValue({ refusal }, name) {
  const value = refusal?.asked[name] ?? '';
  const isAmount = PRICES.test(name) || QUANTITIES.test(name) || name === 'quoteOrderQty';
  return refusal?.check && isAmount ? trimmed(value) : value;
}

/** @param {Order} order */
export function amountOf(order) {
  const { quantity, quote } = instrument(order.symbol);
  if (order.closesPosition) return 'the position';
  if (!order.refusal) return exact(order.quantity, quantity);
  const money = sentValue(order, 'quoteOrderQty');
  return sentValue(order, 'quantity') || sentValue(order, 'newQty') || (money && `${money} ${quote}`);
}

/** @param {Order} order @param {'price' | 'stopPrice'} name */
function anyPrice(order, name) {
  if (order.refusal) return order[name] && (sentValue(order, name) || order[name]);
  return Number(order[name]) ? exact(order[name], instrument(order.symbol).price) : '';
}

/** @param {Order} order */
export const priceOf = (order) =>
  anyPrice(order, 'price') || (MARKET_TYPES.test(order.type) ? 'market' : '');

/** The filled part in whole percent, rounded down. @param {Order} order */
export function filledOf({ id, isAlgo, filled, quantity }) {
  // The fills of a conditional order are those of the order that it places.
  if (!id || isAlgo) return '';
  // The addend makes up for the error of a binary fraction, as in 0.29 * 100.
  const percent = Number(filled) ? Math.floor((Number(filled) / Number(quantity)) * 100 + 1e-11) : 0;
  return Number(filled) && !percent ? '< 1 %' : `${percent} %`;
}

/** Formats a trailing delta. @param {string} basisPoints */
export const percentOf = (basisPoints) =>
  isDecimal(basisPoints) ? `${Number(basisPoints) / 100} %` : basisPoints;

/** The stop price and the trailing delta. @param {Order} order */
export function stopOf(order) {
  const { trailingDelta, refusal } = order;
  const trailing = trailingDelta && (refusal ? `delta ${trailingDelta}` : percentOf(trailingDelta));
  return [anyPrice(order, 'stopPrice'), trailing].filter(Boolean).join(', ');
}

/**
 * The figures of the check that has rejected an order, with the web UI's names for statuses and wallets.
 * @param {any} life its audit trail
 * @returns {[string, string][]}
 */
export function failedValues(life) {
  const { contract, quote } = instrument(life?.symbol);
  return Object.entries(life?.checks.failed?.values ?? {}).map(([term, value]) => {
    const text = String(value);
    return [term, text === contract?.wallet ? quote : exact(labelOf(text))];
  });
}

/** The state of an order in words. Why one was rejected or closed, only the exchange says. @param {Order} order */
export function reasonOf(order) {
  if (order.status === 'UNKNOWN') return 'no response, so it may have been placed; asking the exchange';
  if (order.status === 'NOT_PLACED') return 'no response, and the exchange has no such order';
  if (order.placedId) return `placed order ${order.placedId}`;
  // The order may be older than the symbol's tick.
  const price = Math.max(instrument(order.symbol).price, placesOf(order.price), placesOf(order.stopPrice));
  if (order.status === 'FILLED') return `at ${average(Number(order.quote) / Number(order.filled), price)} on average`;
  if (!isOpen(order)) return order.figures ? `${order.reason}: ${order.figures}` : order.reason;
  const { status } = instrument(order.symbol);
  const obstacle = obstacleOf(status);
  if (!order.isWorking) return [obstacle, waitingFor(order)].filter(Boolean).join('; ');
  if (obstacle) return obstacle;
  if (status.endsWith('AUCTION')) return `waits for the end of the ${labelOf(status).toLowerCase()}`;
  const [side, name] =
    order.side === 'BUY'
      ? /** @type {const} */ (['asks', 'best ask'])
      : /** @type {const} */ (['bids', 'best bid']);
  const best = order.symbol === S.symbol ? M.book?.[side][0]?.[0] : undefined;
  if (!best || !Number(order.price)) return 'rests in the book';
  const distance = Math.abs(Number(best) - Number(order.price)).toFixed(price);
  return `${name} is ${grouped(distance, price)} away`;
}

/** What an open order that is not in the book waits for. @param {Order} order */
function waitingFor(order) {
  if (order.timeInForce === 'CLS') return 'waits for the closing auction';
  const at = anyPrice(order, 'stopPrice');
  const stop = order.trailingDelta
    ? `trailing stop of ${percentOf(order.trailingDelta)}${at && ` from ${at}`}`
    : at && `stop at ${at}`;
  const state = order.status === 'PENDING_NEW' ? "waits for the list's first order to fill" : 'not triggered';
  return stop ? `${stop}${order.isOnMark ? ' of the mark price' : ''}, ${state}` : state;
}

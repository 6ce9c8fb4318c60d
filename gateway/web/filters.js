// The figures of a rejection by a filter: the value that was sent, and the tick, step or limit that it broke.
import { isDecimal, trimmed } from './base.js';
import { call } from './net.js';
import { S, filtersOf, instrument } from './state.js';

/** Amounts have at most this many decimal places. */
const PLACES = 8;
const SCALE = 10n ** BigInt(PLACES);

/** The parameters that are prices, and those that are quantities of the base asset. */
export const [PRICES, QUANTITIES] = [/price$/i, /quantity$|^(new|iceberg)Qty$/i];

/** Turns "stopPrice" into "stop price". @param {string} parameter */
const words = (parameter) =>
  parameter
    .replace('Qty', 'Quantity')
    .replace(/[A-Z]|\d+/g, ' $&')
    .toLowerCase();

/** @param {Refusal} refusal */
const filterOf = ({ msg }) => /^Filter failure: (\w+)/.exec(msg)?.[1] ?? '';

/** Requests for filters that are in flight, by symbol. @type {Map<string, Promise<void>>} */
const loading = new Map();

/** Loads a symbol's filters if one of them caused the rejection: they may have changed. @param {Refusal} refusal */
export async function reloadFilters(refusal) {
  const { symbol = '' } = refusal.asked;
  const known = S.instruments.get(symbol);
  if (!known || refusal.isFutures || !filterOf(refusal)) return;
  const load = async () => {
    const response = await call('exchangeInfo', { symbol }).catch(() => null);
    if (response) Object.assign(known, filtersOf(response.result.symbols[0].filters));
    loading.delete(symbol);
  };
  if (!loading.has(symbol)) loading.set(symbol, load());
  await loading.get(symbol);
}

/**
 * For example "price 90.001, tick 0.01". It is empty for other
 * rejections, and if the values pass the symbol's current filter.
 * @param {Refusal} refusal
 */
export function filterFigures(refusal) {
  const type = filterOf(refusal);
  const filter = instrument(refusal.asked.symbol ?? '').filters[type];
  return (filter && !refusal.isFutures && problemOf(type, filter, refusal.asked)) || '';
}

/** @param {string} type @param {any} filter @param {Record<string, string>} asked */
function problemOf(type, filter, asked) {
  /** @param {RegExp} parameters @param {Limits} limits */
  const first = (parameters, limits) =>
    Object.keys(asked)
      .map((it) => parameters.test(it) && violation(words(it), units(asked[it]), limits))
      .find(Boolean);
  switch (type) {
    case 'PRICE_FILTER':
      return first(PRICES, [filter.minPrice, filter.maxPrice, filter.tickSize, 'tick']);
    case 'LOT_SIZE':
    case 'MARKET_LOT_SIZE':
      return first(QUANTITIES, [filter.minQty, filter.maxQty, filter.stepSize, 'step']);
    case 'NOTIONAL':
    case 'MIN_NOTIONAL': {
      const value = units(asked.quoteOrderQty) || (units(asked.price) * units(asked.quantity)) / SCALE;
      return violation('value', value, [filter.minNotional, filter.maxNotional]);
    }
    default:
      return '';
  }
}

/** @typedef {[min: string, max: string | undefined, step?: string, stepName?: string]} Limits */

/** A value or a limit of 0 is not checked. @param {string} name @param {bigint} value @param {Limits} limits */
function violation(name, value, [min, max = '0', step = '0', stepName]) {
  if (!value) return '';
  const subject = `${name} ${decimal(value)}`;
  const grid = units(step) ? `${stepName} ${trimmed(step)}` : '';
  const isOffGrid = grid && value % units(step) > 0n;
  if (value < units(min)) return `${subject}, minimum ${trimmed(min)}${isOffGrid ? `, ${grid}` : ''}`;
  if (units(max) && value > units(max)) return `${subject}, maximum ${trimmed(max)}`;
  return isOffGrid ? `${subject}, ${grid}` : '';
}

/** Parses an amount into units of 10^-8; 0 if it is none. @param {string} [text] */
function units(text = '') {
  if (!isDecimal(text)) return 0n;
  const [integer, fraction = ''] = text.split('.');
  return BigInt(integer + fraction.slice(0, PLACES).padEnd(PLACES, '0'));
}

/** @param {bigint} value in units of 10^-8 */
const decimal = (value) => trimmed(`${value / SCALE}.${String(value % SCALE).padStart(PLACES, '0')}`);

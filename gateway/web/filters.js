// The field of a rejected order, and the tick, step or limit that it broke. Binance's texts name neither.
import { isDecimal, placesOf, trimmed } from './base.js';
import { call, get } from './net.js';
import { S, filtersOf } from './state.js';

/** Amounts have at most this many decimal places. */
const PLACES = 8;
const SCALE = 10n ** BigInt(PLACES);
const TOO_PRECISE = -1111;
/** The codes of a price, a quantity and a trigger price of futures that are 0 or negative, and their parameters. */
const NOT_POSITIVE = new Map([
  [-4001, 'price'],
  [-4003, 'quantity'],
  [-4006, 'triggerPrice'],
]);

/** The parameters that are prices, and those that are quantities of the base asset. */
export const [PRICES, QUANTITIES] = [/price$/i, /quantity$|^(new|iceberg)Qty$/i];

/** Turns "stopPrice" into "stop price". @param {string} parameter */
const words = (parameter) =>
  parameter
    .replace('Qty', 'Quantity')
    .replace(/[A-Z]|\d+/g, ' $&')
    .toLowerCase();

/** The filters that can have caused a rejection. On futures, only the engine's check has the filter's name. @param {Refusal} refusal */
function suspectedFilters({ code, check, msg }) {
  if (code === TOO_PRECISE) return ['PRICE_FILTER', 'LOT_SIZE'];
  const name = /^Filter failure: (\w+)/.exec(msg)?.[1] ?? check ?? '';
  return /^(PRICE_FILTER|(MARKET_)?LOT_SIZE|(MIN_)?NOTIONAL)$/.test(name) ? [name] : [];
}

/** The symbol in the web UI. In its API a contract has the name of a spot symbol. @param {Refusal} refusal */
export function symbolOf({ asked: { symbol = '' }, isFutures }) {
  if (!isFutures || S.instruments.get(symbol)?.contract) return symbol;
  const listed = [...S.instruments.values()].find(({ contract }) => contract?.name === symbol.toUpperCase());
  return listed?.symbol ?? `${symbol} Perp`;
}

/** Requests for filters that are in flight, by symbol. @type {Map<string, Promise<void>>} */
const loading = new Map();

/** An instrument's entry in exchangeInfo. @param {Instrument} instrument */
async function fetchListing({ symbol, contract }) {
  if (!contract) return (await call('exchangeInfo', { symbol })).result.symbols[0];
  const { symbols } = await get('/fapi/v1/exchangeInfo');
  return symbols.find((/** @type {any} */ listed) => listed.symbol === contract.name);
}

/** Loads a symbol's filters if one of them caused the rejection: they may have changed. @param {Refusal} refusal */
export async function reloadFilters(refusal) {
  const symbol = symbolOf(refusal);
  const known = S.instruments.get(symbol);
  if (!known || !suspectedFilters(refusal).length) return;
  const load = async () => {
    const listed = await fetchListing(known).catch(() => null);
    if (listed) Object.assign(known, filtersOf(listed.filters));
    loading.delete(symbol);
  };
  if (!loading.has(symbol)) loading.set(symbol, load());
  await loading.get(symbol);
}

/**
 * Why a request was rejected, and figures such as "price 90.001, tick 0.01". Those are empty unless a filter has
 * rejected it, and also if the values pass the symbol's current filters.
 * @param {Refusal} refusal
 */
export function explainRejection(refusal) {
  const notPositive = NOT_POSITIVE.get(refusal.code);
  if (notPositive && !refusal.check) return { reason: `the ${words(notPositive)} must be above 0`, figures: '' };
  const filters = S.instruments.get(symbolOf(refusal))?.filters ?? {};
  const problems = suspectedFilters(refusal).flatMap((type) => (filters[type] ? problemsOf(type, filters[type], refusal.asked) : []));
  const figures = problems.filter(Boolean).join('; ');
  return { reason: figures && refusal.code === TOO_PRECISE ? 'too many decimal places' : refusal.text, figures };
}

/** @param {string} type @param {any} filter @param {Record<string, string>} asked */
function problemsOf(type, filter, asked) {
  /** @param {RegExp} parameters @param {Limits} limits */
  const each = (parameters, limits) =>
    Object.entries(asked)
      .filter(([name]) => parameters.test(name))
      .map(([name, value]) => violation(words(name), value, limits));
  if (type === 'PRICE_FILTER') return each(PRICES, [filter.minPrice, filter.maxPrice, filter.tickSize, 'tick']);
  if (type.endsWith('LOT_SIZE')) return each(QUANTITIES, [filter.minQty, filter.maxQty, filter.stepSize, 'step']);
  return [valueViolation(asked, filter.minNotional ?? filter.notional, filter.maxNotional)];
}

/** @param {Record<string, string>} asked @param {string} min @param {string} [max] */
function valueViolation(asked, min, max) {
  const value = units(asked.quoteOrderQty) || (units(asked.price) * units(asked.quantity)) / SCALE;
  if (value) return violation('value', decimal(value), [min, max]);
  // Only the exchange knows at which price it has valued a market order.
  return `minimum value ${trimmed(min)}${max && units(max) ? `, maximum ${trimmed(max)}` : ''}`;
}

/** @typedef {[min: string, max: string | undefined, step?: string, stepName?: string]} Limits */

/** A value or a limit of 0 is not checked. @param {string} name @param {string} text @param {Limits} limits */
function violation(name, text, [min, max = '0', step = '0', stepName]) {
  if (!isDecimal(text) || !Number(text)) return '';
  const value = units(text);
  const subject = `${name} ${trimmed(text)}`;
  const grid = units(step) ? `${stepName} ${trimmed(step)}` : '';
  const isOffGrid = grid && (placesOf(text) > PLACES || value % units(step) > 0n);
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

// The names of symbols, options and filters.

/** @typedef {import('./amounts.js').Amount} Amount */
/** @typedef {Partial<Record<keyof typeof FILTER_TYPES, Amount>>} Filters */
/** @typedef {{ borrowFee?: Amount, borrowable?: Amount }} LendingTerms */
/** @typedef {Record<string, Filters & LendingTerms & { price: Amount, pricePrecision?: number }>} Symbols by name */
/** @typedef {{ maker?: Amount, taker?: Amount }} Fees */
/** @typedef {'weightPerMinute' | 'ordersPer10Seconds' | 'ordersPerDay' | 'requestsPer5Minutes'} RateLimit */
/** @typedef {Partial<Record<RateLimit, number>>} RateLimits */

/** The filters that a test can set, with their place in `exchangeInfo`. */
export const FILTER_TYPES = {
  tickSize: 'PRICE_FILTER',
  minPrice: 'PRICE_FILTER',
  maxPrice: 'PRICE_FILTER',
  stepSize: 'LOT_SIZE',
  minQty: 'LOT_SIZE',
  maxQty: 'LOT_SIZE',
  minNotional: 'NOTIONAL',
};

export const LENDING_TERMS = ['borrowFee', 'borrowable'];
export const VOLATILITY_AUCTION_SECONDS = 30;

/**
 * @param {string} what
 * @param {object} given
 * @param {string[]} known
 */
export function checkNames(what, given, known) {
  if (typeof given !== 'object') throw new TypeError(`${what} takes its options as an object: use ${known.join(', ')}`);
  const unknown = Object.keys(given).find((name) => !known.includes(name));
  if (unknown !== undefined) throw new TypeError(`${what} has no option '${unknown}': use ${known.join(', ')}`);
}

/**
 * LTCUSDT for ccxt's LTC/USDT and LTC/USDT:USDT. Other names stay as they are.
 * @param {string} symbol
 */
export function apiSymbol(symbol) {
  return symbol.replace(/^([^/:]+)\/([^/:]+)(:\2)?$/, '$1$2');
}

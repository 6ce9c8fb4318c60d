// Writes a test's own symbols, fees and rate limits as a configuration file.

import { positive, short, text } from './amounts.js';

/** @typedef {import('./amounts.js').Amount} Amount */
/** @typedef {Partial<Record<keyof typeof FILTER_TYPES, Amount>>} Filters */
/** @typedef {Record<string, Filters & { price: Amount, pricePrecision?: number }>} Symbols by pair: `SOL/USDT` */
/** @typedef {{ maker?: Amount, taker?: Amount }} Fees */
/** @typedef {Partial<Record<keyof typeof RATE_LIMITS, number>>} RateLimits */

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

const RATE_LIMITS = {
  weightPerMinute: { kind: 'REQUEST_WEIGHT', interval: 'MINUTE', count: 1 },
  ordersPer10Seconds: { kind: 'ORDERS', interval: 'SECOND', count: 10 },
  ordersPerDay: { kind: 'ORDERS', interval: 'DAY', count: 1 },
  requestsPer5Minutes: { kind: 'RAW_REQUESTS', interval: 'MINUTE', count: 5 },
};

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

/**
 * TOML; empty if nothing is given.
 * @param {Symbols} symbols
 * @param {Fees} fees
 * @param {RateLimits} rateLimits
 */
export function configuration(symbols, fees, rateLimits) {
  const tables = Object.entries(symbols).map(([pair, options]) => instrument(pair, options));
  checkNames('fees', fees, ['maker', 'taker']);
  if (Object.keys(fees).length > 0) {
    tables.push(table('[fees]', { maker: text(fees.maker ?? '0.001'), taker: text(fees.taker ?? '0.001') }));
  }
  checkNames('rateLimits', rateLimits, Object.keys(RATE_LIMITS));
  for (const [name, limit] of Object.entries(rateLimits)) {
    tables.push(table('[[rate_limit]]', { ...RATE_LIMITS[/** @type {keyof RateLimits} */ (name)], limit }));
  }
  return tables.join('\n');
}

/**
 * @param {string} pair
 * @param {Symbols[string]} options
 */
function instrument(pair, options) {
  const [assets = '', margin] = pair.split(':');
  const [base, quote] = assets.split('/');
  if (margin && margin !== quote) {
    throw new TypeError(`symbol '${pair}' is no perpetual contract in its quote asset, such as SOL/USDT:USDT`);
  }
  if (!base || !quote || options.price === undefined) {
    throw new TypeError(`symbol '${pair}' needs both assets and a price, as in { 'SOL/USDT': { price: 150 } }`);
  }
  checkNames(`symbol ${pair}`, options, ['price', ...Object.keys(FILTER_TYPES), ...(margin ? ['pricePrecision'] : [])]);
  const price = positive(`the price of ${pair}`, options.price);
  const magnitude = String(price).length - 9;
  // By default a price has five digits, and one step is worth between 0.1 and 1 of the quote asset.
  const tick = text(options.tickSize ?? powerOfTen(Math.min(magnitude - 4, -2)));
  const step = text(options.stepSize ?? powerOfTen(Math.min(-magnitude - 1, 0)));
  const smallest = text(options.minNotional ?? (quote.includes('USD') ? 5 : '0.0001'));
  const fields = {
    symbol: base + quote + (margin ? '.P' : ''),
    base,
    quote,
    reference_price: short(price),
    price_filter: {
      min_price: text(options.minPrice ?? tick),
      max_price: text(options.maxPrice ?? 10_000_000),
      tick_size: tick,
    },
    lot_size: {
      min_qty: text(options.minQty ?? step),
      max_qty: text(options.maxQty ?? 1_000_000_000),
      step_size: step,
    },
  };
  if (margin) {
    const notional = { min_notional: smallest, apply_to_market: true, avg_price_mins: 0 };
    const precision = options.pricePrecision !== undefined && { price_precision: options.pricePrecision };
    return table('[[contract]]', { ...fields, ...precision, history_seed: 7, funding_rate: 0, min_notional: notional });
  }
  return table('[[instrument]]', {
    ...fields,
    history_seed: 7,
    default_self_trade_prevention_mode: 'EXPIRE_MAKER',
    notional: {
      min_notional: smallest,
      apply_min_to_market: true,
      max_notional: 9_000_000,
      apply_max_to_market: false,
      avg_price_mins: 5,
    },
  });
}

/** @param {number} exponent */
function powerOfTen(exponent) {
  return short(10n ** BigInt(Math.max(exponent + 8, 0)));
}

/**
 * @param {string} header
 * @param {object} fields
 */
function table(header, fields) {
  return [header, ...pairs(fields), ''].join('\n');
}

/**
 * Strings, integers and booleans have the same form in TOML and JSON.
 * @param {object} fields
 * @returns {string[]}
 */
function pairs(fields) {
  return Object.entries(fields).map(([name, value]) =>
    typeof value === 'object' ? `${name} = { ${pairs(value).join(', ')} }` : `${name} = ${JSON.stringify(value)}`,
  );
}

// Writes a test's own symbols, fees and rate limits as a configuration file.

import { positive, short, text } from './amounts.js';

/** @typedef {import('./amounts.js').Amount} Amount */
/** @typedef {Partial<Record<keyof typeof FILTER_TYPES, Amount>>} Filters */
/** @typedef {{ borrowFee?: Amount, borrowable?: Amount }} LendingTerms */
/** @typedef {Record<string, Filters & LendingTerms & { price: Amount, pricePrecision?: number }>} Symbols by name */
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

export const LENDING_TERMS = ['borrowFee', 'borrowable'];
export const VOLATILITY_AUCTION_SECONDS = 30;
const STOCK_CURRENCY = 'USD';
const STOCK_NAME = /^[A-Z0-9.-]{1,14}$/;
// The calendars of the demo's stocks: only a clock that can skip a night keeps the hours of New York.
const AROUND_THE_CLOCK = {
  '23:59:57': 'CLOSING_AUCTION',
  '23:59:59': 'CLOSED',
  '00:00:00': 'OPENING_AUCTION',
  '00:00:02': 'TRADING',
};
const NEW_YORK_HOURS = {
  '09:00': 'OPENING_AUCTION',
  '09:30': 'TRADING',
  '16:00': 'CLOSING_AUCTION',
  '16:10': 'CLOSED',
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
 * ACME for ACME and for ccxt's ACME/USD; undefined for another pair or a contract.
 * @param {string} symbol
 */
export function stockName(symbol) {
  const [name, ...currency] = symbol.split('/');
  return currency.length === 0 || currency.join('/') === STOCK_CURRENCY ? name : undefined;
}

/**
 * TOML; empty if nothing is given. `isGenerated`: the exchange plays generated prices on a clock of its own.
 * @param {Symbols} symbols
 * @param {Fees} fees
 * @param {RateLimits} rateLimits
 * @param {{ hasStocks?: boolean, hasBots?: boolean, isGenerated?: boolean }} [market]
 */
export function configuration(symbols, fees, rateLimits, market = {}) {
  const tables = Object.entries(symbols).map(([symbol, options]) => {
    const name = market.hasStocks ? stockName(symbol) : undefined;
    return name === undefined ? instrument(symbol, options) : stock(name, options, market);
  });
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
 * A stock with the rules of the demo's stocks.
 * @param {string} name
 * @param {Symbols[string]} options
 * @param {{ hasBots?: boolean, isGenerated?: boolean }} market
 */
function stock(name, options, { hasBots = false, isGenerated = false }) {
  if (!STOCK_NAME.test(name) || options.price === undefined) {
    throw new TypeError(
      `stock '${name}' needs a name of up to 14 capital letters, digits, \`.\` and \`-\`, and a price, ` +
        'as in { ACME: { price: 150 } }',
    );
  }
  checkNames(`stock ${name}`, options, ['price', ...Object.keys(FILTER_TYPES), ...LENDING_TERMS]);
  const tick = text(options.tickSize ?? '0.01');
  const step = text(options.stepSize ?? 1);
  return table('[[instrument]]', {
    symbol: name,
    base: name,
    quote: STOCK_CURRENCY,
    reference_price: short(positive(`the price of ${name}`, options.price)),
    history_seed: 7,
    price_filter: {
      min_price: text(options.minPrice ?? tick),
      max_price: text(options.maxPrice ?? 100_000),
      tick_size: tick,
    },
    lot_size: {
      min_qty: text(options.minQty ?? step),
      max_qty: text(options.maxQty ?? 1_000_000),
      step_size: step,
    },
    trading: { volatility_band: '0.1', volatility_minutes: 5, volatility_auction_s: VOLATILITY_AUCTION_SECONDS },
    calendar: calendar(isGenerated),
    ...(options.minNotional !== undefined && { notional: notionalFilter(text(options.minNotional), 0) }),
    ...(options.borrowFee !== undefined && { borrow_fee: text(options.borrowFee) }),
    ...(options.borrowable !== undefined && { borrowable: text(options.borrowable) }),
    ...(hasBots && !isGenerated && { generated: true }),
  });
}

/** @param {boolean} isGenerated */
function calendar(isGenerated) {
  const days = isGenerated ? 'mon-fri' : 'mon-sun';
  const hours = isGenerated ? NEW_YORK_HOURS : AROUND_THE_CLOCK;
  const entries = Object.entries(hours).map(([time, status]) => ({ days, time, status }));
  const place = isGenerated && { time_zone: 'America/New_York', holiday_rules: 'NYSE' };
  return { ...place, trading_days: true, daily_price_limit: '0.3', entries };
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
    throw new TypeError(
      `symbol '${pair}' needs both assets and a price, as in { 'SOL/USDT': { price: 150 } }; ` +
        'for a stock, also pass stocks: true',
    );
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
    notional: notionalFilter(smallest, 9_000_000),
  });
}

/**
 * @param {string} smallest
 * @param {number} largest 0 is no limit
 */
function notionalFilter(smallest, largest) {
  return {
    min_notional: smallest,
    apply_min_to_market: true,
    max_notional: largest,
    apply_max_to_market: false,
    avg_price_mins: 5,
  };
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
 * @param {object} fields
 * @returns {string[]}
 */
function pairs(fields) {
  return Object.entries(fields).map(([name, value]) => `${name} = ${valueText(value)}`);
}

/**
 * @param {any} value
 * @returns {string}
 */
function valueText(value) {
  if (Array.isArray(value)) return `[${value.map(valueText).join(', ')}]`;
  if (typeof value === 'object') return `{ ${pairs(value).join(', ')} }`;
  // Strings, integers and booleans have the same form in TOML and JSON.
  return JSON.stringify(value);
}

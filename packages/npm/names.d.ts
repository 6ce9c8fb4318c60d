export type Amount = import('./amounts.js').Amount;
export type Filters = Partial<Record<keyof typeof FILTER_TYPES, Amount>>;
export type LendingTerms = {
    borrowFee?: Amount;
    borrowable?: Amount;
};
export type Symbols = Record<string, Filters & LendingTerms & {
    price: Amount;
    pricePrecision?: number;
}>;
export type Fees = {
    maker?: Amount;
    taker?: Amount;
};
export type RateLimit = 'weightPerMinute' | 'ordersPer10Seconds' | 'ordersPerDay' | 'requestsPer5Minutes';
export type RateLimits = Partial<Record<RateLimit, number>>;
/** @typedef {import('./amounts.js').Amount} Amount */
/** @typedef {Partial<Record<keyof typeof FILTER_TYPES, Amount>>} Filters */
/** @typedef {{ borrowFee?: Amount, borrowable?: Amount }} LendingTerms */
/** @typedef {Record<string, Filters & LendingTerms & { price: Amount, pricePrecision?: number }>} Symbols by name */
/** @typedef {{ maker?: Amount, taker?: Amount }} Fees */
/** @typedef {'weightPerMinute' | 'ordersPer10Seconds' | 'ordersPerDay' | 'requestsPer5Minutes'} RateLimit */
/** @typedef {Partial<Record<RateLimit, number>>} RateLimits */
/** The filters that a test can set, with their place in `exchangeInfo`. */
export declare const FILTER_TYPES: {
    tickSize: string;
    minPrice: string;
    maxPrice: string;
    stepSize: string;
    minQty: string;
    maxQty: string;
    minNotional: string;
};
export declare const LENDING_TERMS: string[];
export declare const VOLATILITY_AUCTION_SECONDS = 30;
/**
 * @param {string} what
 * @param {object} given
 * @param {string[]} known
 */
export declare function checkNames(what: string, given: object, known: string[]): void;
/**
 * LTCUSDT for ccxt's LTC/USDT and LTC/USDT:USDT. Other names stay as they are.
 * @param {string} symbol
 */
export declare function apiSymbol(symbol: string): string;

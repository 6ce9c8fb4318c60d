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
export type RateLimits = Partial<Record<keyof typeof RATE_LIMITS, number>>;
/** @typedef {import('./amounts.js').Amount} Amount */
/** @typedef {Partial<Record<keyof typeof FILTER_TYPES, Amount>>} Filters */
/** @typedef {{ borrowFee?: Amount, borrowable?: Amount }} LendingTerms */
/** @typedef {Record<string, Filters & LendingTerms & { price: Amount, pricePrecision?: number }>} Symbols by name */
/** @typedef {{ maker?: Amount, taker?: Amount }} Fees */
/** @typedef {Partial<Record<keyof typeof RATE_LIMITS, number>>} RateLimits */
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
declare const RATE_LIMITS: {
    weightPerMinute: {
        kind: string;
        interval: string;
        count: number;
    };
    ordersPer10Seconds: {
        kind: string;
        interval: string;
        count: number;
    };
    ordersPerDay: {
        kind: string;
        interval: string;
        count: number;
    };
    requestsPer5Minutes: {
        kind: string;
        interval: string;
        count: number;
    };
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
/**
 * ACME for ACME and for ccxt's ACME/USD; undefined for another pair or a contract.
 * @param {string} symbol
 */
export declare function stockName(symbol: string): string | undefined;
/**
 * TOML; empty if nothing is given. `isGenerated`: the exchange plays generated prices on a clock of its own.
 * @param {Symbols} symbols
 * @param {Fees} fees
 * @param {RateLimits} rateLimits
 * @param {{ hasStocks?: boolean, hasBots?: boolean, isGenerated?: boolean }} [market]
 */
export declare function configuration(symbols: Symbols, fees: Fees, rateLimits: RateLimits, market?: {
    hasStocks?: boolean;
    hasBots?: boolean;
    isGenerated?: boolean;
}): string;
export {};

export type Amount = string | number | bigint;
/**
 * An exact amount. Write fractions as strings.
 * @typedef {string | number | bigint} Amount
 */
export declare const ONE = 100000000n;
/**
 * The amount as the API takes it, which is without an exponent.
 * @param {Amount} amount
 */
export declare function text(amount: Amount): string;
/** @param {Amount} amount */
export declare function units(amount: Amount): bigint;
/**
 * The units of the argument `name`, which must be above zero.
 * @param {string} name
 * @param {Amount} amount
 */
export declare function positive(name: string, amount: Amount): bigint;
/**
 * Units as text with eight decimals.
 * @param {bigint} value
 * @returns {string}
 */
export declare function decimal(value: bigint): string;
/**
 * Units as text without trailing zeros.
 * @param {bigint} value
 */
export declare function short(value: bigint): string;
/** @param {bigint[]} values */
export declare function sum(values: bigint[]): bigint;

// Exact prices and quantities. Calculations use integers in units of 10^-8.

/**
 * An exact amount. Write fractions as strings.
 * @typedef {string | number | bigint} Amount
 */

export const ONE = 100_000_000n;

/**
 * The amount as the API takes it.
 * @param {Amount} amount
 */
export function text(amount) {
  if (typeof amount === 'number' && !Number.isSafeInteger(amount)) {
    throw new TypeError(`${amount} is not exact: pass it as a string`);
  }
  return String(amount);
}

/** @param {Amount} amount */
export function units(amount) {
  const [, whole, fraction = ''] = /^(\d+)(?:\.(\d{0,8})0*)?$/.exec(text(amount)) ?? [];
  if (whole === undefined) throw new RangeError(`${amount} is not an amount: pass digits, with at most 8 decimals`);
  return BigInt(whole) * ONE + BigInt(fraction.padEnd(8, '0'));
}

/**
 * The units of the argument `name`, which must be above zero.
 * @param {string} name
 * @param {Amount} amount
 */
export function positive(name, amount) {
  const value = text(amount).startsWith('-') ? 0n : units(amount);
  if (value === 0n) throw new RangeError(`${name} is ${amount}: pass a number above zero`);
  return value;
}

/**
 * Units as text with eight decimals.
 * @param {bigint} value
 * @returns {string}
 */
export function decimal(value) {
  if (value < 0n) return `-${decimal(-value)}`;
  return `${value / ONE}.${String(value % ONE).padStart(8, '0')}`;
}

/**
 * Units as text without trailing zeros.
 * @param {bigint} value
 */
export function short(value) {
  return decimal(value).replace(/\.?0*$/, '');
}

/** @param {bigint[]} values */
export function sum(values) {
  return values.reduce((total, it) => total + it, 0n);
}

// Exact prices and quantities. Calculations use integers in units of 10^-8.

/**
 * An exact amount. Write fractions as strings.
 * @typedef {string | number | bigint} Amount
 */

export const ONE = 100_000_000n;
const WITH_EXPONENT = /^(-?)(\d+)(?:\.(\d+))?e([+-]?\d{1,2})$/i;

/**
 * The amount as the API takes it, which is without an exponent.
 * @param {Amount} amount
 */
export function text(amount) {
  if (typeof amount === 'number' && !Number.isSafeInteger(amount)) {
    throw new TypeError(`${amount} is not exact: pass it as a string`);
  }
  const [, sign, whole, fraction = '', exponent] = WITH_EXPONENT.exec(String(amount)) ?? [];
  if (whole === undefined) return String(amount);
  const decimals = fraction.length - Number(exponent);
  const digits = BigInt(whole + fraction);
  if (decimals <= 0) return `${sign}${digits * 10n ** BigInt(-decimals)}`;
  const padded = String(digits).padStart(decimals + 1, '0');
  return `${sign}${padded.slice(0, -decimals)}.${padded.slice(-decimals)}`;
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

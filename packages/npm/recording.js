// Turns a test's recording and its options into arguments of `outcry serve`.

import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

import { text } from './amounts.js';
import { durationMs, timeMs } from './clock.js';
import { stockName } from './venue.js';

/** @typedef {import('./amounts.js').Amount} Amount */

/**
 * All but `market` are the flags of `outcry serve` with the same names.
 * @typedef {object} RecordingOptions
 * @property {string | URL | (string | URL)[]} [market] files or folders to play, or `'generated'`
 * @property {import('./clock.js').Time} [from]
 * @property {import('./clock.js').Time} [to]
 * @property {string | string[]} [symbol]
 * @property {import('./clock.js').Speed} [speed] without it, the clock waits for `exchange.clock`
 * @property {import('./clock.js').Duration} [latency]
 * @property {Amount} [spread]
 * @property {Amount} [slippage]
 * @property {Amount} [depth]
 * @property {number} [seed]
 * @property {boolean} [futures]
 * @property {string} [mark]
 * @property {Amount} [fundingRate]
 * @property {Amount} [volatility]
 * @property {Amount} [trend]
 * @property {string} [hours]
 * @property {boolean} [adjust]
 */

/** @type {(keyof RecordingOptions)[]} */
export const FLAGS = [
  'from',
  'to',
  'symbol',
  'speed',
  'latency',
  'spread',
  'slippage',
  'depth',
  'seed',
  'mark',
  'fundingRate',
  'volatility',
  'trend',
  'hours',
  'adjust',
];

/** @param {RecordingOptions} options */
export function recordingArguments(options) {
  const given = FLAGS.filter((name) => options[name] !== undefined);
  if (options.market === undefined) {
    if (options.futures) given.push('futures');
    if (given.length === 0) return [];
    throw new TypeError(`${given.join(', ')} can only be used with a recording: pass its path as \`market\``);
  }
  const files = () => [options.market ?? []].flat().map((it) => (it instanceof URL ? fileURLToPath(it) : resolve(it)));
  const paths = options.market === 'generated' ? ['generated'] : files();
  if (paths.length === 0) throw new TypeError('`market` is empty: pass the path of a recording');
  const flags = given.flatMap((name) => {
    if (name === 'adjust') return options.adjust ? ['--adjust'] : [];
    const flag = name === 'fundingRate' ? 'funding-rate' : name;
    return [options[name]].flat().map((it) => `--${flag}=${valueOf(name, it)}`);
  });
  if (options.futures) flags.push('--futures');
  return ['--market', ...paths, '--own-clock', ...(given.includes('speed') ? [] : ['--lockstep']), ...flags];
}

/**
 * The option `symbol` for a market of stocks. Generated prices play the test's `own` stocks too.
 * @param {RecordingOptions} options
 * @param {import('./venue.js').Symbols} own
 */
export function playedStocks({ market, symbol }, own) {
  const ownStocks = Object.keys(own).flatMap((name) => stockName(name) ?? []);
  if (market !== 'generated') {
    if (ownStocks.length === 0) return symbol;
    throw new TypeError(
      `a recording lists its own stocks: leave ${ownStocks[0]} out of \`symbols\`, and use setFilters() ` +
        'or `config` to change one',
    );
  }
  const named = [symbol ?? []].flat().map((name) => stockName(name) ?? name);
  return [...named, ...ownStocks];
}

/**
 * @param {string} name
 * @param {any} value
 */
function valueOf(name, value) {
  if (value instanceof Date) return timeMs(value);
  if (name === 'latency' && typeof value === 'number') return `${durationMs(value)}ms`;
  if (name === 'mark') return resolve(value);
  return name === 'speed' || name === 'hours' ? value : text(value);
}

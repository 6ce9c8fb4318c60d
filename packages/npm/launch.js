// Asks the program for the arguments and the configuration of a test's exchange.

import { execFile } from 'node:child_process';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { text } from './amounts.js';
import { durationMs, timeMs } from './clock.js';

/**
 * @typedef {{ program: string, arguments: string[], configuration: string, steersVenues: boolean,
 *   isCluster: boolean }} Launch
 */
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
 * @property {string} [timezone]
 * @property {'first' | 'last'} [datedBy]
 * @property {boolean} [adjust]
 */

/** @type {(keyof RecordingOptions)[]} */
export const FLAGS = [
  'from',
  'to',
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
  'timezone',
  'datedBy',
];

/**
 * @param {string} program
 * @param {import('./server.js').ServerOptions} options
 * @returns {Promise<Launch>}
 */
export async function launchOf(program, options) {
  const given = JSON.stringify(inputOf(options));
  const running = promisify(execFile)(program, ['fixture-options']);
  // If the program does not read, its own error says more than that of the pipe.
  running.child.stdin?.on('error', () => {}).end(given);
  const output = JSON.parse((await running).stdout);
  if (output.error) throw new TypeError(output.error);
  return { program, ...output };
}

/**
 * The input of `outcry fixture-options`.
 * @param {import('./server.js').ServerOptions} options
 */
function inputOf(options) {
  const { symbols = {}, fees = {}, rateLimits, config, settings = [], feed = [], market, symbol = [] } = options;
  const flagOf = (/** @type {string} */ name) => name.replace(/[A-Z]/, (capital) => `-${capital.toLowerCase()}`);
  const given = FLAGS.filter((name) => options[name] !== undefined);
  return {
    language: 'node',
    bots: Boolean(options.bots),
    cluster: options.cluster ? { tls: Boolean(options.tls), itch: Boolean(options.itch) } : undefined,
    stocks: Boolean(options.stocks),
    shortSales: Boolean(options.shortSales),
    symbols: Object.entries(symbols).map(([name, terms]) => [name, texts(`symbol ${name}`, terms)]),
    fees: texts('fees', fees),
    rateLimits: rateLimits ? texts('rateLimits', rateLimits === true ? {} : rateLimits) : undefined,
    config: config && resolve(config),
    settings: [settings].flat(),
    feed: [feed].flat().map(String),
    market: market === undefined ? undefined : recordings(market),
    symbol: [symbol].flat(),
    futures: Boolean(options.futures),
    adjust: options.adjust,
    playback: Object.fromEntries(given.map((name) => [flagOf(name), String(valueOf(name, options[name]))])),
  };
}

/**
 * @param {string} what
 * @param {object} amounts
 */
function texts(what, amounts) {
  if (typeof amounts !== 'object') throw new TypeError(`${what} takes its options as an object`);
  const given = Object.entries(amounts).filter(([, amount]) => amount !== undefined);
  return Object.fromEntries(given.map(([name, amount]) => [name, text(amount)]));
}

/** @param {string | URL | (string | URL)[]} market */
function recordings(market) {
  if (market === 'generated') return [market];
  return [market].flat().map((path) => (path instanceof URL ? fileURLToPath(path) : resolve(path)));
}

/**
 * @param {string} name
 * @param {any} value
 */
function valueOf(name, value) {
  if (value instanceof Date) return timeMs(value);
  if (name === 'latency' && typeof value === 'number') return `${durationMs(value)}ms`;
  if (name === 'mark') return resolve(value);
  return ['speed', 'hours', 'timezone', 'datedBy'].includes(name) ? value : text(value);
}

// What a test must do to make a silent stream send.

import { USER } from './subscriptions.js';

/** @typedef {import('./server.js').Instrument} Instrument */
/** @typedef {import('./subscriptions.js').Subscription} Subscription */

const INTERVAL = '(1s|[135]m|15m|30m|[12468]h|12h|[13]d|1w|1M)';
const TICKER = '(miniTicker|ticker(_1h|_4h|_1d)?)';
const IMBALANCE = 'obi[\\w.]*(@levels\\d+)?(@trades)?(@(10)?0ms)?|consolidated';
/** The names of the streams on each path, without their symbol. */
const STREAMS = {
  '':
    `@(trade|aggTrade|bookTicker|avgPrice|referencePrice|auction|orders|mirror|${TICKER}|${IMBALANCE}` +
    `|depth(5|10|20)?(@1000?ms)?|kline_${INTERVAL}(@\\+08:00)?)` +
    `|!(bookTicker|state|latency|${TICKER}@arr(@[13]000ms)?)`,
  '/public': `@(trade|bookTicker|depth(5|10|20)?(@(0|100|250|500)ms)?|${IMBALANCE})|!bookTicker`,
  '/market':
    `@(aggTrade|markPrice(@[13]s)?|ticker|miniTicker|forceOrder|(kline|continuousKline)_${INTERVAL})` +
    '|!(contractInfo|markPrice@arr(@[13]s)?|(ticker|miniTicker|forceOrder)@arr)',
  '/sbe': '@(trade|bestBidAsk|depth|depth20)',
};
const FUTURES_BASES = ['/public', '/market', '/private'];

/**
 * @param {Subscription} subscription
 * @param {Instrument[]} instruments
 * @param {string[]} recorded the symbols that a recording plays
 */
export function advice(subscription, instruments, recorded) {
  if (subscription.withheldBy) return `the rule ${subscription.withheldBy} has withheld its events`;
  if (subscription.name === 'expired') return 'its listen key is not valid: the bot must get a new one';
  if (subscription.name === USER) {
    if (['/public', '/market'].includes(subscription.base)) return 'user data is sent only on /private';
    return "it sends when the account's orders or balances change, as by fill() or deposit()";
  }
  const { symbol, topic } = split(subscription.name);
  const bases = Object.entries(STREAMS).flatMap(([base, names]) => (RegExp(`^(${names})$`).test(topic) ? [base] : []));
  if (bases.length === 0) {
    return 'the exchange sends no stream of this name: `outcry docs reference/binance` lists them';
  }
  const base = servingBase(subscription, bases);
  if (base === undefined) return `it is sent only on ${bases.map((other) => `${other}/ws`).join(' or ')}`;
  if (symbol !== symbol.toLowerCase()) return 'write its symbol in lower case';
  const isFutures = FUTURES_BASES.includes(base);
  const stored = storedName(symbol, isFutures, instruments);
  if (stored === undefined) {
    return `the exchange has no ${isFutures ? 'contract' : 'spot symbol'} ${symbol.toUpperCase()}`.trim();
  }
  return cause(topic.slice(1).split('@')[0] ?? '', stored, symbol ? recorded.includes(stored) : recorded.length > 0);
}

/**
 * The symbol, which is empty for a stream of all symbols, and the rest.
 * @param {string} name
 */
function split(name) {
  if (name.startsWith('!')) return { symbol: '', topic: name };
  const [symbol = ''] = name.split('@');
  const topic = name.slice(symbol.length);
  if (!topic.startsWith('@continuousKline')) return { symbol, topic };
  return { symbol: symbol.replace(/_perpetual$/, ''), topic: symbol.endsWith('_perpetual') ? topic : '' };
}

/**
 * @param {Subscription} subscription
 * @param {string[]} bases
 */
function servingBase(subscription, bases) {
  if (bases.includes(subscription.base)) return subscription.base;
  // Over HTTP, each path also has the streams of futures.
  return bases.find((base) => FUTURES_BASES.includes(base) && subscription.isOverHttp);
}

/**
 * For a stream of all symbols, any symbol of its market will do.
 * @param {string} symbol
 * @param {boolean} isFutures
 * @param {Instrument[]} instruments
 */
function storedName(symbol, isFutures, instruments) {
  const ofMarket = instruments.filter((instrument) => Boolean(instrument.contract) === isFutures);
  const streamSymbol = (/** @type {Instrument} */ known) => (known.contract?.apiSymbol ?? known.symbol).toLowerCase();
  return ofMarket.find((instrument) => ['', streamSymbol(instrument)].includes(symbol))?.symbol;
}

/**
 * @param {string} kind
 * @param {string} symbol
 * @param {boolean} isRecorded
 */
function cause(kind, symbol, isRecorded) {
  if (['state', 'latency'].includes(kind) || (kind === 'markPrice' && !isRecorded)) {
    return 'it sends by itself within 3 seconds: wait longer';
  }
  if (kind === 'contractInfo') return `it sends when a contract changes, as by halt('${symbol}')`;
  if (kind === 'forceOrder') {
    const step = isRecorded ? 'exchange.clock.run()' : `mark('${symbol}', PRICE)`;
    return `it sends when ${step} reaches the liquidation price of a position`;
  }
  if (kind === 'mirror') return 'it sends only for a symbol that the option `market` plays';
  if (kind === 'auction' && isRecorded) return 'it sends when exchange.clock.run() reaches an auction of a stock';
  if (kind === 'auction') {
    return (
      `it sends in an auction: begin one with server.admin('PUT', 'instruments/${symbol}/status', ` +
      `{ status: 'OPENING_AUCTION' }), and end it with resume('${symbol}')`
    );
  }
  if (kind === 'referencePrice' && isRecorded) {
    return "it sends when the symbol's reference price changes, and a recording sets none";
  }
  if (isRecorded) return 'it sends when the recording moves: call exchange.clock.run() after the bot has subscribed';
  return `it sends when the market moves: call setPrice('${symbol}', PRICE) after the bot has subscribed`;
}

// The state that the views share. It imports no view, so every script can import it.
import { on, placesOf } from './base.js';

/** The session, and what the user has selected. */
export const S = {
  /** After a reload its book can load before the list of symbols does. A contract must wait. */
  symbol: sessionStorage.getItem('contract') ? '' : (sessionStorage.getItem('symbol') ?? ''),
  /** The chart's candle interval. */
  interval: sessionStorage.getItem('interval') ?? '1m',
  /** @type {Map<string, Instrument>} */
  instruments: new Map(),
  /** The operator's token. Without one the web UI is read-only. */
  token: /** @type {string | null} */ (null),
  /** Why the last login failed. @type {LoginFailure | null} */
  loginFailure: null,
  account: sessionStorage.getItem('account') ?? 'demo-a',
  /** The names of all accounts, for the operator. */
  accounts: /** @type {string[]} */ ([]),
  isOperator: false,
  isLive: false,
  isFrozen: false,
  /** Market data is polled instead of streamed (polling.js). */
  isPolling: false,
  lostAt: 0,
  respondedAt: 0,
  /** @type {number[]} milliseconds */
  roundTrips: [],
  /** @type {State | null} */
  state: null,
  /** The time from which orders have latency traces; 0 if they have none. */
  measuredSince: 0,
  /** How far the exchange's clock is ahead of ours. */
  ahead: 0,
  /** The origin of the node that receives our requests. */
  base: location.origin,
  /** Takes over the requests about contracts, once futures.js is loaded. @type {Futures | null} */
  futures: null,
};

/** The exchange's time. */
export const now = () => Date.now() + S.ahead;

/** Market data. */
export const M = {
  /** @type {Book | null} */
  book: null,
  /** @type {Trade[]} the newest first */
  trades: [],
  /** @type {Trade[]} `trades` as of `last` */
  shownTrades: [],
  last: '',
  /** @type {Map<string, Ticker>} */
  tickers: new Map(),
  /** @type {Map<string, MarketRow>} */
  rows: new Map(),
};

/** @returns {Instrument} */
export const instrument = (symbol = S.symbol) =>
  S.instruments.get(symbol) ?? { symbol, base: symbol, quote: '', ...filtersOf([]), status: 'TRADING' };

/** The symbols that the admin API calls stocks. A recorded one may be named like a pair. @type {Set<string>} */
export const knownStocks = new Set();

export const isStock = (symbol = S.symbol) => S.instruments.get(symbol)?.base === symbol || knownStocks.has(symbol);

/** The market as people write it: "BTC/USDT", "BTC/USDT Perp", or the symbol of a stock. */
export function marketOf(symbol = S.symbol) {
  const { base, quote, contract } = instrument(symbol);
  if (!quote || isStock(symbol)) return symbol;
  return `${base}/${quote}${contract ? ' Perp' : ''}`;
}

/** On a contract, TAKE_PROFIT is a limit order. On spot it is a market order. @param {string} type of futures */
export const spotType = (type) => (type === 'TAKE_PROFIT' ? 'TAKE_PROFIT_LIMIT' : type);

/** The fields of an instrument that follow from its filters. @param {any[]} list as in exchangeInfo */
export function filtersOf(list) {
  const filters = Object.fromEntries(list.map((it) => [it.filterType, it]));
  return {
    filters,
    price: placesOf(filters.PRICE_FILTER?.tickSize ?? '0.01'),
    quantity: placesOf(filters.LOT_SIZE?.stepSize ?? '0.00001'),
  };
}

/** @param {any} listed a symbol of exchangeInfo @returns {Instrument} */
export function instrumentOf({ symbol, baseAsset, quoteAsset, filters, status, orderTypes }) {
  return { symbol, base: baseAsset, quote: quoteAsset, ...filtersOf(filters), status, orderTypes };
}

/** Resolves when `S.instruments` is filled. */
export const symbolsLoaded = new Promise((resolve) => on('symbol', resolve));

/**
 * The contracts or spot symbols whose tickers are polled, the selected one first. A request for all tickers has a
 * high weight, which would use up the rate limit of the bots on the same address.
 * @param {boolean} isContract
 */
export const polledSymbols = (isContract) =>
  [...new Set([S.symbol, ...S.instruments.keys()])]
    .filter((it) => S.instruments.has(it) && Boolean(instrument(it).contract) === isContract)
    .slice(0, isContract ? 4 : 20);

/** The change over 24 hours, in percent. @param {Ticker} ticker */
export const changeOf = ({ last, open }) => (Number(open) ? (Number(last) / Number(open) - 1) * 100 : 0);

/** The name of a stock; empty if it has none. */
export const nameOf = (symbol = S.symbol) => M.rows.get(symbol)?.name ?? '';

/** Whether each word of a search occurs in what a user may type for a symbol. @param {string} symbol @param {string} search */
export function matches(symbol, search) {
  const { base, quote, contract } = instrument(symbol);
  const kind = contract ? 'perpetual futures contract' : 'spot';
  const names = `${symbol} ${nameOf(symbol)} ${base}/${quote} ${kind}`.toLowerCase();
  const words = search.toLowerCase().split(/\s+/);
  return words.every((word) => names.includes(word));
}

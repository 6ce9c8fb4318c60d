// The exchange as a whole: its admin API, its accounts, and a new market for each test.
//
// In this package, members that begin with an underscore are for its other modules, not for tests.

import { setTimeout as sleep } from 'node:timers/promises';

import { Account, FUNDS } from './account.js';
import { Cluster, NO_CLUSTER } from './cluster.js';
import { ignore, send, sendWithoutTimeout } from './connection.js';
import { Exchange } from './exchange.js';
import { Extras } from './extras.js';
import { binary } from './index.js';
import { Lane } from './lane.js';
import { FLAGS, launchOf } from './launch.js';
import { checkNames } from './names.js';
import { Process } from './process.js';

/** @typedef {import('./account.js').Funds} Funds */
/** @typedef {{ apiSymbol: string, wallet: string }} Contract */
/** @typedef {{ symbol: string, isStock?: boolean, tradingDay?: object, contract?: Contract }} Instrument */
/** @typedef {{ symbol: string, baseAsset: string, quoteAsset: string }} Stock */

/**
 * @typedef {object} ExchangeOptions
 * @property {boolean} [bots] run the demo's bots
 * @property {boolean} [stocks] list stocks in place of crypto pairs
 * @property {boolean} [shortSales] accounts may sell stocks short, and start with cash alone
 * @property {string[]} [settings] values for `outcry serve --set`
 * @property {string} [program] the path of the binary
 * @property {import('./names.js').Symbols} [symbols] as in `{ 'SOL/USDT': { price: 150 } }`, or with
 *   `stocks` as in `{ ACME: { price: 150 } }`
 * @property {import('./names.js').Fees} [fees] as in `{ maker: 0, taker: '0.002' }`
 * @property {boolean | import('./names.js').RateLimits} [rateLimits] true for Binance's, or own limits
 * @property {string} [config] the path of a configuration file
 * @property {boolean} [shared] keep one market for all tests
 * @property {Funds} [funds] the default balances of accounts
 * @property {string | string[]} [feed] as `outcry serve --feed`; generated venues stand still until they are moved
 * @property {boolean} [tls] also serve `https` and `wss`
 * @property {boolean} [itch] send the ITCH feed
 * @property {boolean} [cluster] run three nodes behind a load balancer
 */
/** @typedef {ExchangeOptions & import('./launch.js').RecordingOptions} ServerOptions */

const OPTIONS = ['bots', 'settings', 'program', 'symbols', 'fees', 'rateLimits', 'config', 'shared', 'funds'];
const FEATURE_OPTIONS = ['tls', 'itch', 'feed', 'cluster'];
const STOCK_OPTIONS = ['stocks', 'shortSales'];
const RECORDING_OPTIONS = ['market', 'symbol', 'futures', 'adjust', ...FLAGS];
const COUNTERPARTY_BALANCE = 10_000_000_000;
const STOCK_CASH = 1_000_000;
const STOCK_SHARES = { STK001: 1000, STK002: 1000, STK003: 1000 };
/** In a recorded market, an account has this much of each quote asset by default, and nothing else. */
const RECORDING_FUNDS = 10_000;

/** A client for an exchange that is already running. It needs the admin API token. */
export class Running {
  #hasLanes;
  #hasShortSales;
  #lastNumber = 0;
  /** @type {Promise<Set<string>> | undefined} */
  #taken;
  /** @type {Promise<Account> | undefined} */
  #others;
  /** @type {Promise<Account> | undefined} */
  #partner;
  /** @type {Instrument[] | undefined} */
  #instruments;
  /** @type {Map<string, Stock> | undefined} */
  #stocks;
  /** @type {Set<Exchange>} */
  _exchanges = new Set();
  _marketNumber = 0;
  /** @type {Funds | undefined} */
  _funds;
  _extras = new Extras();
  /** @type {Cluster | undefined} */
  _cluster;
  #token;

  /**
   * `lanes`: give each test a port of its own. That port is on the exchange's loopback interface, so leave this off
   * for a container or another machine. `shortSales`: accounts may sell stocks short, and start with cash alone.
   * @param {string} http
   * @param {string} token
   * @param {{ lanes?: boolean, shortSales?: boolean }} [options]
   */
  constructor(http, token, options = {}) {
    checkNames('Running', options, ['lanes', 'shortSales']);
    const { lanes = false, shortSales = false } = options;
    this.http = http;
    this.ws = http.replace('http', 'ws');
    this.#token = token;
    this.#hasLanes = lanes;
    this.#hasShortSales = shortSales;
  }

  /** `http` with TLS. It needs a `Server` with `tls: true`. */
  get https() {
    return this._extras.secure(this.http);
  }

  /** `ws` with TLS. */
  get wss() {
    return this._extras.secure(this.ws);
  }

  /** The certificate that a TLS client must trust. It stays the same until the server stops. */
  get caFile() {
    if (!this._extras.caFile) throw new Error('there is no local CA: pass tls: true to `Server.start` or `testWith`');
    return this._extras.caFile;
  }

  /** The addresses of the current market's ITCH feed, named as in `demo.env`: `ITCH_GROUP` and so on. */
  get itch() {
    if (Object.keys(this._extras.itch).length > 0) return { ...this._extras.itch };
    throw new Error('the ITCH feed is off: pass itch: true to `Server.start` or `testWith`');
  }

  /**
   * Sends one request and returns the parsed JSON response.
   * @param {string} method
   * @param {string} path
   * @param {Record<string, string>} headers
   * @param {string} [body]
   * @returns {Promise<any>}
   */
  call(method, path, headers, body) {
    return send(method, this.http + path, headers, body);
  }

  /**
   * Sends an admin API request: `admin('GET', 'state')`.
   * @param {string} method
   * @param {string} path
   * @param {object} [body]
   * @returns {Promise<any>}
   */
  admin(method, path, body) {
    if (method !== 'GET') this._noteChange();
    return this._admin(method, path, body);
  }

  /** @type {Running['admin']} */
  _admin(method, path, body) {
    const headers = { authorization: `Bearer ${this.#token}` };
    const [route, json] = [`/admin/v1/${path}`, body && JSON.stringify(body)];
    // The response to a move of the clock comes when the move has ended, which can take any time.
    if (method === 'POST' && path === 'clock') return sendWithoutTimeout(method, this.http + route, headers, json);
    return this.call(method, route, headers, json);
  }

  /**
   * A request about a lane. In a test's cluster, no single node can respond to it.
   * @type {Running['admin']}
   */
  _laneAdmin(method, path, body) {
    return this._admin(method, path, body);
  }

  /** Kills, freezes and restarts nodes. It needs a `Server` with `cluster: true`. */
  get cluster() {
    if (!this._cluster) throw new Error(NO_CLUSTER);
    return this._cluster;
  }

  /** The last test of a market leaves all nodes running, for its own cleanup and for the next test. */
  async _restoreNodes() {
    if (this._exchanges.size === 1) await this._cluster?._restore();
  }

  _token() {
    return this.#token;
  }

  /**
   * Empty unless the exchange plays a recording.
   * @returns {Promise<string[]>}
   */
  async _recordedSymbols() {
    if (!(await this._admin('GET', 'clock').catch(ignore({ status: 404 })))) return [];
    return (await this.call('GET', '/feed/v1/mirror', {})).map((/** @type {any} */ it) => it.symbol);
  }

  /**
   * Creates an account with an API key.
   * @param {Funds} [funds]
   * @param {{ shortSales?: boolean }} [options] it replaces the option of that name
   */
  async account(funds = this._funds, options = {}) {
    checkNames('account()', options, ['shortSales']);
    const { shortSales = this.#hasShortSales } = options;
    this._noteChange();
    if (shortSales) await this.#checkCanSellShort();
    funds ??= await this.#defaultFunds(shortSales);
    return Account.open(this, await this.#name('test'), funds, false, shortSales);
  }

  async #checkCanSellShort() {
    const lendable = await this.#lendableSymbols();
    // A recording's stocks are lent only if the exchange was started with short sales.
    const recorded = await this._recordedSymbols();
    if (recorded.length > 0 ? recorded.some((symbol) => lendable.has(symbol)) : lendable.size > 0) return;
    throw new RangeError(
      'this market has no stock that can be sold short: start it with stocks: true and shortSales: true',
    );
  }

  /**
   * @param {boolean} maySellShort
   * @returns {Promise<Funds>}
   */
  async #defaultFunds(maySellShort) {
    const stocks = await this._stocks();
    if (!maySellShort && !(await this._isStockExchange())) {
      const hasRecordedStock = (await this._recordedSymbols()).some((symbol) => stocks.has(symbol));
      return hasRecordedStock ? this._recordingFunds() : FUNDS;
    }
    const cash = [...stocks.values()].map((stock) => [stock.quoteAsset, STOCK_CASH]);
    const shares = Object.entries(STOCK_SHARES).filter(([stock]) => stocks.has(stock));
    return Object.fromEntries(maySellShort ? cash : [...shares, ...cash]);
  }

  /**
   * Holdings of the base asset would add their own profit to the bot's.
   * @returns {Promise<Funds>}
   */
  async _recordingFunds() {
    const recorded = await this._recordedSymbols();
    /** @type {{ symbols: { symbol: string, quoteAsset: string }[] }} */
    const { symbols } = await this.call('GET', '/api/v3/exchangeInfo', {});
    const quotes = symbols.filter((known) => recorded.includes(known.symbol)).map((known) => known.quoteAsset);
    const contracts = [...(await this._contracts())].filter(([symbol]) => recorded.includes(symbol));
    const wallets = contracts.map(([, contract]) => contract.wallet);
    return Object.fromEntries([...quotes, ...wallets].map((asset) => [asset, RECORDING_FUNDS]));
  }

  async _isStockExchange() {
    const { size } = await this.#lendableSymbols();
    return size > 0 && size === (await this._instruments()).length;
  }

  /**
   * Creates an account, and returns the `Exchange` that a test uses it through.
   * @param {Funds} [funds]
   * @param {{ shortSales?: boolean }} [options] as for `account`
   */
  async exchange(funds = this._funds, options = {}) {
    const release = await this._acquire();
    try {
      const others = await (this.#others ??= this.#openCounterparty());
      const own = await this.account(funds, options);
      const lane = this.#hasLanes ? await Lane.open(this, own.name) : undefined;
      const exchange = new Exchange(own, others, lane, await this._recordedSymbols());
      this._exchanges.add(exchange);
      exchange._onClosed = () => {
        this._exchanges.delete(exchange);
        release();
      };
      return exchange;
    } catch (error) {
      release();
      throw error;
    }
  }

  /**
   * An order's history, and why it was not filled.
   * @param {number | bigint} orderId
   * @returns {Promise<string>}
   */
  async explain(orderId) {
    /** @type {{ orders: { symbol: string, words: string, steps: { text: string }[], whyNotFilled: string[] }[] }} */
    const { orders } = await this._admin('GET', `orders/${encodeURIComponent(String(orderId))}/life`);
    const lines = orders.flatMap((order) => [
      `order #${orderId}, ${order.symbol}: ${order.words}`,
      ...order.steps.map((step) => `  ${step.text}`),
      ...order.whyNotFilled.map((reason) => `  - ${reason}`),
    ]);
    return lines.join('\n');
  }

  /**
   * @param {{ crash?: boolean, downtime?: number }} [_options]
   * @returns {Promise<void>}
   */
  async restart(_options) {
    throw new Error('this exchange was started elsewhere: only a `Server` can be restarted');
  }

  /**
   * Keeps the data folder after the test and returns it; undefined for an exchange that was started elsewhere.
   * @returns {string | undefined}
   */
  keepData() {
    return undefined;
  }

  /** The futures contracts, by their stored names. */
  async _contracts() {
    const instruments = await this._instruments();
    return new Map(instruments.flatMap(({ symbol, contract }) => (contract ? [[symbol, contract]] : [])));
  }

  /**
   * The instruments as they were at the first call, so their statuses and prices may be old.
   * @returns {Promise<Instrument[]>}
   */
  async _instruments() {
    return (this.#instruments ??= await this._admin('GET', 'instruments'));
  }

  /**
   * The stocks, by their symbols.
   * @returns {Promise<Map<string, Stock>>}
   */
  async _stocks() {
    if (this.#stocks) return this.#stocks;
    const names = await this.#lendableSymbols();
    // Without short sales, a recorded stock is a pair with trading days. A contract may have a pair's symbol.
    const ofContracts = [...(await this._contracts()).values()].map((contract) => contract.apiSymbol);
    for (const known of await this._instruments()) {
      if (known.tradingDay && !ofContracts.includes(known.symbol)) names.add(known.symbol);
    }
    if (names.size === 0) return new Map();
    // Request weight is counted per connection, and no test should have to share it.
    /** @type {{ symbols: Stock[] }} */
    const { symbols } = await this.call('GET', '/api/v3/exchangeInfo', { connection: 'close' });
    const stocks = symbols.filter((known) => names.has(known.symbol));
    return (this.#stocks = new Map(stocks.map((stock) => [stock.symbol, stock])));
  }

  async #lendableSymbols() {
    return new Set((await this._instruments()).filter((known) => known.isStock).map((known) => known.symbol));
  }

  _secondCounterparty() {
    return (this.#partner ??= this.#name('others').then((name) => Account.open(this, name, {}, true)));
  }

  async #openCounterparty() {
    const name = (await this.#takenNames()).has('others') ? await this.#name('others') : 'others';
    const others = await Account.open(this, name, {}, true);
    /** @type {{ symbols: { baseAsset: string, quoteAsset: string }[] }} */
    const { symbols } = await others._public('exchangeInfo', {});
    for (const asset of new Set(symbols.flatMap((it) => [it.baseAsset, it.quoteAsset]))) {
      await others.deposit(asset, COUNTERPARTY_BALANCE);
    }
    return others;
  }

  #takenNames() {
    const names = (/** @type {{ name: string }[]} */ accounts) => new Set(accounts.map((it) => it.name));
    return (this.#taken ??= this._admin('GET', 'accounts').then(names));
  }

  /** @param {string} prefix */
  async #name(prefix) {
    const taken = await this.#takenNames();
    do this.#lastNumber += 1;
    while (taken.has(`${prefix}-${this.#lastNumber}`));
    return `${prefix}-${this.#lastNumber}`;
  }

  _program() {
    return binary();
  }

  /** @param {string} token of the process that replaces the previous one */
  _openMarket(token) {
    this._marketNumber += 1;
    this.#instruments = this.#stocks = this.#partner = undefined;
    this.#token = token;
    this.#lastNumber = 0;
    this.#taken = this.#others = undefined;
  }

  /**
   * Registers a user of the current market, such as a test. The result unregisters it.
   * @returns {Promise<() => void>}
   */
  async _acquire() {
    return () => {};
  }

  /** Called before a user changes the exchange. */
  _noteChange() {}
}

/**
 * A private exchange process on a free local port. Stopping it deletes its files.
 *
 * An `exchange()` that is opened after all earlier ones were closed gets a new market at the same address. The market
 * is kept instead if `shared` is true, or once `account()` or `admin()` has changed it while no test was running,
 * because later tests may rely on that setup.
 */
export class Server extends Running {
  #process;
  #isRecorded = false;
  #hasStocks = false;
  #isUsed = false;
  #users = 0;
  /** @type {Promise<void> | undefined} */
  #replacing;
  _isShared = false;

  /**
   * Use `Server.start`.
   * @param {string} http
   * @param {string} token
   * @param {Process} process
   * @param {boolean} [shortSales]
   */
  constructor(http, token, process, shortSales) {
    super(http, token, { lanes: true, shortSales });
    this.#process = process;
    this._extras = process.extras;
    if (!process.launch.isCluster) return;
    this._cluster = new Cluster(
      (method, path, body) => this.#process.send(method, path, body),
      async (event) => {
        for (const exchange of this._exchanges) await exchange._beforeFailover(event);
      },
    );
  }

  /**
   * @override
   * @type {Running['admin']}
   */
  _laneAdmin(method, path, body) {
    return this._cluster ? this.#process.send(method, path, body) : this._admin(method, path, body);
  }

  /**
   * @param {ServerOptions} [options]
   * @returns {Promise<Server>}
   */
  static async start(options = {}) {
    checkNames('Server.start()', options, [...OPTIONS, ...STOCK_OPTIONS, ...FEATURE_OPTIONS, ...RECORDING_OPTIONS]);
    const process = new Process(await launchOf(options.program ?? binary(), options), new Extras(options));
    try {
      const { http, token } = await process.start(0);
      const server = new Server(http, token, process, options.shortSales);
      server._isShared = options.shared ?? false;
      server.#isRecorded = options.market !== undefined;
      server.#hasStocks = options.stocks ?? false;
      server._funds = options.funds ?? (server.#isRecorded ? await server._recordingFunds() : undefined);
      await server.#waitForVenues();
      return server;
    } catch (error) {
      await process.remove();
      process.extras.remove();
      throw error;
    }
  }

  /** @override */
  async _isStockExchange() {
    return this.#hasStocks;
  }

  /** The data folder of the current market. */
  get data() {
    return this.#process.data;
  }

  /** The server's output so far. */
  log() {
    return this.#process.log();
  }

  /**
   * @override
   * @param {number | bigint} orderId
   */
  explain(orderId) {
    return this.#process.explain(String(orderId));
  }

  /** @override */
  _program() {
    return this.#process.launch.program;
  }

  /** @override */
  keepData() {
    this.#process.isKept = true;
    return this.data;
  }

  /**
   * Stops the process, or kills it if `crash` is true, and starts it again after `downtime` milliseconds.
   * Addresses, keys, orders and balances stay. Connections are closed, and fault rules and checkpoints end.
   * @override
   * @param {{ crash?: boolean, downtime?: number }} [options]
   */
  async restart(options = {}) {
    checkNames('restart()', options, ['crash', 'downtime']);
    const { crash = false, downtime = 0 } = options;
    if (this.#isRecorded) {
      throw new Error("a recorded market cannot be restarted: inject fault('*', { cut: 'reset' }) instead");
    }
    if (this._cluster) throw new Error('a cluster restarts one node at a time: call cluster.restart(node)');
    for (const exchange of this._exchanges) await exchange._beforeRestart();
    await this.#process.stop(crash);
    await sleep(downtime);
    await this.#startAgain();
    await this.#waitForVenues();
    for (const exchange of this._exchanges) await exchange._lane?.listen();
  }

  /** The response comes when all books are synced. */
  async #waitForVenues() {
    if (this.#process.launch.steersVenues) await this._admin('PUT', 'venues/generated/outage', { outage: 'none' });
  }

  #startAgain() {
    return this.#process.start(Number(new URL(this.http).port));
  }

  /** @override */
  async _acquire() {
    if (this.#isUsed && this.#users === 0 && !this._isShared) this.#replacing = this.#replaceMarket();
    this.#users += 1;
    const release = () => void (this.#users -= 1);
    await this.#replacing?.catch((error) => {
      release();
      throw error;
    });
    return release;
  }

  async #replaceMarket() {
    await this.#process.remove();
    this.#process = new Process(this.#process.launch, this._extras);
    this._openMarket((await this.#startAgain()).token);
    await this.#waitForVenues();
    this.#isUsed = false;
  }

  /** @override */
  _noteChange() {
    this.#isUsed = true;
    this._isShared ||= this.#users === 0;
  }

  /** Stops the exchange and its tests' bots, and deletes its files. A second call does nothing. */
  async stop() {
    for (const exchange of this._exchanges) await exchange._stopBots();
    await this.#process.remove();
    this._extras.remove();
  }
}

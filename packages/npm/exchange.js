// One test's handle on the exchange.

import { mkdirSync } from 'node:fs';
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { inspect } from 'node:util';

import { decimal, positive, short, text } from './amounts.js';
import { BotFiles } from './bot-files.js';
import { Bot } from './bots.js';
import { NO_CLUSTER } from './cluster.js';
import { Refused, ignore } from './connection.js';
import { Fault, ruleOf } from './faults.js';
import { accessFlags, Isolation, WAY_OUT } from './isolation.js';
import { Market } from './market.js';
import { FILTER_TYPES, LENDING_TERMS, VOLATILITY_AUCTION_SECONDS, apiSymbol, checkNames } from './names.js';
import * as report from './report.js';
import { Trader } from './trader.js';

/** @typedef {import('./account.js').Account} Account */
/** @typedef {import('./account.js').Order} Order */
/** @typedef {import('./amounts.js').Amount} Amount */

const POLL_MS = 20;

/** One test's handle on the exchange: its own account, and a counterparty account, `others`. */
export class Exchange extends Trader {
  /** @type {Map<string, object>} */
  #undo = new Map();
  /** @type {Map<string, Record<string, any>>} the prices of contracts before the test, by their path */
  #pricesBefore = new Map();
  #isClosed = false;
  #ruleCount = 0;
  /** @type {Fault[]} */
  _faults = [];
  /** @type {Bot[]} */
  _bots = [];
  /** @type {Promise<BotFiles> | undefined} */
  #botFiles;
  /** @type {string[]} */
  _beforeRestarts = [];
  /** @type {string[] | undefined} */
  _activityAtClose;
  /** @type {{ close(): unknown }[]} */
  #clients = [];
  _onClosed = () => {};

  /**
   * @param {Account} own
   * @param {Account} others
   * @param {import('./lane.js').Lane} [lane]
   * @param {string[]} [recorded] the symbols that a recording plays
   */
  constructor(own, others, lane, recorded = []) {
    super(own, lane ?? own.server, recorded);
    this.others = others;
    this._lane = lane;
  }

  /** @override */
  _botUrl() {
    return this._lane?.isOpen ? this.http : this.server.http;
  }

  // Connecting a bot

  /** `http` with TLS. It needs the option `tls`; the client must trust `server.caFile`. */
  get https() {
    return this.server._extras.secure(this.http);
  }

  /** `ws` with TLS. */
  get wss() {
    return this.server._extras.secure(this.ws);
  }

  /** Environment variables for a bot that runs as a separate process, named as in `demo.env`. */
  get environment() {
    // The bot needs the token to move the clock.
    const token = this._recorded.length > 0 && { ADMIN_TOKEN: this.server._token() };
    /** @type {Partial<Record<'BASE_HTTPS' | 'BASE_WSS' | 'CA_FILE' | `ITCH_${string}`, string>>} */
    const extras = this.server._extras.environment(this.http, this.ws);
    const { fixOrderEntry } = this._lane ?? this.server._extras;
    const fix = this._fixSender !== '' && { FIX_OE: fixOrderEntry, FIX_SENDER_A: this._fixSender };
    const own = { BASE_HTTP: this.http, BASE_WS: this.ws, KEY_A: this.key, SECRET_A: this.secret };
    /** @type {Partial<Record<`BASE_${'HTTP' | 'WS'}_${number}`, string>>} */
    const ofNodes = {};
    for (const [index, node] of (this._lane?.nodes ?? []).entries()) {
      ofNodes[`BASE_HTTP_${index + 1}`] = node.http;
      ofNodes[`BASE_WS_${index + 1}`] = node.ws;
    }
    return { ...own, ...token, ...fix, ...extras, ...ofNodes };
  }

  /**
   * A `ccxt.binance` for this account, or with `pro` a `ccxt.pro.binance`. With `futures` it is a `binanceusdm`.
   * It is closed with the test.
   * @override
   * @param {{ pro?: boolean, futures?: boolean } & Record<string, unknown>} [config] these two, and ccxt's own options
   * @returns {Promise<any>}
   */
  async ccxt(config) {
    const client = await super.ccxt(config);
    this.#clients.push(client);
    return client;
  }

  /**
   * Starts a process with `environment`. It is stopped with the test, and a failed test shows its output.
   * It is isolated: Binance's URLs lead to the exchange, and nothing else is reachable but the local TCP ports in
   * `forward`. It changes no real file but `BOT_DIR` and the paths in `share`, which may be sockets. The test fails if
   * it tries another server of this machine, unless `without` names that port or socket.
   * `isolate` is `false` to leave it this machine's network and files, or a list of flags of `outcry exec`.
   * @param {string[]} command
   * @param {{ env?: Record<string, string>, cwd?: string, forward?: number | number[],
   *   share?: string | string[], without?: number | string | (number | string)[],
   *   isolate?: boolean | string[] }} [options]
   */
  async startBot(command, options = {}) {
    checkNames('startBot()', options, ['env', 'cwd', 'forward', 'share', 'without', 'isolate']);
    if (!Array.isArray(command) || command.length === 0) {
      throw new TypeError("pass the command as an array, as in ['node', 'bot.js']");
    }
    const { env, cwd, forward = [], share = [], without = [], isolate } = options;
    /** @type {Record<string, string>} */
    const variables = { ...this.environment, ...env };
    let isolation;
    if (isolate !== false) {
      const flags = [...this.#networkFlags(isolate, [forward].flat()), ...accessFlags([share].flat(), [without].flat())];
      const files = await this.#openBotFiles();
      variables.BOT_DIR ??= files.botDir;
      const botDir = resolve(cwd ?? '', variables.BOT_DIR);
      mkdirSync(botDir, { recursive: true });
      flags.push(...files.flags, ...accessFlags([botDir], []));
      isolation = new Isolation(this.server._program(), this.environment, flags);
    }
    try {
      const bot = new Bot(command, variables, cwd, isolation);
      await bot.started();
      this._bots.push(bot);
      return bot.process;
    } catch (error) {
      isolation?.close();
      throw error;
    }
  }

  async #openBotFiles() {
    this.#botFiles ??= BotFiles.open(this.server._program());
    try {
      return await this.#botFiles;
    } catch (error) {
      this.#botFiles = undefined;
      throw new Error(`${/** @type {Error} */ (error).message}; or ${WAY_OUT}`);
    }
  }

  /**
   * @param {true | string[] | undefined} isolate
   * @param {number[]} ports
   */
  #networkFlags(isolate, ports) {
    if (!ports.every((port) => Number.isInteger(port) && port > 0 && port < 2 ** 16)) {
      throw new TypeError('`forward` takes TCP ports of localhost, as in forward: [5432]');
    }
    if (isolate === undefined && Object.keys(this.server._extras.itch).length > 0) {
      throw new Error(
        `the ITCH feed does not reach an isolated bot: pass isolate: true if it needs no feed, or ${WAY_OUT}`,
      );
    }
    // A test may give its bot the server's own address in place of its lane.
    const ownPorts = this._lane ? [new URL(this.server.http).port] : [];
    const flags = [...ownPorts, ...ports].map((port) => `--forward=${port}`);
    return flags.concat(Array.isArray(isolate) ? isolate : []);
  }

  /**
   * Calls `condition` until its result is truthy and no empty array, and returns that. A failed assertion in it counts
   * as false. Fails after `timeout` milliseconds, or as soon as the last bot of `startBot` has exited with an error.
   * @template T
   * @param {() => T | Promise<T>} condition
   * @param {{ timeout?: number }} [options]
   * @returns {Promise<NonNullable<T>>}
   */
  async waitFor(condition, options = {}) {
    checkNames('waitFor()', options, ['timeout']);
    const { timeout = 10_000 } = options;
    if (typeof condition !== 'function') {
      throw new TypeError('waitFor() takes a function, as in waitFor(() => exchange.openOrders())');
    }
    for (const end = Date.now() + timeout; ; await sleep(POLL_MS)) {
      const [hasFailed, isLate] = [this._hasFailedBot(), Date.now() > end || this.#isClosed];
      let last;
      try {
        const result = await condition();
        if (typeof result === 'function') throw new TypeError('the condition returned a function: call it');
        if (result && !(Array.isArray(result) && result.length === 0)) return result;
        last = `returned ${inspect(result)}`;
      } catch (error) {
        if (!(error instanceof Error) || error.name !== 'AssertionError') throw error;
        last = `failed with: ${error.message}`;
      }
      if (hasFailed || isLate) {
        const cause = hasFailed ? 'the bot exited with an error' : `${timeout} ms passed`;
        const source = String(condition).replace(/\s+/g, ' ').slice(0, 200);
        throw new Error(`${cause} while waiting for \`${source}\`, which last ${last}\n${await this._activity()}`);
      }
    }
  }

  /**
   * What the bot has sent, with the responses.
   * @param {string} [method] a name of the WebSocket API, also for REST
   */
  async requests(method) {
    if (!this._lane) throw new Error('requests are recorded only on a lane: use a `Server` with fault injection on');
    return method === undefined ? this._lane.requests() : this._lane.requestsOf(method);
  }

  // The market

  /** @param {string} symbol */
  async #market(symbol) {
    return Market.read(this.others, await this._storedName(symbol));
  }

  /**
   * Places a limit buy order from the counterparty account.
   * @param {string} symbol
   * @param {Amount} price
   * @param {Amount} quantity
   */
  async bid(symbol, price, quantity) {
    return (await this.#market(symbol)).place('BUY', price, quantity);
  }

  /**
   * Places a limit sell order from the counterparty account.
   * @param {string} symbol
   * @param {Amount} price
   * @param {Amount} quantity
   */
  async ask(symbol, price, quantity) {
    return (await this.#market(symbol)).place('SELL', price, quantity);
  }

  /**
   * The last price, or the configured one before the first trade, with eight decimals.
   * @param {string} symbol
   */
  async price(symbol) {
    return decimal(await (await this.#market(symbol)).price());
  }

  /**
   * Moves the last price, in one jump or in equal `steps`.
   *
   * Resting orders on the way are filled at their own prices. Stops are triggered, and trade at the price that the step
   * ends at. A bid and an ask remain one tick from the price, each for the quantity `liquidity`: by default the largest
   * that the symbol allows, and none for 0. On a contract, the mark moves too.
   * @param {string} symbol
   * @param {Amount} price
   * @param {{ steps?: number, liquidity?: Amount }} [options]
   */
  async setPrice(symbol, price, options = {}) {
    checkNames('setPrice()', options, ['steps', 'liquidity']);
    const market = await this.#movable(symbol);
    await this.#undoingAuction(market, () => market.move(price, options));
  }

  /**
   * Lets `close` end the auction that has stopped the counterparty's orders.
   * @param {Market} market
   * @param {() => Promise<void>} trade
   */
  async #undoingAuction(market, trade) {
    try {
      await trade();
    } catch (error) {
      const isInterrupted = error instanceof Refused && (await market.isInterrupted());
      if (isInterrupted) this.#undo.set(`${market.path}/status`, { status: 'TRADING' });
      throw error;
    }
  }

  /**
   * Returns the mark price of a contract with eight decimals, after setting it and the index if `price` is given.
   *
   * A bid and an ask move with it, as in `setPrice`, but the last price stays. The stops and liquidations that the mark
   * causes are done when this returns.
   * @param {string} symbol
   * @param {Amount} [price]
   * @param {{ liquidity?: Amount }} [options]
   */
  async mark(symbol, price, options = {}) {
    checkNames('mark()', options, ['liquidity']);
    const name = await this._contract(symbol);
    if (price !== undefined) await (await this.#movable(name)).move(price, { ...options, markOnly: true });
    return decimal(await (await this.#market(name)).mark());
  }

  /**
   * Pays funding on a contract now, at the mark. With a positive rate longs pay shorts; '0.0001' is 0.01 %.
   * @param {string} symbol
   * @param {Amount} rate
   */
  async funding(symbol, rate) {
    const path = await this.#instrument(await this._contract(symbol));
    await this._admin('POST', `${path}/funding`, { rate: text(rate) });
  }

  /**
   * Lets `close` restore the reference price, or the prices of a contract.
   * @param {string} symbol
   */
  async #movable(symbol) {
    const market = await this.#market(symbol);
    this.#checkNotRecorded(market.symbol);
    const path = `${market.path}/${market.contract ? 'prices' : 'rules'}`;
    if (this.#pricesBefore.has(path)) return market;
    const before = await this._admin('GET', path);
    if (market.contract) this.#pricesBefore.set(path, before);
    else this.#undo.set(path, { referencePrice: before.referencePrice, ...this.#undo.get(path) });
    return market;
  }

  async #restorePrices() {
    for (const [path, { mark, index, pinned }] of this.#pricesBefore) {
      await this.#put(path, { mark, index });
      if (!pinned) await this.#put(path, { follow: true });
    }
  }

  /**
   * Fills a resting order of this account, completely or by `quantity`, and returns its new state. Orders ahead of it
   * are filled first.
   * @param {Order} order an order of the API or of ccxt, or a hit of a fault rule
   * @param {Amount} [quantity]
   * @returns {Promise<Order>}
   */
  async fill(order, quantity) {
    const { symbol, orderId, positionSide, api } = order.info ?? order;
    if (symbol === undefined || orderId === undefined) {
      throw new TypeError('fill() needs an order, or the hit of a request that was executed: use executed: true');
    }
    const name = positionSide !== undefined || api === 'futures' ? await this._contract(symbol) : symbol;
    this.#checkNotRecorded(name);
    // This fails for an order of another account.
    const query = () => this._direct('GET', 'order', { symbol: name, orderId });
    const market = await this.#market(name);
    const state = await query();
    await this.#undoingAuction(market, () => market.fill(state.orderId, quantity));
    return query();
  }

  /** @param {string} symbol */
  #checkNotRecorded(symbol) {
    if (!this._recorded.includes(symbol)) return;
    throw new Error(`the recording sets the prices and fills of ${symbol}: move \`exchange.clock\` instead`);
  }

  // The generated venues of the option `feed`. Each call returns when a subscriber can see its effect.

  /**
   * Gives a book this imbalance at every depth, from -1 to 1.
   * @param {string} symbol
   * @param {number | string} imbalance
   * @param {{ venue?: string }} [options] by default both venues
   */
  async setImbalance(symbol, imbalance, options = {}) {
    checkNames('setImbalance()', options, ['venue']);
    await this.#setVenueBook(symbol, { imbalance: String(imbalance) }, options.venue);
  }

  /**
   * Replaces a venue's book with these prices and quantities.
   * @param {string} symbol
   * @param {{ bids: [Amount, Amount][], asks: [Amount, Amount][], venue?: string }} options by default both venues
   */
  async setBook(symbol, options) {
    checkNames('setBook()', options, ['bids', 'asks', 'venue']);
    const [bids, asks] = [options.bids, options.asks].map((levels) => levels?.map((level) => level.map(text)));
    if (!bids || !asks) throw new TypeError('setBook() needs both bids and asks');
    await this.#setVenueBook(symbol, { bids, asks }, options.venue);
  }

  /**
   * @param {string} symbol
   * @param {object} book
   */
  async #setVenueBook(symbol, book, venue = 'generated') {
    const path = `venues/${encodeURIComponent(venue)}/books/${encodeURIComponent(apiSymbol(symbol))}`;
    await this._admin('PUT', path, book);
    this.#undo.set(path, {});
  }

  /**
   * Makes a venue fall silent, skip an update or disconnect. Its books are not synced until `endOutage`.
   * @param {string} venue
   * @param {'silence' | 'gap' | 'disconnect'} kind
   */
  async startOutage(venue, kind) {
    const path = `venues/${encodeURIComponent(venue)}/outage`;
    await this._admin('PUT', path, { outage: kind });
    this.#undo.set(path, { outage: 'none' });
  }

  /** @param {string} venue */
  async endOutage(venue) {
    await this._admin('PUT', `venues/${encodeURIComponent(venue)}/outage`, { outage: 'none' });
  }

  // The venue

  /** @param {string} symbol */
  async #instrument(symbol) {
    return `instruments/${encodeURIComponent(await this._storedName(symbol))}`;
  }

  /**
   * Halts the symbol: new orders are rejected, but cancels are accepted.
   * @param {string} symbol
   */
  async halt(symbol) {
    await this.#change(`${await this.#instrument(symbol)}/status`, { status: 'HALT' }, { status: 'TRADING' });
  }

  /** @param {string} symbol */
  async resume(symbol) {
    await this.#put(`${await this.#instrument(symbol)}/status`, { status: 'TRADING' });
  }

  /**
   * Cancels all orders of the symbol, and sets its status to BREAK.
   * @param {string} symbol
   */
  async delist(symbol) {
    await this._admin('POST', `${await this.#instrument(symbol)}/delist`, {});
    this.#undo.set(`${await this.#instrument(symbol)}/status`, { status: 'TRADING' });
  }

  /**
   * Changes filters of a symbol: `setFilters('BTCUSDT', { tickSize: '0.1' })`.
   * @param {string} symbol
   * @param {import('./names.js').Filters} filters
   */
  async setFilters(symbol, filters) {
    checkNames('setFilters()', filters, Object.keys(FILTER_TYPES));
    const changes = Object.entries(filters).map(([field, value]) => [field, text(value)]);
    await this.#change(await this.#instrument(symbol), Object.fromEntries(changes), await this.#filters(symbol));
  }

  /**
   * @param {string} symbol
   * @returns {Promise<Record<string, unknown>>}
   */
  async #filters(symbol) {
    const market = await this.#market(symbol);
    if (market.contract) return this._admin('GET', market.path);
    return Object.fromEntries(Object.entries(FILTER_TYPES).map(([it, type]) => [it, short(market.filter(type, it))]));
  }

  /**
   * Changes how far from its average a price may trade before an auction begins. '0.1' is 10 %, and 0 is any.
   * @param {string} symbol
   * @param {Amount} band
   */
  async setVolatilityBand(symbol, band) {
    const path = `${await this.#instrument(symbol)}/rules`;
    const before = await this._admin('GET', path);
    const volatilityAuctionSeconds = before.volatilityAuctionSeconds || VOLATILITY_AUCTION_SECONDS;
    await this.#change(path, { volatilityBand: text(band), volatilityAuctionSeconds }, before);
  }

  /** Ends the trading day of all stocks, and opens the next one. A halted or delisted stock stays so. */
  async endDay() {
    if (this._recorded.length > 0) {
      throw new Error('the recording ends its trading days itself: move `exchange.clock` instead');
    }
    const stocks = (await this.server._instruments()).filter((known) => known.tradingDay);
    if (stocks.length === 0) {
      throw new Error('no symbol has trading days: pass stocks: true to `Server.start` or `testWith`');
    }
    await this._admin('POST', 'end-of-day', {});
    for (const { symbol } of stocks) await this.#put(`${await this.#instrument(symbol)}/phase`, { phase: 'TRADING' });
  }

  /**
   * Changes a stock's yearly fee for short positions, or the shares that all accounts together can borrow.
   * A `borrowFee` of '0.05' is 5 %. `borrowable` may be 'unlimited'. Existing loans stay.
   * @param {string} symbol
   * @param {import('./names.js').LendingTerms} terms
   */
  async setLending(symbol, terms) {
    checkNames('setLending()', terms, LENDING_TERMS);
    const given = Object.entries(terms).flatMap(([name, value]) => (value === undefined ? [] : [[name, text(value)]]));
    if (given.length === 0) throw new TypeError('setLending() changes nothing: pass borrowFee or borrowable');
    const path = `${await this.#instrument(symbol)}/lending`;
    await this.#change(path, Object.fromEntries(given), await this._admin('GET', path));
  }

  /**
   * Recalls shares that this account has borrowed, by default all.
   * Its sell orders of the stock expire, and a market order buys the shares in as soon as the book has asks.
   * @param {string} symbol
   * @param {Amount} [quantity]
   */
  async recall(symbol, quantity) {
    const part = quantity === undefined ? {} : { quantity: short(positive('the quantity', quantity)) };
    await this._admin('POST', `${await this.#instrument(symbol)}/recall`, { account: this.name, ...part });
  }

  /**
   * Changes this account's commission rates. '0.001' is 0.1 %.
   * @param {{ maker: Amount, taker: Amount }} options
   */
  async setFees(options) {
    checkNames('setFees()', options, ['maker', 'taker']);
    const { maker, taker } = options;
    await this.#put('fees', { account: this.name, maker: text(maker), taker: text(taker) });
  }

  /**
   * Makes a change that `close` undoes, for markets that outlive the test.
   * @param {string} path
   * @param {object} fields
   * @param {Record<string, unknown>} before
   */
  async #change(path, fields, before) {
    await this.#put(path, fields);
    const previous = Object.fromEntries(Object.keys(fields).map((name) => [name, before[name]]));
    this.#undo.set(path, { ...previous, ...this.#undo.get(path) });
  }

  /**
   * @param {string} path
   * @param {object} fields
   */
  async #put(path, fields) {
    // 409 means that nothing would change.
    await this._admin('PUT', path, fields).catch(ignore({ status: 409 }));
  }

  /**
   * Saves the balances, positions and open orders of all accounts, for `revert`.
   * @param {string} [name]
   */
  async checkpoint(name = 'tests') {
    await this._admin('POST', 'checkpoints', { name });
  }

  /**
   * Restores a checkpoint. Connections stay open; ids and time are not reset.
   * @param {string} [name]
   */
  async revert(name = 'tests') {
    const { refused } = await this._admin('POST', `checkpoints/${encodeURIComponent(name)}/revert`);
    if (refused.length > 0) throw new Refused(200, -1000, `the revert was incomplete: ${refused.join('; ')}`);
  }

  // Faults

  /**
   * Adds a fault rule for this test's bot: `fault('order.place', { fail: 'timeout', executed: true, times: 1 })`.
   * The rule ends after `block`, or else with the test, which fails if a required rule never hit.
   * @param {string | string[]} on
   * @param {import('./faults.js').FaultOptions} options
   * @param {(fault: Fault) => unknown} [block]
   */
  async fault(on, { name, required = true, onHit, ...options }, block) {
    const rule = ruleOf(on, options);
    if (options.symbol) rule.symbol = await this._storedName(options.symbol);
    if (this._lane) rule.lane = this.name;
    else if (![on].flat().some((it) => it === 'connect' || it.startsWith('stream:'))) rule.account ??= this.name;
    this.#ruleCount += 1;
    name ??= `${this.name}.${rule.do}-${this.#ruleCount}`;
    if (this._faults.some((it) => it.name === name && !it._isEnding)) {
      throw new Error(`the rule ${name} is already in force: remove it first, or choose another name`);
    }
    const state = await this._admin('PUT', `faults/${encodeURIComponent(name)}`, rule);
    const fault = new Fault(this, state, required, onHit);
    this._faults.push(fault);
    if (block === undefined) return fault;
    try {
      await block(fault);
    } catch (error) {
      fault._isRequired = false;
      throw error;
    } finally {
      await fault.remove();
    }
    return fault;
  }

  /**
   * Restarts the exchange: see `Server.restart`.
   * @param {{ crash?: boolean, downtime?: number }} [options]
   */
  restart(options) {
    return this.server.restart(options);
  }

  /** Kills, freezes and restarts nodes. It needs the option `cluster`. */
  get cluster() {
    return this.server.cluster;
  }

  /**
   * This test's URLs at each node of the cluster, by the node's number.
   * @returns {Record<number, { http: string, ws: string }>}
   */
  get nodes() {
    if (!this._lane?.nodes.length) throw new Error(NO_CLUSTER);
    return Object.fromEntries(this._lane.nodes.map((node, index) => [index + 1, node]));
  }

  /** @param {string} event */
  async _beforeFailover(event) {
    for (const fault of this._faults) await fault._endWithNode();
    await this.#keepReport(event);
  }

  /**
   * A process keeps requests and rejections only until it stops.
   * @param {string} event
   */
  async #keepReport(event) {
    this._beforeRestarts.push(...(await report.ofExchange(this, { withOrders: false })), event);
  }

  async _beforeRestart() {
    for (const fault of this._faults) await fault._end();
    await this._lane?.requests();
    await this.#keepReport('the exchange was restarted');
  }

  // The end of a test

  /**
   * An order's history, and why it was not filled.
   * @param {Order | number | bigint} order
   */
  explain(order) {
    const fields = typeof order !== 'object' ? { orderId: order } : (order.info ?? order);
    return this.server.explain(fields.algoId ?? fields.orderId);
  }

  /** The bot's requests and output, the rejections, the hits of fault rules, and `explain` of the orders. */
  report() {
    return report.textOf(this, { withOrders: true });
  }

  _activity() {
    return report.textOf(this, { withOrders: false });
  }

  _hasFailedBot() {
    return (this._bots.at(-1)?.process.exitCode ?? 0) > 0;
  }

  /** Keeps the data folder of a failed test, and returns its report. */
  async _fail() {
    this._dismissFaults();
    const folder = this.server.keepData();
    const lines = [await this.report(), await (await this.#botFiles)?.keep()];
    if (folder) lines.push(`the data folder is kept: ${folder}`);
    // The report has named them.
    this.#takeLacks();
    return lines.filter(Boolean).join('\n');
  }

  #takeLacks() {
    return this._bots.flatMap((bot) => bot.takeLack() ?? []);
  }

  _rejectLacks() {
    const lacks = this.#takeLacks();
    if (lacks.length > 0) throw new Error(lacks.join('\n'));
  }

  async #closeBotFiles() {
    const files = await this.#botFiles;
    this.#botFiles = undefined;
    await files?.close();
  }

  /** Prevents a second failure in a test that has already failed. */
  _dismissFaults() {
    for (const fault of this._faults) fault._isRequired = false;
  }

  _removeFaults() {
    return runAll(this._faults.map((fault) => () => fault.remove()));
  }

  async _stopBots() {
    await Promise.all(this._bots.map((bot) => bot.stop()));
  }

  /** The exchange deletes the record of the requests together with the lane. */
  async #keepActivity() {
    if (this._lane) this._activityAtClose = await report.ofExchange(this, { withOrders: false });
  }

  /** In a market that is kept, a loan would use up borrowable shares, and its buy-in would trade later. */
  async #repayDebts() {
    if (Object.keys(await this.debts()).length === 0) return;
    // Open orders hold borrowed shares, and return them when they end.
    await this.cancel();
    for (const [asset, amount] of Object.entries(await this.debts())) await this.deposit(asset, amount);
  }

  /** Stops bots, ends fault rules and loans, undoes changes of symbols, and cancels both accounts' orders. */
  async close() {
    if (this.#isClosed) return;
    this.#isClosed = true;
    await runAll([
      () => this._stopBots(),
      () => this.server._restoreNodes(),
      () => this._rejectLacks(),
      () => this.#closeBotFiles(),
      () => this._removeFaults(),
      ...this.#clients.map((client) => () => client.close()),
      () => this.#keepActivity(),
      () => this._lane?.close(),
      () => this.#repayDebts(),
      ...[...this.#undo].map(([path, fields]) => () => this.#put(path, fields)),
      () => this.cancel(),
      () => this.others.cancel(),
      () => this.#restorePrices(),
      this._onClosed,
    ]);
  }
}

/**
 * Runs all steps even if one fails, and then throws the first error.
 * @param {(() => unknown)[]} steps
 */
async function runAll(steps) {
  const errors = [];
  for (const step of steps) {
    try {
      await step();
    } catch (error) {
      errors.push(error);
    }
  }
  if (errors.length > 0) throw errors[0];
}

// An account: the requests that a bot could send, and a test's own view of the results.

import { createHmac, randomBytes } from 'node:crypto';

import { decimal, sum, text, units } from './amounts.js';
import { query, send } from './connection.js';
import { apiSymbol, checkNames } from './names.js';

/** @typedef {import('./amounts.js').Amount} Amount */
/** @typedef {import('./server.js').Running} Running */
/** @typedef {Record<string, Amount>} Funds by asset */
/** @typedef {Record<string, any>} Order as the API returns it */
/** @typedef {Record<string, string | number>} Parameters */
/** @typedef {{ key: string, secret: string }} Key */
/**
 * @typedef {object} PositionOptions
 * @property {Amount} [entryPrice]
 * @property {number} [leverage]
 * @property {'CROSSED' | 'ISOLATED'} [marginType]
 * @property {'LONG' | 'SHORT'} [side] the position to remove in hedge mode
 */

/**
 * The default balances of a test account.
 * @type {Funds}
 */
export const FUNDS = { BTC: 10, ETH: 100, LTC: 1000, USDT: 1_000_000 };

const PAGE_LENGTH = 1000;
/** @type {Record<string, string>} */
const FUTURES_PATHS = { myTrades: 'userTrades' };

/**
 * An account with an API key, and helpers for tests.
 *
 * `call` and `order` use `key`, as a bot does. All other methods use the admin API or a second key with the
 * permission UNLIMITED, so fault rules and rate limits neither affect nor count them.
 *
 * A symbol such as LTCUSDT is the spot symbol. The contract of that name is LTCUSDT.P, and its wallet is USDT.F.
 */
export class Account {
  #marketNumber;
  _fixSender = '';

  /**
   * @param {Running} server
   * @param {string} name
   * @param {string} key
   * @param {string} secret
   * @param {Key} [unlimitedKey]
   */
  constructor(server, name, key, secret, unlimitedKey = { key, secret }) {
    this.server = server;
    this.name = name;
    this.key = key;
    this.secret = secret;
    this._unlimitedKey = unlimitedKey;
    this.#marketNumber = server._marketNumber;
  }

  /**
   * @param {Running} server
   * @param {string} name
   * @param {Funds} funds
   * @param {boolean} [isUnlimited] exempt `call` and `order` too
   * @param {boolean} [maySellShort]
   */
  static async open(server, name, funds, isUnlimited = false, maySellShort = false) {
    // An older exchange would reject the field.
    await server._admin('POST', 'accounts', maySellShort ? { name, shortSales: true } : { name });
    const keys = `accounts/${encodeURIComponent(name)}/keys`;
    // Only an exchange that the fixtures have started lets a sender in without a password.
    const sender = server._extras.fixOrderEntry && !isUnlimited ? `TEST-${randomBytes(6).toString('hex')}` : '';
    const own = isUnlimited ? undefined : await server._admin('POST', keys, sender ? { fixSenders: [sender] } : {});
    const unlimited = await server._admin('POST', keys, { permissions: ['TRADE', 'USER_DATA', 'UNLIMITED'] });
    const { key, secret } = own ?? unlimited;
    const account = new Account(server, name, key, secret, unlimited);
    account._fixSender = sender;
    for (const [asset, amount] of Object.entries(funds)) await account.deposit(asset, amount);
    return account;
  }

  /**
   * Sends a signed request: `call('GET', '/api/v3/account')`.
   * @param {string} method
   * @param {string} path
   * @param {Parameters} [parameters]
   * @returns {Promise<any>}
   */
  call(method, path, parameters = {}) {
    return this.#signed(this, method, this._botUrl() + path, parameters);
  }

  _botUrl() {
    return this.server.http;
  }

  /**
   * A signed request that is exempt from fault rules and rate limits.
   * @type {Account['call']}
   */
  async _direct(method, path, parameters = {}) {
    const [route, sent] = await this.#route(path, parameters);
    return this.#signed(this._unlimitedKey, method, this.server.http + route, sent);
  }

  /**
   * The path and parameters of a request: those of futures if its symbol is a contract.
   * @param {string} path
   * @param {Parameters} parameters
   * @returns {Promise<[string, Parameters]>}
   */
  async #route(path, parameters) {
    this.#checkMarket();
    if (parameters.symbol) parameters = { ...parameters, symbol: await this._storedName(String(parameters.symbol)) };
    const contract = (await this.server._contracts()).get(String(parameters.symbol));
    if (!contract) return [`/api/v3/${path}`, parameters];
    return [`/fapi/v1/${FUTURES_PATHS[path] ?? path}`, { ...parameters, symbol: contract.apiSymbol }];
  }

  /**
   * Also takes the name of a stock's shares, and the spelling of ccxt: LTC/USDT, LTC/USDT:USDT or ACME/USD.
   * @param {string} symbol
   */
  async _storedName(symbol) {
    if (symbol.includes(':')) return this._contract(symbol);
    if ((await this.server._instruments()).some((known) => known.symbol === symbol)) return symbol;
    const stock = await this.#stock(symbol);
    if (stock) return stock.symbol;
    return symbol.includes('/') ? apiSymbol(symbol) : symbol;
  }

  /**
   * Finds a stock by its symbol, the name of its shares, or the spelling of ccxt.
   * @param {string} name
   */
  async #stock(name) {
    const stocks = [...(await this.server._stocks()).values()];
    return stocks.find(({ symbol, baseAsset, quoteAsset }) =>
      [symbol, baseAsset, `${baseAsset}/${quoteAsset}`].includes(name),
    );
  }

  /**
   * The stored name of a contract, given that, its symbol on `/fapi`, or the spelling of ccxt.
   * @param {string} given
   */
  async _contract(given) {
    const symbol = apiSymbol(given);
    const contracts = await this.server._contracts();
    const name = contracts.has(symbol) ? symbol : [...contracts].find(([, it]) => it.apiSymbol === symbol)?.[0];
    if (name !== undefined) return name;
    const known = [...contracts.keys()].join(', ') || 'none';
    throw new RangeError(`${symbol} is no futures contract: this exchange has ${known}`);
  }

  /**
   * The same for market data. Its weight is counted per connection, so each request closes its own.
   * @param {string} path
   * @param {Parameters} parameters
   */
  async _public(path, parameters) {
    const [route, sent] = await this.#route(path, parameters);
    const headers = { 'x-mbx-apikey': this._unlimitedKey.key, 'user-agent': 'outcry/testing', connection: 'close' };
    return this.server.call('GET', `${route}?${query(sent)}`, headers);
  }

  /** @type {Running['admin']} */
  async _admin(method, path, body) {
    this.#checkMarket();
    return this.server._admin(method, path, body);
  }

  /**
   * @param {Key} key
   * @param {string} method
   * @param {string} url
   * @param {Parameters} parameters
   */
  async #signed({ key, secret }, method, url, parameters) {
    this.#checkMarket();
    const signed = query({ timestamp: Date.now(), ...parameters });
    const signature = createHmac('sha256', secret).update(signed).digest('hex');
    return send(method, `${url}?${signed}&signature=${signature}`, { 'x-mbx-apikey': key });
  }

  #checkMarket() {
    if (this.#marketNumber === this.server._marketNumber) return;
    throw new Error(
      `account ${this.name} belongs to an earlier test, whose market is gone: ` +
        'use Server.start({ shared: true }) to keep one market for all tests',
    );
  }

  /**
   * Places a limit order.
   * @param {string} symbol
   * @param {'BUY' | 'SELL'} side
   * @param {Amount} price
   * @param {Amount} quantity
   * @returns {Promise<Order>}
   */
  async order(symbol, side, price, quantity) {
    const limit = { symbol, side, type: 'LIMIT', timeInForce: 'GTC' };
    const [path, sent] = await this.#route('order', { ...limit, price: text(price), quantity: text(quantity) });
    return this.call('POST', path, sent);
  }

  /**
   * The total balance of each spot asset, free plus locked, with eight decimals.
   * @returns {Promise<Record<string, string>>}
   */
  async balances() {
    /** @type {{ balances: { asset: string, free: string, locked: string }[] }} */
    const { balances } = await this._direct('GET', 'account');
    return Object.fromEntries(balances.map((it) => [it.asset, decimal(units(it.free) + units(it.locked))]));
  }

  /**
   * The total balance of an asset, free plus locked, with eight decimals. That of a futures wallet excludes
   * unrealized profit.
   * @param {string} asset
   */
  async balance(asset) {
    asset = (await this.#stock(asset))?.baseAsset ?? asset;
    const isWallet = [...(await this.server._contracts()).values()].some((it) => it.wallet === asset);
    if (!isWallet) return (await this.balances())[asset] ?? decimal(0n);
    const balances = await this.#adminBalances();
    const parts = balances.filter((it) => it.asset === asset).flatMap((it) => [it.free, it.locked]);
    return decimal(sum(parts.map((part) => (part.startsWith('-') ? -units(part.slice(1)) : units(part)))));
  }

  /** @returns {Promise<{ asset: string, free: string, locked: string, borrowed?: string }[]>} */
  async #adminBalances() {
    return (await this._admin('GET', `accounts/${encodeURIComponent(this.name)}`)).balances;
  }

  /**
   * The borrowed amount of each asset that the account owes, with eight decimals. `balance` does not subtract it.
   * @returns {Promise<Record<string, string>>}
   */
  async debts() {
    const owed = (await this.#adminBalances()).filter((balance) => units(balance.borrowed ?? 0) > 0n);
    return Object.fromEntries(owed.map((balance) => [balance.asset, decimal(units(balance.borrowed ?? 0))]));
  }

  /**
   * The borrowed amount of an asset, with eight decimals. It includes the shares that open sell orders have borrowed.
   * @param {string} asset
   */
  async debt(asset) {
    const stock = await this.#stock(asset);
    return (await this.debts())[stock?.baseAsset ?? asset] ?? decimal(0n);
  }

  /**
   * The open position in a contract or a stock. Amounts are exact strings, and a short quantity is negative.
   * That of a contract has the fields of the admin API, and that of a stock `symbol`, `quantity` and `borrowed`.
   * @param {string} symbol
   * @param {'LONG' | 'SHORT'} [side] chooses one in hedge mode
   * @returns {Promise<Record<string, any> | undefined>}
   */
  async position(symbol, side) {
    if (![undefined, 'BOTH', 'LONG', 'SHORT'].includes(side)) throw new RangeError("side is 'LONG' or 'SHORT'");
    const stock = await this.#stock(symbol);
    if (stock) return this.#stockPosition(stock, side);
    const name = await this._contract(symbol);
    /** @type {Record<string, any>[]} */
    const positions = await this._admin('GET', `accounts/${encodeURIComponent(this.name)}/positions`);
    const found = positions.filter((it) => it.symbol === name && (side === undefined || it.positionSide === side));
    if (found.length > 1) throw new TypeError(`the account is both long and short in ${name}: pass 'LONG' or 'SHORT'`);
    return found[0];
  }

  /**
   * @param {import('./server.js').Stock} stock
   * @param {string} [side]
   */
  async #stockPosition(stock, side) {
    // One response has the balance and the debt of the same moment.
    const shares = (await this.#adminBalances()).find((balance) => balance.asset === stock.baseAsset);
    const borrowed = units(shares?.borrowed ?? 0);
    const quantity = units(shares?.free ?? 0) + units(shares?.locked ?? 0) - borrowed;
    if (quantity === 0n || side === (quantity > 0n ? 'SHORT' : 'LONG')) return undefined;
    return { symbol: stock.symbol, quantity: decimal(quantity), borrowed: decimal(borrowed) };
  }

  /**
   * Gives the account a position without a trade, and returns it. The entry price is the mark by default.
   * @param {string} symbol
   * @param {Amount} quantity negative for a short position; 0 removes it
   * @param {PositionOptions} [options]
   * @returns {Promise<Record<string, any>>}
   */
  async setPosition(symbol, quantity, options = {}) {
    checkNames('setPosition()', options, ['entryPrice', 'leverage', 'marginType', 'side']);
    const { entryPrice, side: positionSide, ...settings } = options;
    const amounts = { quantity: text(quantity), entryPrice: entryPrice === undefined ? undefined : text(entryPrice) };
    const path = `accounts/${encodeURIComponent(this.name)}/positions/`;
    const body = { ...amounts, ...settings, positionSide };
    return this._admin('PUT', path + encodeURIComponent(await this._contract(symbol)), body);
  }

  /**
   * The account's open and closed orders, as returned by `allOrders`.
   * @param {string} symbol
   */
  orders(symbol) {
    return this.#pages('allOrders', symbol, 'orderId', 'orderId');
  }

  /**
   * The account's open orders, as returned by `openOrders`. Without a symbol, those of spot and of futures.
   * @param {string} [symbol]
   * @returns {Promise<Order[]>}
   */
  async openOrders(symbol) {
    if (symbol) return this._direct('GET', 'openOrders', { symbol });
    /** @type {Order[]} */
    const orders = await this._direct('GET', 'openOrders');
    for (const contract of (await this.server._contracts()).keys()) orders.push(...(await this.openOrders(contract)));
    return orders.sort((a, b) => (a.orderId < b.orderId ? -1 : 1));
  }

  /**
   * The account's trades, as returned by `myTrades`.
   * @param {string} symbol
   */
  fills(symbol) {
    return this.#pages('myTrades', symbol, 'fromId', 'id');
  }

  /**
   * @param {string} path
   * @param {string} symbol
   * @param {string} parameter
   * @param {string} field
   */
  async #pages(path, symbol, parameter, field) {
    /** @type {Record<string, any>[]} */
    let rows = [];
    for (;;) {
      // Both sides of a self-trade have one id, so each page begins with the last id of the previous one.
      const first = rows.at(-1)?.[field] ?? 1;
      const page = await this._direct('GET', path, { symbol, limit: PAGE_LENGTH, [parameter]: first });
      rows = [...rows.filter((row) => row[field] < first), ...page];
      if (page.length < PAGE_LENGTH) return rows;
    }
  }

  /**
   * Profit and loss, with the fields of the admin API. Amounts and ratios are exact strings.
   * @param {string} [quote] the asset in which it is measured
   * @returns {Promise<Record<string, any>>}
   */
  performance(quote) {
    const path = `accounts/${encodeURIComponent(this.name)}/performance`;
    return this._admin('GET', quote ? `${path}?${query({ quote })}` : path);
  }

  /**
   * The account's most recent rejected requests, with error code and reason.
   * @returns {Promise<Record<string, any>[]>}
   */
  refusals() {
    return this._admin('GET', `refusals?account=${encodeURIComponent(this.name)}`);
  }

  /**
   * @param {string} asset
   * @param {Amount} amount
   */
  async deposit(asset, amount) {
    await this._admin('POST', 'deposits', { account: this.name, asset, amount: text(amount) });
  }

  /**
   * @param {string} asset
   * @param {Amount} amount
   */
  async withdraw(asset, amount) {
    await this._admin('POST', 'withdrawals', { account: this.name, asset, amount: text(amount) });
  }

  /**
   * Cancels the account's open orders through the admin API, and returns their number.
   * @returns {Promise<number>}
   */
  async cancel() {
    return (await this._admin('DELETE', `orders?account=${encodeURIComponent(this.name)}`)).canceled;
  }
}

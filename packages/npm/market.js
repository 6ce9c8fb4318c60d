// The counterparty's trading in one symbol: single orders, and the admin routes that move a price or fill an order.

import { positive, short, text, units } from './amounts.js';
import { Refused } from './connection.js';

/** @typedef {import('./account.js').Account} Account */
/** @typedef {import('./account.js').Order} Order */
/** @typedef {import('./amounts.js').Amount} Amount */

const COUNTERPARTY_WALLET = 10_000_000_000;

/** A spot symbol or a contract, by its stored name. */
export class Market {
  #others;
  #described;

  /**
   * @param {Account} others
   * @param {string} symbol
   * @param {{ wallet: string } | undefined} contract
   * @param {Record<string, any>} described a spot symbol's part of `exchangeInfo`
   */
  constructor(others, symbol, contract, described) {
    this.#others = others;
    this.#described = described;
    this.symbol = symbol;
    this.contract = contract;
    this.path = `instruments/${encodeURIComponent(symbol)}`;
  }

  /**
   * @param {Account} others
   * @param {string} symbol
   */
  static async read(others, symbol) {
    const contract = (await others.server._contracts()).get(symbol);
    const described = contract ? {} : (await others._public('exchangeInfo', { symbol })).symbols[0];
    return new Market(others, symbol, contract, described);
  }

  /**
   * The value of a spot symbol's filter; 0 if there is none.
   * @param {string} type
   * @param {string} field
   */
  filter(type, field) {
    /** @type {Record<string, string>[]} */
    const filters = this.#described.filters;
    return units(filters.find((it) => it.filterType === type)?.[field] ?? 0);
  }

  /**
   * The counterparty stands for many traders, so its orders trade with each other if the symbol allows that.
   * @param {'BUY' | 'SELL'} side
   * @param {Amount} price
   * @param {Amount} quantity
   * @returns {Promise<Order>}
   */
  async place(side, price, quantity) {
    /** @type {Record<string, string>} */
    const limit = { type: 'LIMIT', timeInForce: 'GTC', price: text(price), quantity: text(quantity) };
    if (this.contract) limit.newOrderRespType = 'RESULT';
    else if (this.#described.allowedSelfTradePreventionModes.includes('NONE')) limit.selfTradePreventionMode = 'NONE';
    return (await this.#funded(this.#others))._direct('POST', 'order', { symbol: this.symbol, side, ...limit });
  }

  /** The last price. Before the first trade, it is the mark or the configured price. */
  async price() {
    const { symbol } = this;
    const last = units((await this.#others._public('ticker/price', { symbol })).price ?? 0);
    return last || (this.contract ? this.mark() : units((await this.#others._public('avgPrice', { symbol })).price));
  }

  async mark() {
    return units((await this.#others._admin('GET', `${this.path}/prices`)).mark);
  }

  /**
   * @param {Amount} price
   * @param {{ steps?: number, liquidity?: Amount, markOnly?: boolean }} options
   */
  async move(price, { liquidity, ...options }) {
    /** @type {Record<string, unknown>} */
    const body = { price: short(positive('the price', price)), ...options };
    if (liquidity !== undefined) body.liquidity = text(liquidity);
    if (this.contract && !options.markOnly) {
      body.partner = (await this.#funded(await this.#others.server._secondCounterparty())).name;
    }
    await this.#checkDailyLimit(units(price));
    await this.#trade(`${this.path}/move`, body);
  }

  /** @param {bigint} price */
  async #checkDailyLimit(price) {
    const { tradingDay } = await this.#auction();
    const lower = units(tradingDay?.lowerLimit ?? 0);
    const upper = units(tradingDay?.upperLimit ?? 0);
    if (upper === 0n || (lower <= price && price <= upper)) return;
    const advice =
      `start the stock there with symbols: { '${this.symbol}': { price: ${short(price)} } }, or move the price ` +
      'within the limit and call endDay(), after which the limit is measured from that price';
    const range = `${short(lower)} to ${short(upper)}`;
    throw new Refused(409, -1000, `the daily limit of ${this.symbol} allows ${range}: ${advice}`);
  }

  /** The current status and trading day of a spot symbol. */
  async #auction() {
    return this.contract ? {} : this.#others._public('auction', { symbol: this.symbol });
  }

  /** Whether a trade outside the volatility band has begun an auction. */
  async isInterrupted() {
    return (await this.#auction()).status === 'VOLATILITY_AUCTION';
  }

  /**
   * @param {number | bigint} orderId
   * @param {Amount} [quantity]
   */
  async fill(orderId, quantity) {
    const part = quantity === undefined ? {} : { quantity: short(positive('the quantity', quantity)) };
    await this.#trade(`orders/${orderId}/fill`, part);
  }

  /**
   * @param {string} path
   * @param {object} body
   */
  async #trade(path, body) {
    try {
      await this.#others._admin('POST', path, { account: (await this.#funded(this.#others)).name, ...body });
    } catch (error) {
      // Any other code is that of a rejected order.
      if (!(error instanceof Refused) || error.code !== -1000) throw error;
      if (error.status === 400) throw new RangeError(error.message);
      if (error.status !== 409 || !(await this.isInterrupted())) throw error;
      // The exchange's own advice is a command, and no command finds a test's exchange.
      const message =
        `the price of ${this.symbol} has left the volatility band, so an auction has begun, which ` +
        `resume('${this.symbol}') ends. To move the price without an auction, first call ` +
        `setVolatilityBand('${this.symbol}', 0)`;
      throw new Refused(error.status, error.code, message);
    }
  }

  /**
   * It is checked each time, because a revert may have taken the funds away.
   * @param {Account} account
   */
  async #funded(account) {
    if (this.contract) {
      const { wallet } = this.contract;
      const isLow = Number(await account.balance(wallet)) < COUNTERPARTY_WALLET / 2;
      if (isLow) await account.deposit(wallet, COUNTERPARTY_WALLET);
      // The lowest leverage allows the largest position.
      await account._direct('POST', 'leverage', { symbol: this.symbol, leverage: 1 });
    }
    return account;
  }
}

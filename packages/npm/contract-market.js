// The counterparty's trading in one futures contract: moves of the mark and the last price, and fills.

import { randomBytes } from 'node:crypto';

import { ONE, max, min, positive, short, sum, text, units } from './amounts.js';
import { Refused, ignore } from './connection.js';
import { OPEN, QUOTE_PREFIX, ROUNDS_MAX } from './market.js';

/** @typedef {import('./account.js').Account} Account */
/** @typedef {import('./account.js').Order} Order */
/** @typedef {import('./amounts.js').Amount} Amount */
/** @typedef {import('./market.js').Side} Side */

const COUNTERPARTY_WALLET = 10_000_000_000;
const QUOTE_VALUE = 1_000_000n * ONE;
// The codes of an order whose price is too far from the mark.
const OUTSIDE_BAND = [-4016, -4024];

/** A contract with its current filters. Prices and quantities of type `bigint` are in units of 10^-8. */
export class ContractMarket {
  #others;
  #symbol;
  #described;
  #tick;
  #step;

  /**
   * @param {Account} others
   * @param {Record<string, any>} described the instrument as the admin API returns it
   */
  constructor(others, described) {
    this.#others = others;
    this.#described = described;
    this.#symbol = described.symbol;
    this.#tick = units(described.tickSize) || 1n;
    this.#step = units(described.stepSize) || 1n;
    this.mark = units(described.contract.mark);
  }

  /**
   * @param {Account} others
   * @param {string} symbol the stored name, such as LTCUSDT.P
   */
  static async read(others, symbol) {
    return new ContractMarket(others, await others._admin('GET', `instruments/${encodeURIComponent(symbol)}`));
  }

  /**
   * @param {Side} side
   * @param {Amount} price
   * @param {Amount} quantity
   * @param {Record<string, string>} [more]
   * @returns {Promise<Order>}
   */
  async place(side, price, quantity, more = {}, account = this.#others) {
    const symbol = this.#symbol;
    if (!account._fundedContracts.has(symbol)) {
      await account.deposit(this.#described.contract.wallet, COUNTERPARTY_WALLET);
      // The lowest leverage allows the largest position.
      await account._direct('POST', 'leverage', { symbol, leverage: 1 });
      account._fundedContracts.add(symbol);
    }
    const limit = { type: 'LIMIT', timeInForce: 'GTC', price: text(price), quantity: text(quantity), ...more };
    return account._direct('POST', 'order', { symbol, side, newOrderRespType: 'RESULT', ...limit });
  }

  /** The last price, or the mark before the first trade. */
  async price() {
    return units((await this.#others._public('ticker/price', { symbol: this.#symbol })).price ?? 0) || this.mark;
  }

  /**
   * Equally spaced prices from the mark; the last is `price`.
   * @param {Amount} price
   * @param {number} steps
   */
  pathTo(price, steps) {
    const [target, symbol, { status }] = [positive('the price', price), this.#symbol, this.#described];
    if (target % this.#tick) {
      throw new RangeError(`${symbol} cannot move to ${short(target)}: use a multiple of ${short(this.#tick)}`);
    }
    if (!Number.isInteger(steps) || steps < 1) {
      throw new RangeError(`steps is ${steps}: pass a whole number above zero`);
    }
    if (status !== 'TRADING') throw new Error(`${symbol} cannot trade while its status is ${status}: resume it first`);
    const at = (/** @type {number} */ step) => this.mark + ((target - this.mark) * BigInt(step)) / BigInt(steps);
    return Array.from({ length: steps }, (_, step) => ((at(step + 1) + this.#tick / 2n) / this.#tick) * this.#tick);
  }

  /**
   * Sets the mark, with a bid and an ask next to it. With a `partner`, the last price moves too.
   *
   * The book moves first, so that stops and liquidations trade at the new price. What the price band around the old
   * mark does not allow follows the mark.
   * @param {bigint} price
   * @param {bigint | undefined} liquidity
   * @param {Account} [partner]
   */
  async moveTo(price, liquidity, partner) {
    for (const order of await this.#quotes()) await this.#cancel(order);
    /** @type {Side[]} */
    const sides = price <= this.mark ? ['BUY', 'SELL'] : ['SELL', 'BUY'];
    const quoted = liquidity !== 0n && this.#described.status === 'TRADING' ? sides : [];
    const steps = quoted.map((side) => () => this.#quote(side, price, liquidity));
    if (partner) steps.push(() => this.#tradeAt(price, partner));
    try {
      for (; steps[0]; steps.shift()) await steps[0]();
    } catch (error) {
      if (!(error instanceof Refused && OUTSIDE_BAND.includes(error.code))) throw error;
    }
    await this.#others._admin('PUT', `instruments/${encodeURIComponent(this.#symbol)}/prices`, { mark: short(price) });
    this.mark = price;
    for (const step of steps) await step();
  }

  /**
   * @param {Side} side
   * @param {bigint} mark
   * @param {bigint | undefined} liquidity
   */
  async #quote(side, mark, liquidity) {
    const price = (side === 'BUY' ? (mark - 1n) / this.#tick : mark / this.#tick + 1n) * this.#tick;
    if (price === 0n) return;
    const newClientOrderId = QUOTE_PREFIX + randomBytes(8).toString('hex');
    await this.place(side, short(price), short(liquidity ?? this.#largestQuantity(price)), { newClientOrderId });
  }

  /**
   * No account trades with itself on a contract, so a trade at the price takes two.
   * @param {bigint} price
   * @param {Account} partner
   */
  async #tradeAt(price, partner) {
    const [limit, quantity] = [short(price), short(this.#smallestQuantity(price))];
    for (let round = 0; round < ROUNDS_MAX; round += 1) {
      const bid = await this.place('BUY', limit, quantity);
      const selling = this.place('SELL', limit, quantity, { timeInForce: 'IOC' }, partner);
      const ask = await selling.finally(() => this.#cancel(bid));
      if ([bid, ask].every((it) => [0n, price].includes(units(it.avgPrice)))) return;
    }
    throw new Error(`${this.#symbol} has orders beyond ${limit}: allow more liquidity, or stop the bot`);
  }

  /**
   * Trades with a resting order, and first with the orders that have priority over it.
   * @param {Account} owner
   * @param {number} orderId
   * @param {Amount} [quantity]
   * @returns {Promise<Order>}
   */
  async fill(owner, orderId, quantity) {
    const symbol = this.#symbol;
    let order = await owner._direct('GET', 'order', { symbol, orderId });
    const [isBuy, price, total] = [order.side === 'BUY', units(order.price), units(order.origQty)];
    const goal = quantity === undefined ? total : units(order.executedQty) + positive('the quantity', quantity);
    if (goal > total) throw new RangeError(`order ${orderId} cannot be filled by ${quantity}: less remains of it`);
    const lead = (/** @type {string} */ level) => (isBuy ? units(level) - price : price - units(level));
    for (const it of await this.#quotes()) if (it.side === order.side && lead(it.price) >= 0n) await this.#cancel(it);
    for (let round = 0; round < ROUNDS_MAX; round += 1) {
      const missing = goal - units(order.executedQty);
      if (missing <= 0n) return order;
      if (!OPEN.includes(order.status)) throw new Error(`order ${orderId} cannot be filled: it is ${order.status}`);
      /** @type {[string, string][]} */
      const levels = (await this.#others._public('depth', { symbol, limit: 100 }))[isBuy ? 'bids' : 'asks'];
      const better = sum(levels.filter(([level]) => lead(level) > 0n).map(([, size]) => units(size)));
      const size = short(max(better + missing, this.#smallestQuantity(price)));
      await this.place(isBuy ? 'SELL' : 'BUY', order.price, size, { timeInForce: 'IOC' });
      order = await owner._direct('GET', 'order', { symbol, orderId });
    }
    throw new Error(`${ROUNDS_MAX} orders did not reach order ${orderId}: cancel the orders ahead of it`);
  }

  async #quotes() {
    return (await this.#others.openOrders(this.#symbol)).filter((it) => it.clientOrderId.startsWith(QUOTE_PREFIX));
  }

  /** @param {Order} order */
  async #cancel({ orderId }) {
    // -2011 means that it was filled meanwhile.
    await this.#others._direct('DELETE', 'order', { symbol: this.#symbol, orderId }).catch(ignore({ code: -2011 }));
  }

  /** @param {bigint} price */
  #smallestQuantity(price) {
    const byValue = (units(this.#described.minNotional) * ONE) / min(price, this.mark || price) + 1n;
    return ((max(units(this.#described.minQty), byValue) + this.#step - 1n) / this.#step) * this.#step;
  }

  /** @param {bigint} price */
  #largestQuantity(price) {
    const byValue = (QUOTE_VALUE * ONE) / price;
    return (min(units(this.#described.maxQty) || byValue, byValue) / this.#step) * this.#step;
  }
}

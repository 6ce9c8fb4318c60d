// The counterparty's trading in one symbol: single orders, moves of the price, and fills of a chosen order.

import { randomBytes } from 'node:crypto';

import { ONE, max, min, positive, short, sum, text, units } from './amounts.js';
import { ignore } from './connection.js';

/** @typedef {import('./account.js').Account} Account */
/** @typedef {import('./account.js').Order} Order */
/** @typedef {import('./amounts.js').Amount} Amount */
/** @typedef {'BUY' | 'SELL'} Side */

const ORDER_VALUE_MAX = 10_000_000n * ONE;
const ORDER_QUANTITY_MAX = 1_000_000_000n * ONE;
// Limits the loops that a bot could prolong by replacing every order that is filled.
export const ROUNDS_MAX = 100;
// Client order ids with this prefix mark the orders of `moveTo`.
export const QUOTE_PREFIX = 'set-price-';
export const OPEN = ['NEW', 'PARTIALLY_FILLED'];

/** A symbol with its current filters. Prices and quantities of type `bigint` are in units of 10^-8. */
export class Market {
  #others;
  #symbol;
  #described;
  #maySelfTrade;
  #tick;
  #step;

  /**
   * @param {Account} others
   * @param {Record<string, any>} described an entry of `exchangeInfo`
   */
  constructor(others, described) {
    this.#others = others;
    this.#described = described;
    this.#symbol = described.symbol;
    this.#maySelfTrade = described.allowedSelfTradePreventionModes.includes('NONE');
    this.#tick = this.filter('PRICE_FILTER', 'tickSize') || 1n;
    this.#step = this.filter('LOT_SIZE', 'stepSize') || 1n;
  }

  /**
   * @param {Account} others
   * @param {string} symbol
   */
  static async read(others, symbol) {
    return new Market(others, (await others._public('exchangeInfo', { symbol })).symbols[0]);
  }

  /**
   * A filter's value; 0 if there is none.
   * @param {string} type
   * @param {string} field
   */
  filter(type, field) {
    return units(this.#described.filters.find((/** @type {any} */ it) => it.filterType === type)?.[field] ?? 0);
  }

  /**
   * The counterparty stands for many traders, so its orders trade with each other if the symbol allows that.
   * @param {Side} side
   * @param {Amount} price
   * @param {Amount} quantity
   * @param {Record<string, string>} [more]
   * @returns {Promise<Order>}
   */
  place(side, price, quantity, more = {}) {
    const limit = { type: 'LIMIT', timeInForce: 'GTC', price: text(price), quantity: text(quantity), ...more };
    const mode = this.#maySelfTrade && { selfTradePreventionMode: 'NONE' };
    return this.#others._direct('POST', 'order', { symbol: this.#symbol, side, ...limit, ...mode });
  }

  /** The last price, or the configured one before the first trade. */
  async price() {
    return (await this.#lastPrice()) || units((await this.#others._public('avgPrice', { symbol: this.#symbol })).price);
  }

  /**
   * Equally spaced prices from the current one; the last is `price`.
   * @param {Amount} price
   * @param {number} steps
   */
  async pathTo(price, steps) {
    const [symbol, tick, target] = [this.#symbol, this.#tick, positive('the price', price)];
    const lowest = this.filter('PRICE_FILTER', 'minPrice') || tick;
    const highest = this.filter('PRICE_FILTER', 'maxPrice');
    if (target <= lowest || (highest && target >= highest) || target % tick) {
      throw new RangeError(
        `${symbol} cannot move to ${short(target)}: use a multiple of ${short(tick)} ` +
          `above ${short(lowest)} and below ${highest ? short(highest) : 'Infinity'}`,
      );
    }
    if (!Number.isInteger(steps) || steps < 1) {
      throw new RangeError(`steps is ${steps}: pass a whole number above zero`);
    }
    const { status } = this.#described;
    if (status !== 'TRADING') throw new Error(`${symbol} cannot trade while its status is ${status}: resume it first`);
    if (!this.#maySelfTrade) {
      throw new Error(`to move the price of ${symbol}, allow its self-trade prevention mode NONE`);
    }
    const start = (await this.price()) || target;
    const exact = Array.from({ length: steps }, (_, at) => start + ((target - start) * BigInt(at + 1)) / BigInt(steps));
    return exact.map((it) => ((it + tick / 2n) / tick) * tick);
  }

  /**
   * Trades through the book up to `price`, and leaves a bid and an ask one tick away from it.
   * @param {bigint} price
   * @param {bigint} openQuantity
   * @param {bigint | undefined} liquidity
   */
  async moveTo(price, openQuantity, liquidity) {
    const taker = await this.#direction(price);
    const [maker, size] = [opposite(taker), this.#largestQuantity(price + this.#tick)];
    const count = Math.min(Number(openQuantity / size) + 1, ROUNDS_MAX);
    const quotesAtPrice = async () => (await this.#quotes()).filter((it) => units(it.price) === price);
    try {
      const level = (await this.#depth(maker, price)).find((it) => it.price === price);
      if (level && level.quantity > sum((await quotesAtPrice()).map(remaining))) {
        // Orders at exactly this price are filled first, or their owner's stops would run into them.
        await this.#sweep(taker, price, size, count);
        await this.#cancel(await quotesAtPrice());
      }
      await this.#tradeAt(taker, price, await this.#sweep(taker, this.#behind(taker, price), size, count));
    } catch (error) {
      await this.#cancel(await this.#quotes());
      throw error;
    }
    const used = await this.#quotes();
    try {
      for (const side of liquidity === 0n ? [] : [maker, taker]) {
        await this.#quote(side, this.#behind(side, price), liquidity ?? size);
      }
    } finally {
      await this.#cancel(used);
    }
  }

  /**
   * The side whose orders move the market to the price.
   * @param {bigint} price
   * @returns {Promise<Side>}
   */
  async #direction(price) {
    if ((await this.#depth('BUY', price)).length > 0) return 'SELL';
    if ((await this.#depth('SELL', price)).length > 0) return 'BUY';
    return price <= (await this.price()) ? 'SELL' : 'BUY';
  }

  /**
   * Sends orders until one rests at the price.
   *
   * Stop orders run in the command that triggers them, so `count` orders wait for them one tick further on. Their ids
   * are the result. Stops of the other side trade with the resting order.
   * @param {Side} side
   * @param {bigint} price
   * @param {bigint} size
   * @param {number} count
   */
  async #sweep(side, price, size, count) {
    const maker = opposite(side);
    const earlier = (await this.#quotes()).filter((it) => it.side === maker);
    /** @type {number[]} */
    const waiting = [];
    while (waiting.length < count) waiting.push((await this.#quote(maker, this.#behind(maker, price), size)).orderId);
    await this.#cancel(earlier);
    for (let round = 0; round < ROUNDS_MAX; round += 1) {
      if ((await this.#quote(side, price, size)).status !== 'FILLED') return waiting;
    }
    throw this.#stuck(price);
  }

  /**
   * Fills all orders at the price, apart from the waiting ones, and makes it the last price.
   * @param {Side} side
   * @param {bigint} price
   * @param {number[]} waiting order ids
   */
  async #tradeAt(side, price, waiting) {
    for (let round = 0; round < ROUNDS_MAX; round += 1) {
      const own = sum((await this.#quotes()).filter((it) => waiting.includes(it.orderId)).map(remaining));
      const foreign = sum((await this.#depth(opposite(side), price)).map((it) => it.quantity)) - own;
      if (round > 0 && foreign <= 0n && (await this.#lastPrice()) === price) return;
      await this.#take(side, price, max(foreign, this.#smallestQuantity(price)));
    }
    throw this.#stuck(price);
  }

  /**
   * Trades with a resting order, and first with the orders that have priority over it.
   * @param {Account} owner
   * @param {number} orderId
   * @param {Amount | undefined} quantity
   */
  async fill(owner, orderId, quantity) {
    const order = await this.#order(owner, orderId);
    if (order.status === 'FILLED' && quantity === undefined) return order;
    if (!OPEN.includes(order.status) || !order.isWorking) {
      const reason = order.status === 'NEW' ? 'waits for its trigger: use setPrice()' : `is ${order.status}`;
      throw new Error(`order ${orderId} cannot be filled, because it ${reason}`);
    }
    const [side, price, rest] = [order.side, units(order.price), remaining(order)];
    const wanted = quantity === undefined ? rest : positive('the quantity', quantity);
    const smallest = this.#smallestQuantity(price);
    if (wanted !== rest && (wanted < smallest || wanted > rest || wanted % this.#step)) {
      throw new RangeError(
        `order ${orderId} cannot be filled by ${short(wanted)}: use a multiple of ${short(this.#step)} ` +
          `from ${short(smallest)} up to its remaining ${short(rest)}`,
      );
    }
    const inFront = (await this.#quotes()).filter((it) => it.side === side && reaches(side, units(it.price), price));
    await this.#cancel(inFront);
    const filled = await this.#tradeUntil(owner, order, units(order.executedQty) + wanted);
    const behind = this.#behind(side, price);
    for (const quote of behind ? inFront : []) {
      await this.#quote(side, behind, min(remaining(quote), this.#largestQuantity(behind)));
    }
    return filled;
  }

  /**
   * @param {Account} owner
   * @param {Order} order
   * @param {bigint} goal
   */
  async #tradeUntil(owner, order, goal) {
    const [side, price] = [order.side, units(order.price)];
    for (let round = 0; round < ROUNDS_MAX; round += 1) {
      const missing = goal - units(order.executedQty);
      if (missing <= 0n) return order;
      if (!OPEN.includes(order.status)) {
        throw new Error(`order ${order.orderId} became ${order.status} before it could be filled`);
      }
      const better = (await this.#depth(side, price)).filter((it) => it.price !== price).map((it) => it.quantity);
      const queue = [...(await this.#others.openOrders(this.#symbol)), ...(await owner.openOrders(this.#symbol))];
      const older = queue.filter((it) => isAhead(it, order)).map(remaining);
      await this.#take(opposite(side), price, max(sum([...better, ...older, missing]), this.#smallestQuantity(price)));
      order = await this.#order(owner, order.orderId);
    }
    throw this.#stuck(price);
  }

  /**
   * @param {Account} owner
   * @param {number} orderId
   * @returns {Promise<Order>}
   */
  #order(owner, orderId) {
    return owner._direct('GET', 'order', { symbol: this.#symbol, orderId });
  }

  /**
   * @param {Side} side
   * @param {bigint} price
   * @param {bigint} quantity
   */
  #take(side, price, quantity) {
    const allowed = min(this.#wholeSteps(quantity), this.#largestQuantity(price));
    return this.place(side, short(price), short(allowed), { timeInForce: 'IOC' });
  }

  /**
   * @param {Side} side
   * @param {bigint} price
   * @param {bigint} quantity
   */
  #quote(side, price, quantity) {
    const newClientOrderId = QUOTE_PREFIX + randomBytes(8).toString('hex');
    return this.place(side, short(price), short(quantity), { newClientOrderId });
  }

  async #quotes() {
    return (await this.#others.openOrders(this.#symbol)).filter((it) => it.clientOrderId.startsWith(QUOTE_PREFIX));
  }

  /** @param {Order[]} orders */
  async #cancel(orders) {
    for (const { orderId } of orders) {
      // -2011 means that it was filled meanwhile.
      await this.#others._direct('DELETE', 'order', { symbol: this.#symbol, orderId }).catch(ignore({ code: -2011 }));
    }
  }

  /**
   * A side's levels, from the best one to the price; at most 100.
   * @param {Side} side
   * @param {bigint} price
   */
  async #depth(side, price) {
    /** @type {Record<'bids' | 'asks', [string, string][]>} */
    const book = await this.#others._public('depth', { symbol: this.#symbol, limit: 100 });
    return book[side === 'BUY' ? 'bids' : 'asks']
      .map(([level, quantity]) => ({ price: units(level), quantity: units(quantity) }))
      .filter((it) => reaches(side, it.price, price));
  }

  async #lastPrice() {
    return units((await this.#others._public('ticker/price', { symbol: this.#symbol })).price);
  }

  /**
   * @param {Side} side
   * @param {bigint} price
   */
  #behind(side, price) {
    return side === 'BUY' ? price - this.#tick : price + this.#tick;
  }

  /** @param {bigint} quantity is rounded up */
  #wholeSteps(quantity) {
    return ((quantity + this.#step - 1n) / this.#step) * this.#step;
  }

  /** @param {bigint} price */
  #smallestQuantity(price) {
    const value = max(this.filter('NOTIONAL', 'minNotional'), this.filter('MIN_NOTIONAL', 'minNotional'), 1n);
    return this.#wholeSteps(max(this.filter('LOT_SIZE', 'minQty'), (value * ONE + price - 1n) / price));
  }

  /** @param {bigint} price */
  #largestQuantity(price) {
    const value = min(this.filter('NOTIONAL', 'maxNotional') || ORDER_VALUE_MAX, ORDER_VALUE_MAX);
    const limit = this.filter('LOT_SIZE', 'maxQty') || ORDER_QUANTITY_MAX;
    return (min(limit, ORDER_QUANTITY_MAX, (value * ONE) / price) / this.#step) * this.#step;
  }

  /** @param {bigint} price */
  #stuck(price) {
    return new Error(
      `${ROUNDS_MAX} orders did not clear the book of ${this.#symbol} up to ${short(price)}: ` +
        "stop the bot that refills it, or widen the symbol's price limits",
    );
  }
}

/**
 * @param {Side} side
 * @returns {Side}
 */
function opposite(side) {
  return side === 'BUY' ? 'SELL' : 'BUY';
}

/** @param {Order} order */
function remaining(order) {
  return units(order.origQty) - units(order.executedQty);
}

/**
 * Whether an order with this limit would trade at the price.
 * @param {Side} side
 * @param {bigint} limit
 * @param {bigint} price
 */
function reaches(side, limit, price) {
  return side === 'BUY' ? limit >= price : limit <= price;
}

/**
 * Whether all of `other` trades first at the same price. An iceberg loses its place with each part.
 * @param {Order} other
 * @param {Order} order
 */
function isAhead(other, order) {
  const isSameLevel = other.isWorking && other.side === order.side && other.price === order.price;
  const isOlder = (other.workingTime - order.workingTime || other.orderId - order.orderId) < 0;
  return isSameLevel && isOlder && units(other.icebergQty) === 0n;
}

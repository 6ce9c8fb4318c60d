export type Account = import('./account.js').Account;
export type Order = import('./account.js').Order;
export type Amount = import('./amounts.js').Amount;
export type Side = 'BUY' | 'SELL';
export declare const ROUNDS_MAX = 100;
export declare const QUOTE_PREFIX = "set-price-";
export declare const OPEN: string[];
/** A symbol with its current filters. Prices and quantities of type `bigint` are in units of 10^-8. */
export declare class Market {
    #private;
    /**
     * @param {Account} others
     * @param {Record<string, any>} described an entry of `exchangeInfo`
     */
    constructor(others: Account, described: Record<string, any>);
    /**
     * @param {Account} others
     * @param {string} symbol
     */
    static read(others: Account, symbol: string): Promise<Market>;
    /**
     * A filter's value; 0 if there is none.
     * @param {string} type
     * @param {string} field
     */
    filter(type: string, field: string): bigint;
    /**
     * The counterparty stands for many traders, so its orders trade with each other if the symbol allows that.
     * @param {Side} side
     * @param {Amount} price
     * @param {Amount} quantity
     * @param {Record<string, string>} [more]
     * @returns {Promise<Order>}
     */
    place(side: Side, price: Amount, quantity: Amount, more?: Record<string, string>): Promise<Order>;
    /** The last price, or the configured one before the first trade. */
    price(): Promise<bigint>;
    /**
     * Equally spaced prices from the current one; the last is `price`.
     * @param {Amount} price
     * @param {number} steps
     */
    pathTo(price: Amount, steps: number): Promise<bigint[]>;
    /**
     * Trades through the book up to `price`, and leaves a bid and an ask one tick away from it.
     * @param {bigint} price
     * @param {bigint} openQuantity
     * @param {bigint | undefined} liquidity
     */
    moveTo(price: bigint, openQuantity: bigint, liquidity: bigint | undefined): Promise<void>;
    /**
     * Trades with a resting order, and first with the orders that have priority over it.
     * @param {Account} owner
     * @param {number} orderId
     * @param {Amount | undefined} quantity
     */
    fill(owner: Account, orderId: number, quantity: Amount | undefined): Promise<import("./account.js").Order>;
}

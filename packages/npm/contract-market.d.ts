export type Account = import('./account.js').Account;
export type Order = import('./account.js').Order;
export type Amount = import('./amounts.js').Amount;
export type Side = import('./market.js').Side;
/** A contract with its current filters. Prices and quantities of type `bigint` are in units of 10^-8. */
export declare class ContractMarket {
    #private;
    mark: bigint;
    /**
     * @param {Account} others
     * @param {Record<string, any>} described the instrument as the admin API returns it
     */
    constructor(others: Account, described: Record<string, any>);
    /**
     * @param {Account} others
     * @param {string} symbol the stored name, such as LTCUSDT.P
     */
    static read(others: Account, symbol: string): Promise<ContractMarket>;
    /**
     * @param {Side} side
     * @param {Amount} price
     * @param {Amount} quantity
     * @param {Record<string, string>} [more]
     * @returns {Promise<Order>}
     */
    place(side: Side, price: Amount, quantity: Amount, more?: Record<string, string>, account?: import("./account.js").Account): Promise<Order>;
    /** The last price, or the mark before the first trade. */
    price(): Promise<bigint>;
    /**
     * Equally spaced prices from the mark; the last is `price`.
     * @param {Amount} price
     * @param {number} steps
     */
    pathTo(price: Amount, steps: number): bigint[];
    /**
     * Sets the mark, with a bid and an ask next to it. With a `partner`, the last price moves too.
     *
     * The book moves first, so that stops and liquidations trade at the new price. What the price band around the old
     * mark does not allow follows the mark.
     * @param {bigint} price
     * @param {bigint | undefined} liquidity
     * @param {Account} [partner]
     */
    moveTo(price: bigint, liquidity: bigint | undefined, partner?: Account): Promise<void>;
    /**
     * Trades with a resting order, and first with the orders that have priority over it.
     * @param {Account} owner
     * @param {number} orderId
     * @param {Amount} [quantity]
     * @returns {Promise<Order>}
     */
    fill(owner: Account, orderId: number, quantity?: Amount): Promise<Order>;
}

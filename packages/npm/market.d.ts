export type Account = import('./account.js').Account;
export type Order = import('./account.js').Order;
export type Amount = import('./amounts.js').Amount;
/** A spot symbol or a contract, by its stored name. */
export declare class Market {
    #private;
    symbol: string;
    contract: {
        wallet: string;
    } | undefined;
    path: string;
    /**
     * @param {Account} others
     * @param {string} symbol
     * @param {{ wallet: string } | undefined} contract
     * @param {Record<string, any>} described a spot symbol's part of `exchangeInfo`
     */
    constructor(others: Account, symbol: string, contract: {
        wallet: string;
    } | undefined, described: Record<string, any>);
    /**
     * @param {Account} others
     * @param {string} symbol
     */
    static read(others: Account, symbol: string): Promise<Market>;
    /**
     * The value of a spot symbol's filter; 0 if there is none.
     * @param {string} type
     * @param {string} field
     */
    filter(type: string, field: string): bigint;
    /**
     * The counterparty stands for many traders, so its orders trade with each other if the symbol allows that.
     * @param {'BUY' | 'SELL'} side
     * @param {Amount} price
     * @param {Amount} quantity
     * @returns {Promise<Order>}
     */
    place(side: 'BUY' | 'SELL', price: Amount, quantity: Amount): Promise<Order>;
    /** The last price. Before the first trade, it is the mark or the configured price. */
    price(): Promise<bigint>;
    mark(): Promise<bigint>;
    /**
     * @param {Amount} price
     * @param {{ steps?: number, liquidity?: Amount, markOnly?: boolean }} options
     */
    move(price: Amount, { liquidity, ...options }: {
        steps?: number;
        liquidity?: Amount;
        markOnly?: boolean;
    }): Promise<void>;
    /** Whether a trade outside the volatility band has begun an auction. */
    isInterrupted(): Promise<boolean>;
    /**
     * @param {number | bigint} orderId
     * @param {Amount} [quantity]
     */
    fill(orderId: number | bigint, quantity?: Amount): Promise<void>;
}

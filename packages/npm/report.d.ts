export type Exchange = import('./exchange.js').Exchange;
/**
 * What the bot has done so far.
 * @param {Exchange} exchange
 * @param {{ withOrders: boolean }} options `withOrders` adds the fault rules, the debts and the orders
 */
export declare function textOf(exchange: Exchange, options: {
    withOrders: boolean;
}): Promise<string>;
/**
 * @param {Exchange} exchange
 * @param {{ withOrders: boolean }} options
 * @returns {Promise<string[]>}
 */
export declare function ofExchange(exchange: Exchange, { withOrders }: {
    withOrders: boolean;
}): Promise<string[]>;

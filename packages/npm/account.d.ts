export type Amount = import('./amounts.js').Amount;
export type Running = import('./server.js').Running;
export type Funds = Record<string, Amount>;
export type Order = Record<string, any>;
export type Parameters = Record<string, string | number>;
export type Key = {
    key: string;
    secret: string;
};
export type PositionOptions = {
    entryPrice?: Amount;
    leverage?: number;
    marginType?: 'CROSSED' | 'ISOLATED';
    /**
     * the position to remove in hedge mode
     */
    side?: 'LONG' | 'SHORT';
};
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
export declare const FUNDS: Funds;
/**
 * An account with an API key, and helpers for tests.
 *
 * `call` and `order` use `key`, as a bot does. All other methods use the admin API or a second key with the
 * permission UNLIMITED, so fault rules and rate limits neither affect nor count them.
 *
 * A symbol such as LTCUSDT is the spot symbol. The contract of that name is LTCUSDT.P, and its wallet is USDT.F.
 */
export declare class Account {
    #private;
    server: import("./server.js").Running;
    name: string;
    key: string;
    secret: string;
    _unlimitedKey: Key;
    _fixSender: string;
    /**
     * @param {Running} server
     * @param {string} name
     * @param {string} key
     * @param {string} secret
     * @param {Key} [unlimitedKey]
     */
    constructor(server: Running, name: string, key: string, secret: string, unlimitedKey?: Key);
    /**
     * @param {Running} server
     * @param {string} name
     * @param {Funds} funds
     * @param {boolean} [isUnlimited] exempt `call` and `order` too
     * @param {boolean} [maySellShort]
     */
    static open(server: Running, name: string, funds: Funds, isUnlimited?: boolean, maySellShort?: boolean): Promise<Account>;
    /**
     * Sends a signed request: `call('GET', '/api/v3/account')`.
     * @param {string} method
     * @param {string} path
     * @param {Parameters} [parameters]
     * @returns {Promise<any>}
     */
    call(method: string, path: string, parameters?: Parameters): Promise<any>;
    _botUrl(): string;
    /**
     * A signed request that is exempt from fault rules and rate limits.
     * @type {Account['call']}
     */
    _direct(method: string, path: string, parameters?: {}): Promise<any>;
    /**
     * Also takes the name of a stock's shares, and the spelling of ccxt: LTC/USDT, LTC/USDT:USDT or ACME/USD.
     * @param {string} symbol
     */
    _storedName(symbol: string): Promise<string>;
    /**
     * The stored name of a contract, given that, its symbol on `/fapi`, or the spelling of ccxt.
     * @param {string} given
     */
    _contract(given: string): Promise<string>;
    /**
     * The same for market data. Its weight is counted per connection, so each request closes its own.
     * @param {string} path
     * @param {Parameters} parameters
     */
    _public(path: string, parameters: Parameters): Promise<any>;
    /** @type {Running['admin']} */
    _admin(method: string, path: string, body: object | undefined): Promise<any>;
    /**
     * Places a limit order.
     * @param {string} symbol
     * @param {'BUY' | 'SELL'} side
     * @param {Amount} price
     * @param {Amount} quantity
     * @returns {Promise<Order>}
     */
    order(symbol: string, side: 'BUY' | 'SELL', price: Amount, quantity: Amount): Promise<Order>;
    /**
     * The total balance of each spot asset, free plus locked, with eight decimals.
     * @returns {Promise<Record<string, string>>}
     */
    balances(): Promise<Record<string, string>>;
    /**
     * The total balance of an asset, free plus locked, with eight decimals. That of a futures wallet excludes
     * unrealized profit.
     * @param {string} asset
     */
    balance(asset: string): Promise<string>;
    /**
     * The borrowed amount of each asset that the account owes, with eight decimals. `balance` does not subtract it.
     * @returns {Promise<Record<string, string>>}
     */
    debts(): Promise<Record<string, string>>;
    /**
     * The borrowed amount of an asset, with eight decimals. It includes the shares that open sell orders have borrowed.
     * @param {string} asset
     */
    debt(asset: string): Promise<string>;
    /**
     * The open position in a contract or a stock. Amounts are exact strings, and a short quantity is negative.
     * That of a contract has the fields of the admin API, and that of a stock `symbol`, `quantity` and `borrowed`.
     * @param {string} symbol
     * @param {'LONG' | 'SHORT'} [side] chooses one in hedge mode
     * @returns {Promise<Record<string, any> | undefined>}
     */
    position(symbol: string, side?: 'LONG' | 'SHORT'): Promise<Record<string, any> | undefined>;
    /**
     * Gives the account a position without a trade, and returns it. The entry price is the mark by default.
     * @param {string} symbol
     * @param {Amount} quantity negative for a short position; 0 removes it
     * @param {PositionOptions} [options]
     * @returns {Promise<Record<string, any>>}
     */
    setPosition(symbol: string, quantity: Amount, options?: PositionOptions): Promise<Record<string, any>>;
    /**
     * The account's open and closed orders, as returned by `allOrders`.
     * @param {string} symbol
     */
    orders(symbol: string): Promise<Record<string, any>[]>;
    /**
     * The account's open orders, as returned by `openOrders`. Without a symbol, those of spot and of futures.
     * @param {string} [symbol]
     * @returns {Promise<Order[]>}
     */
    openOrders(symbol?: string): Promise<Order[]>;
    /**
     * The account's trades, as returned by `myTrades`.
     * @param {string} symbol
     */
    fills(symbol: string): Promise<Record<string, any>[]>;
    /**
     * Profit and loss, with the fields of the admin API. Amounts and ratios are exact strings.
     * @param {string} [quote] the asset in which it is measured
     * @returns {Promise<Record<string, any>>}
     */
    performance(quote?: string): Promise<Record<string, any>>;
    /**
     * The account's most recent rejected requests, with error code and reason.
     * @returns {Promise<Record<string, any>[]>}
     */
    refusals(): Promise<Record<string, any>[]>;
    /**
     * @param {string} asset
     * @param {Amount} amount
     */
    deposit(asset: string, amount: Amount): Promise<void>;
    /**
     * @param {string} asset
     * @param {Amount} amount
     */
    withdraw(asset: string, amount: Amount): Promise<void>;
    /**
     * Cancels the account's open orders through the admin API, and returns their number.
     * @returns {Promise<number>}
     */
    cancel(): Promise<number>;
}

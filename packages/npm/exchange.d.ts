import { Bot } from './bots.js';
import { Fault } from './faults.js';
import { Trader } from './trader.js';
export type Account = import('./account.js').Account;
export type Order = import('./account.js').Order;
export type Amount = import('./amounts.js').Amount;
/** One test's handle on the exchange: its own account, and a counterparty account, `others`. */
export declare class Exchange extends Trader {
    #private;
    others: import("./account.js").Account;
    _lane: import("./lane.js").Lane | undefined;
    /** @type {Fault[]} */
    _faults: Fault[];
    /** @type {Bot[]} */
    _bots: Bot[];
    /** @type {string[]} */
    _beforeRestarts: string[];
    /** @type {string[] | undefined} */
    _activityAtClose: string[] | undefined;
    _onClosed: () => void;
    /**
     * @param {Account} own
     * @param {Account} others
     * @param {import('./lane.js').Lane} [lane]
     * @param {string[]} [recorded] the symbols that a recording plays
     */
    constructor(own: Account, others: Account, lane?: import('./lane.js').Lane, recorded?: string[]);
    /** @override */
    _botUrl(): string;
    /** `http` with TLS. It needs the option `tls`; the client must trust `server.caFile`. */
    get https(): string;
    /** `ws` with TLS. */
    get wss(): string;
    /** Environment variables for a bot that runs as a separate process, named as in `demo.env`. */
    get environment(): {
        ADMIN_TOKEN?: string | undefined;
        FIX_OE?: string | undefined;
        FIX_SENDER_A?: string | undefined;
        BASE_HTTP: string;
        BASE_WS: string;
        KEY_A: string;
        SECRET_A: string;
        BASE_HTTPS?: string | undefined;
        BASE_WSS?: string | undefined;
        CA_FILE?: string | undefined;
    };
    /**
     * A `ccxt.binance` for this account, or with `pro` a `ccxt.pro.binance`. With `futures` it is a `binanceusdm`.
     * It is closed with the test.
     * @override
     * @param {{ pro?: boolean, futures?: boolean } & Record<string, unknown>} [config] these two, and ccxt's own options
     * @returns {Promise<any>}
     */
    ccxt(config?: {
        pro?: boolean;
        futures?: boolean;
    } & Record<string, unknown>): Promise<any>;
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
    startBot(command: string[], options?: {
        env?: Record<string, string>;
        cwd?: string;
        forward?: number | number[];
        share?: string | string[];
        without?: number | string | (number | string)[];
        isolate?: boolean | string[];
    }): Promise<import("node:child_process").ChildProcess>;
    /**
     * Calls `condition` until its result is truthy and no empty array, and returns that. A failed assertion in it counts
     * as false. Fails after `timeout` milliseconds, or as soon as the last bot of `startBot` has exited with an error.
     * @template T
     * @param {() => T | Promise<T>} condition
     * @param {{ timeout?: number }} [options]
     * @returns {Promise<NonNullable<T>>}
     */
    waitFor<T>(condition: () => T | Promise<T>, options?: {
        timeout?: number;
    }): Promise<NonNullable<T>>;
    /**
     * What the bot has sent, with the responses.
     * @param {string} [method] a name of the WebSocket API, also for REST
     */
    requests(method?: string): Promise<import("./lane.js").RecordedRequest[]>;
    /**
     * Places a limit buy order from the counterparty account.
     * @param {string} symbol
     * @param {Amount} price
     * @param {Amount} quantity
     */
    bid(symbol: string, price: Amount, quantity: Amount): Promise<import("./account.js").Order>;
    /**
     * Places a limit sell order from the counterparty account.
     * @param {string} symbol
     * @param {Amount} price
     * @param {Amount} quantity
     */
    ask(symbol: string, price: Amount, quantity: Amount): Promise<import("./account.js").Order>;
    /**
     * The last price, or the configured one before the first trade, with eight decimals.
     * @param {string} symbol
     */
    price(symbol: string): Promise<string>;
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
    setPrice(symbol: string, price: Amount, options?: {
        steps?: number;
        liquidity?: Amount;
    }): Promise<void>;
    /**
     * Returns the mark price of a contract with eight decimals, after setting it and the index if `price` is given.
     *
     * A bid and an ask move with it, as in `setPrice`, but the last price stays. The stops and liquidations that the mark
     * causes are done when this returns.
     * @param {string} symbol
     * @param {Amount} [price]
     * @param {{ liquidity?: Amount }} [options]
     */
    mark(symbol: string, price?: Amount, options?: {
        liquidity?: Amount;
    }): Promise<string>;
    /**
     * Pays funding on a contract now, at the mark. With a positive rate longs pay shorts; '0.0001' is 0.01 %.
     * @param {string} symbol
     * @param {Amount} rate
     */
    funding(symbol: string, rate: Amount): Promise<void>;
    /**
     * Fills a resting order of this account, completely or by `quantity`, and returns its new state. Orders ahead of it
     * are filled first.
     * @param {Order} order an order of the API or of ccxt, or a hit of a fault rule
     * @param {Amount} [quantity]
     * @returns {Promise<Order>}
     */
    fill(order: Order, quantity?: Amount): Promise<Order>;
    /**
     * Gives a book this imbalance at every depth, from -1 to 1.
     * @param {string} symbol
     * @param {number | string} imbalance
     * @param {{ venue?: string }} [options] by default both venues
     */
    setImbalance(symbol: string, imbalance: number | string, options?: {
        venue?: string;
    }): Promise<void>;
    /**
     * Replaces a venue's book with these prices and quantities.
     * @param {string} symbol
     * @param {{ bids: [Amount, Amount][], asks: [Amount, Amount][], venue?: string }} options by default both venues
     */
    setBook(symbol: string, options: {
        bids: [Amount, Amount][];
        asks: [Amount, Amount][];
        venue?: string;
    }): Promise<void>;
    /**
     * Makes a venue fall silent, skip an update or disconnect. Its books are not synced until `endOutage`.
     * @param {string} venue
     * @param {'silence' | 'gap' | 'disconnect'} kind
     */
    startOutage(venue: string, kind: 'silence' | 'gap' | 'disconnect'): Promise<void>;
    /** @param {string} venue */
    endOutage(venue: string): Promise<void>;
    /**
     * Halts the symbol: new orders are rejected, but cancels are accepted.
     * @param {string} symbol
     */
    halt(symbol: string): Promise<void>;
    /** @param {string} symbol */
    resume(symbol: string): Promise<void>;
    /**
     * Cancels all orders of the symbol, and sets its status to BREAK.
     * @param {string} symbol
     */
    delist(symbol: string): Promise<void>;
    /**
     * Changes filters of a symbol: `setFilters('BTCUSDT', { tickSize: '0.1' })`.
     * @param {string} symbol
     * @param {import('./names.js').Filters} filters
     */
    setFilters(symbol: string, filters: import('./names.js').Filters): Promise<void>;
    /**
     * Changes how far from its average a price may trade before an auction begins. '0.1' is 10 %, and 0 is any.
     * @param {string} symbol
     * @param {Amount} band
     */
    setVolatilityBand(symbol: string, band: Amount): Promise<void>;
    /** Ends the trading day of all stocks, and opens the next one. A halted or delisted stock stays so. */
    endDay(): Promise<void>;
    /**
     * Changes a stock's yearly fee for short positions, or the shares that all accounts together can borrow.
     * A `borrowFee` of '0.05' is 5 %. `borrowable` may be 'unlimited'. Existing loans stay.
     * @param {string} symbol
     * @param {import('./names.js').LendingTerms} terms
     */
    setLending(symbol: string, terms: import('./names.js').LendingTerms): Promise<void>;
    /**
     * Recalls shares that this account has borrowed, by default all.
     * Its sell orders of the stock expire, and a market order buys the shares in as soon as the book has asks.
     * @param {string} symbol
     * @param {Amount} [quantity]
     */
    recall(symbol: string, quantity?: Amount): Promise<void>;
    /**
     * Changes this account's commission rates. '0.001' is 0.1 %.
     * @param {{ maker: Amount, taker: Amount }} options
     */
    setFees(options: {
        maker: Amount;
        taker: Amount;
    }): Promise<void>;
    /**
     * Saves the balances, positions and open orders of all accounts, for `revert`.
     * @param {string} [name]
     */
    checkpoint(name?: string): Promise<void>;
    /**
     * Restores a checkpoint. Connections stay open; ids and time are not reset.
     * @param {string} [name]
     */
    revert(name?: string): Promise<void>;
    /**
     * Adds a fault rule for this test's bot: `fault('order.place', { fail: 'timeout', executed: true, times: 1 })`.
     * The rule ends after `block`, or else with the test, which fails if a required rule never hit.
     * @param {string | string[]} on
     * @param {import('./faults.js').FaultOptions} options
     * @param {(fault: Fault) => unknown} [block]
     */
    fault(on: string | string[], { name, required, onHit, ...options }: import('./faults.js').FaultOptions, block?: (fault: Fault) => unknown): Promise<Fault>;
    /**
     * Restarts the exchange: see `Server.restart`.
     * @param {{ crash?: boolean, downtime?: number }} [options]
     */
    restart(options?: {
        crash?: boolean;
        downtime?: number;
    }): Promise<void>;
    /** Kills, freezes and restarts nodes. It needs the option `cluster`. */
    get cluster(): import("./cluster.js").Cluster;
    /**
     * This test's URLs at each node of the cluster, by the node's number.
     * @returns {Record<number, { http: string, ws: string }>}
     */
    get nodes(): Record<number, {
        http: string;
        ws: string;
    }>;
    /** @param {string} event */
    _beforeFailover(event: string): Promise<void>;
    _beforeRestart(): Promise<void>;
    /**
     * An order's history, and why it was not filled.
     * @param {Order | number | bigint} order
     */
    explain(order: Order | number | bigint): Promise<string>;
    /** The bot's requests and output, the rejections, the hits of fault rules, and `explain` of the orders. */
    report(): Promise<string>;
    _activity(): Promise<string>;
    _hasFailedBot(): boolean;
    /** Keeps the data folder of a failed test, and returns its report. */
    _fail(): Promise<string>;
    _rejectLacks(): void;
    /** Prevents a second failure in a test that has already failed. */
    _dismissFaults(): void;
    _removeFaults(): Promise<void>;
    _stopBots(): Promise<void>;
    /** Stops bots, ends fault rules and loans, undoes changes of symbols, and cancels both accounts' orders. */
    close(): Promise<void>;
}

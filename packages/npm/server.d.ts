import { Account } from './account.js';
import { Cluster } from './cluster.js';
import { Exchange } from './exchange.js';
import { Extras } from './extras.js';
import { Process } from './process.js';
export type Funds = import('./account.js').Funds;
export type Contract = {
    apiSymbol: string;
    wallet: string;
};
export type Instrument = {
    symbol: string;
    isStock?: boolean;
    tradingDay?: object;
    contract?: Contract;
};
export type Stock = {
    symbol: string;
    baseAsset: string;
    quoteAsset: string;
};
export type ExchangeOptions = {
    /**
     * run the demo's bots
     */
    bots?: boolean;
    /**
     * list stocks in place of crypto pairs
     */
    stocks?: boolean;
    /**
     * accounts may sell stocks short, and start with cash alone
     */
    shortSales?: boolean;
    /**
     * values for `outcry serve --set`
     */
    settings?: string[];
    /**
     * the path of the binary
     */
    program?: string;
    /**
     * as in `{ 'SOL/USDT': { price: 150 } }`, or with
     * `stocks` as in `{ ACME: { price: 150 } }`
     */
    symbols?: import('./names.js').Symbols;
    /**
     * as in `{ maker: 0, taker: '0.002' }`
     */
    fees?: import('./names.js').Fees;
    /**
     * true for Binance's, or own limits
     */
    rateLimits?: boolean | import('./names.js').RateLimits;
    /**
     * the path of a configuration file
     */
    config?: string;
    /**
     * keep one market for all tests
     */
    shared?: boolean;
    /**
     * the default balances of accounts
     */
    funds?: Funds;
    /**
     * as `outcry serve --feed`; generated venues stand still until they are moved
     */
    feed?: string | string[];
    /**
     * also serve `https` and `wss`
     */
    tls?: boolean;
    /**
     * send the ITCH feed
     */
    itch?: boolean;
    /**
     * run three nodes behind a load balancer
     */
    cluster?: boolean;
};
export type ServerOptions = ExchangeOptions & import('./launch.js').RecordingOptions;
/** A client for an exchange that is already running. It needs the admin API token. */
export declare class Running {
    #private;
    http: string;
    ws: string;
    /** @type {Set<Exchange>} */
    _exchanges: Set<Exchange>;
    _marketNumber: number;
    /** @type {Funds | undefined} */
    _funds: Funds | undefined;
    _extras: Extras;
    /** @type {Cluster | undefined} */
    _cluster: Cluster | undefined;
    /**
     * `lanes`: give each test a port of its own. That port is on the exchange's loopback interface, so leave this off
     * for a container or another machine. `shortSales`: accounts may sell stocks short, and start with cash alone.
     * @param {string} http
     * @param {string} token
     * @param {{ lanes?: boolean, shortSales?: boolean }} [options]
     */
    constructor(http: string, token: string, options?: {
        lanes?: boolean;
        shortSales?: boolean;
    });
    /** `http` with TLS. It needs a `Server` with `tls: true`. */
    get https(): string;
    /** `ws` with TLS. */
    get wss(): string;
    /** The certificate that a TLS client must trust. It stays the same until the server stops. */
    get caFile(): string;
    /** The addresses of the current market's ITCH feed, named as in `demo.env`: `ITCH_GROUP` and so on. */
    get itch(): {
        [x: string]: string;
    };
    /**
     * Sends one request and returns the parsed JSON response.
     * @param {string} method
     * @param {string} path
     * @param {Record<string, string>} headers
     * @param {string} [body]
     * @returns {Promise<any>}
     */
    call(method: string, path: string, headers: Record<string, string>, body?: string): Promise<any>;
    /**
     * Sends an admin API request: `admin('GET', 'state')`.
     * @param {string} method
     * @param {string} path
     * @param {object} [body]
     * @returns {Promise<any>}
     */
    admin(method: string, path: string, body?: object): Promise<any>;
    /** @type {Running['admin']} */
    _admin(method: string, path: string, body: object | undefined): Promise<any>;
    /**
     * A request about a lane. In a test's cluster, no single node can respond to it.
     * @type {Running['admin']}
     */
    _laneAdmin(method: string, path: string, body: object | undefined): Promise<any>;
    /** Kills, freezes and restarts nodes. It needs a `Server` with `cluster: true`. */
    get cluster(): Cluster;
    /** The last test of a market leaves all nodes running, for its own cleanup and for the next test. */
    _restoreNodes(): Promise<void>;
    _token(): string;
    /**
     * Empty unless the exchange plays a recording.
     * @returns {Promise<string[]>}
     */
    _recordedSymbols(): Promise<string[]>;
    /**
     * Creates an account with an API key.
     * @param {Funds} [funds]
     * @param {{ shortSales?: boolean }} [options] it replaces the option of that name
     */
    account(funds?: Funds, options?: {
        shortSales?: boolean;
    }): Promise<Account>;
    /**
     * Holdings of the base asset would add their own profit to the bot's.
     * @returns {Promise<Funds>}
     */
    _recordingFunds(): Promise<Funds>;
    _isStockExchange(): Promise<boolean>;
    /**
     * Creates an account, and returns the `Exchange` that a test uses it through.
     * @param {Funds} [funds]
     * @param {{ shortSales?: boolean }} [options] as for `account`
     */
    exchange(funds?: Funds, options?: {
        shortSales?: boolean;
    }): Promise<Exchange>;
    /**
     * An order's history, and why it was not filled.
     * @param {number | bigint} orderId
     * @returns {Promise<string>}
     */
    explain(orderId: number | bigint): Promise<string>;
    /**
     * @param {{ crash?: boolean, downtime?: number }} [_options]
     * @returns {Promise<void>}
     */
    restart(_options?: {
        crash?: boolean;
        downtime?: number;
    }): Promise<void>;
    /**
     * Keeps the data folder after the test and returns it; undefined for an exchange that was started elsewhere.
     * @returns {string | undefined}
     */
    keepData(): string | undefined;
    /** The futures contracts, by their stored names. */
    _contracts(): Promise<Map<string, Contract>>;
    /**
     * The instruments as they were at the first call, so their statuses and prices may be old.
     * @returns {Promise<Instrument[]>}
     */
    _instruments(): Promise<Instrument[]>;
    /**
     * The stocks, by their symbols.
     * @returns {Promise<Map<string, Stock>>}
     */
    _stocks(): Promise<Map<string, Stock>>;
    _secondCounterparty(): Promise<Account>;
    _program(): string;
    /** @param {string} token of the process that replaces the previous one */
    _openMarket(token: string): void;
    /**
     * Registers a user of the current market, such as a test. The result unregisters it.
     * @returns {Promise<() => void>}
     */
    _acquire(): Promise<() => void>;
    /** Called before a user changes the exchange. */
    _noteChange(): void;
}
/**
 * A private exchange process on a free local port. Stopping it deletes its files.
 *
 * An `exchange()` that is opened after all earlier ones were closed gets a new market at the same address. The market
 * is kept instead if `shared` is true, or once `account()` or `admin()` has changed it while no test was running,
 * because later tests may rely on that setup.
 */
export declare class Server extends Running {
    #private;
    _isShared: boolean;
    /**
     * Use `Server.start`.
     * @param {string} http
     * @param {string} token
     * @param {Process} process
     * @param {boolean} [shortSales]
     */
    constructor(http: string, token: string, process: Process, shortSales?: boolean);
    /**
     * @override
     * @type {Running['admin']}
     */
    _laneAdmin(method: string, path: string, body: object | undefined): Promise<any>;
    /**
     * @param {ServerOptions} [options]
     * @returns {Promise<Server>}
     */
    static start(options?: ServerOptions): Promise<Server>;
    /** @override */
    _isStockExchange(): Promise<boolean>;
    /** The data folder of the current market. */
    get data(): string;
    /** The server's output so far. */
    log(): string;
    /**
     * @override
     * @param {number | bigint} orderId
     */
    explain(orderId: number | bigint): Promise<string>;
    /** @override */
    _program(): string;
    /** @override */
    keepData(): string;
    /**
     * Stops the process, or kills it if `crash` is true, and starts it again after `downtime` milliseconds.
     * Addresses, keys, orders and balances stay. Connections are closed, and fault rules and checkpoints end.
     * @override
     * @param {{ crash?: boolean, downtime?: number }} [options]
     */
    restart(options?: {
        crash?: boolean;
        downtime?: number;
    }): Promise<void>;
    /** @override */
    _acquire(): Promise<() => undefined>;
    /** @override */
    _noteChange(): void;
    /** Stops the exchange and its tests' bots, and deletes its files. A second call does nothing. */
    stop(): Promise<void>;
}

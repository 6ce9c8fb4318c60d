import { Account } from './account.js';
import { Clock } from './clock.js';
/** The part of `Exchange` that a bot can use too. */
export declare class Trader extends Account {
    http: string;
    ws: string;
    _recorded: string[];
    /** The clock of the recorded market. */
    clock: Clock;
    /**
     * @param {Account} account
     * @param {{ http: string, ws: string }} urls
     * @param {string[]} recorded the symbols that a recording plays
     */
    constructor(account: Account, { http, ws }: {
        http: string;
        ws: string;
    }, recorded: string[]);
    /**
     * A `ccxt.binance` for this account, or with `pro` a `ccxt.pro.binance`. With `futures` it is a `binanceusdm`.
     * @param {{ pro?: boolean, futures?: boolean } & Record<string, unknown>} [config] these two, and ccxt's own options
     * @returns {Promise<any>}
     */
    ccxt({ pro, futures, ...config }?: {
        pro?: boolean;
        futures?: boolean;
    } & Record<string, unknown>): Promise<any>;
    /**
     * Gives an existing ccxt client for Binance this exchange's URLs and this account's key, and returns it.
     * @template {object} Client
     * @param {Client} client
     * @returns {Promise<Client>}
     */
    redirect<Client extends object>(client: Client): Promise<Client>;
}

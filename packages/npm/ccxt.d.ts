/**
 * @param {boolean} pro
 * @param {boolean} futures
 * @param {object} config
 * @returns {Promise<any>}
 */
export declare function create(pro: boolean, futures: boolean, config: object): Promise<any>;
/**
 * Makes the client's `milliseconds()` and `seconds()` the recorded time. Requests are still signed with system time,
 * which stays valid however far the recorded time moves.
 * @param {any} client
 * @param {() => number} recordedMs
 */
export declare function follow(client: any, recordedMs: () => number): void;
/**
 * Replaces the host of every URL, including those for the testnet and for demo trading.
 * @param {any} client
 * @param {string} http
 * @param {string} ws
 */
export declare function redirect(client: any, http: string, ws: string): Promise<void>;

/** Settings of a test exchange: fast start-up and no rate limits. */
export declare const SETTINGS: string[];
/** The demo in a new temporary folder. It can be stopped and started again on the same data. */
export declare class Process {
    #private;
    launch: import("./launch.js").Launch;
    extras: import("./extras.js").Extras;
    data: string;
    isKept: boolean;
    /**
     * @param {import('./launch.js').Launch} launch
     * @param {import('./extras.js').Extras} extras
     */
    constructor(launch: import('./launch.js').Launch, extras: import('./extras.js').Extras);
    /**
     * Returns the URL and the admin token when the exchange is ready.
     * @param {number} port
     * @returns {Promise<{ http: string, token: string }>}
     */
    start(port: number): Promise<{
        http: string;
        token: string;
    }>;
    /**
     * Sends a request to the process of a cluster, and returns its result.
     * @type {import('./cluster.js').Send}
     */
    send(method: string, path: string, body: object | undefined): Promise<any>;
    stop(kill?: boolean): Promise<void>;
    /** Stops the process, and deletes the folder unless it is kept. */
    remove(): Promise<void>;
    log(): string;
    /**
     * The output of `outcry explain`.
     * @param {string} order
     * @returns {Promise<string>}
     */
    explain(order: string): Promise<string>;
}

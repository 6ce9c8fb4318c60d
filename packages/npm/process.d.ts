/** Settings of a test exchange: fast start-up and no rate limits. */
export declare const SETTINGS: string[];
/** The demo in a new temporary folder. It can be stopped and started again on the same data. */
export declare class Process {
    #private;
    extras: import("./extras.js").Extras;
    program: string;
    data: string;
    isKept: boolean;
    /**
     * @param {string} program
     * @param {string[]} options
     * @param {string} configuration TOML, or empty
     * @param {import('./extras.js').Extras} extras
     */
    constructor(program: string, options: string[], configuration: string, extras: import('./extras.js').Extras);
    /** The same exchange in a new folder, not started yet. */
    successor(): Process;
    /**
     * Returns the URL and the admin token when the exchange is ready.
     * @param {number} port
     * @returns {Promise<{ http: string, token: string }>}
     */
    start(port: number): Promise<{
        http: string;
        token: string;
    }>;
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

/** The extras of one server. Each of its markets has a new data folder, but all have the same CA. */
export declare class Extras {
    #private;
    setting: string;
    hasTls: boolean;
    fixOrderEntry: string;
    /** @type {Record<string, string>} */
    itch: Record<string, string>;
    /** @param {{ tls?: boolean, itch?: boolean }} [options] */
    constructor({ tls, itch }?: {
        tls?: boolean;
        itch?: boolean;
    });
    get caFile(): string | undefined;
    /**
     * Gives a new data folder the certificate of the earlier ones.
     * @param {string} data
     */
    prepare(data: string): void;
    /**
     * Reads what an exchange that has started offers.
     * @param {string} data
     */
    read(data: string): void;
    /**
     * The same address with TLS.
     * @param {string} url
     */
    secure(url: string): string;
    /**
     * The variables for a bot that connects to these addresses.
     * @param {string} http
     * @param {string} ws
     * @returns {Record<string, string>}
     */
    environment(http: string, ws: string): Record<string, string>;
    remove(): void;
}

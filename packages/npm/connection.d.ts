/** The exchange rejected a request. */
export declare class Refused extends Error {
    status: number;
    code: number;
    retryAfter: number | undefined;
    /**
     * @param {number} status
     * @param {number} code
     * @param {string} message
     * @param {number} [retryAfter] the header of that name, in seconds
     */
    constructor(status: number, code: number, message: string, retryAfter?: number);
}
/**
 * Sends one request and returns the parsed JSON response.
 * @param {string} method
 * @param {string} url
 * @param {Record<string, string>} headers
 * @param {string} [body]
 * @returns {Promise<any>}
 */
export declare function send(method: string, url: string, headers: Record<string, string>, body?: string): Promise<any>;
/**
 * Like `send`, but waits for any length of time. `fetch` always gives up after five minutes.
 * @type {typeof send}
 */
export declare function sendWithoutTimeout(method: string, url: string, headers: Record<string, string>, body: string | undefined): Promise<any>;
/**
 * A handler for `catch` that turns one kind of rejection into `undefined`.
 * @param {{ status: number } | { code: number }} kind
 */
export declare function ignore(kind: {
    status: number;
} | {
    code: number;
}): (/** @type {unknown} */ error: unknown) => undefined;
/** @param {Record<string, string | number>} parameters */
export declare function query(parameters: Record<string, string | number>): string;
/**
 * Parses JSON. An integer that a number would round, such as a large order id, becomes a bigint.
 * @param {string} content
 */
export declare function parse(content: string): any;

export type Exchange = import('./exchange.js').Exchange;
export type Hit = Record<string, any>;
export type Delay = string | {
    median: string;
    p99: string;
};
export type FaultOptions = {
    /**
     * a name such as 'timeout', an error code, or an HTTP status
     */
    fail?: string | number | true;
    cut?: 'reset' | 'close' | 'half' | 'hang' | true;
    delay?: Delay | true;
    lag?: string;
    clock?: string;
    drop?: boolean;
    repeat?: boolean;
    swap?: boolean;
    silence?: boolean;
    novelty?: boolean;
    symbol?: string;
    via?: 'rest' | 'socket' | 'fix';
    account?: string;
    nth?: number;
    every?: number;
    chance?: number | string;
    times?: number;
    duration?: string;
    executed?: boolean | 'late';
    hold?: string;
    status?: number;
    code?: number;
    msg?: string;
    body?: string;
    before?: Delay;
    after?: Delay;
    pings?: boolean;
    escalate?: boolean;
    name?: string;
    /**
     * false if the rule need not hit
     */
    required?: boolean;
    /**
     * is called with each hit, while the bot may still wait for its response
     */
    onHit?: (hit: Hit) => unknown;
};
/**
 * The admin API's form of a rule. The exchange checks the values.
 * @param {string | string[]} on
 * @param {Record<string, any>} options
 * @returns {Record<string, any>}
 */
export declare function ruleOf(on: string | string[], options: Record<string, any>): Record<string, any>;
/** A rule that is in force. Removing it fails the test if it never hit. */
export declare class Fault {
    #private;
    /** @type {string} */
    name: string;
    _isRequired: boolean;
    _isEnding: boolean;
    /**
     * @param {Exchange} exchange
     * @param {Record<string, any>} state the response to the rule's `PUT`
     * @param {boolean} required
     * @param {FaultOptions['onHit']} onHit
     */
    constructor(exchange: Exchange, state: Record<string, any>, required: boolean, onHit: FaultOptions['onHit']);
    /** The hits so far, also after the rule was removed. */
    hits(): Promise<Hit[]>;
    /**
     * Returns the first hit that no earlier call has returned, and waits for it for up to `timeout` milliseconds.
     * @param {{ timeout?: number }} [options]
     */
    wait(options?: {
        timeout?: number;
    }): Promise<Hit>;
    /** Removes the rule. Throws what `onHit` threw, or an error if a required rule never hit. */
    remove(): Promise<void>;
    _end(): Promise<void>;
    /**
     * Keeps the hits of a rule whose node is about to fail. `onHit` may be the caller.
     * Removing the rule could release a response that it holds back.
     */
    _endWithNode(): Promise<void>;
    _describe(): Promise<string>;
}

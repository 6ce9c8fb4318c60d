export type Launch = {
    program: string;
    arguments: string[];
    configuration: string;
    steersVenues: boolean;
    isCluster: boolean;
};
export type Amount = import('./amounts.js').Amount;
export type RecordingOptions = {
    /**
     * files or folders to play, or `'generated'`
     */
    market?: string | URL | (string | URL)[];
    from?: import('./clock.js').Time;
    to?: import('./clock.js').Time;
    symbol?: string | string[];
    /**
     * without it, the clock waits for `exchange.clock`
     */
    speed?: import('./clock.js').Speed;
    latency?: import('./clock.js').Duration;
    spread?: Amount;
    slippage?: Amount;
    depth?: Amount;
    seed?: number;
    futures?: boolean;
    mark?: string;
    fundingRate?: Amount;
    volatility?: Amount;
    trend?: Amount;
    hours?: string;
    timezone?: string;
    datedBy?: 'first' | 'last';
    adjust?: boolean;
};
/**
 * @typedef {{ program: string, arguments: string[], configuration: string, steersVenues: boolean,
 *   isCluster: boolean }} Launch
 */
/** @typedef {import('./amounts.js').Amount} Amount */
/**
 * All but `market` are the flags of `outcry serve` with the same names.
 * @typedef {object} RecordingOptions
 * @property {string | URL | (string | URL)[]} [market] files or folders to play, or `'generated'`
 * @property {import('./clock.js').Time} [from]
 * @property {import('./clock.js').Time} [to]
 * @property {string | string[]} [symbol]
 * @property {import('./clock.js').Speed} [speed] without it, the clock waits for `exchange.clock`
 * @property {import('./clock.js').Duration} [latency]
 * @property {Amount} [spread]
 * @property {Amount} [slippage]
 * @property {Amount} [depth]
 * @property {number} [seed]
 * @property {boolean} [futures]
 * @property {string} [mark]
 * @property {Amount} [fundingRate]
 * @property {Amount} [volatility]
 * @property {Amount} [trend]
 * @property {string} [hours]
 * @property {string} [timezone]
 * @property {'first' | 'last'} [datedBy]
 * @property {boolean} [adjust]
 */
/** @type {(keyof RecordingOptions)[]} */
export declare const FLAGS: (keyof RecordingOptions)[];
/**
 * @param {string} program
 * @param {import('./server.js').ServerOptions} options
 * @returns {Promise<Launch>}
 */
export declare function launchOf(program: string, options: import('./server.js').ServerOptions): Promise<Launch>;

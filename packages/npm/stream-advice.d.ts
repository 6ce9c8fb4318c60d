export type Instrument = import('./server.js').Instrument;
export type Subscription = import('./subscriptions.js').Subscription;
/**
 * @param {Subscription} subscription
 * @param {Instrument[]} instruments
 * @param {string[]} recorded the symbols that a recording plays
 */
export declare function advice(subscription: Subscription, instruments: Instrument[], recorded: string[]): string;

export type Subscription = {
    name: string;
    /**
     * the path before `/ws` or `/stream`, such as `/market`; that of spot is empty
     */
    base: string;
    connection: number;
    isOverHttp: boolean;
    /**
     * the fault rule that has kept its events from the bot
     */
    withheldBy?: string;
};
export type Entry = Record<string, any>;
/**
 * @typedef {object} Subscription
 * @property {string} name
 * @property {string} base the path before `/ws` or `/stream`, such as `/market`; that of spot is empty
 * @property {number} connection
 * @property {boolean} isOverHttp
 * @property {string} [withheldBy] the fault rule that has kept its events from the bot
 */
/** @typedef {Record<string, any>} Entry */
/** The record's name for user data, also in place of a listen key. */
export declare const USER = "user";
/** Only the newest subscription of a stream counts, so a stream is silent again after a reconnect. */
export declare class Subscriptions {
    #private;
    silent(): Subscription[];
    /** For a gap in the record, in which any stream may have sent. */
    forget(): void;
    /** @param {Entry} entry */
    read(entry: Entry): void;
}

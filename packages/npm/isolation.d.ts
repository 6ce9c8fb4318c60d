export declare const WAY_OUT = "pass isolate: false, with which the bot can reach real venues";
/** The exit status of `outcry exec` if it has not started the bot. */
export declare const NOT_ISOLATED = 125;
/** The last two are SQLite's, which does not pass on the system's text. */
export declare const READ_ONLY_ERROR: RegExp;
/** @type {string} */
export declare const READ_ONLY: string;
export type Variables = Record<string, string | undefined>;
/** @typedef {Record<string, string | undefined>} Variables */
/** The isolation of one bot. */
export declare class Isolation {
    #private;
    /**
     * @param {string} program `outcry`
     * @param {{ BASE_HTTP: string, BASE_WS: string }} environment
     * @param {string[]} flags further ones of `outcry exec`
     */
    constructor(program: string, { BASE_HTTP, BASE_WS }: {
        BASE_HTTP: string;
        BASE_WS: string;
    }, flags: string[]);
    /**
     * Returns the command and the variables that start this bot isolated.
     * @param {string[]} command
     * @param {Variables} env
     * @param {string | undefined} cwd
     * @returns {{ command: string[], env: Variables }}
     */
    wrap(command: string[], env: Variables, cwd: string | undefined): {
        command: string[];
        env: Variables;
    };
    /** Names the hosts that the bot has tried in vain, and the next step. */
    unreachable(): string | undefined;
    /** Names the servers of this machine that the bot has tried in vain, and the next step. */
    lack(): string | undefined;
    /** Call it when the bot's output is closed: all attempts are written then. `unreachable()` stays available. */
    close(): void;
}
/**
 * The flags of `outcry exec` for these options of `startBot`. The bot may have another working folder.
 * @param {string[]} share
 * @param {(number | string)[]} without
 */
export declare function accessFlags(share: string[], without: (number | string)[]): string[];

/** The bot has its own process group, so that stopping it also stops its children. */
export declare class Bot {
    #private;
    command: string;
    /** @type {import('node:child_process').ChildProcess} */
    process: import('node:child_process').ChildProcess;
    /** The end of what it has printed. */
    output: string;
    /**
     * @param {string[]} command
     * @param {Record<string, string>} env
     * @param {string | undefined} cwd
     * @param {import('./isolation.js').Isolation | undefined} isolation
     */
    constructor(command: string[], env: Record<string, string>, cwd: string | undefined, isolation: import('./isolation.js').Isolation | undefined);
    /** Throws if the program cannot be started. */
    started(): Promise<void>;
    /** What its isolation has kept it from, and the next step. */
    isolationProblem(): string | undefined;
    /** Says, only once, that it has lacked a server of this machine. Its test has then proved nothing. */
    takeLack(): string | undefined;
    /** Also prints blocked hosts, because a test may pass although a part of the bot did not work. */
    stop(): Promise<void>;
}

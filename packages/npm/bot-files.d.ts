export declare class BotFiles {
    #private;
    /**
     * Those with which `outcry exec` enters the view.
     * @type {string[]}
     */
    flags: string[];
    botDir: string;
    /**
     * Throws if no bot can be isolated here.
     * @param {string} program `outcry`
     */
    static open(program: string): Promise<BotFiles>;
    /**
     * @private
     * @param {string} program
     */
    private constructor();
    /**
     * Keeps what the bots write. Returns a sentence that names it, which is empty if there is nothing.
     * @returns {Promise<string>}
     */
    keep(): Promise<string>;
    /** Call it when the bots have ended. */
    close(): Promise<void>;
}

export type Duration = number | string;
export type Time = number | string | Date;
export type Speed = number | string;
export type ClockState = {
    time: number;
    from: number;
    /**
     * null if the end is unknown
     */
    to: number | null;
    candle: number;
    shift: number;
    running: boolean;
    speed: string;
    next: number | null;
    played: number;
    round: number;
    end: string | null;
    damage: string | null;
    /**
     * only with stocks
     */
    session?: {
        utcOffset: number;
        ordersFrom: number | null;
    };
};
/** Times are milliseconds since 1970. A move returns the new time when all of its trades and fills are visible. */
export declare class Clock {
    #private;
    /** @param {import('./account.js').Account} account */
    constructor(account: import('./account.js').Account);
    /** The recorded time. */
    now(): Promise<number>;
    state(): Promise<ClockState>;
    /**
     * Plays the recording: `run('5m')`, `run({ until: '2024-03-02' })` or `run({ until: 'end' })`. Without `speed`, as
     * fast as possible.
     * @param {Duration | { duration?: Duration, until?: Time, speed?: Speed }} length
     */
    run(length: Duration | {
        duration?: Duration;
        until?: Time;
        speed?: Speed;
    }): Promise<number>;
    /** Plays the next trade or book update. */
    step(): Promise<number>;
    /**
     * Lets the clock run by itself, and returns at once.
     * @param {Speed} [speed]
     */
    resume(speed?: Speed): Promise<number>;
    pause(): Promise<number>;
    /**
     * Plays the rest of the recording, and pauses whenever a candle of this interval has closed.
     *
     * It yields the open time of the next candle. Candles without data are skipped, so that a bot cannot trade at the
     * price from before a gap. The last candle has no next one: it is played, and the iteration ends.
     *
     * If a stock is closed at that time, it pauses in the opening auction, unless a candle opens with the session.
     * @param {Duration} interval
     * @returns {AsyncGenerator<number, void>}
     */
    closes(interval: Duration): AsyncGenerator<number, void>;
    /** The recorded time without a request: the last one seen, plus what a running clock has added since. */
    _estimate(): number;
}
/** @param {Duration} duration */
export declare function durationMs(duration: Duration): number;
/** @param {Time} time */
export declare function timeMs(time: Time): number;

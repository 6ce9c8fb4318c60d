export type Running = import('./server.js').Running;
export type RecordedRequest = {
    time: number;
    via: 'rest' | 'socket' | 'fix';
    method: string;
    params: Record<string, string>;
    status?: number;
    body?: any;
    rule?: string;
};
/** Fault rules of the test match only this port, which has its own counter of request weight. */
export declare class Lane {
    #private;
    http: string;
    ws: string;
    fixOrderEntry: string;
    /** @type {{ http: string, ws: string }[]} the URLs of each node of a cluster */
    nodes: {
        http: string;
        ws: string;
    }[];
    isOpen: boolean;
    /**
     * @param {Running} server
     * @param {string} name
     */
    constructor(server: Running, name: string);
    /**
     * Undefined if fault injection is off, or all lanes are in use. The main port serves everything else.
     * @param {Running} server
     * @param {string} name
     */
    static open(server: Running, name: string): Promise<Lane | undefined>;
    /** Opens free ports, or the previous ones on a restarted exchange. */
    listen(): Promise<void>;
    requests(): Promise<RecordedRequest[]>;
    /**
     * A misspelled method is an error, or a test that expects no such request would always pass.
     * @param {string} method
     */
    requestsOf(method: string): Promise<RecordedRequest[]>;
    close(): Promise<void>;
}

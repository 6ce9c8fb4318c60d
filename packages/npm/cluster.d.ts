export type Send = (method: string, path: string, body?: object) => Promise<any>;
/**
 * Sends a request to `outcry cluster --fixture`, and returns its result.
 * @typedef {(method: string, path: string, body?: object) => Promise<any>} Send
 */
export declare const NO_CLUSTER = "the test has no cluster of its own: pass cluster: true to `Server.start` or `testWith`";
/** Nodes are numbered from 1. A call returns when the other nodes serve again, unless they are no majority. */
export declare class Cluster {
    #private;
    /**
     * @param {Send} send
     * @param {(event: string) => Promise<void>} beforeFailover called before the node behind the load balancer fails
     */
    constructor(send: Send, beforeFailover: (event: string) => Promise<void>);
    /**
     * Returns the leader's number, once all running nodes follow it and are ready.
     * @returns {Promise<number>}
     */
    waitForLeader(): Promise<number>;
    /**
     * Kills a node, by default the leader, and returns its number.
     * @param {number} [node]
     */
    kill(node?: number): Promise<number>;
    /**
     * Suspends a node, by default the leader, and returns its number. Its ports stay open, but do not respond.
     * @param {number} [node]
     */
    freeze(node?: number): Promise<number>;
    /**
     * Lets a frozen node continue.
     * @param {number} node
     */
    thaw(node: number): Promise<void>;
    /**
     * Starts a node again. One that is running is first stopped cleanly, and one that is frozen is killed.
     * @param {number} node
     */
    restart(node: number): Promise<void>;
    /** Thaws the nodes that are frozen, and starts those that are down. */
    _restore(): Promise<void>;
}

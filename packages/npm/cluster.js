// The three nodes of the option `cluster`. The program kills, freezes and restarts them on request.

/**
 * Sends a request to `outcry cluster --fixture`, and returns its result.
 * @typedef {(method: string, path: string, body?: object) => Promise<any>} Send
 */

export const NO_CLUSTER = 'the test has no cluster of its own: pass cluster: true to `Server.start` or `testWith`';

/** Nodes are numbered from 1. A call returns when the other nodes serve again, unless they are no majority. */
export class Cluster {
  #send;
  #beforeFailover;

  /**
   * @param {Send} send
   * @param {(event: string) => Promise<void>} beforeFailover called before the node behind the load balancer fails
   */
  constructor(send, beforeFailover) {
    this.#send = send;
    this.#beforeFailover = beforeFailover;
  }

  /**
   * Returns the leader's number, once all running nodes follow it and are ready.
   * @returns {Promise<number>}
   */
  waitForLeader() {
    return this.#send('GET', 'leader');
  }

  /**
   * Kills a node, by default the leader, and returns its number.
   * @param {number} [node]
   */
  kill(node) {
    return this.#fail('kill', node, 'was killed');
  }

  /**
   * Suspends a node, by default the leader, and returns its number. Its ports stay open, but do not respond.
   * @param {number} [node]
   */
  freeze(node) {
    return this.#fail('freeze', node, 'was frozen');
  }

  /**
   * Lets a frozen node continue.
   * @param {number} node
   */
  async thaw(node) {
    await this.#send('POST', 'thaw', { node });
  }

  /**
   * Starts a node again. One that is running is first stopped cleanly, and one that is frozen is killed.
   * @param {number} node
   */
  async restart(node) {
    if (node === undefined) throw new TypeError('restart() needs the number of a node, such as the result of kill()');
    await this.#fail('restart', node, 'was restarted');
  }

  /**
   * @param {string} action
   * @param {number | undefined} node
   * @param {string} event
   * @returns {Promise<number>}
   */
  async #fail(action, node, event) {
    node ??= await this.waitForLeader();
    if (node === (await this.#send('GET', 'serving'))) await this.#beforeFailover(`node ${node} ${event}`);
    await this.#send('POST', action, { node });
    return node;
  }

  /** Thaws the nodes that are frozen, and starts those that are down. */
  async _restore() {
    await this.#send('POST', 'restore');
  }
}

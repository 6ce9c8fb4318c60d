// A test's own port on the exchange, and the record of what the bot sent to it.

import { Refused } from './connection.js';

/** @typedef {import('./server.js').Running} Running */

/**
 * A request, with its response once that was sent.
 * @typedef {object} RecordedRequest
 * @property {number} time
 * @property {'rest' | 'socket' | 'fix'} via
 * @property {string} method
 * @property {Record<string, string>} params
 * @property {number} [status]
 * @property {any} [body]
 * @property {string} [rule]
 */

const REQUESTS_KEPT = 100_000;

/** Fault rules of the test match only this port, which has its own counter of request weight. */
export class Lane {
  #server;
  #name;
  /** @type {RecordedRequest[]} */
  #requests = [];
  /** @type {Map<number, RecordedRequest>} */
  #unanswered = new Map();
  #lastEntry = 0;
  /** @type {string[]} */
  #methods = [];
  http = '';
  ws = '';
  fixOrderEntry = '';
  /** @type {{ http: string, ws: string }[]} the URLs of each node of a cluster */
  nodes = [];
  isOpen = false;

  /**
   * @param {Running} server
   * @param {string} name
   */
  constructor(server, name) {
    this.#server = server;
    this.#name = name;
  }

  /**
   * Undefined if fault injection is off, or all lanes are in use. The main port serves everything else.
   * @param {Running} server
   * @param {string} name
   */
  static async open(server, name) {
    const lane = new Lane(server, name);
    try {
      await lane.listen();
      return lane;
    } catch (error) {
      if (error instanceof Refused) return undefined;
      throw error;
    }
  }

  /** Opens free ports, or the previous ones on a restarted exchange. */
  async listen() {
    const port = this.http ? Number(new URL(this.http).port) : 0;
    const lane = { name: this.#name, record: true, port };
    const orderEntryPort = Number(this.fixOrderEntry.split(':').at(-1));
    const opened = await this.#server._laneAdmin('POST', 'lanes', { ...lane, orderEntryPort }).catch((error) => {
      if (!(error instanceof Refused)) throw error;
      // Another program may have taken the FIX port. That must not fail a test that does not use FIX.
      return this.#server._laneAdmin('POST', 'lanes', lane);
    });
    this.fixOrderEntry = opened.fix?.orderEntry ?? '';
    this.http = opened.http;
    this.ws = opened.ws;
    this.nodes = opened.nodes ?? [];
    this.#methods = opened.methods;
    this.isOpen = true;
    this.#lastEntry = 0;
    this.#unanswered.clear();
  }

  async requests() {
    const path = `lanes/${encodeURIComponent(this.#name)}/record`;
    const beganMs = Date.now();
    while (this.isOpen) {
      const { entries } = await this.#server._laneAdmin('GET', `${path}?after=${this.#lastEntry}`);
      if (entries.length === 0) break;
      for (const entry of entries) this.#read(entry);
      this.#requests = this.#requests.slice(-REQUESTS_KEPT);
      // The record of a busy bot has no end.
      if (entries.at(-1).time > beganMs) break;
    }
    return [...this.#requests];
  }

  /**
   * A misspelled method is an error, or a test that expects no such request would always pass.
   * @param {string} method
   */
  async requestsOf(method) {
    const found = (await this.requests()).filter((it) => it.method === method);
    if (found.length > 0 || this.#methods.includes(method)) return found;
    throw new RangeError(
      `no request is named ${JSON.stringify(method)}: use a method of the WebSocket API, such as 'order.place'`,
    );
  }

  /** @param {Record<string, any>} entry */
  #read(entry) {
    const { number, kind, time, via, method, params, request, status, body, rule } = entry;
    // Concurrent calls of `requests` fetch the same entries.
    if (number <= this.#lastEntry) return;
    this.#lastEntry = number;
    if (kind === 'request') {
      const recorded = { time, via, method, params };
      this.#requests.push(recorded);
      this.#unanswered.set(number, recorded);
    } else if (kind === 'response') {
      Object.assign(this.#unanswered.get(request) ?? {}, { status, body, rule });
      this.#unanswered.delete(request);
    }
  }

  async close() {
    await this.requests();
    this.isOpen = false;
    await this.#server._laneAdmin('DELETE', `lanes/${encodeURIComponent(this.#name)}`);
  }
}

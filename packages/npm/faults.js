// Fault rules: from a test's arguments to the admin API, and the hits of a rule.

import { STATUS_CODES } from 'node:http';

import { ignore } from './connection.js';
import { checkNames } from './names.js';

/** @typedef {import('./exchange.js').Exchange} Exchange */
/** @typedef {Record<string, any>} Hit */
/** @typedef {string | { median: string, p99: string }} Delay as in '30ms' or '10ms..80ms' */

/**
 * One action, from `fail` to `novelty`, and its details. Durations are strings such as '500ms'.
 * @typedef {object} FaultOptions
 * @property {string | number | true} [fail] a name such as 'timeout', an error code, or an HTTP status
 * @property {'reset' | 'close' | 'half' | 'hang' | true} [cut]
 * @property {Delay | true} [delay]
 * @property {string} [lag]
 * @property {string} [clock]
 * @property {boolean} [drop]
 * @property {boolean} [repeat]
 * @property {boolean} [swap]
 * @property {boolean} [silence]
 * @property {boolean} [novelty]
 * @property {string} [symbol]
 * @property {'rest' | 'socket' | 'fix'} [via]
 * @property {string} [account]
 * @property {number} [nth]
 * @property {number} [every]
 * @property {number | string} [chance]
 * @property {number} [times]
 * @property {string} [duration]
 * @property {boolean | 'late'} [executed]
 * @property {string} [hold]
 * @property {number} [status]
 * @property {number} [code]
 * @property {string} [msg]
 * @property {string} [body]
 * @property {Delay} [before]
 * @property {Delay} [after]
 * @property {boolean} [pings]
 * @property {boolean} [escalate]
 * @property {string} [name]
 * @property {boolean} [required] false if the rule need not hit
 * @property {(hit: Hit) => unknown} [onHit] is called with each hit, while the bot may still wait for its response
 */

const POLL_SECONDS = 0.25;

/**
 * Each action, and the field that takes its value.
 * @type {Record<string, string | null>}
 */
const ACTIONS = {
  ...{ fail: 'as', cut: 'how', delay: 'after', lag: 'by', clock: 'by' },
  ...{ drop: null, repeat: null, swap: null, silence: null, novelty: null },
};

const FIELDS = [
  ...['symbol', 'via', 'account', 'nth', 'every', 'chance', 'times', 'duration', 'executed', 'hold'],
  ...['status', 'code', 'msg', 'body', 'before', 'after', 'pings', 'escalate'],
];

/**
 * The admin API's form of a rule. The exchange checks the values.
 * @param {string | string[]} on
 * @param {Record<string, any>} options
 * @returns {Record<string, any>}
 */
export function ruleOf(on, options) {
  checkNames('fault()', options, [...Object.keys(ACTIONS), ...FIELDS]);
  const [action, ...more] = Object.keys(ACTIONS).filter((name) => options[name]);
  if (action === undefined || more.length > 0) {
    const actions = Object.keys(ACTIONS).join(', ');
    throw new TypeError(`fault() takes exactly one of ${actions}: call it once for each action`);
  }
  const given = FIELDS.filter((name) => options[name] !== undefined);
  const fields = Object.fromEntries(given.map((name) => [name === 'duration' ? 'for' : name, options[name]]));
  if ('chance' in fields) fields.chance = String(fields.chance);
  return { on, do: action, ...implied(action, options[action], fields), ...fields };
}

/**
 * The fields that an action's value stands for.
 * @param {string} action
 * @param {unknown} value
 * @param {object} fields
 */
function implied(action, value, fields) {
  if (value === true) return action === 'cut' ? { how: 'reset' } : {};
  if (action === 'fail' && typeof value === 'number') return failure(value, fields);
  const field = ACTIONS[action];
  if (field) return { [field]: value };
  throw new TypeError(`${action} is ${value}: pass ${action}: true, and limit the rule with \`times\` or \`duration\``);
}

/**
 * The response for an HTTP status or, if the number is negative, an error code.
 * @param {number} number
 * @param {object} fields
 */
function failure(number, fields) {
  if (number > 0) return { status: number, ...('code' in fields ? {} : { body: STATUS_CODES[number] ?? 'Error' }) };
  return { code: number };
}

/** A rule that is in force. Removing it fails the test if it never hit. */
export class Fault {
  #exchange;
  #path;
  #state;
  /** @type {Hit[] | undefined} */
  #finalHits;
  #lastAwaited = 0;
  /** @type {unknown[]} */
  #errors = [];
  #watcher;
  _isEnding = false;

  /**
   * @param {Exchange} exchange
   * @param {Record<string, any>} state the response to the rule's `PUT`
   * @param {boolean} required
   * @param {FaultOptions['onHit']} onHit
   */
  constructor(exchange, state, required, onHit) {
    /** @type {string} */
    this.name = state.name;
    this._isRequired = required;
    this.#exchange = exchange;
    this.#path = `faults/${encodeURIComponent(this.name)}`;
    this.#state = state;
    this.#watcher = onHit && this.#watch(onHit).catch((error) => this.#errors.push(error));
  }

  /** The hits so far, also after the rule was removed. */
  hits() {
    return this.#hitsAfter(0, 0);
  }

  /**
   * Returns the first hit that no earlier call has returned, and waits for it for up to `timeout` milliseconds.
   * @param {{ timeout?: number }} [options]
   */
  async wait(options = {}) {
    checkNames('wait()', options, ['timeout']);
    const { timeout = 10_000 } = options;
    const end = Date.now() + timeout;
    for (;;) {
      const [hit] = await this.#hitsAfter(this.#lastAwaited, POLL_SECONDS);
      if (hit) {
        this.#lastAwaited = hit.number;
        return hit;
      }
      if (Date.now() > end || this.#finalHits || this.#exchange._hasFailedBot()) {
        throw new Error(`no hit came for ${await this._describe()}\n${await this.#exchange._activity()}`);
      }
    }
  }

  /** Removes the rule. Throws what `onHit` threw, or an error if a required rule never hit. */
  async remove() {
    await this._end();
    const isRequired = this._isRequired;
    this._isRequired = false;
    if (this.#errors.length > 0) throw this.#errors.pop();
    if (isRequired && !this.#state.hit) {
      throw new Error(
        `${await this._describe()} never hit: make the bot do what it matches, or pass required: false\n` +
          (await this.#exchange._activity()),
      );
    }
  }

  async _end() {
    if (this._isEnding) return;
    this._isEnding = true;
    await this.#watcher;
    const hits = await this.hits();
    if (this.#finalHits) return;
    // 404 means that it was deleted through the admin API or the web UI.
    this.#state = (await this.#exchange._admin('DELETE', this.#path).catch(ignore({ status: 404 }))) ?? this.#state;
    this.#finalHits = hits;
  }

  /**
   * Keeps the hits of a rule whose node is about to fail. `onHit` may be the caller.
   * Removing the rule could release a response that it holds back.
   */
  async _endWithNode() {
    if (this.#finalHits) return;
    const hits = await this.hits();
    await this.#readState();
    this.#finalHits = hits;
  }

  async #readState() {
    /** @type {Record<string, any>[]} */
    const rules = await this.#exchange._admin('GET', 'faults');
    this.#state = rules.find((rule) => rule.name === this.name) ?? this.#state;
  }

  async _describe() {
    if (!this.#finalHits) await this.#readState();
    const { summary, matched, hit } = this.#state;
    return `rule ${this.name} (${summary}; ${matched} matched, ${hit} hit)`;
  }

  /**
   * @param {number} number
   * @param {number} seconds
   * @returns {Promise<Hit[]>}
   */
  async #hitsAfter(number, seconds) {
    if (this.#finalHits) return this.#finalHits.filter((it) => it.number > number);
    const path = `${this.#path}/hits?after=${number}&wait=${seconds}`;
    try {
      return await this.#exchange._admin('GET', path);
    } catch (error) {
      // With final hits, its node has failed during the request.
      this.#finalHits ??= ignore({ status: 404 })(error) ?? [];
      return this.#hitsAfter(number, 0);
    }
  }

  /** @param {(hit: Hit) => unknown} onHit */
  async #watch(onHit) {
    for (let number = 0, isLastRound = false; !isLastRound; ) {
      isLastRound = this._isEnding || this.#finalHits !== undefined;
      for (const hit of await this.#hitsAfter(number, isLastRound ? 0 : POLL_SECONDS)) {
        number = hit.number;
        await onHit(hit);
      }
    }
  }
}

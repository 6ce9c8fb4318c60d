// The clock of a recorded market.

import { Refused } from './connection.js';
import { checkNames } from './names.js';

/**
 * A length of time: milliseconds, or a text such as '30ms', '5m' or '1d'.
 * @typedef {number | string} Duration
 */
/**
 * Milliseconds since 1970, an ISO 8601 text or a date. A text without a time zone is UTC.
 * @typedef {number | string | Date} Time
 */
/**
 * Recorded seconds per real second, or 'max'.
 * @typedef {number | string} Speed
 */
/**
 * @typedef {object} ClockState the response of `GET /admin/v1/clock`
 * @property {number} time
 * @property {number} from
 * @property {number | null} to null if the end is unknown
 * @property {number} candle
 * @property {number} shift
 * @property {boolean} running
 * @property {string} speed
 * @property {number | null} next
 * @property {number} played
 * @property {number} round
 * @property {string | null} end
 * @property {string | null} damage
 * @property {{ utcOffset: number, ordersFrom: number | null }} [session] only with stocks
 */

const DAY_MS = 86_400_000;
const WEEK_MS = 7 * DAY_MS;
// The program reads the same texts.
const DURATION_PART = /(\d+(?:\.\d+)?)\s*([a-zµ]+)\s*/g;
const UNITS_MS = new Map(
  Object.entries({
    'ns nsec nsecs nano nanos nanosecond nanoseconds': 0.000_001,
    'us usec usecs µs µsec µsecs micro micros microsecond microseconds': 0.001,
    'ms msec msecs milli millis millisecond milliseconds': 1,
    's sec secs second seconds': 1000,
    'm min mins minute minutes': 60_000,
    'h hr hrs hour hours': 3_600_000,
    'd day days': DAY_MS,
    'w wk wks week weeks': WEEK_MS,
  }).flatMap(([names, length]) => names.split(' ').map((name) => [name, length])),
);
// Weekly candles begin on Mondays, and 1970 began on a Thursday.
const FIRST_MONDAY_MS = 4 * DAY_MS;
const ISO_TIME = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?)(Z|[+-]\d\d:\d\d)?)?$/;

/** Times are milliseconds since 1970. A move returns the new time when all of its trades and fills are visible. */
export class Clock {
  #account;
  #last = { time: 0, speed: 0, seen: 0 };

  /** @param {import('./account.js').Account} account */
  constructor(account) {
    this.#account = account;
  }

  /** The recorded time. */
  async now() {
    return (await this.state()).time;
  }

  state() {
    return this.#request('GET');
  }

  /**
   * Plays the recording: `run('5m')`, `run({ until: '2024-03-02' })` or `run({ until: 'end' })`. Without `speed`, as
   * fast as possible.
   * @param {Duration | { duration?: Duration, until?: Time, speed?: Speed }} length
   */
  async run(length) {
    if (typeof length === 'object') checkNames('run()', length, ['duration', 'until', 'speed']);
    const { duration, until, speed } = typeof length === 'object' ? length : { duration: length };
    if (duration !== undefined && until === undefined) return this.#move('run', { for: durationMs(duration) }, speed);
    if (until !== undefined && duration === undefined) {
      return this.#move('run', { until: until === 'end' ? until : timeMs(until) }, speed);
    }
    throw new TypeError("run() takes a duration or `until`, as in run('5m') or run({ until: 'end' })");
  }

  /** Plays the next trade or book update. */
  step() {
    return this.#move('step');
  }

  /**
   * Lets the clock run by itself, and returns at once.
   * @param {Speed} [speed]
   */
  resume(speed) {
    return this.#move('run', {}, speed);
  }

  pause() {
    return this.#move('pause');
  }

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
  async *closes(interval) {
    const length = durationMs(interval);
    if (length === 0) throw new RangeError(`the interval is ${interval}: pass a length above zero, such as '1h'`);
    let state = await this.state();
    const to = state.to ?? Infinity;
    for (;;) {
      const boundary = openTime(state.time, length, state) + length;
      if (boundary > to) break;
      state = await this.#runToJustBefore(boundary);
      if (state.next === null || state.next > to) break;
      const pause = Math.max(openTime(state.next, length, state), boundary, state.session?.ordersFrom ?? 0);
      await this.#move('run', { until: pause });
      yield pause;
      // The caller may have moved the clock too.
      state = await this.state();
    }
    state = await this.state();
    if (state.next !== null && state.time <= to) await this.run({ until: 'end' });
  }

  /**
   * Returns a state whose next update is the first at or after the boundary that an order can meet.
   * @param {number} boundary
   */
  async #runToJustBefore(boundary) {
    let state = await this.#request('POST', { action: 'run', until: boundary - 1 });
    // A recording can have finer times than milliseconds.
    while (state.next !== null && (state.next < boundary || state.session?.ordersFrom === null)) {
      state = await this.#request('POST', { action: 'step' });
    }
    return state;
  }

  /**
   * @param {string} action
   * @param {object} [fields]
   * @param {Speed} [speed]
   */
  async #move(action, fields = {}, speed = undefined) {
    return (await this.#request('POST', { action, ...fields, speed: speed?.toString() })).time;
  }

  /**
   * @param {string} method
   * @param {object} [body]
   * @returns {Promise<ClockState>}
   */
  async #request(method, body) {
    const state = await this.#account._admin(method, 'clock', body).catch((error) => {
      if (!(error instanceof Refused) || error.status !== 404) throw error;
      throw new Error('only a recorded market has a clock: pass `market`, the path of a recording');
    });
    const speed = state.running && state.speed !== 'max' ? Number(state.speed) : 0;
    this.#last = { time: state.time, speed, seen: performance.now() };
    if (state.damage && state.next === null) {
      throw new Error(`the recording stopped before its end: ${state.damage}`);
    }
    return state;
  }

  /** The recorded time without a request: the last one seen, plus what a running clock has added since. */
  _estimate() {
    const { time, speed, seen } = this.#last;
    return Math.floor(time + (performance.now() - seen) * speed);
  }
}

/**
 * The start of the candle that contains this time. The days of a stock are local.
 * @param {number} time
 * @param {number} length
 * @param {ClockState} state
 */
function openTime(time, length, state) {
  const utcOffset = length % DAY_MS === 0 ? (state.session?.utcOffset ?? 0) : 0;
  const origin = (length === WEEK_MS ? FIRST_MONDAY_MS : 0) - utcOffset;
  return time - ((time - origin) % length);
}

/** @param {Duration} duration */
export function durationMs(duration) {
  const text = typeof duration === 'number' ? `${duration}ms` : String(duration).trim();
  if (text === '0') return 0;
  const parts = [...text.matchAll(DURATION_PART)].filter(([, , unit = '']) => UNITS_MS.has(unit));
  if (parts.length === 0 || parts.map(([part]) => part).join('') !== text) {
    throw new RangeError(`${duration} is not a duration: pass a number with ms, s, m, h, d or w, as in '1h30m'`);
  }
  return Math.round(parts.reduce((sum, [, count, unit = '']) => sum + Number(count) * Number(UNITS_MS.get(unit)), 0));
}

/** @param {Time} time */
export function timeMs(time) {
  const [, day, clock = '00:00', zone = 'Z'] = ISO_TIME.exec(String(time)) ?? [];
  const ms = typeof time === 'string' ? day && Date.parse(`${day}T${clock}${zone}`) : Number(time);
  if (typeof ms === 'number' && Number.isSafeInteger(ms)) return ms;
  throw new RangeError(`${time} is not a time: pass milliseconds, or a text like '2024-03-01T12:00'`);
}

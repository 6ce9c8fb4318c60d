// The way to the exchange: two sockets to one node, REST beside them, and the next node when one is gone.
import { on, tell } from './base.js';

/** So long without an answer, and what is shown may be old. */
const SILENT_MS = 3500;
const WAIT_MS = { first: 100, most: 1000 };
const ROUND_TRIPS = 120;
/** Streams may be changed so often without the exchange hanging up. */
const FOLLOW_MS = 700;

/** What every panel may know. */
export const S = {
  /** Most exchanges have this one: its book is there before the list of symbols. */
  symbol: sessionStorage.getItem('symbol') ?? 'BTCUSDT',
  /** @type {Map<string, Instrument>} */
  instruments: new Map(),
  /** Of the operator; without one the page reads. */
  token: /** @type {string | null} */ (null),
  /** The token was one of an earlier start. */
  isOutdated: false,
  account: sessionStorage.getItem('account') ?? 'demo-a',
  isOperator: false,
  isLive: false,
  isHeld: false,
  lostAt: 0,
  answeredAt: 0,
  /** @type {number[]} milliseconds */
  roundTrips: [],
  /** @type {State | null} */
  state: null,
  /** Since when the way of each order is known; 0: it is not. */
  measuredSince: 0,
  /** How far the exchange's clock is ahead of ours. */
  ahead: 0,
  /** The node that is asked, as an origin. */
  base: location.origin,
};

/** The exchange's time. */
export const now = () => Date.now() + S.ahead;

/** Nobody listens on the way to a loopback address; elsewhere a token needs TLS. */
export const isSafe =
  location.protocol === 'https:' || /^(localhost|.*\.localhost|127\..*|\[::1\])$/.test(location.hostname);

/** An answer that says no. */
export class Refused extends Error {
  /**
   * @param {string} text
   * @param {number} code
   * @param {number} [status]
   */
  constructor(text, code, status = 0) {
    super(text);
    this.code = code;
    this.status = status;
  }
}

/**
 * @param {string} url
 * @param {RequestInit} [init]
 */
async function fetched(url, init) {
  const answer = await fetch(url, init);
  const body = await answer.json();
  if (!answer.ok) throw new Refused(body.msg ?? answer.statusText, body.code ?? 0, answer.status);
  return body;
}

/** @param {string} path */
export const get = (path) => fetched(S.base + path);

/**
 * The admin API, as far as the page's token opens it.
 * @param {string} path
 * @param {{ method?: string, body?: object, base?: string }} [how]
 */
export const admin = (path, { method = 'GET', body, base = S.base } = {}) =>
  fetched(`${base}/admin/v1/${path}`, {
    method,
    headers: { authorization: 'Bearer ' + S.token },
    ...(body && { body: JSON.stringify(body) }),
  });

// ---- Nodes

/** Where the nodes are; the one that served the page comes first. */
const nodes = () => {
  const told = (S.state?.nodes ?? []).flatMap((it) =>
    it.address ? [`${location.protocol}//${it.address}`] : [],
  );
  return [...new Set([location.origin, ...told])];
};

/** @param {number} node */
export function addressOf(node) {
  const address = S.state?.nodes?.find((it) => it.node === node)?.address;
  return address ? `${location.protocol}//${address}` : S.base;
}

// ---- Sockets

/** @type {WebSocket | undefined} */
let feed;
/** @type {WebSocket | undefined} */
let api;
/** @type {string[]} */
let wanted = [];
let wait = 0;
let requests = 0;

/** @type {Map<number, (answer: any) => void>} */
const waiting = new Map();

/** @param {string} path */
const socket = (path) => new WebSocket(S.base.replace(/^http/, 'ws') + path);

function streams() {
  const symbol = S.symbol.toLowerCase();
  const topics = ['depth20@100ms', 'trade', 'kline_1s', 'obi', 'consolidated'];
  return symbol ? topics.map((topic) => `${symbol}@${topic}`) : [];
}

/** Opens both sockets. When one ends, both begin anew, at the next node if there is one. */
export function connect() {
  wanted = streams();
  const mine = [
    (feed = socket('/stream?streams=' + ['!state', '!latency', '!miniTicker@arr', ...wanted].join('/'))),
    (api = socket('/ws-api/v3?returnRateLimits=false')),
  ];
  let isOver = false;
  const end = () => {
    if (isOver) return;
    isOver = true;
    for (const each of mine) each.close();
    for (const answer of waiting.values()) answer({ error: { msg: 'the connection ended', code: 0 } });
    waiting.clear();
    lose();
  };
  for (const each of mine) each.onclose = end;
  feed.onmessage = (message) => hear(JSON.parse(message.data));
  api.onmessage = (message) => answered(JSON.parse(message.data));
  feed.onopen = () => setLive(true);
  api.onopen = () => void logOn();
}

function lose() {
  const all = nodes();
  S.base = all[(all.indexOf(S.base) + 1) % all.length] ?? location.origin;
  setLive(false);
  // Another node is there at once; the same one needs a moment.
  setTimeout(connect, all.length > 1 && !wait ? 0 : wait || WAIT_MS.first);
  wait = Math.min(wait * 2 || WAIT_MS.first, WAIT_MS.most);
}

/** @param {boolean} is */
function setLive(is) {
  if (is) wait = 0;
  if (S.isLive === is) return;
  S.isLive = is;
  if (!is) S.lostAt = Date.now();
  tell('live', is);
}

/** @type {Record<string, keyof News>} */
const TOPICS = {
  trade: 'trade',
  depth20: 'depth',
  kline_1s: 'candle',
  obi: 'imbalance',
  consolidated: 'consolidated',
};

/** @param {{ stream?: string, data: any }} message */
function hear({ stream, data }) {
  if (!stream) return;
  if (stream === '!state') {
    S.state = data;
    S.ahead = data.E - Date.now();
    return tell('state', data);
  }
  if (stream === '!latency') return tell('latency', data);
  if (stream[0] === '!') return stream.endsWith('@arr') ? tell('tickers', data) : undefined;
  const [symbol = '', topic = ''] = stream.split('@');
  const what = TOPICS[topic];
  // Some are still on their way when the symbol changes.
  if (what && symbol === S.symbol.toLowerCase()) tell(what, data);
}

let followedAt = 0;
let later = 0;

/** Listens to the chosen symbol. */
function follow() {
  clearTimeout(later);
  const pause = followedAt + FOLLOW_MS - performance.now();
  if (pause > 0) {
    later = setTimeout(follow, pause);
    return;
  }
  const next = streams();
  if (feed?.readyState === WebSocket.OPEN && next.join() !== wanted.join()) {
    followedAt = performance.now();
    if (wanted.length) feed.send(JSON.stringify({ method: 'UNSUBSCRIBE', params: wanted, id: 1 }));
    feed.send(JSON.stringify({ method: 'SUBSCRIBE', params: next, id: 2 }));
    wanted = next;
  }
}
on('symbol', follow);
on('live', (is) => is && follow());

// ---- The WebSocket API

/** @param {any} message */
function answered(message) {
  if (message.event) {
    const { event } = message;
    return event.e === 'refusal' ? tell('refusal', event) : tell('user', event);
  }
  const answer = waiting.get(message.id);
  waiting.delete(message.id);
  answer?.(message);
}

/**
 * A request and its result, with the milliseconds that it took.
 * @param {string} method
 * @param {Record<string, any>} [params]
 * @returns {Promise<{ result: any, took: number }>}
 */
export function call(method, params = {}) {
  return new Promise((resolve, reject) => {
    if (api?.readyState !== WebSocket.OPEN) return reject(new Refused('not connected', 0));
    const id = ++requests;
    const began = performance.now();
    waiting.set(id, ({ result, error, status }) => {
      if (error) reject(new Refused(error.msg, error.code, status));
      else resolve({ result, took: performance.now() - began });
    });
    api.send(JSON.stringify({ id, method, params }));
  });
}

/** The same of an account's own request. @param {string} method @param {Record<string, any>} [params] */
export const ask = (method, params = {}) => call(method, { ...params, timestamp: Math.round(now()) });

async function logOn() {
  S.isOperator = false;
  if (S.token) {
    try {
      S.isOperator = await become(S.account);
    } catch (error) {
      const status = error instanceof Refused ? error.status : 0;
      // Each start has a token of its own.
      S.isOutdated = status === 401;
      if (S.isOutdated) forget();
      if (status === 404) S.isOperator = await become((await admin('accounts'))[0]?.name);
    }
  }
  tell('who', null);
}

export function forget() {
  S.token = null;
  sessionStorage.removeItem('token');
}

/** @param {string} account */
async function become(account) {
  if (!account) return false;
  S.account = account;
  await call('console.logon', { token: S.token, account });
  await call('userDataStream.subscribe');
  return true;
}

/** Another account from here on. @param {string} account */
export async function change(account) {
  sessionStorage.setItem('account', account);
  await call('session.logout');
  S.isOperator = await become(account);
  tell('who', null);
}

/** A round trip a second: how long an answer takes, and whether anybody is there. */
export function watch() {
  setInterval(async () => {
    try {
      const { took } = await call('time');
      S.answeredAt = performance.now();
      S.roundTrips.push(took);
      if (S.roundTrips.length > ROUND_TRIPS) S.roundTrips.shift();
      tell('roundTrip', null);
    } catch {
      // The state of the connection says it.
    }
  }, 1000);
}

/** @returns {'starting' | 'ok' | 'silent' | 'lost'} */
export function health() {
  if (!S.isLive) return S.lostAt ? 'lost' : 'starting';
  return performance.now() - S.answeredAt > SILENT_MS && S.answeredAt ? 'silent' : 'ok';
}

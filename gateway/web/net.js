// The connection to the exchange: two WebSockets and REST to one node, with failover to the next node.
import { emit, on, parseJson } from './base.js';
import { S, now } from './state.js';

/** After this long without a response, the displayed data counts as stale. */
const STALE_MS = 3500;
const WAIT_MS = { first: 100, most: 1000 };
const LOGIN_RETRY_MS = 1000;
const ROUND_TRIPS = 120;
/** The minimum time between subscription changes. The exchange disconnects clients that are faster. */
const RESUBSCRIBE_MS = 700;

/** Whether a token may be sent. Loopback traffic cannot be intercepted; other hosts need TLS. */
export const isSafe =
  location.protocol === 'https:' || /^(localhost|.*\.localhost|127\..*|\[::1\])$/.test(location.hostname);

/** An error response. */
export class ApiError extends Error {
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

  /** Whether the request may have been executed all the same. */
  get isUnknown() {
    return this.code === NO_RESPONSE.code;
  }
}

/** The error of a request whose connection has closed. It has the code of the exchange's own timeout. */
export const NO_RESPONSE = { msg: 'the connection closed before the response', code: -1007 };

export const notConnected = () => new ApiError('there is no connection to the exchange', 0);

/**
 * @param {string} url
 * @param {RequestInit} [init]
 */
async function fetchJson(url, init) {
  // The exchange recognizes the web UI by the Referer, and exempts it from fault rules.
  const response = await fetch(url, { referrerPolicy: 'origin', ...init });
  const body = parseJson(await response.text());
  if (!response.ok) throw new ApiError(body.msg ?? response.statusText, body.code ?? 0, response.status);
  return body;
}

/** @param {string} path @returns {Promise<any>} */
export const get = (path) => S.futures?.get(path) ?? fetchJson(S.base + path);

/**
 * Calls the admin API. The web UI's token is valid for only some of its routes.
 * @param {string} path
 * @param {{ method?: string, body?: object, base?: string, signal?: AbortSignal | null }} [options]
 */
export const admin = (path, { method = 'GET', body, base = S.base, signal = null } = {}) =>
  fetchJson(`${base}/admin/v1/${path}`, {
    method,
    signal,
    headers: { authorization: 'Bearer ' + S.token },
    ...(body && { body: JSON.stringify(body) }),
  });

// ---- Nodes

/** The origins of all nodes, starting with the one that served the web UI. */
const nodes = () => {
  const advertised = (S.state?.nodes ?? []).filter(({ address }) => address).map(({ node }) => addressOf(node));
  return [...new Set([location.origin, ...advertised])];
};

/** @param {number} node */
export function addressOf(node) {
  const address = S.state?.nodes?.find((it) => it.node === node)?.address;
  return address ? `${location.protocol}//${address}` : S.base;
}

// ---- Sockets

/** The requests to a WebSocket API that wait for their responses. */
export class PendingRequests {
  #lastId = 0;
  /** @type {Map<number, (response: any) => void>} */
  #waiting = new Map();

  /**
   * Sends a request. Resolves to its result and its round-trip time in milliseconds.
   * @param {WebSocket | undefined} api
   * @param {string} method
   * @param {Record<string, any>} [params]
   * @returns {Promise<{ result: any, took: number }>}
   */
  send(api, method, params = {}) {
    return new Promise((resolve, reject) => {
      if (api?.readyState !== WebSocket.OPEN) return reject(notConnected());
      const id = ++this.#lastId;
      const began = performance.now();
      this.#waiting.set(id, ({ result, error, status }) => {
        if (error) reject(new ApiError(error.msg, error.code, status));
        else resolve({ result, took: performance.now() - began });
      });
      api.send(JSON.stringify({ id, method, params }));
    });
  }

  /** @param {{ id: number }} response */
  handleResponse(response) {
    this.#waiting.get(response.id)?.(response);
    this.#waiting.delete(response.id);
  }

  /** Fails all of them, because their connection has closed. */
  failAll() {
    for (const settle of this.#waiting.values()) settle({ error: NO_RESPONSE });
    this.#waiting.clear();
  }
}

/** @type {WebSocket | undefined} */
let feed;
/** @type {WebSocket | undefined} */
let api;
/** @type {string[]} */
let wanted = [];
let wait = 0;
const requests = new PendingRequests();

/** `webUi` exempts the socket from fault rules. @param {string} path with a query */
export const socket = (path, base = S.base) => new WebSocket(`${base.replace(/^http/, 'ws')}${path}&webUi=true`);

function streams() {
  const symbol = S.symbol.toLowerCase();
  const topics = ['depth20@100ms', 'trade', 'kline_' + S.interval];
  return S.isPolling ? [] : ['!miniTicker@arr', ...(symbol ? topics : []).map((it) => `${symbol}@${it}`)];
}

/** Opens both sockets. If either closes, both reconnect, to the next node if there is one. */
export function connect() {
  wanted = streams();
  const mine = [
    (feed = socket('/stream?streams=' + ['!state', '!latency', ...wanted].join('/'))),
    (api = socket('/ws-api/v3?returnRateLimits=false')),
  ];
  let isOver = false;
  const end = () => {
    if (isOver) return;
    isOver = true;
    for (const each of mine) each.close();
    requests.failAll();
    reconnect();
  };
  for (const each of mine) each.onclose = end;
  feed.onmessage = (message) => {
    const parsed = parseJson(message.data);
    // A node that stops waits until its clients have left.
    if (parsed.stream === '!serverShutdown') end();
    else handleStream(parsed);
  };
  api.onmessage = (message) => handleApi(parseJson(message.data));
  feed.onopen = () => setLive(true);
  api.onopen = () => void logOn();
}

function reconnect() {
  const all = nodes();
  S.base = all[(all.indexOf(S.base) + 1) % all.length] ?? location.origin;
  setLive(false);
  // Try another node immediately, but wait before retrying the same one.
  setTimeout(connect, all.length > 1 && !wait ? 0 : wait || WAIT_MS.first);
  wait = Math.min(wait * 2 || WAIT_MS.first, WAIT_MS.most);
}

/** @param {boolean} is */
function setLive(is) {
  if (is) wait = 0;
  if (S.isLive === is) return;
  S.isLive = is;
  if (!is) S.lostAt = Date.now();
  emit('live', is);
}

/** @type {Record<string, keyof Events>} */
const TOPICS = {
  trade: 'trade',
  depth20: 'depth',
  kline: 'candle',
};

/** @param {{ stream?: string, data: any }} message */
function handleStream({ stream, data }) {
  if (!stream) return;
  if (stream === '!state') {
    const isCurrentAgain = S.state?.staleness && !data.staleness;
    S.state = data;
    // Queries were rejected until now.
    if (isCurrentAgain) emit('live', true);
    S.ahead = data.E - Date.now();
    return emit('state', data);
  }
  if (stream === '!latency') return emit('latency', data);
  if (S.isPolling) return;
  if (stream[0] === '!') return stream.endsWith('@arr') ? emit('tickers', data) : undefined;
  const [symbol = '', topic = ''] = stream.split('@');
  const what = TOPICS[topic.split('_')[0] ?? ''];
  // Messages for the previous symbol may still be in flight.
  if (what && symbol === S.symbol.toLowerCase()) emit(what, data);
}

let subscribedAt = 0;
let later = 0;

/** Subscribes to the streams of the selected symbol and interval. */
function resubscribe() {
  clearTimeout(later);
  const pause = subscribedAt + RESUBSCRIBE_MS - performance.now();
  if (pause > 0) {
    later = setTimeout(resubscribe, pause);
    return;
  }
  const next = streams();
  if (feed?.readyState === WebSocket.OPEN && next.join() !== wanted.join()) {
    subscribedAt = performance.now();
    // Streams that stay are not touched, so that none of their messages is lost.
    const [old, added] = [
      wanted.filter((it) => !next.includes(it)),
      next.filter((it) => !wanted.includes(it)),
    ];
    if (old.length) feed.send(JSON.stringify({ method: 'UNSUBSCRIBE', params: old, id: 1 }));
    if (added.length) feed.send(JSON.stringify({ method: 'SUBSCRIBE', params: added, id: 2 }));
    wanted = next;
  }
}

/** @param {boolean} is */
export function setPolling(is) {
  S.isPolling = is;
  resubscribe();
}

on(['symbol', 'interval'], resubscribe);
on('live', (is) => is && resubscribe());

// ---- The WebSocket API

/** @param {any} message */
function handleApi(message) {
  const { event } = message;
  if (event) emit(event.e === 'refusal' ? 'refusal' : 'user', event);
  else requests.handleResponse(message);
}

/** Sends a request to the spot API. @param {string} method @param {Record<string, any>} [params] */
export const call = (method, params) => requests.send(api, method, params);

/** Sends a request for the logged-in account. @param {string} method @param {Record<string, any>} [params] */
export const accountCall = (method, params = {}) =>
  S.futures?.call(method, params) ?? call(method, { ...params, timestamp: Math.round(now()) });

/** @type {Record<LoginFailure, string>} */
export const LOGIN_FAILURES = {
  wrong: 'Wrong token',
  restarted: 'The exchange was restarted and has a new token',
  remote: 'Operators cannot log in from this address',
  unavailable: 'The exchange cannot log you in yet',
};

/** Why a token is not accepted, by the status of the response. Any other failure may pass. @param {number} status @returns {LoginFailure} */
function failureOf(status) {
  if (status === 403) return 'remote';
  if (status !== 401) return 'unavailable';
  // A demo generates a new token at each start.
  return sessionStorage.getItem('acceptedToken') === S.token ? 'restarted' : 'wrong';
}

let loggingOn = Promise.resolve();

/** One at a time, because the steps of two logons must not mix. */
const logOn = () => (loggingOn = loggingOn.then(tryLogOn));

async function tryLogOn() {
  const connection = api;
  const before = S.loginFailure;
  S.isOperator = false;
  if (S.token) {
    try {
      S.isOperator = await logOnAs(await firstAccount()).catch(logOnAsAnother);
      S.loginFailure = null;
      sessionStorage.setItem('acceptedToken', S.token);
    } catch (error) {
      // The next connection logs on by itself.
      if (connection?.readyState !== WebSocket.OPEN) return;
      S.loginFailure = failureOf(error instanceof ApiError ? error.status : 0);
    }
  }
  if (S.loginFailure === 'wrong' || S.loginFailure === 'restarted') forgetToken();
  if (S.loginFailure === 'unavailable') setTimeout(() => connection === api && logOn(), LOGIN_RETRY_MS);
  const hasFailedAgain = S.loginFailure === 'unavailable' && before === 'unavailable';
  if (!hasFailedAgain) emit('who', null);
}

/** The account of an earlier visit may not exist. @param {ApiError} error */
async function logOnAsAnother(error) {
  if (error.status !== 404) throw error;
  return logOnAs((await admin('accounts'))[0]?.name);
}

/** Until the user chooses an account, one that is named `bot` comes before those of the demo. */
async function firstAccount() {
  if (sessionStorage.getItem('account') || S.accounts.length) return S.account;
  const accounts = await admin('accounts');
  return accounts.some((/** @type {any} */ account) => account.name === 'bot') ? 'bot' : S.account;
}

export function forgetToken() {
  S.token = null;
  sessionStorage.removeItem('token');
}

/** @param {string} account */
async function logOnAs(account) {
  if (!account) return false;
  S.account = account;
  await call('session.logout');
  await call('console.logon', { token: S.token, account });
  await call('userDataStream.subscribe');
  return true;
}

/** Switches to another account. @param {string} account */
export function switchAccount(account) {
  sessionStorage.setItem('account', account);
  S.account = account;
  emit('account', null);
  // Without a connection, the next one logs on as this account.
  void logOn();
}

/** Sends one request per second, to measure the round trip and to detect a dead connection. */
export function watch() {
  setInterval(async () => {
    try {
      const { took } = await call('time');
      S.respondedAt = performance.now();
      S.roundTrips.push(took);
      if (S.roundTrips.length > ROUND_TRIPS) S.roundTrips.shift();
      emit('roundTrip', null);
    } catch {
      // The connection status already shows the failure.
    }
  }, 1000);
}

/** @returns {'starting' | 'ok' | 'silent' | 'lost'} */
export function health() {
  if (!S.isLive) return S.lostAt ? 'lost' : 'starting';
  return performance.now() - S.respondedAt > STALE_MS && S.respondedAt ? 'silent' : 'ok';
}

// The connection to the futures API. The other panels use spot's requests and events with a contract's stored
// symbol, and this module translates them.
import { emit, on, parseJson } from './base.js';
import { PendingRequests, call, get, notConnected, socket } from './net.js';
import { S, now, spotType } from './state.js';

/** A listen key lives for an hour. */
const KEEP_ALIVE_MS = 600_000;
/** A busy tab knows the exchange's time only roughly. Its rejected queries would show among the account's orders. */
const WINDOW_MS = 60_000;

/** Stored symbols, by the names that the futures API uses. @type {Map<string, string>} */
export const symbols = new Map();

/** @param {string} [symbol] a stored symbol */
export const contractOf = (symbol = S.symbol) => S.instruments.get(symbol)?.contract;

/** @param {string} name */
export const stored = (name) => symbols.get(name) ?? name;

/** Waits for a socket that still connects, because closing it would log an error. @param {WebSocket} it */
function close(it) {
  it.onmessage = null;
  if (it.readyState === WebSocket.CONNECTING) it.onopen = () => it.close();
  else it.close();
}

// ---- Market data

/** Returns nothing for a request that is spot's alone. @param {string} path */
export function getContract(path) {
  const [, route, symbol = '', rest = ''] = /^\/api\/v3\/(\w+)\?symbol=([^&]+)(.*)/.exec(path) ?? [];
  const contract = contractOf(symbol);
  if (!contract) return undefined;
  const query = `?symbol=${encodeURIComponent(contract.name)}${rest}`;
  if (route !== 'avgPrice') return get(`/fapi/v1/${route}${query}`);
  return get('/fapi/v1/premiumIndex' + query).then((it) => ({ price: it.markPrice }));
}

/** The open market data sockets, by path. @type {Map<string, WebSocket>} */
const feeds = new Map();

/** Opens the streams of the selected contract, closes the others, and reconnects. */
export function follow() {
  const name = contractOf()?.name.toLowerCase();
  const paths = [
    '/market/stream?streams=!miniTicker@arr',
    ...(name
      ? [
          `/public/stream?streams=${name}@depth20@100ms/${name}@trade`,
          `/market/stream?streams=${name}@markPrice@1s/${name}@kline_${S.interval}`,
        ]
      : []),
  ].filter(() => S.isLive && !S.isPolling);
  for (const [path, feed] of feeds) {
    if (paths.includes(path) && feed.readyState <= WebSocket.OPEN) continue;
    close(feed);
    feeds.delete(path);
  }
  for (const path of paths.filter((it) => !feeds.has(it))) {
    const feed = socket(path);
    feed.onmessage = (message) => handleStream(parseJson(message.data).data);
    feeds.set(path, feed);
  }
}

/** @param {any} data */
function handleStream(data) {
  if (Array.isArray(data)) {
    const tickers = data.map((it) => ({ ...it, s: stored(it.s) }));
    return emit('tickers', tickers);
  }
  if (data?.e === 'depthUpdate') emit('depth', { bids: data.b, asks: data.a });
  if (data?.e === 'trade') emit('trade', data);
  if (data?.e === 'kline') emit('candle', data);
  if (data?.e === 'markPriceUpdate') emit('mark', { mark: data.p, index: data.i, rate: data.r, next: data.T });
}

// ---- The account's session

/** @typedef {(method: string, params?: Record<string, any>) => Promise<{ result: any, took: number }>} Send */

/** @type {{ owner: string, ready: Promise<Send>, end: () => void } | undefined} */
let session;

/** Logs on as the selected account, and opens its user data stream. @param {string} owner */
function openSession(owner) {
  const api = socket('/ws-fapi/v1?returnRateLimits=false');
  const sockets = [api];
  const requests = new PendingRequests();
  let [keepAlive, isOpen] = [0, false];
  /** @type {Send} */
  const send = (method, params) => requests.send(api, method, params);
  const end = () => {
    isOpen = false;
    if (session?.end === end) session = undefined;
    clearInterval(keepAlive);
    sockets.forEach(close);
    requests.failAll();
  };
  // Events may have been missed, so the panels load the account again.
  const lose = () => {
    const wasOpen = isOpen;
    end();
    if (wasOpen) setTimeout(() => S.isLive && emit('who', null), 1000);
  };
  /** @param {WebSocket} it */
  const opened = (it) =>
    new Promise((resolve, reject) => {
      it.onopen = resolve;
      it.onclose = () => {
        reject(notConnected());
        lose();
      };
    });
  api.onmessage = (message) => requests.handleResponse(parseJson(message.data));
  const logOn = async () => {
    const login = { token: S.token, account: S.account };
    await opened(api);
    await send('console.logon', login);
    const { result } = await send('userDataStream.start');
    const user = socket('/private/ws?listenKey=' + result.listenKey);
    sockets.push(user);
    user.onmessage = (message) => {
      const event = parseJson(message.data);
      if (event.e === 'listenKeyExpired') lose();
      else handleUser(event);
    };
    await opened(user);
    keepAlive = setInterval(() => send('userDataStream.ping').catch(lose), KEEP_ALIVE_MS);
    isOpen = true;
    return send;
  };
  const ready = logOn();
  ready.catch(end);
  return { owner, ready, end };
}

/** Sends a request for the selected account. @type {Send} */
export async function futuresCall(method, params = {}) {
  const owner = `${S.base} ${S.account}`;
  if (session?.owner !== owner) session?.end();
  session ??= openSession(owner);
  // The window of an order begins when the user sends it, however long the logon takes.
  const timestamp = Math.round(now());
  const send = await session.ready.catch(() => Promise.reject(notConnected()));
  return send(method, { recvWindow: WINDOW_MS, ...params, timestamp });
}

on('live', (is) => is || session?.end());

// ---- Orders in spot's formats

/** @param {{ type: string, timeInForce: string, reduceOnly: boolean, clientOrderId: string }} order */
function typeOf({ type, timeInForce, reduceOnly, clientOrderId }) {
  if (type === 'LIQUIDATION' || (reduceOnly && /^autoclose-/.test(clientOrderId))) {
    return { type: 'Liquidation', timeInForce: '' };
  }
  if (reduceOnly && clientOrderId === 'adl_autoclose') return { type: 'Auto-deleveraging', timeInForce: '' };
  if (reduceOnly && clientOrderId.startsWith('settlement_autoclose-')) return { type: 'Delisting', timeInForce: '' };
  if (timeInForce === 'GTX') return { type: 'LIMIT_MAKER', timeInForce: '' };
  return { type: type === 'LIMIT' && reduceOnly ? 'Reduce-only limit' : type, timeInForce };
}

/** @param {any} order */
const spotOrder = (order) => ({
  ...order,
  ...typeOf(order),
  symbol: stored(order.symbol),
  cummulativeQuoteQty: order.cumQuote,
  isWorking: true,
  orderListId: -1,
});

/** A conditional order waits outside of the book like a spot stop, and shares its ids with the orders. @param {any} algo */
const spotStop = (algo) => ({
  orderId: algo.algoId,
  clientOrderId: algo.clientAlgoId,
  symbol: stored(algo.symbol),
  side: algo.side,
  type: spotType(algo.orderType),
  timeInForce: algo.timeInForce,
  price: algo.price,
  stopPrice: Number(algo.callbackRate) ? algo.activatePrice : algo.triggerPrice,
  trailingDelta: Math.round(Number(algo.callbackRate) * 100) || '',
  isWorking: false,
  orderListId: -1,
  origQty: algo.quantity,
  executedQty: '0',
  cummulativeQuoteQty: '0',
  status: /^(TRIGGER|FINISHED)/.test(algo.algoStatus) ? 'TRIGGERED' : algo.algoStatus,
  time: algo.createTime,
  algo: {
    isAlgo: true,
    isOnMark: algo.workingType === 'MARK_PRICE',
    closesPosition: algo.closePosition,
    placedId: algo.actualOrderId,
  },
});

/** The algo orders whose state is being loaded, and whether they have changed again meanwhile. @type {Map<number, boolean>} */
const changing = new Map();

/** Its event lacks some of its terms, so it is loaded, one request at a time. @param {number} algoId */
async function loadAlgo(algoId) {
  const isLoading = changing.has(algoId);
  changing.set(algoId, true);
  if (isLoading) return;
  const { account } = S;
  while (changing.get(algoId)) {
    changing.set(algoId, false);
    const response = await futuresCall('algoOrder.status', { algoId }).catch(() => null);
    if (response && account === S.account) emit('algo', spotStop(response.result));
  }
  changing.delete(algoId);
}

/** @param {any} event */
function handleUser(event) {
  emit('positions', null);
  if (event.e === 'ALGO_UPDATE') void loadAlgo(event.o.aid);
  if (event.e !== 'ORDER_TRADE_UPDATE') return;
  const { o } = event;
  const { type, timeInForce } = typeOf({ type: o.o, timeInForce: o.f, reduceOnly: o.R, clientOrderId: o.c });
  const [s, Z] = [stored(o.s), String(o.ap * o.z)];
  emit('user', { ...o, e: 'executionReport', s, o: type, f: timeInForce, P: '', Z, w: true, g: -1 });
}

/** Returns nothing for a request that is spot's alone. @param {string} method @param {Record<string, any>} params */
export function callContract(method, params) {
  if (method === 'openOrders.status') return allOpenOrders();
  if (method === 'algoOrder.cancel') return futuresCall(method, params);
  if (method === 'algoOrder.status') return converted(futuresCall(method, params), spotStop);
  const contract = params.symbol && contractOf(params.symbol);
  if (!contract) return undefined;
  const named = { ...params, symbol: contract.name };
  if (method === 'allOrders') return bothKinds(futuresCall(method, named), futuresCall('allAlgoOrders', named));
  const response = futuresCall(method, named);
  if (method === 'order.status') return converted(response, spotOrder);
  if (method !== 'myTrades') return response;
  return converted(response, (trades) => trades.map((/** @type {any} */ trade) => ({ ...trade, isBuyer: trade.buyer })));
}

/** @param {ReturnType<Send>} response @param {(result: any) => any} convert */
const converted = (response, convert) => response.then(({ result, took }) => ({ result: convert(result), took }));

/** Orders and conditional orders in one list. @param {ReturnType<Send>} orders @param {ReturnType<Send>} algos */
async function bothKinds(orders, algos) {
  const [plain, conditional] = await Promise.all([orders, algos]);
  return { ...plain, result: [...plain.result.map(spotOrder), ...conditional.result.map(spotStop)] };
}

async function allOpenOrders() {
  const [spot, futures] = await Promise.all([
    call('openOrders.status', { timestamp: Math.round(now()) }),
    bothKinds(futuresCall('openOrders.status'), futuresCall('openAlgoOrders.status')),
  ]);
  return { ...spot, result: [...spot.result, ...futures.result] };
}

// The orders, order lists and rejected requests of the selected account.
import { emit, on, sleep } from './base.js';
import { explainRejection, reloadFilters, symbolOf } from './filters.js';
import { ApiError, accountCall, admin } from './net.js';
import { S, spotType, symbolsLoaded } from './state.js';

/** At least this many closed orders are loaded for each symbol. */
const LOADED = 60;
/** Closed orders are dropped when there are more rows than this. */
const KEPT = 400;
/** The number of symbols whose closed orders are requested at once. */
const SYMBOLS_AT_ONCE = 12;
/** The number of acknowledged orders that are queried again after a reconnect. */
const ACKNOWLEDGED = 50;
/** The most reasons that one request returns. That of a conditional order needs a search in the log, so there are fewer. */
const REASONS_AT_ONCE = { orders: 500, trails: 5 };
const REASON_PAUSE_MS = 500;
/** The event of an order can arrive before the admin API knows it. */
const REASON_ATTEMPTS = 3;
/** The start of the client order ids that the form sends. */
export const OWN_PREFIX = 'web-';

/** @type {Map<string, Order>} */
const orders = new Map();
/** The kind of each order list, such as OCO. @type {Map<number, string>} */
const lists = new Map();
/** Whether the account's orders have been loaded. */
export let isLoaded = false;

const OPEN = ['NEW', 'PARTIALLY_FILLED', 'PENDING_NEW'];
/** @param {Order} order */
export const isOpen = (order) => OPEN.includes(order.status);
/** @type {Order[]} */
let openOrders = [];
export const open = () => openOrders;
/** @param {string | number} key */
export const find = (key) => orders.get(String(key));
/** The row of a client order id. @param {string} name */
export const findByName = (name) => rows().find((order) => order.name === name);

/** Orders of the form that got no response, and have no row from the exchange. @type {Map<Order, string>} with their accounts */
export const unconfirmed = new Map();

const rows = () => [...orders.values(), ...[...unconfirmed.keys()].filter((order) => unconfirmed.get(order) === S.account)];

/** @param {Order} order */
const mayBeOpen = (order) => isOpen(order) || order.status === 'UNKNOWN';
/** Open orders first, then the newest first. */
export const sorted = () =>
  rows().sort((one, other) => Number(mayBeOpen(other)) - Number(mayBeOpen(one)) || other.time - one.time);
/** The name of an order's list, such as "OCO 7"; empty if it has none. @param {Order} order */
export const listOf = ({ list }) => (list < 0 ? '' : `${lists.get(list) ?? 'list'}\u00a0${list}`);

/** A row without values. @type {Order} */
export const BLANK = {
  key: '',
  id: 0,
  name: '',
  symbol: '',
  side: '',
  type: '',
  timeInForce: '',
  price: '',
  stopPrice: '',
  trailingDelta: '',
  isWorking: false,
  list: -1,
  quantity: '',
  filled: '0',
  quote: '0',
  status: '',
  time: 0,
  reason: '',
};

/** Orders acknowledged to this tab, and how many of them the exchange has lost. */
export const acknowledged = { ids: /** @type {[string, number][]} */ ([]), asked: 0, lost: 0 };

export function changed() {
  if (orders.size > KEPT) {
    const closed = [...orders.values()].filter((it) => !isOpen(it)).sort((a, b) => a.time - b.time);
    for (const it of closed.slice(0, orders.size - KEPT)) orders.delete(it.key);
    const used = new Set([...orders.values()].map((it) => it.list));
    for (const id of lists.keys()) if (!used.has(id)) lists.delete(id);
  }
  for (const sent of unconfirmed.keys()) {
    if ([...orders.values()].some(({ name }) => name === sent.name)) unconfirmed.delete(sent);
  }
  openOrders = [...orders.values()].filter(isOpen);
  emit('orders', null);
  void loadReasons();
}

/** How often the reason of each row was requested. @type {WeakMap<Order, number>} */
const attempts = new WeakMap();
let isLoadingReasons = false;

/** @param {Order} order */
const lacksReason = (order) =>
  !order.reason && /^(CANCELED|EXPIRED|REJECTED)/.test(order.status) && (attempts.get(order) ?? 0) < REASON_ATTEMPTS;

/** Only its audit trail says how a stop has ended, or what an auction has left. @param {Order} order */
const needsTrail = ({ isAlgo, status, timeInForce }) => isAlgo || (status === 'EXPIRED' && ['OPG', 'CLS'].includes(timeInForce));

/** Loads why orders were closed. Binance's events and responses cannot say that. */
async function loadReasons() {
  if (isLoadingReasons) return;
  isLoadingReasons = true;
  while (S.isOperator && S.isLive && [...orders.values()].some(lacksReason)) {
    const lacking = sorted().filter(lacksReason);
    const traced = lacking.filter(needsTrail).slice(0, REASONS_AT_ONCE.trails);
    // The short reason stays if an order's trail cannot be read.
    const isDue = (/** @type {Order} */ order) => !order.isAlgo && (!needsTrail(order) || traced.includes(order));
    const plain = lacking.filter(isDue).slice(0, REASONS_AT_ONCE.orders);
    for (const order of new Set([...plain, ...traced])) attempts.set(order, (attempts.get(order) ?? 0) + 1);
    const texts = plain.length ? await admin('reasons?orders=' + plain.map(({ id }) => id)).catch(() => ({})) : {};
    for (const order of plain) order.reason = texts[order.id] ?? '';
    for (const order of traced) {
      const trail = await admin(`orders/${order.id}/life`).catch(() => null);
      const { status, whyNotFilled, steps } = trail?.orders[0] ?? {};
      // For one that was never triggered, `whyNotFilled` is about the price and not about its end.
      if (status !== order.status) continue;
      if (order.isAlgo) {
        // The last step is the status, and then the reason if one is known.
        order.reason = status === 'REJECTED' ? whyNotFilled[0] : steps.at(-1).text.replace(/^(canceled|expired): /, '');
      } else {
        order.reason = steps.findLast((/** @type {any} */ step) => step.what === 'uncross')?.text ?? whyNotFilled[0];
      }
    }
    emit('orders', null);
    await sleep(REASON_PAUSE_MS);
  }
  isLoadingReasons = false;
}

/** Stores an order given in the format of an API response. @param {any} it */
export function storeOrder(it) {
  const key = String(it.orderId);
  orders.set(key, {
    key,
    id: it.orderId,
    ...it.algo,
    name: it.clientOrderId,
    symbol: it.symbol,
    side: it.side,
    type: it.type,
    timeInForce: it.validity ?? it.timeInForce,
    expireDate: it.expireDate,
    price: it.price,
    stopPrice: it.stopPrice,
    trailingDelta: String(it.trailingDelta ?? ''),
    isWorking: it.isWorking,
    list: it.orderListId,
    quantity: it.origQty,
    filled: it.executedQty,
    quote: it.cummulativeQuoteQty,
    status: it.status,
    time: it.time,
    reason: '',
  });
}

/** The API calls an OTOCO list OTO too. @param {number} id @param {string} kind @param {unknown[]} legs */
const storeList = (id, kind, legs) => lists.set(id, legs.length > 2 ? 'OTOCO' : kind);

/** @param {Refusal} it */
function storeRejection(it) {
  if (it.account !== S.account && it.account !== null) return;
  const { asked } = it;
  // The web UI asks for an order whose outcome is unknown. That is no request of the user.
  if (it.method.endsWith('.status') && asked.clientOrderId?.startsWith(OWN_PREFIX)) return;
  const key = 'refusal ' + it.number;
  orders.set(key, {
    ...BLANK,
    key,
    name: asked.clientOrderId ?? '',
    symbol: symbolOf(it),
    side: asked.side ?? '',
    type: it.isFutures ? spotType(asked.type ?? '') : (asked.type ?? ''),
    timeInForce: asked.timeInForce ?? '',
    price: asked.price ?? '',
    stopPrice: asked.stopPrice ?? asked.triggerPrice ?? '',
    trailingDelta: asked.trailingDelta ?? '',
    quantity: asked.quantity ?? asked.newQty ?? '',
    status: 'REFUSED',
    time: it.E,
    ...explainRejection(it),
    refusal: it,
  });
}

/** Returns a response for each symbol that the account has traded. @param {string} account */
async function loadClosed(account) {
  /** @type {string[]} */
  const recent = await admin(`accounts/${encodeURIComponent(account)}/symbols`);
  const symbols = recent.filter((symbol) => S.instruments.has(symbol));
  const limit = Math.max(LOADED, Math.ceil(KEPT / symbols.length));
  const responses = [];
  while (symbols.length && account === S.account) {
    const next = symbols.splice(0, SYMBOLS_AT_ONCE);
    responses.push(...(await Promise.all(next.map((symbol) => accountCall('allOrders', { symbol, limit })))));
  }
  return responses;
}

async function load() {
  const account = S.account;
  await symbolsLoaded;
  // This also opens the account's stream of futures. An order in a symbol that is not listed below then comes as an event.
  const opened = await accountCall('openOrders.status');
  const [refusals, openLists, recentLists, closed] = await Promise.all([
    admin('refusals?account=' + encodeURIComponent(account)),
    accountCall('openOrderLists.status'),
    accountCall('allOrderLists', { limit: KEPT }),
    loadClosed(account),
  ]);
  await Promise.all(refusals.map(reloadFilters));
  if (account !== S.account) return;
  refusals.forEach(storeRejection);
  for (const it of [...openLists.result, ...recentLists.result]) {
    storeList(it.orderListId, it.contingencyType, it.orders);
  }
  // An order that is already known came with an event, which is at least as new as the response.
  for (const it of [...closed, opened].flatMap(({ result }) => result)) if (!find(it.orderId)) storeOrder(it);
  isLoaded = true;
  changed();
}

/** Checks that orders acknowledged before a disconnect still exist. */
async function verifyAcknowledged() {
  const { ids } = acknowledged;
  const known = ids.map(([symbol, orderId]) =>
    accountCall('order.status', { symbol, orderId }).then(
      () => true,
      (error) => !(error instanceof ApiError && error.code === -2013),
    ),
  );
  acknowledged.lost = (await Promise.all(known)).filter((is) => !is).length;
  acknowledged.asked = ids.length;
  emit('roundTrip', null);
}

/** @param {string} symbol @param {number} id */
export function acknowledge(symbol, id) {
  acknowledged.ids.push([symbol, id]);
  if (acknowledged.ids.length > ACKNOWLEDGED) acknowledged.ids.shift();
}

let hasLoadFailed = false;

function loadAll() {
  hasLoadFailed = false;
  if (S.isOperator) Promise.all([load(), verifyAcknowledged()]).catch(() => (hasLoadFailed = true));
}

function forget() {
  isLoaded = false;
  orders.clear();
  lists.clear();
  changed();
}

on('who', () => {
  forget();
  loadAll();
});
on('account', () => {
  acknowledged.ids.length = 0;
  forget();
});
// A node that is not current rejects queries, although its connections stay open.
on('state', ({ staleness }) => hasLoadFailed && !staleness && loadAll());
on('algo', (order) => {
  storeOrder({ ...order, time: find(order.orderId)?.time ?? order.time });
  changed();
});

on('user', (it) => {
  if (it.e === 'listStatus') {
    storeList(it.g, it.c, it.O);
    changed();
  }
  if (it.e !== 'executionReport') return;
  const before = find(it.i);
  storeOrder({
    orderId: it.i,
    clientOrderId: it.x === 'CANCELED' ? it.C || it.c : it.c,
    symbol: it.s,
    side: it.S,
    type: it.o,
    timeInForce: it.validity ?? it.f,
    price: it.p,
    stopPrice: it.P,
    trailingDelta: it.d,
    isWorking: it.w,
    orderListId: it.g,
    origQty: it.q,
    executedQty: it.z,
    cummulativeQuoteQty: it.Z,
    status: it.X,
    time: before?.time ?? it.O ?? it.T,
    expireDate: it.expireDate,
  });
  changed();
});

on('refusal', async (it) => {
  await symbolsLoaded;
  if (it.account === S.account) await reloadFilters(it);
  storeRejection(it);
  changed();
});

/** @param {Promise<unknown>[]} requests */
async function reportCancels(requests) {
  const results = await Promise.allSettled(requests);
  emit('canceled', results.find((result) => result.status === 'rejected')?.reason ?? null);
}

/** @param {Order} order */
export function cancel({ symbol, id, isAlgo }) {
  const request = isAlgo ? accountCall('algoOrder.cancel', { algoId: id }) : accountCall('order.cancel', { symbol, orderId: id });
  return reportCancels([request]);
}

/** Cancels every open order of the account. The conditional orders of a contract have a request of their own. */
export function cancelAll() {
  /** @param {string} method @param {Order[]} listed */
  const send = (method, listed) => [...new Set(listed.map(({ symbol }) => symbol))].map((symbol) => accountCall(method, { symbol }));
  return reportCancels([
    ...send('openAlgoOrders.cancelAll', openOrders.filter(({ isAlgo }) => isAlgo)),
    ...send('openOrders.cancelAll', openOrders.filter(({ isAlgo }) => !isAlgo)),
  ]);
}

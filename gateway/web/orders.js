// The orders, order lists and rejected requests of the selected account.
import { emit, on } from './base.js';
import { brokenFilter, reloadFilters } from './filters.js';
import { ApiError, accountCall, admin } from './net.js';
import { S, symbolsLoaded } from './state.js';

/** At least this many closed orders are loaded for each symbol. */
const LOADED = 60;
/** Closed orders are dropped when there are more rows than this. */
const KEPT = 400;
/** The number of symbols whose closed orders are requested at once. */
const SYMBOLS_AT_ONCE = 12;
/** The number of acknowledged orders that are queried again after a reconnect. */
const ACKNOWLEDGED = 50;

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
/** Open orders first, then the newest first. */
export const sorted = () =>
  [...orders.values()].sort((a, b) => Number(isOpen(b)) - Number(isOpen(a)) || b.time - a.time);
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

function changed() {
  if (orders.size > KEPT) {
    const closed = [...orders.values()].filter((it) => !isOpen(it)).sort((a, b) => a.time - b.time);
    for (const it of closed.slice(0, orders.size - KEPT)) orders.delete(it.key);
    const used = new Set([...orders.values()].map((it) => it.list));
    for (const id of lists.keys()) if (!used.has(id)) lists.delete(id);
  }
  openOrders = [...orders.values()].filter(isOpen);
  emit('orders', null);
}

/** Stores an order given in the format of an API response. @param {any} it */
function storeOrder(it) {
  const key = String(it.orderId);
  orders.set(key, {
    key,
    id: it.orderId,
    name: it.clientOrderId,
    symbol: it.symbol,
    side: it.side,
    type: it.type,
    timeInForce: it.validity ?? it.timeInForce,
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
    reason: it.expiryReason ?? '',
  });
}

/** The API calls an OTOCO list OTO too. @param {number} id @param {string} kind @param {unknown[]} legs */
const storeList = (id, kind, legs) => lists.set(id, legs.length > 2 ? 'OTOCO' : kind);

/** @param {Refusal} it */
function storeRejection(it) {
  if (it.account !== S.account && it.account !== null) return;
  const { asked } = it;
  const key = 'refusal ' + it.number;
  orders.set(key, {
    ...BLANK,
    key,
    name: asked.clientOrderId ?? '',
    symbol: asked.symbol ?? '',
    side: asked.side ?? '',
    type: asked.type ?? '',
    timeInForce: asked.timeInForce ?? '',
    price: asked.price ?? '',
    stopPrice: asked.stopPrice ?? '',
    trailingDelta: asked.trailingDelta ?? '',
    quantity: asked.quantity ?? asked.newQty ?? '',
    status: 'REFUSED',
    time: it.E,
    reason: brokenFilter(it) || it.msg.replace(/\.$/, ''),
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
  const [refusals, openLists, recentLists, opened, closed] = await Promise.all([
    admin('refusals?account=' + encodeURIComponent(account)),
    accountCall('openOrderLists.status'),
    accountCall('allOrderLists', { limit: KEPT }),
    accountCall('openOrders.status'),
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

on('who', () => {
  isLoaded = false;
  orders.clear();
  lists.clear();
  changed();
  // After a failure they are loaded again when the connection is back.
  if (S.isOperator) Promise.all([load(), verifyAcknowledged()]).catch(() => {});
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
    expiryReason: it.eR,
  });
  changed();
});

on('refusal', async (it) => {
  if (it.account === S.account) await reloadFilters(it);
  storeRejection(it);
  changed();
});

/** Cancels every open order of the account. */
export async function cancelAll() {
  const symbols = [...new Set(openOrders.map((it) => it.symbol))];
  await Promise.allSettled(symbols.map((symbol) => accountCall('openOrders.cancelAll', { symbol })));
}

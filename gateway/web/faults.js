// The fault rules of the connected node and their hits, and the notice in the header while a rule is active.
import { $, emit, h, on, plural, set } from './base.js';
import { admin } from './net.js';
import { S } from './state.js';

/** The number of hits that are kept for the list, and for the orders that they concern. */
const KEPT = { recent: 50, ofOrders: 500 };
/** The maximum number of characters of a response that are shown. */
const BODY_LENGTH = 200;

/** Null until they are loaded. @type {Rule[] | null} */
export let rules = null;
/** The newest first. @type {Hit[]} */
export let recentHits = [];
/** The oldest first. @type {Hit[]} */
let orderHits = [];
/** For each rule, its count of hits at the last request, and the last hit loaded. @type {Map<string, { count: number, number: number }>} */
const loaded = new Map();

/** @param {string} name */
const pathOf = (name) => 'faults/' + encodeURIComponent(name);

/** @param {string} name @param {object} rule */
export async function addRule(name, rule) {
  await enqueue(async () => {
    await admin(pathOf(name), { method: 'PUT', body: rule });
    loaded.delete(name);
  });
  await refresh();
}

/** Removes one rule, or all. @param {string} [name] */
export async function removeRules(name) {
  // The hits of a rule are removed with it, so they are loaded first.
  await refresh();
  await enqueue(() => admin(name == null ? 'faults' : pathOf(name), { method: 'DELETE' }));
  await refresh();
}

let queue = Promise.resolve();
let queued = 0;

/** Runs a task after all earlier ones, so that no rule changes while its hits are loaded. @param {() => Promise<void>} task */
function enqueue(task) {
  queued += 1;
  const result = queue.then(task).finally(() => (queued -= 1));
  queue = result.catch(() => {});
  return result;
}

/** Loads the rules and their new hits. After a failure, the next status causes another attempt. */
const refresh = () => enqueue(load).catch(() => {});

async function load() {
  const current = /** @type {Rule[]} */ (await admin('faults'));
  rules = current;
  for (const name of loaded.keys()) if (!current.some((it) => it.name === name)) loaded.delete(name);
  emit('rules', null);
  const added = (await Promise.all(current.map(newHits))).flat().sort((a, b) => a.time - b.time);
  if (!added.length) return;
  recentHits = [...added.toReversed(), ...recentHits].slice(0, KEPT.recent);
  orderHits = [...orderHits, ...added.filter((it) => it.orderId || it.orderIds || it.clientOrderId)].slice(
    -KEPT.ofOrders,
  );
  emit('hits', added);
}

/** @param {Rule} rule @returns {Promise<Hit[]>} */
async function newHits({ name, hit: count }) {
  // A lower count means that the rule was replaced.
  if (count < (loaded.get(name)?.count ?? 0)) loaded.delete(name);
  const before = loaded.get(name) ?? { count: 0, number: 0 };
  if (count <= before.count) return [];
  const hits = await admin(`${pathOf(name)}/hits?after=${before.number}&wait=0`).catch(() => []);
  // A hit is counted before its response exists, so it may be listed only later.
  const last = hits.at(-1);
  if (last) loaded.set(name, { count: Math.min(count, last.number), number: last.number });
  return hits;
}

/** @param {Hit} hit @param {Order} order */
export function concerns({ orderId, orderIds, clientOrderId, account }, order) {
  if (orderId || orderIds) return (orderIds ?? [orderId]).includes(order.id);
  return Boolean(clientOrderId) && clientOrderId === order.name && account === S.account;
}

/** The hits that this tab has loaded for an order. @param {Order} order */
export const hitsOf = (order) => orderHits.filter((it) => concerns(it, order));

/** The rule and the summary of a hit, and the response that the client got. @param {Hit} hit */
export function hitDetails({ rule, summary, sent }) {
  const first = [h('b', {}, rule), ' \u00b7 ', summary];
  if (!sent) return first;
  const body = typeof sent.body === 'string' ? sent.body : (JSON.stringify(sent.body) ?? '');
  const shown = body.length > BODY_LENGTH ? body.slice(0, BODY_LENGTH) + '\u2026' : body;
  return [...first, h('small', {}, `Sent: ${sent.status ?? ''} ${shown}`)];
}

on('state', ({ faults }) => {
  const active = faults?.active ?? 0;
  $('active-faults').hidden = !active;
  set($('fault-count'), plural(active, 'fault'));
  if (faults && S.isOperator && !queued) void refresh();
});

on('who', () => S.isOperator && S.state?.faults && void refresh());

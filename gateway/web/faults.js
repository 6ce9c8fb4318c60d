// The fault rules of all nodes and their hits, and the notice in the header while a rule is active.
import { $, emit, h, on, plural, set } from './base.js';
import { nodeAdmin, nodesText, onEachNode, runningNodes, states } from './nodes.js';
import { S } from './state.js';

/** The number of hits that are kept for the list, and for the orders that they concern. */
const KEPT = { recent: 50, ofOrders: 500 };
/** The maximum number of characters of a response that are shown. */
const BODY_LENGTH = 200;

/** Null until they are loaded. @type {ClusterRule[] | null} */
export let rules = null;
/** @type {Map<number, Rule[]>} */
const rulesByNode = new Map();
/** The newest first. @type {Hit[]} */
export let recentHits = [];
/** The oldest first. @type {Hit[]} */
let orderHits = [];
/** For each rule of each node, its count of hits at the last request, and the last hit loaded. @type {Map<string, { count: number, number: number }>} */
const loaded = new Map();

/** @param {string} name */
const pathOf = (name) => 'faults/' + encodeURIComponent(name);

/** Changes the rules of each node, and throws if one of them fails. @param {(node: number) => Promise<unknown>} change @param {number[]} nodes */
async function changeNodes(change, nodes) {
  await enqueue(async () => {
    const failures = await onEachNode(change, nodes);
    await load();
    const [first] = failures;
    if (!first) return;
    if (failures.length === nodes.length) throw first.error;
    throw new Error(`It failed on ${nodesText(failures.map(({ node }) => node))}: ${first.error.message}`);
  });
}

/** A rule belongs to one node, and a bot may use any, so by default each gets it. @param {string} name @param {object} rule */
export function addRule(name, rule, nodes = runningNodes()) {
  const add = async (/** @type {number} */ node) => {
    await nodeAdmin(node, pathOf(name), { method: 'PUT', body: rule });
    loaded.delete(`${node} ${name}`);
  };
  return changeNodes(add, nodes);
}

/** Gives a rule to the nodes that lack it. The others keep their counts. @param {ClusterRule} rule */
export function addToLackingNodes({ name, lackingNodes, nodes, summary, matched, hit, ended, ...definition }) {
  return addRule(name, definition, lackingNodes);
}

/** Removes one rule, or all. @param {string} [name] */
export async function removeRules(name) {
  // The hits of a rule are removed with it, so they are loaded first.
  await refresh();
  // A node that has restarted lacks the rule.
  const nodes = runningNodes().filter((node) => name == null || rulesByNode.get(node)?.some((rule) => rule.name === name));
  await changeNodes((node) => nodeAdmin(node, name == null ? 'faults' : pathOf(name), { method: 'DELETE' }), nodes);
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
const refresh = () => enqueue(load);

async function load() {
  /** @type {Hit[]} */
  const added = [];
  await onEachNode(async (node) => added.push(...(await loadNode(node))));
  for (const node of rulesByNode.keys()) if (!runningNodes().includes(node)) rulesByNode.delete(node);
  if (rulesByNode.size) rules = mergedRules();
  emit('rules', null);
  added.sort((one, other) => one.time - other.time);
  if (!added.length) return;
  recentHits = [...added.toReversed(), ...recentHits].slice(0, KEPT.recent);
  orderHits = [...orderHits, ...added.filter((it) => it.orderId || it.orderIds || it.clientOrderId)].slice(
    -KEPT.ofOrders,
  );
  emit('hits', added);
}

/** Loads the rules of a node, and returns their new hits. @param {number} node */
async function loadNode(node) {
  const current = /** @type {Rule[]} */ (await nodeAdmin(node, 'faults'));
  rulesByNode.set(node, current);
  const keys = current.map(({ name }) => `${node} ${name}`);
  for (const key of loaded.keys()) if (key.startsWith(`${node} `) && !keys.includes(key)) loaded.delete(key);
  return (await Promise.all(current.map((rule) => newHits(node, rule)))).flat();
}

/** The running nodes whose rules are loaded, and do not include this one. @param {string} name */
const nodesWithout = (name) => runningNodes().filter((node) => rulesByNode.get(node)?.every((rule) => rule.name !== name));

function mergedRules() {
  /** @type {Map<string, ClusterRule>} */
  const byName = new Map();
  for (const node of runningNodes()) {
    for (const rule of rulesByNode.get(node) ?? []) {
      const { hit, matched, nodes } = byName.get(rule.name) ?? { hit: 0, matched: 0, nodes: [] };
      const active = rule.ended ? nodes : [...nodes, node];
      const counts = { hit: hit + rule.hit, matched: matched + rule.matched };
      byName.set(rule.name, { ...rule, ...counts, nodes: active, lackingNodes: nodesWithout(rule.name), ended: !active.length });
    }
  }
  return [...byName.values()];
}

/** @param {number} node @param {Rule} rule @returns {Promise<Hit[]>} */
async function newHits(node, { name, hit: count }) {
  const key = `${node} ${name}`;
  // A lower count means that the rule was replaced.
  if (count < (loaded.get(key)?.count ?? 0)) loaded.delete(key);
  const before = loaded.get(key) ?? { count: 0, number: 0 };
  if (count <= before.count) return [];
  /** @type {Hit[]} */
  const hits = await nodeAdmin(node, `${pathOf(name)}/hits?after=${before.number}&wait=0`).catch(() => []);
  // A hit is counted before its response exists, so it may be listed only later.
  const last = hits.at(-1);
  if (last) loaded.set(key, { count: Math.min(count, last.number), number: last.number });
  return hits.map((hit) => ({ ...hit, node }));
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

/** The number of active rules on the node that has the most. Without a token, their names are not known. */
export const activeCount = () => Math.max(0, ...states().map(({ faults }) => faults?.active ?? 0));

on('nodes', () => {
  $('active-faults').hidden = !activeCount();
  set($('fault-count'), plural(activeCount(), 'fault'));
});

on(['state', 'who'], () => S.isOperator && S.state?.faults && !queued && void refresh());

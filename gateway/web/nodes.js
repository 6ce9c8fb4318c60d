// The other nodes of a cluster. Each has its own requests, fault rules and memory of elections, and a bot may use any.
import { emit, on, parseJson } from './base.js';
import { addressOf, admin, socket } from './net.js';
import { S } from './state.js';

/** A node that hangs must not hold up the views of the others for longer. */
const TIMEOUT_MS = 10_000;

/** The `!state` stream of each other node, by its number. @type {Map<number, { stream: WebSocket, state?: State }>} */
const others = new Map();
/** The origin of each node that runs and has a known address. A single node has the number 0. @type {Map<number, string>} */
let origins = new Map();

/** The nodes that serve clients. One that has rejoined its cluster does so only a little later. */
export const runningNodes = () =>
  [...origins.keys()].filter((node) => node === (S.state?.node ?? 0) || others.get(node)?.state).sort((one, other) => one - other);

/** Formats "node 2" or "nodes 1, 3". @param {number[]} nodes */
export const nodesText = (nodes) => `${nodes.length === 1 ? 'node' : 'nodes'} ${nodes.join(', ')}`;

/** The latest status of each node that has sent one. */
export const states = () => [S.state, ...[...others.values()].map(({ state }) => state)].filter((state) => state != null);

/** Calls the admin API of one node. @param {number} node @param {string} path @param {{ method?: string, body?: object }} [options] */
export const nodeAdmin = (node, path, options = {}) =>
  admin(path, { ...options, base: origins.get(node) ?? addressOf(node), signal: AbortSignal.timeout(TIMEOUT_MS) });

/**
 * Runs a task for each node. One that fails does not stop the others.
 * @param {(node: number) => Promise<unknown>} task
 * @returns {Promise<{ node: number, error: Error }[]>} the failures
 */
export async function onEachNode(task, nodes = runningNodes()) {
  const run = (/** @type {number} */ node) => task(node).then(() => [], (error) => [{ node, error }]);
  return (await Promise.all(nodes.map(run))).flat();
}

/** The other nodes let only pages at the cluster's own addresses call them. */
const isAtAlias = () => location.hostname === 'localhost' && !S.state?.nodes?.some(({ address }) => address === location.host);

/** Says which nodes a view covers; empty without a cluster. */
export function coverage() {
  const covered = runningNodes();
  const missing = (S.state?.nodes ?? []).filter(({ node }) => !covered.includes(node));
  if (!S.state?.nodes) return '';
  let hint = missing.some(({ address }) => !address) ? '; the others need cluster.addresses' : '';
  if (isAtAlias()) hint ||= `; for all, open ${addressOf(S.state.node ?? 0)}`;
  return missing.length ? `; only ${nodesText(covered)}${hint}` : '; all nodes';
}

/** @param {number} node @param {string} origin */
function follow(node, origin) {
  const stream = socket('/stream?streams=!state', origin);
  others.set(node, { stream });
  stream.onmessage = (message) => {
    const parsed = parseJson(message.data);
    // A node that stops waits until its clients have left.
    if (parsed.stream === '!serverShutdown') stream.close();
    if (parsed.stream !== '!state') return;
    others.set(node, { stream, state: parsed.data });
    emit('nodes', null);
  };
  stream.onclose = () => others.delete(node);
}

on('state', ({ node: own = 0, nodes = [] }) => {
  const running = nodes.filter(({ node, role, address }) => node !== own && role !== 'down' && address && !isAtAlias());
  origins = new Map(running.map(({ node }) => [node, addressOf(node)]));
  for (const [node, { stream }] of others) if (!origins.has(node)) stream.close();
  for (const [node, origin] of origins) if (!others.has(node)) follow(node, origin);
  origins.set(own, S.base);
  emit('nodes', null);
});

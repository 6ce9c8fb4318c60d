// Checks the web UI on a cluster whose nodes fail: a bot may use another node than the page.
import assert from 'node:assert/strict';
import { has, lookAt } from './browser.js';
import { eventually } from './exchange.js';

const ORDER = { symbol: 'BTCUSDT', side: 'BUY', type: 'MARKET', quantity: '0.001' };
const NODES = [1, 2, 3];

/** The node that serves the page has been killed as the leader, and has no memory of that. */
export async function checkHistory(page, killed) {
  await page.reload();
  await has(page, '#v-cluster .log', /is the leader, term \d+, after .* without a leader/);
  await has(page, '#v-cluster .log', new RegExp(`${killed} is down`));
  await lookAt(page, 'cluster-history');
}

export async function checkAllNodes(page, exchange) {
  await page.click('.views [href="#faults"]');
  await has(page, '#v-faults header', /all nodes/);
  await page.click('text=Add the rule');
  await has(page, '.rule', /Active on nodes 1, 2, 3/);
  // A node that restarts loses its rules in the same way.
  await exchange.ofNode(2).admin('DELETE', 'faults');
  await has(page, '.rule', /Active on nodes 1, 3/);
  await lookAt(page, 'cluster-lost-rule');
  await page.click('text=Add to node 2');
  await has(page, '.rule', /Active on nodes 1, 2, 3/);
  for (const node of [1, 3]) assert.equal((await exchange.ofNode(node).send('A', 'order', ORDER)).code, -1007);
  await has(page, '.rule', /Active on node 22 hits/);
  await has(page, '.hits', /node 3, demo-a.*node 1, demo-a/);
  await lookAt(page, 'cluster-faults');
  await page.click('.rule button');
  await page.locator('#active-faults').waitFor({ state: 'hidden' });
  for (const node of NODES) assert.deepEqual(await exchange.ofNode(node).admin('GET', 'faults'), []);
  await page.click('.views [href="#requests"]');
  await has(page, '.requests', /504 -1007.*demo-a, node 3.*504 -1007.*demo-a, node 1/);
  await lookAt(page, 'cluster-requests');
}

export async function checkLostQuorum(page, exchange) {
  const states = await Promise.all([2, 3].map((node) => exchange.ofNode(node).admin('GET', 'cluster')));
  const signal = (name) => states.forEach(({ pid }) => process.kill(pid, name));
  signal('SIGSTOP');
  try {
    await eventually(async () => assert.equal((await fetch(`${exchange.origin}/readyz`)).status, 503));
    await page.reload();
    await has(page, '#who', /Logging in/);
  } finally {
    signal('SIGCONT');
  }
  await has(page, '#who', /Operator/);
  await page.click('.views [href="#orders"]');
  await has(page, '#all-orders tbody', /Filled/);
}

// The cluster view: node roles, leader history and executed commands over time.
import {
  $,
  attempt,
  clock,
  color,
  draw,
  fill,
  grouped,
  h,
  on,
  plural,
  prepareCanvas,
  set,
  setAttr,
  svgImage,
} from './base.js';
import { count, missing } from './market.js';
import { acknowledged } from './orders.js';
import { addressOf, admin } from './net.js';
import { states } from './nodes.js';
import { drawStandbys, standbySection } from './standby.js';
import { S, now } from './state.js';

/** The time span shown, and the redraw interval. */
const SPAN_MS = 30_000;
const REDRAW_MS = 250;
/** The width of each bucket of command counts in `!state`. */
const COUNT_MS = 100;
/** A healthy follower may lag by this many frames, which are in flight. */
const LAG_FRAMES_MAX = 20;
/** An irreversible action needs a second press within this time. */
const CONFIRM_MS = 4000;
const NODE_ICON = 'M7.4 1.5h9.2l5.9 5.9v9.2l-5.9 5.9H7.4l-5.9-5.9V7.4z';
const ROLES = { leader: 'Leader', follower: 'Follower', learner: 'Joining', down: 'Down' };

const nodes = () => S.state?.nodes ?? [];
const leader = () => nodes().find((it) => it.role === 'leader');
const follower = () => nodes().find((it) => it.role === 'follower');

/** The status of the node that remembers the most: one that has restarted knows nothing from before. */
function longestMemory() {
  const since = (/** @type {State} */ { changes }) => changes?.[0]?.time ?? Number.MAX_VALUE;
  const current = states().filter(({ staleness }) => !staleness);
  return current.sort((one, other) => since(one) - since(other))[0] ?? S.state;
}

const history = () => longestMemory()?.changes ?? [];

/** Transfers leadership to a follower. */
async function transferLeadership() {
  const [from, to] = [leader(), follower()];
  if (!from || !to) throw new Error('No follower is available to take over.');
  await admin('cluster/leader', { method: 'POST', body: { node: to.node }, base: addressOf(from.node) });
}

/** Kills the leader. The request goes to a follower, which survives to respond. */
async function kill() {
  const [victim, other] = [leader(), follower()];
  if (!victim || !other) throw new Error('No follower is available to take over.');
  await admin('cluster/kill', { method: 'POST', body: { node: victim.node }, base: addressOf(other.node) });
}

const errorText = h('span', { class: 'warn', role: 'status' });

/** @param {string} text @param {() => Promise<void>} action */
const button = (text, action) => h('button', { class: 'small', onclick: () => attempt(errorText, action) }, text);

/** A button for an irreversible action: it needs a second press. @param {string} text @param {() => Promise<void>} action */
function confirmButton(text, action) {
  let timer = 0;
  const disarm = () => {
    clearTimeout(timer);
    timer = 0;
    it.classList.remove('armed');
    set(it, text);
  };
  const it = button(text, async () => {
    if (timer) {
      disarm();
      return action();
    }
    it.style.width = it.offsetWidth + 'px';
    it.classList.add('armed');
    set(it, 'Press again');
    timer = setTimeout(disarm, CONFIRM_MS);
  });
  return it;
}

const view = {
  actions: h(
    'div',
    { class: 'actions' },
    errorText,
    button('Transfer leader', transferLeadership),
    confirmButton('Kill the leader', kill),
  ),
  nodes: h('div', { class: 'nodes' }),
  log: h('ol', { class: 'log num' }),
  sum: h('span', { class: 'dim num' }),
  lanes: h('canvas', {
    role: 'img',
    'aria-label': 'Leader history and executed commands in the last 30 seconds',
  }),
  singleNodeHint: h(
    'p',
    { class: 'explanation' },
    'This is a single node. ',
    h('code', {}, 'outcry cluster --demo'),
    ' runs three nodes: kill the leader and watch the failover.',
  ),
};

/** @param {ClusterNode} node */
function statusLine(node) {
  if (node.role === 'leader') return `term ${S.state?.term ?? ''}`;
  if (node.role === 'down') return 'not responding';
  const { behind = 0 } = node;
  return behind > LAG_FRAMES_MAX ? `${grouped(behind)} frames behind` : behind ? 'in sync' : 'up to date';
}

function drawNodes() {
  const all = nodes();
  view.singleNodeHint.hidden = !S.state || all.length > 0 || Boolean(S.state.site);
  view.actions.hidden = !all.length || !S.isOperator;
  /** @type {HTMLElement} */ (view.actions.lastChild).hidden = !S.state?.kills;
  view.nodes.hidden = !all.length;
  if (view.nodes.children.length !== all.length) {
    const node = () =>
      h(
        'div',
        { class: 'node' },
        svgImage('0 0 24 24', 'node-icon', ['', NODE_ICON]),
        h('div', {}, h('b'), h('span'), h('span', { class: 'dim num' })),
      );
    fill(view.nodes, ...all.map(node));
  }
  all.forEach((it, index) => {
    const box = /** @type {HTMLElement} */ (view.nodes.children[index]);
    const [name, role, rest] = /** @type {Element} */ (box.lastChild).children;
    setAttr(box, 'data-role', it.role);
    set(name, 'Node ' + it.node);
    set(role, ROLES[it.role]);
    set(rest, statusLine(it));
  });
}

/** @param {Change} it @param {Change[]} before */
function describeChange(it, before) {
  const was = before.findLast((other) => other.node === it.node)?.role;
  if (it.role === 'leader') {
    const pause = it.pauseUs == null ? '' : `, after ${(it.pauseUs / 1000).toFixed(1)} ms without a leader`;
    return `Node ${it.node} is the leader, term ${it.term}${pause}`;
  }
  if (it.role === 'down') return `Node ${it.node} is down${was === 'leader' ? ' (it was the leader)' : ''}`;
  if (it.role === 'learner') return `Node ${it.node} is joining`;
  if (was === 'leader') return `Node ${it.node} is now a follower`;
  if (was === 'learner') return `Node ${it.node} has caught up`;
  return was ? `Node ${it.node} is back` : '';
}

function drawSum() {
  const voters = nodes().length;
  const trades = `${plural(count(), 'trade')} seen, ${missing()} missing`;
  const orders = acknowledged.asked
    ? `; ${plural(acknowledged.asked, 'acknowledged order')}, ${acknowledged.lost} lost`
    : '';
  set(
    view.sum,
    voters ? `${voters} nodes, quorum ${Math.floor(voters / 2) + 1}; ${trades}${orders}` : trades,
  );
}

function drawLog() {
  const changes = history();
  const lines = changes.map((it, index) => ({ it, text: describeChange(it, changes.slice(0, index)) }));
  const recent = lines
    .filter((line) => line.text)
    .slice(-12)
    .reverse();
  const key = recent.map((line) => line.it.time).join();
  /** @type {HTMLElement} */ (view.log.previousElementSibling).hidden = !recent.length;
  if (view.log.dataset.of === key) return;
  view.log.dataset.of = key;
  fill(
    view.log,
    ...recent.map(({ it, text }) => h('li', {}, h('time', {}, clock(it.time, true)), h('span', {}, text))),
  );
}

function drawLanes() {
  const space = prepareCanvas(view.lanes);
  if (!space || !S.state) return;
  const [context, width, height] = space;
  const [left, each] = [72, 26];
  const end = now();
  const x = (/** @type {number} */ time) => left + Math.max(0, 1 - (end - time) / SPAN_MS) * (width - left);
  const changes = history();
  const all = nodes();
  all.forEach(({ node }, row) => {
    const y = row * each + each / 2;
    context.fillStyle = color('ink2');
    context.fillText('Node ' + node, 0, y);
    const own = changes.filter((it) => it.node === node);
    own.forEach((it, index) => {
      const [from, to] = [
        x(it.time),
        own[index + 1] ? x(/** @type {Change} */ (own[index + 1]).time) : width,
      ];
      if (to <= left) return;
      const thick = it.role === 'leader' ? 12 : 1.5;
      context.fillStyle = color(it.role === 'leader' ? 'ink' : 'ink3');
      if (it.role !== 'down') context.fillRect(from, y - thick / 2, Math.max(1, to - from), thick);
      else for (let at = from; at < to; at += 5) context.fillRect(at, y - 0.75, 1.5, 1.5);
    });
  });
  const top = all.length * each + 14;
  drawCounts(context, { x, top, left, width, height: height - top - 20 });
  context.fillStyle = color('ink3');
  context.textAlign = 'center';
  for (let seconds = 5; seconds < SPAN_MS / 1000; seconds += 5) {
    context.fillText(`\u2212${seconds} s`, x(end - seconds * 1000), height - 6);
  }
}

/**
 * Draws the commands executed per 100 ms. An outage shows as a gap.
 * @param {CanvasRenderingContext2D} context
 * @param {{ x: (time: number) => number, top: number, left: number, width: number, height: number }} place
 */
function drawCounts(context, { x, top, left, width, height }) {
  const { executed = [], E: end = 0 } = longestMemory() ?? {};
  context.fillStyle = color('ink2');
  context.fillText('Commands', 0, top + height / 2);
  // On a narrow canvas, several buckets are merged into one bar.
  const each = ((width - left) * COUNT_MS) / SPAN_MS;
  const group = Math.ceil(1.6 / each);
  const bars = [];
  for (let index = executed.length; index > 0; index -= group) {
    bars.push(executed.slice(Math.max(0, index - group), index).reduce((sum, it) => sum + it, 0));
  }
  const most = Math.max(...bars, 1);
  context.fillStyle = color('buy');
  bars.forEach((it, index) => {
    const at = x(end - (index + 1) * group * COUNT_MS);
    const tall = (it / most) * height;
    if (at > left && it) context.fillRect(at, top + height - tall, Math.max(1, each * group - 0.6), tall);
  });
}

function drawCluster() {
  drawSum();
  if (S.isFrozen) return;
  drawNodes();
  drawStandbys();
  drawLog();
  drawLanes();
}

export function openCluster() {
  fill(
    $('v-cluster'),
    h('header', {}, h('h1', {}, 'Cluster'), view.sum, h('span', { class: 'grow' }), view.actions),
    view.nodes,
    view.singleNodeHint,
    standbySection,
    h('h3', {}, 'Leader history and executed commands'),
    h('div', { class: 'lanes' }, view.lanes),
    h('h3', {}, 'Events'),
    view.log,
  );
  setInterval(() => S.isLive && draw(drawCluster), REDRAW_MS);
}

on(['state', 'who', 'size'], () => draw(drawCluster));

// The Faults view: the fault rules, their recent hits, and the form that adds a rule.
import { $, arrange, attempt, clock, draw, emit, fill, grouped, h, on, plural, set, setAttr } from './base.js';
import { activeCount, addToLackingNodes, hitDetails, recentHits, removeRules, rules } from './faults.js';
import { coverage, nodesText } from './nodes.js';
import { BLANK, find } from './orders.js';
import { ruleForm } from './rule-form.js';
import { S } from './state.js';

const about = h('span', { class: 'dim' });
const unavailable = h('div');
const errorText = h('p', { class: 'warn', role: 'status' });
const removeAll = h('button', { class: 'small', onclick: () => remove() }, 'Remove all');
const ruleList = h('ul', { class: 'rules' });
const noRules = h('p', { class: 'explanation' }, 'No rules. The exchange responds normally.');
const hitList = h('ol', { class: 'log hits num' });
const noHits = h('p', { class: 'explanation' }, 'No rule has changed a request or a message yet.');
const content = h('div', { class: 'faults', hidden: true });

/** @typedef {{ row: HTMLElement, state: HTMLElement, counts: HTMLElement, summary: HTMLElement, add: HTMLElement }} RuleRow */
/** @type {Map<string, RuleRow>} */
let ruleRows = new Map();
/** @type {Map<Hit, HTMLElement>} */
let hitRows = new Map();

export function openFaults() {
  const heading = h('div', { class: 'subhead' }, h('h3', {}, 'Rules'), removeAll);
  fill(
    content,
    h('section', {}, heading, errorText, ruleList, noRules),
    ruleForm(),
    h('section', {}, h('h3', {}, 'Recent hits'), hitList, noHits),
  );
  fill($('v-faults'), h('header', {}, h('h1', {}, 'Faults'), about), unavailable, content);
}

/** @param {string} [name] */
const remove = (name) => attempt(errorText, () => removeRules(name));

function drawFaults() {
  if (!S.state) return;
  const { faults } = S.state;
  set(about, 'injected into the requests and streams of bots; this page is exempt' + coverage());
  content.hidden = !faults || !S.isOperator;
  unavailable.hidden = !content.hidden;
  if (content.hidden) return drawUnavailable(faults && activeCount());
  drawRules();
  hitRows = new Map(recentHits.map((it) => [it, hitRows.get(it) ?? hitRow(it)]));
  arrange(hitList, [...hitRows.values()]);
  noHits.hidden = recentHits.length > 0;
}

/** Says why there is no list. @param {number | undefined} active undefined if fault injection is off */
function drawUnavailable(active) {
  if (unavailable.dataset.of === String(active)) return;
  unavailable.dataset.of = String(active);
  const text = (/** @type {(string | Node)[]} */ ...words) => h('p', { class: 'explanation' }, words);
  if (active == null) {
    const setting = h('code', {}, '--set faults.enabled=true');
    return fill(
      unavailable,
      text('Fault injection is off. To turn it on, start the exchange with ', setting),
    );
  }
  fill(
    unavailable,
    text(`${plural(active, 'rule')} ${active === 1 ? 'is' : 'are'} active. To see and change rules, log in.`),
    h('button', { class: 'small', onclick: () => $('who').click() }, 'Paste a token'),
  );
}

function drawRules() {
  const all = (rules ?? []).toSorted((a, b) => Number(a.ended) - Number(b.ended));
  ruleRows = new Map(all.map((it) => [it.name, write(ruleRows.get(it.name) ?? ruleRow(it.name), it)]));
  arrange(
    ruleList,
    [...ruleRows.values()].map((it) => it.row),
  );
  noRules.hidden = !rules || all.length > 0;
  removeAll.hidden = all.length < 2;
}

/** @param {string} name @returns {RuleRow} */
function ruleRow(name) {
  const state = h('span', { class: 'state' }, h('i'), h('span'));
  const [counts, summary] = [h('span', { class: 'dim num' }), h('p')];
  const properties = { class: 'small', 'aria-label': 'Remove ' + name, onclick: () => remove(name) };
  const title = h('div', {}, h('b', {}, name), state, counts);
  const add = h('button', { class: 'small add' });
  const row = h('li', { class: 'rule' }, title, summary, h('button', properties, 'Remove'), add);
  return { row, state, counts, summary, add };
}

/** @param {RuleRow} it @param {ClusterRule} rule */
function write(it, rule) {
  const { ended, hit, matched, summary, nodes, lackingNodes } = rule;
  setAttr(it.state, 'data-state', ended ? 'starting' : 'warn');
  const where = S.state?.nodes ? ` on ${nodesText(nodes)}` : '';
  set(it.state.lastChild, ended ? 'Ended' : 'Active' + where);
  set(it.counts, `${plural(hit, 'hit')}, ${grouped(matched)} matched`);
  set(it.summary, summary);
  it.add.hidden = ended || !lackingNodes.length;
  set(it.add, it.add.hidden ? '' : `Add to ${nodesText(lackingNodes)}`);
  it.add.onclick = () => attempt(errorText, () => addToLackingNodes(rule));
  return it;
}

/** @param {Hit} hit */
function hitRow(hit) {
  const { node, account, lane, symbol = '', clientOrderId = '', orderId: id } = hit;
  const request = [node && `node ${node}`, account, lane && `lane ${lane}`, symbol, clientOrderId].filter(Boolean).join(', ');
  const order = id && { ...BLANK, key: String(id), id, symbol, name: clientOrderId };
  const show = () => order && emit('chosen', find(order.id) ?? order);
  return h(
    'li',
    {},
    h('time', {}, clock(hit.time)),
    h('div', {}, ...hitDetails(hit), h('small', {}, request)),
    Boolean(id) && h('button', { class: 'small', onclick: show }, `Order ${id}`),
  );
}

on(['state', 'who', 'rules', 'hits'], () => draw(drawFaults));

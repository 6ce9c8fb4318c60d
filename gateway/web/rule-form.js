// The form that adds a fault rule. Its controls write the rule as JSON, which the user can then edit.
import { loadAccounts } from './accounts.js';
import { fill, h, on, set } from './base.js';
import { addRule, rules } from './faults.js';
import { S, marketOf } from './state.js';

/** When a rule acts. @type {Record<string, object>} */
const WHEN = {
  Once: { times: 1 },
  'Every time': {},
  '10 % of the time': { chance: '0.1' },
  'For 30 seconds': { for: '30s' },
};

const placing = { on: 'order.place' };
const timeout = { ...placing, do: 'fail', as: 'timeout' };
/** Common rules: the name, the label, the default of `WHEN`, and the fields. @type {[string, string, string, object][]} */
const TEMPLATES = [
  ['timeout', 'Timeout, order is executed', 'Once', { ...timeout, executed: true }],
  ['timeout-lost', 'Timeout, order is not executed', 'Once', { ...timeout, executed: false }],
  [
    'reset',
    'Connection reset after an order',
    'Once',
    { ...placing, do: 'cut', how: 'reset', executed: true },
  ],
  ['bad-gateway', 'HTML error 502 for queries', 'Once', { on: 'query', do: 'fail', as: 'gateway' }],
  [
    'rate-limit',
    'Rate limit (429)',
    'For 30 seconds',
    { on: '*', do: 'fail', as: 'weight', executed: false },
  ],
  ['slow', 'Slow responses', 'Every time', { on: '*', do: 'delay', after: '500ms..2s' }],
  ['lost-fill', 'Fill report is dropped', 'Once', { on: 'user:TRADE', do: 'drop' }],
  ['depth-gap', 'Depth update is dropped', 'Once', { on: 'stream:*@depth*', do: 'drop' }],
  ['disconnect', 'WebSockets are closed', 'Every time', { on: 'connect', do: 'cut', how: 'reset' }],
  ['silence', 'WebSockets go silent', 'Every time', { on: 'connect', do: 'silence' }],
  ['stale-read', 'Queries are 3 seconds behind', 'Every time', { on: 'query', do: 'lag', by: '3s' }],
  ['clock-drift', 'Clock is 7 seconds ahead', 'Every time', { on: '*', do: 'clock', by: '7s' }],
  ['new-fields', 'Unknown fields in responses', 'Every time', { on: '*', do: 'novelty' }],
];

/** @param {string} value */
const option = (value, label = value) => h('option', { value }, label);

const template = h(
  'select',
  { name: 'template' },
  TEMPLATES.map(([name, label]) => option(name, label)),
);
const when = h(
  'select',
  { name: 'when' },
  Object.keys(WHEN).map((it) => option(it)),
);
const account = h('select', { name: 'account', onfocus: loadAccounts }, option('', 'Any'));
const symbol = h('select', { name: 'symbol' }, option('', 'Any'));
const name = h('input', { name: 'rule', required: true, spellcheck: 'false' });
const json = h('textarea', { name: 'json', rows: 7, spellcheck: 'false', 'aria-label': 'The rule as JSON' });
const result = h('p', { class: 'result', role: 'status' });

/** The user has typed the name. */
let isOwnName = false;
let isSending = false;

const selected = () => TEMPLATES.find(([it]) => it === template.value);

/** Changes only these fields of the JSON, so that the user's edits stay. @param {object} fields undefined removes one */
function changeJson(fields) {
  try {
    json.value = JSON.stringify({ ...JSON.parse(json.value), ...fields }, null, 2);
  } catch (error) {
    showFailure(error);
  }
}

/** @param {unknown} error */
function showFailure(error) {
  const { message } = /** @type {Error} */ (error);
  result.dataset.is = 'bad';
  set(result, error instanceof SyntaxError ? `The rule is not valid JSON: ${message}` : message);
}

/** Suggests a name that no rule has, because a rule replaces the one of the same name. */
function suggestName() {
  isOwnName = false;
  name.value = template.value;
  for (let count = 2; rules?.some((it) => it.name === name.value); count += 1) {
    name.value = `${template.value}-${count}`;
  }
}

function applyTemplate() {
  when.value = selected()?.[2] ?? '';
  if (!isOwnName) suggestName();
  const scope = { account: account.value || undefined, symbol: symbol.value || undefined };
  json.value = JSON.stringify({ ...selected()?.[3], ...WHEN[when.value], ...scope }, null, 2);
}

/** @param {Event} event */
async function submit(event) {
  event.preventDefault();
  if (isSending) return;
  isSending = true;
  const wanted = name.value.trim();
  const isKnown = rules?.some((it) => it.name === wanted);
  // The previous result must not pass for the result of this request.
  set(result, '');
  try {
    // A browser would resolve these names as parts of the path.
    if (/^\.{0,2}$/.test(wanted)) throw new Error('Enter a name with a letter or a digit.');
    await addRule(wanted, JSON.parse(json.value));
    result.dataset.is = 'good';
    set(result, `${isKnown ? 'Replaced' : 'Added'} the rule ${wanted}.${S.state?.nodes ? ' Each node counts its own hits.' : ''}`);
    suggestName();
  } catch (error) {
    showFailure(error);
  }
  isSending = false;
}

export function ruleForm() {
  /** @param {string} label @param {HTMLElement} control */
  const field = (label, control) => h('label', { class: 'field' }, h('span', {}, label), control);
  template.onchange = applyTemplate;
  when.onchange = () => changeJson({ times: undefined, chance: undefined, for: undefined, ...WHEN[when.value] });
  for (const select of [account, symbol]) select.onchange = () => changeJson({ [select.name]: select.value || undefined });
  name.oninput = () => (isOwnName = true);
  applyTemplate();
  return h(
    'form',
    { class: 'rule-form', autocomplete: 'off', onsubmit: submit },
    h('h3', {}, 'Add a rule'),
    field('Fault', template),
    field('When', when),
    field('Account', account),
    field('Symbol', symbol),
    field('Name', name),
    json,
    h('button', { class: 'full-width' }, 'Add the rule'),
    result,
  );
}

/** Replaces the options of a selector, and keeps its value. @param {HTMLSelectElement} select @param {string[]} names */
function offer(select, names, labelOf = (/** @type {string} */ text) => text) {
  const { value } = select;
  fill(select, option('', 'Any'), ...names.map((text) => option(text, labelOf(text))));
  select.value = names.includes(value) ? value : '';
}

on('accounts', () => offer(account, S.accounts));
on('symbol', () => offer(symbol, [...S.instruments.keys()], marketOf));

// Entry point of the web UI: views, theme, keyboard shortcuts, login and connection status.
import { $, clock, copy, draw, emit, fill, grouped, h, on, repaint, set, setAttr } from './base.js';
import './accounts.js';
import './book.js';
import { openChart } from './chart.js';
import { clients } from './clients.js';
import { openCluster } from './cluster.js';
import { openFaults } from './faults-view.js';
import { openLatency } from './latency.js';
import './life.js';
import { openMarketTable } from './market-table.js';
import { openSymbols, step } from './market.js';
import { buildOrders } from './order-table.js';
import { cancelAll } from './orders.js';
import { LOGIN_FAILURES, connect, forgetToken, health, isSafe, watch } from './net.js';
import { siteNotice } from './standby.js';
import './performance.js';
import './price-move.js';
import './price-source.js';
import { openRanking } from './ranking.js';
import './recording.js';
import { openRequests } from './requests.js';
import './stock-positions.js';
import { focusSearch } from './symbol-search.js';
import { focusTicket, openTicket } from './ticket.js';
import { openVenues } from './venues.js';
import { S } from './state.js';

const VIEWS = ['trade', 'market', 'orders', 'faults', 'venues', 'cluster', 'latency', 'requests', 'ranking'];
/** The number of orders in the Trade view. The Orders view shows all that are kept. */
const TRADE_VIEW_ROWS = 60;

// The link that the exchange prints ends in #token=…. Remove the token from the URL first of all.
takeToken();
S.token = sessionStorage.getItem('token');
// In a tab that already shows the web UI, the link changes only the fragment.
addEventListener('hashchange', () => takeToken() && location.reload());

/** Returns whether the URL had a token. */
function takeToken() {
  const given = /^#token=(.+)$/.exec(location.hash)?.[1];
  if (!given) return false;
  if (isSafe) sessionStorage.setItem('token', given);
  history.replaceState(null, '', '#trade');
  return true;
}

// ---- Views

function show() {
  // Any other fragment opens the Trade view, including #floor in older links.
  const view = VIEWS.find((it) => location.hash === '#' + it) ?? 'trade';
  for (const name of VIEWS) $('v-' + name).hidden = name !== view;
  for (const link of document.querySelectorAll('.views a')) {
    if (link.getAttribute('href') === '#' + view) link.setAttribute('aria-current', 'page');
    else link.removeAttribute('aria-current');
  }
  emit('size', null);
}
addEventListener('hashchange', show);

// ---- Theme

const light = matchMedia('(prefers-color-scheme: light)');
const root = document.documentElement;
const theme = localStorage.getItem('theme');
if (theme) root.dataset.theme = theme;
light.addEventListener('change', repaint);

function toggleTheme() {
  const before = root.dataset.theme ?? (light.matches ? 'light' : 'dark');
  root.dataset.theme = before === 'dark' ? 'light' : 'dark';
  localStorage.setItem('theme', root.dataset.theme);
  repaint();
}

// ---- Freezing stops the displayed market data. The market goes on, and orders are still updated.

function toggleFreeze() {
  S.isFrozen = !S.isFrozen;
  setAttr($('freeze'), 'aria-pressed', S.isFrozen);
  drawHealth();
  emit('frozen', S.isFrozen);
}

// ---- Connection status

const LABELS = /** @type {const} */ ({
  starting: 'Starting',
  silent: 'No response',
  lost: 'Disconnected',
});

/** The label of a working connection. Until the first status arrives, it may be a recording. */
function connectedLabel() {
  if (S.isFrozen) return 'Frozen';
  if (S.state?.staleness) return 'Not current';
  return !S.state ? LABELS.starting : S.state.clock ? 'Recording' : 'Live';
}

let checkedAt = 0;

function drawHealth() {
  // A suspended tab receives nothing, so that time does not count as a timeout.
  const slept = performance.now() - checkedAt;
  checkedAt += slept;
  if (slept > 1000) S.respondedAt += slept;
  const is = health();
  const isFrozen = is === 'ok' && S.isFrozen;
  const isStale = Boolean(S.state?.staleness);
  const isFine = (is === 'ok' && !isStale) || is === 'starting';
  setAttr(document.body, 'data-link', is);
  setAttr($('link'), 'data-state', isFrozen ? 'starting' : isFine ? is : 'warn');
  set($('link').lastElementChild, is === 'ok' ? connectedLabel() : LABELS[is]);
  const since = `Disconnected since ${clock(S.lostAt)}. The data shown is from that time. Reconnecting automatically.`;
  const silent = 'No response for several seconds. The data may be stale.';
  const outdated = isStale ? 'This node is cut off from its cluster, or far behind it. The data may be stale.' : '';
  const text = is === 'lost' ? since : is === 'silent' ? silent : siteNotice() || outdated;
  $('notice').hidden = !text;
  set($('notice'), text);
}
setInterval(drawHealth, 250);
on(['live', 'state'], drawHealth);
on('state', ({ sequence }) => set($('sequence'), grouped(sequence)));

// ---- Login

const dialog = /** @type {HTMLDialogElement} */ ($('dialog'));

/** @param {string} title @param {...any} children */
function open(title, ...children) {
  const close = h('button', { class: 'ghost close', 'aria-label': 'Close' }, '\u00d7');
  fill(dialog, h('form', { method: 'dialog' }, close), h('h2', { id: 'title' }, title), ...children);
  dialog.showModal();
}

function drawRole() {
  const reader = S.loginFailure === 'unavailable' ? 'Logging in' : 'Read-only';
  set($('who'), S.isOperator ? 'Operator' : reader);
  setAttr($('who'), 'data-is', S.isOperator ? 'operator' : 'reader');
}
on('who', drawRole);
on('who', () => S.loginFailure === 'wrong' && !hasOpenedLogin && openLoginDialog());

let hasOpenedLogin = false;

function openLoginDialog() {
  hasOpenedLogin = true;
  if (S.isOperator) {
    const logOut = h('button', { class: 'full-width' }, 'Log out');
    logOut.addEventListener('click', () => {
      forgetToken();
      location.reload();
    });
    return open(
      'You are the operator',
      h(
        'p',
        {},
        'This tab can trade for any account, move prices, halt symbols and inject faults. Closing it logs you out.',
      ),
      logOut,
    );
  }
  if (!isSafe) {
    return open(
      'Read-only connection',
      h(
        'p',
        {},
        'This page was loaded from another machine without TLS, so a token would be sent unencrypted. Open it on the machine that runs the exchange, or through an https proxy.',
      ),
    );
  }
  const token = h('input', {
    type: 'password',
    name: 'token',
    autocomplete: 'off',
    required: true,
    'aria-label': 'Token',
  });
  const form = h(
    'form',
    {},
    h('label', { class: 'field' }, h('span', {}, 'Token'), token),
    h('button', { class: 'full-width' }, 'Log in'),
  );
  form.addEventListener('submit', (event) => {
    event.preventDefault();
    sessionStorage.setItem('token', token.value.trim());
    location.reload();
  });
  open(
    'Log in as the operator',
    h(
      'p',
      {},
      S.loginFailure && h('b', { class: 'warn' }, LOGIN_FAILURES[S.loginFailure] + '. '),
      'Paste the admin token: ADMIN_TOKEN in the .env file of the data folder. A demo also prints a login link when it starts.',
    ),
    form,
  );
}

// ---- Keyboard shortcuts, disabled while the user types in a field

const KEYS = [
  ['1 \u2013 9', 'switch view'],
  ['[  ]', 'previous, next symbol'],
  ['/', 'search for a symbol'],
  ['b  s', 'buy, sell'],
  ['Enter', 'send the order'],
  ['p', 'freeze or unfreeze the view'],
  ['t', 'toggle theme'],
  ['Esc', 'close'],
  ['?', 'show this help'],
];

/** @type {Record<string, () => void>} */
const SHORTCUTS = {
  '[': () => step(-1),
  ']': () => step(1),
  '/': focusSearch,
  b: () => ticket('BUY'),
  s: () => ticket('SELL'),
  p: toggleFreeze,
  t: toggleTheme,
  '?': () =>
    open(
      'Keyboard shortcuts',
      h(
        'dl',
        { class: 'keys' },
        KEYS.map(([key, does]) => h('div', {}, h('dt', {}, h('kbd', {}, key ?? '')), h('dd', {}, does))),
      ),
    ),
};
VIEWS.forEach((view, index) => (SHORTCUTS[index + 1] = () => (location.hash = view)));

/** @param {'BUY' | 'SELL'} side */
function ticket(side) {
  location.hash = 'trade';
  $('v-trade').hidden = false;
  focusTicket(side);
}

const TEXT_FIELDS = 'input:not([type=radio]), select, textarea';

addEventListener('keydown', (event) => {
  const { key, target } = event;
  if (event.metaKey || event.ctrlKey || event.altKey || dialog.open) return;
  const typed = target instanceof HTMLElement && target.matches(TEXT_FIELDS) && target;
  if (key === 'Escape') return typed ? typed.blur() : emit('chosen', null);
  if (typed || !SHORTCUTS[key]) return;
  event.preventDefault();
  SHORTCUTS[key]?.();
});

// ---- One action sends one request

// A response can arrive between the two clicks of a double-click, so disabling a button meanwhile is not enough.
/** @type {EventTarget | null} */
let lastClicked = null;
addEventListener('click', (event) => {
  // Further quick clicks are meant if another button has moved under the pointer, as in a list of orders.
  const isRepeated = event.detail === 2 || (event.detail > 2 && event.target === lastClicked);
  lastClicked = event.target;
  if (isRepeated) ignoreIn(event, 'button:not([data-repeats])');
}, true);
addEventListener('keydown', (event) => event.repeat && event.key === 'Enter' && ignoreIn(event, 'input, button:not([data-repeats])'), true);

/** @param {Event} event @param {string} selector */
function ignoreIn(event, selector) {
  if (!(event.target instanceof Element) || !event.target.closest(selector)) return;
  event.preventDefault();
  event.stopPropagation();
}

// ---- Start-up

$('theme').onclick = toggleTheme;
$('freeze').onclick = toggleFreeze;
$('who').onclick = openLoginDialog;
set($('address'), location.origin);
$('copy').onclick = () => copy($('copy'), location.origin);
$('clients').onclick = () =>
  open(
    'Point your bot here',
    ...clients(),
    h(
      'p',
      { class: 'dim' },
      'Generated keys are in the .env file of the data folder. Orders of your bot appear here immediately.',
    ),
    h(
      'p',
      {},
      'All requests and streams: ',
      h('a', { href: '/openapi.yaml' }, 'openapi.yaml'),
      ', ',
      h('a', { href: '/asyncapi.yaml' }, 'asyncapi.yaml'),
    ),
  );
$('cancel-all').onclick = cancelAll;

show();
drawRole();
openChart();
openMarketTable();
openTicket();
openFaults();
openCluster();
openLatency();
openRequests();
openRanking();
openVenues();
buildOrders($('mine'), TRADE_VIEW_ROWS);
buildOrders($('all-orders'), Infinity);
watch();
connect();
draw(drawHealth);

/** Loads the symbols, and retries until it succeeds: every panel needs them. */
async function begin() {
  try {
    await openSymbols(async (contracts) => (await import('./futures.js')).openFutures(contracts));
  } catch {
    setTimeout(begin, 500);
  }
}
void begin();

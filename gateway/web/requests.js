// The Requests view: the requests of bots with their responses, and their problems.
import { $, arrange, clock, fill, grouped, h, plural, set } from './base.js';
import { admin } from './net.js';
import { S } from './state.js';

const POLL_MS = 500;
const ROWS_MAX = 300;
/** Parameters that every signed request has. Only an opened row shows them. */
const ROUTINE = /\b(timestamp|recvWindow|signature|apiKey)=\S*/g;

const unavailable = h('p', { class: 'explanation' });
const problemList = h('ul', { class: 'log problems', tabindex: 0, 'aria-label': 'Problems' });
const problemHeading = h('h3');
const problems = h('section', { hidden: true }, problemHeading, problemList);
const errorsOnly = h('input', { type: 'checkbox', onchange: () => drawRequests() });
const requestList = h('ol', { class: 'log requests' });
const noRequests = h('p', { class: 'explanation' });
const content = h('div', { class: 'request-log', hidden: true });

/** @type {{ isError: boolean, row: HTMLElement }[]} the newest first */
let rows = [];
/** The node whose requests are shown, and the number of its newest one. */
let source = { base: '', newest: 0 };
let shownProblems = '';

export function openRequests() {
  const filter = h('label', { class: 'dim' }, errorsOnly, ' only errors');
  const heading = h('div', { class: 'subhead' }, h('h3', {}, 'Newest first'), filter);
  fill(content, problems, h('section', {}, heading, requestList, noRequests));
  const about = h('span', { class: 'dim' }, 'of your bots, over REST and WebSockets; secrets are hidden');
  fill($('v-requests'), h('header', {}, h('h1', {}, 'Requests'), about), unavailable, content);
  void poll();
}

async function poll() {
  if (!$('v-requests').hidden && !S.isFrozen) {
    const failure = S.isOperator ? await load().catch((error) => error.message) : 'To see requests, log in.';
    set(unavailable, failure ?? '');
    unavailable.hidden = !failure;
    content.hidden = Boolean(failure);
  }
  setTimeout(poll, POLL_MS);
}

async function load() {
  if (source.base !== S.base) source = { base: S.base, newest: 0 };
  const [page, found] = await Promise.all([admin('requests?after=' + source.newest), admin('problems')]);
  // After a restart the numbers begin again.
  source.newest = page.newest < source.newest ? 0 : page.newest;
  rows = [...page.requests.slice(-ROWS_MAX).reverse().map(requestRow), ...rows].slice(0, ROWS_MAX);
  drawRequests();
  drawProblems(found);
}

function drawRequests() {
  const isFiltered = /** @type {HTMLInputElement} */ (errorsOnly).checked;
  const shown = rows.filter(({ isError }) => isError || !isFiltered).map(({ row }) => row);
  arrange(requestList, shown);
  noRequests.hidden = shown.length > 0;
  set(noRequests, rows.length ? `No error among the last ${grouped(rows.length)}.` : 'No bot has sent a request yet.');
}

/** @param {LoggedRequest} entry */
function requestRow({ time, via, account = '', request, params, status, code, response, isSilent = false }) {
  const isError = code != null || via === 'fault' || isSilent;
  const outcome = [status ?? via, code].filter((part) => part != null).join(' ');
  const summary = h(
    'summary',
    {},
    h('time', { class: 'num' }, clock(time, true)),
    h('span', { class: isError ? 'num warn' : 'num dim' }, outcome),
    h('b', {}, request),
    h('span', { class: 'dim' }, isError || via === 'stream' ? response : params.replace(ROUTINE, '')),
    h('span', { class: 'dim wide' }, account),
  );
  const details = [params, response].filter(Boolean).map((text) => h('pre', {}, text));
  return { isError, row: h('li', {}, h('details', {}, summary, ...details)) };
}

/** @param {Problem[]} found */
function drawProblems(found) {
  const text = JSON.stringify(found);
  if (text === shownProblems) return;
  shownProblems = text;
  set(problemHeading, `Problems (${found.length})`);
  problems.hidden = found.length === 0;
  const row = (/** @type {Problem} */ { text, count, advice }) =>
    h('li', {}, h('span', { class: 'num warn' }, plural(count, 'time')), h('div', {}, h('b', {}, text), h('p', {}, advice)));
  fill(problemList, ...found.map(row));
}

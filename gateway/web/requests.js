// The Requests view: the requests of bots with their responses, and their problems.
import { $, arrange, clock, fill, h, plural, set, withCode } from './base.js';
import { ApiError } from './net.js';
import { coverage, nodeAdmin, nodesText, onEachNode } from './nodes.js';
import { S } from './state.js';

const POLL_MS = 500;
const ROWS_MAX = 300;
/** Parameters that every signed request has. Only an opened row shows them. */
const ROUTINE = /\b(timestamp|recvWindow|signature|apiKey)=\S*/g;

const about = h('span', { class: 'dim' });
const unavailable = h('p', { class: 'explanation', role: 'status' });
const problemList = h('ul', { class: 'log problems', tabindex: 0, 'aria-label': 'Problems' });
const problemHeading = h('h3');
const problems = h('section', { hidden: true }, problemHeading, problemList);
const errorsOnly = h('input', { type: 'checkbox', onchange: () => drawRequests() });
const requestList = h('ol', { class: 'log requests' });
const noRequests = h('p', { class: 'explanation' });
const content = h('div', { class: 'request-log', hidden: true });

/** @typedef {{ entry: LoggedRequest, node: number, row?: HTMLElement }} Listed */

/** The newest first. Errors are kept apart, so that other requests do not push them out. @type {Record<'all' | 'errors', Listed[]>} */
const listed = { all: [], errors: [] };
/** The newest request of each node. @type {Map<number, LoggedRequest>} */
const newest = new Map();
/** @type {Map<number, Problem[]>} */
const problemsByNode = new Map();
let shownProblems = '';

export function openRequests() {
  const filter = h('label', { class: 'dim' }, errorsOnly, ' only errors');
  const heading = h('div', { class: 'subhead' }, h('h3', {}, 'Newest first'), filter);
  fill(content, problems, h('section', {}, heading, requestList, noRequests));
  fill($('v-requests'), h('header', {}, h('h1', {}, 'Requests'), about), unavailable, content);
  void poll();
}

async function poll() {
  if (!$('v-requests').hidden && !S.isFrozen) {
    const failure = S.isOperator ? failureText(await onEachNode(load)) : 'To see requests, log in.';
    set(about, 'of your bots, over REST, WebSockets and FIX; secrets are hidden' + coverage());
    set(unavailable, failure);
    unavailable.hidden = !failure;
    // What was loaded stays, also when the exchange has stopped.
    content.hidden = !problemsByNode.size;
    drawRequests();
    drawProblems();
  }
  setTimeout(poll, POLL_MS);
}

/** @param {{ node: number, error: Error }[]} failures */
function failureText(failures) {
  const [first] = failures;
  if (!first) return '';
  if (first.error instanceof ApiError) return first.error.message;
  const source = first.node ? nodesText(failures.map(({ node }) => node)) : 'the exchange';
  return `No response from ${source}, so newer requests may be missing.`;
}

/** @param {number} node */
async function load(node) {
  const [entries, found] = await Promise.all([newRequests(node), nodeAdmin(node, 'problems')]);
  problemsByNode.set(node, found);
  const last = entries.at(-1);
  if (last) newest.set(node, last);
  const added = entries.toReversed().map((entry) => ({ entry, node }));
  listed.all = newestOf([...added, ...listed.all]);
  listed.errors = newestOf([...added.filter(({ entry }) => isFailure(entry)), ...listed.errors]);
}

/** @param {number} node @returns {Promise<LoggedRequest[]>} */
async function newRequests(node) {
  const known = newest.get(node);
  if (known) {
    // After a restart the numbers begin again, so the known request is loaded too, to see that it is still the same.
    const [first, ...rest] = (await nodeAdmin(node, `requests?after=${known.number - 1}`)).requests;
    if (first?.number === known.number && first.time === known.time) return rest;
  }
  return (await nodeAdmin(node, 'requests')).requests;
}

/** @param {Listed[]} requests */
const newestOf = (requests) => requests.sort((one, other) => other.entry.time - one.entry.time).slice(0, ROWS_MAX);

/** @param {LoggedRequest} entry */
const isFailure = ({ code, via, isSilent = false, isRejected = false }) => code != null || via === 'fault' || isSilent || isRejected;

function drawRequests() {
  const shown = errorsOnly.checked ? listed.errors : listed.all;
  arrange(
    requestList,
    shown.map((request) => (request.row ??= requestRow(request))),
  );
  noRequests.hidden = shown.length > 0;
  set(noRequests, listed.all.length ? 'None of the loaded requests has failed.' : 'No bot has sent a request yet.');
}

/** @param {Listed} request */
function requestRow({ entry, node }) {
  const { time, via, account, request, params, status, code, response } = entry;
  const isError = isFailure(entry);
  const outcome = [status ?? via, code].filter((part) => part != null).join(' ');
  // The exchange's own response to a faulted request would fill the row.
  const brief = (isError || via === 'stream') && response.replace(/\. The exchange's response was .*/s, '');
  const summary = h(
    'summary',
    {},
    h('time', { class: 'num' }, clock(time, true)),
    h('span', { class: isError ? 'num warn' : 'num dim' }, outcome),
    h('b', {}, via === 'fault' && h('span', { class: 'tag' }, 'fault'), request),
    h('span', { class: 'dim' }, withCode([params.replace(ROUTINE, '').trim(), brief].filter(Boolean).join(' \u2192 '))),
    h('span', { class: 'dim wide' }, [account, node && `node ${node}`].filter(Boolean).join(', ')),
  );
  const details = [params, response].filter(Boolean).map((text) => h('pre', {}, text));
  return h('li', {}, h('details', {}, summary, ...details));
}

function drawProblems() {
  /** @type {Map<string, Problem>} */
  const byText = new Map();
  for (const problem of [...problemsByNode.values()].flat()) {
    byText.set(problem.text, { ...problem, count: problem.count + (byText.get(problem.text)?.count ?? 0) });
  }
  const found = [...byText.values()];
  const text = JSON.stringify(found);
  if (text === shownProblems) return;
  shownProblems = text;
  set(problemHeading, `Problems (${found.length})`);
  problems.hidden = found.length === 0;
  const row = (/** @type {Problem} */ { text, count, advice }) =>
    h('li', {}, h('span', { class: 'num warn' }, plural(count, 'time')), h('div', {}, h('b', {}, withCode(text)), h('p', {}, withCode(advice))));
  fill(problemList, ...found.map(row));
}

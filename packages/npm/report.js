// Text for failed tests: what the bot sent, what was rejected, and what happened to its orders.

import { short, units } from './amounts.js';
import { advice } from './stream-advice.js';
import { USER } from './subscriptions.js';

/** @typedef {import('./exchange.js').Exchange} Exchange */
/** @typedef {(exchange: Exchange) => Promise<string[]>} Part */

const LINES_SHOWN = 10;
const ORDERS_EXPLAINED = 10;
const EMPTY_BOOK = 'the test has no orders in the book: setPrice() gives the bot a price, a bid and an ask';
const CONTROL_CHARACTERS = /[\x00-\x08\x0b-\x1f\x7f-\x9f]/g;

/**
 * What the bot has done so far.
 * @param {Exchange} exchange
 */
export function activity(exchange) {
  return join(exchange, [requests, streams, rejections, bots]);
}

/**
 * The same, with fault rules and orders.
 * @param {Exchange} exchange
 */
export function failure(exchange) {
  return join(exchange, [requests, streams, rejections, faults, debts, orders, bots]);
}

/**
 * @param {Exchange} exchange
 * @param {Part[]} parts
 */
async function join(exchange, parts) {
  const lines = [];
  for (const part of parts) {
    lines.push(...(await part(exchange).catch((error) => [`cannot read the ${part.name}: ${error.message}`])));
  }
  return lines.join('\n').replace(CONTROL_CHARACTERS, (it) => `\\x${it.charCodeAt(0).toString(16).padStart(2, '0')}`);
}

/** @type {Part} */
async function requests(exchange) {
  if (!exchange._lane) return [];
  const all = await exchange.requests();
  if (all.length === 0) return [`no request has reached ${exchange.http}: check that the bot runs and uses this URL`];
  const errors = all.filter((it) => (it.status ?? 0) >= 400).map(describeError);
  const counts = mostCommon(all.map((it) => it.method)).map(([method, count]) => `${count} ${method}`);
  const lines = mostCommon(errors).map(([error, count]) => `${count} x ${error}`);
  const readsMarket = all.some((it) => /^(depth|ticker)/.test(it.method));
  const { openOrders } = await exchange._admin('GET', `accounts/${encodeURIComponent(exchange.others.name)}`);
  const isEmpty = readsMarket && !exchange._recorded.length && openOrders === 0;
  const hints = isEmpty ? [EMPTY_BOOK] : [];
  return [`requests: ${counts.join(', ')}`, ...hints, ...section('error responses', lines)];
}

/** @param {import('./lane.js').RecordedRequest} request */
function describeError({ method, status, body, rule }) {
  const detail = body?.code === undefined ? '' : ` ${body.code} ${body.msg}`;
  return `${method}: status ${status}${detail}${rule ? ` (rule ${rule})` : ''}`;
}

/**
 * Each one is named, because any of them may be what the bot waits for.
 * @type {Part}
 */
async function streams(exchange) {
  const silent = (await exchange._lane?.silentSubscriptions()) ?? [];
  if (silent.length === 0) return [];
  const instruments = await exchange.server._instruments();
  const lines = silent.map((subscription) => {
    const name = subscription.name === USER ? 'user data' : subscription.name;
    const place = subscription.base ? ` on ${subscription.base}` : '';
    return `  ${name}${place}: ${advice(subscription, instruments, exchange._recorded)}`;
  });
  return ['streams that have sent nothing:', ...lines];
}

/** @type {Part} */
async function rejections(exchange) {
  const refusals = (await exchange.refusals()).sort((a, b) => a.number - b.number);
  const lines = refusals.map(({ method, asked, code, msg, check }) => {
    const fields = Object.entries(asked ?? {}).map(([name, value]) => `${name}=${value}`);
    return `${method} ${fields.join(' ')}: ${code} ${msg}${check ? ` (${check})` : ''}`;
  });
  return section('rejected orders', lines);
}

/** @type {Part} */
async function faults(exchange) {
  const lines = [];
  for (const fault of exchange._faults) {
    const [heading, hits] = [await fault._describe(), (await fault.hits()).map((it) => it.summary)];
    lines.push(...(hits.length > 0 ? section(heading, hits) : [heading]));
  }
  return lines;
}

/** @type {Part} */
async function debts(exchange) {
  const owed = Object.entries(await exchange.debts()).map(([asset, amount]) => `${short(units(amount))} ${asset}`);
  return owed.length > 0 ? [`the account has borrowed ${owed.join(', ')}`] : [];
}

/** @type {Part} */
async function orders(exchange) {
  const ids = [];
  for (const { symbol } of await exchange._admin('GET', 'instruments')) {
    ids.push(...(await exchange.orders(symbol)).map((it) => it.orderId));
  }
  const algoIds = [];
  for (const symbol of (await exchange.server._contracts()).keys()) {
    for (const { algoId } of await exchange._direct('GET', 'allAlgoOrders', { symbol })) algoIds.push(algoId);
  }
  const lines = [...(await histories(exchange, 'orders', ids)), ...(await histories(exchange, 'algo orders', algoIds))];
  return lines.length > 0 ? lines : ['the account has no orders'];
}

/**
 * @param {Exchange} exchange
 * @param {string} kind
 * @param {number[]} ids
 */
async function histories(exchange, kind, ids) {
  if (ids.length === 0) return [];
  const heading = ids.length > ORDERS_EXPLAINED ? `the last ${ORDERS_EXPLAINED} of ${ids.length} ${kind}:` : `${kind}:`;
  const shown = ids.sort((a, b) => a - b).slice(-ORDERS_EXPLAINED);
  const explained = await Promise.all(shown.map((it) => exchange.server.explain(it)));
  return [heading, ...explained.map((it) => `\n${it}`), ''];
}

/** @type {Part} */
async function bots(exchange) {
  return exchange._bots.flatMap(({ command, process, output }) => {
    const status = process.exitCode ?? process.signalCode;
    const state = status === null ? 'is running' : `ended with status ${status}`;
    const lines = output ? output.trimEnd().split('\n') : [];
    return [`\`${command}\` ${state}, and printed${output ? ':' : ' nothing'}`, ...lines.map((it) => `  ${it}`)];
  });
}

/** @param {string[]} values */
function mostCommon(values) {
  /** @type {Map<string, number>} */
  const counts = new Map();
  for (const value of values) counts.set(value, (counts.get(value) ?? 0) + 1);
  return [...counts].sort((a, b) => b[1] - a[1]).slice(0, LINES_SHOWN);
}

/**
 * @param {string} heading
 * @param {string[]} lines
 */
function section(heading, lines) {
  const part = lines.length > LINES_SHOWN ? `, the last ${LINES_SHOWN} of ${lines.length}` : '';
  return lines.length > 0 ? [`${heading}${part}:`, ...lines.slice(-LINES_SHOWN).map((it) => `  ${it}`)] : [];
}

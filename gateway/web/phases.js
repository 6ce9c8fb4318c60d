// The status and the auction of each symbol, and the operator's changes to them.
import { $, emit, exact, fill, h, on, set } from './base.js';
import { admin, get } from './net.js';
import { M, S, instrument } from './state.js';

const POLL_MS = 1000;

/** @type {Record<string, [string, string]>} label and explanation */
const STATUSES = {
  TRADING: ['Trading', ''],
  HALT: ['Halted', 'orders stay open and can be canceled'],
  CANCEL_ONLY: ['Cancel only', 'orders stay open and can be canceled'],
  BREAK: ['Break', 'orders stay open'],
  CLOSED: ['Closed', 'orders can be canceled'],
  OPENING_AUCTION: ['Opening auction', 'orders are collected'],
  CLOSING_AUCTION: ['Closing auction', 'orders are collected'],
  VOLATILITY_AUCTION: ['Reopening auction', 'after a halt or a large move'],
};

/** Why nothing trades, in the words of the audit trail. @type {Record<string, string>} */
const OBSTACLES = {
  HALT: 'trading is halted',
  CANCEL_ONLY: 'the symbol accepts only cancels',
  BREAK: 'trading is paused',
  CLOSED: 'the market is closed',
};

/** Empty during continuous trading and auctions. @param {string} status */
export const obstacleOf = (status) => OBSTACLES[status] ?? '';
/** @param {string} status */
export const labelOf = (status) => STATUSES[status]?.[0] ?? status;
/** @param {string} status */
const isAuction = (status) => status.endsWith('AUCTION');

export async function loadRows() {
  /** @type {MarketRow[]} */
  const rows = await get('/page/market');
  M.rows = new Map(rows.map((row) => [row.symbol, row]));
  emit('rows', null);
}

/** The connection status already shows a failure. */
export const refreshRows = () => void loadRows().catch(() => {});

setInterval(() => {
  const isShown = !$('v-market').hidden || isAuction(instrument().status);
  if (isShown && S.isLive && !S.isFrozen && !document.hidden) refreshRows();
}, POLL_MS);

/**
 * Gives a symbol a status, or lifts its halt with RESUME. With trading days, closing also ends the day.
 * @param {MarketRow} row
 * @param {string} wanted
 */
export async function changeStatus({ symbol, status, tradingDay }, wanted) {
  const path = `instruments/${encodeURIComponent(symbol)}`;
  if (wanted === 'RESUME') {
    if (tradingDay?.isHalted) await admin(`${path}/halt`, { method: 'DELETE' });
    else if (status === 'HALT') await admin(`${path}/status`, { method: 'PUT', body: { status: 'TRADING' } });
  } else if (!tradingDay || wanted === 'HALT') {
    if (status !== wanted) await admin(`${path}/status`, { method: 'PUT', body: { status: wanted } });
  } else if (tradingDay.phase !== wanted) {
    if (wanted === 'CLOSED') await admin('end-of-day', { method: 'POST', body: { symbol, date: tradingDay.date } });
    else await admin(`${path}/phase`, { method: 'PUT', body: { phase: wanted } });
  }
}

/** The indicative price, the paired quantity and the surplus. @param {MarketRow} row */
export function auctionTexts({ symbol, auction }) {
  if (!auction || !Number(auction.quantity)) return ['\u2013', '0', '0'];
  const side = Number(auction.surplus) ? ` to ${auction.surplusSide.toLowerCase()}` : '';
  return [exact(auction.price, instrument(symbol).price), exact(auction.quantity), exact(auction.surplus) + side];
}

function drawAuction() {
  const row = M.rows.get(S.symbol);
  $('auction').hidden = !isAuction(instrument().status);
  const values = $('auction').querySelectorAll('dd');
  // The row may be older than the auction.
  const texts = row?.auction ? auctionTexts(row) : [];
  for (const [index, value] of values.entries()) set(value, texts[index] ?? '\u2013');
}

function drawOpening() {
  const { status, opens } = S.state?.statuses.find(({ symbol }) => symbol === S.symbol) ?? {};
  $('opening').hidden = !opens && status !== 'CLOSED';
  set($('opening-time'), opens ? `Trading opens ${opens}.` : 'The market is closed.');
}

/** The label of the operator's button, and the status that it sets. @type {Record<string, [string, string]>} */
const NEXT_STEPS = {
  TRADING: ['Halt', 'HALT'],
  HALT: ['Resume', 'RESUME'],
  CLOSED: ['Open now', 'TRADING'],
  OPENING_AUCTION: ['Open now', 'TRADING'],
  VOLATILITY_AUCTION: ['Open now', 'TRADING'],
  CLOSING_AUCTION: ['Close now', 'CLOSED'],
};

let drawnPhase = '';

function drawPhase() {
  const { symbol, status } = instrument();
  const phase = `${symbol} ${status} ${S.isOperator}`;
  if (phase === drawnPhase) return;
  drawnPhase = phase;
  const [action, wanted] = NEXT_STEPS[status] ?? ['Resume', 'TRADING'];
  const note = h('span', { class: 'dim wide' }, STATUSES[status]?.[1]);
  const change = async () => {
    try {
      await loadRows();
      const row = M.rows.get(symbol);
      // Only the status lists a delisted symbol again.
      if (!row || row.isDelisted) await admin(`instruments/${symbol}/status`, { method: 'PUT', body: { status: wanted } });
      else await changeStatus(row, wanted);
    } catch (error) {
      set(note, /** @type {Error} */ (error).message);
    }
  };
  const label = isAuction(status) ? 'Auction' : labelOf(status);
  fill(
    $('phase'),
    note,
    h('span', { class: 'state', 'data-state': status === 'TRADING' ? 'ok' : 'warn' }, h('i'), label),
    S.isOperator && h('button', { class: 'small', id: 'halt', onclick: change }, action),
  );
  emit('orders', null);
  refreshRows();
}

function drawStatus() {
  if (!S.instruments.size) return;
  if (S.state) {
    const others = new Map(S.state.statuses.map(({ symbol, status }) => [symbol, status]));
    for (const listed of S.instruments.values()) listed.status = others.get(listed.symbol) ?? 'TRADING';
  }
  drawPhase();
  drawOpening();
}

on(['state', 'symbol', 'who'], drawStatus);
on(['rows', 'symbol'], drawAuction);

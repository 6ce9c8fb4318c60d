// The search field of the Trade view, which filters the tabs of symbols and contracts.
import { $, on, plural } from './base.js';
import { choose } from './market.js';
import { S, instrument } from './state.js';

const field = /** @type {HTMLInputElement} */ ($('search'));

/** What a user may type for a symbol, in lower case. @param {string} symbol */
function namesOf(symbol) {
  const { base, quote, contract } = instrument(symbol);
  return `${symbol} ${base}/${quote} ${contract ? 'perpetual futures contract' : 'spot'}`.toLowerCase();
}

/** Hides the tabs that lack one of the typed words. Returns the symbols that remain. */
function filterTabs() {
  const words = field.value.toLowerCase().split(/\s+/);
  const found = [];
  for (const tab of $('symbols').children) {
    const names = namesOf(tab.dataset.symbol);
    tab.hidden = !words.every((word) => names.includes(word));
    if (!tab.hidden) found.push(tab.dataset.symbol);
  }
  $('no-symbol').hidden = found.length > 0 || !field.value;
  return found;
}

function clear() {
  field.value = '';
  filterTabs();
}

field.addEventListener('input', filterTabs);
field.addEventListener('keydown', ({ key }) => {
  if (key === 'Escape') clear();
  if (key !== 'Enter' || !field.value.trim()) return;
  const found = filterTabs();
  // ETHBTC must not choose WBETHBTC.
  const best = found.find((symbol) => symbol === field.value.trim().toUpperCase()) ?? found[0];
  if (!best) return;
  field.blur();
  choose(best);
});

on('symbol', () => {
  field.placeholder = `Search ${plural(S.instruments.size, 'symbol')}`;
  clear();
});

export function focusSearch() {
  location.hash = 'trade';
  $('v-trade').hidden = false;
  field.focus();
}

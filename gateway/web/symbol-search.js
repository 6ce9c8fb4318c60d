// The search field of the Trade view, which filters the tabs of symbols and contracts.
import { $, on, plural } from './base.js';
import { choose } from './market.js';
import { S, matches } from './state.js';

const field = /** @type {HTMLInputElement} */ ($('search'));

/** Hides the tabs that lack one of the typed words. Returns the symbols that remain. */
function filterTabs() {
  const found = [];
  for (const tab of $('symbols').children) {
    tab.hidden = !matches(tab.dataset.symbol, field.value);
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

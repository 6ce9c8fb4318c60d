// The label that says where the selected symbol's prices come from.
import { $, on, set } from './base.js';
import { get } from './net.js';
import { S, instrument } from './state.js';

/** The symbol that the label describes. */
let described = '';

async function describe() {
  const { symbol } = S;
  if (!S.instruments.has(symbol) || described === symbol) return;
  described = symbol;
  set($('price-source'), '');
  const venue = instrument().contract ? 'outcry-usdm' : 'outcry';
  const [own] = await get(`/feed/v1/obi?venue=${venue}&symbol=${encodeURIComponent(symbol.replace(/\.P$/, ''))}`);
  if (symbol === S.symbol) set($('price-source'), own.source ? `Prices: ${own.source}` : '');
}

on(['symbol', 'state'], () => describe().catch(() => {}));
// The exchange may have been restarted with other mirrors.
on('who', () => (described = ''));

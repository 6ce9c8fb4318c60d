// The operator's buttons that move a generated price.
import { $, attempt, fill, h, on, set } from './base.js';
import { admin } from './net.js';
import { S } from './state.js';

const PERCENTAGES = [-5, -1, 1, 5];

const errorText = h('span', { class: 'warn', role: 'status' });
/** @type {HTMLButtonElement[]} */
const buttons = PERCENTAGES.map((percent) => {
  const label = `${percent > 0 ? '+' : '\u2212'}${Math.abs(percent)} %`;
  return h('button', { class: 'small', onclick: () => attempt(errorText, () => move(percent), buttons) }, label);
});
fill($('price-move'), errorText, h('span', { class: 'dim' }, 'Move the price'), ...buttons);

/** @returns {Promise<string | undefined>} undefined if the selected symbol has no generated prices */
async function generatedPrice() {
  /** @type {{ symbol: string, generatedPrice?: string }[]} */
  const instruments = await admin('instruments');
  return instruments.find(({ symbol }) => symbol === S.symbol)?.generatedPrice;
}

/** @param {number} percent */
async function move(percent) {
  const { symbol } = S;
  const price = (Number(await generatedPrice()) * (1 + percent / 100)).toFixed(8);
  await admin(`instruments/${symbol}/move`, { method: 'POST', body: { price } });
}

async function show() {
  const price = S.isOperator ? await generatedPrice().catch(() => undefined) : undefined;
  $('price-move').hidden = !price;
  set(errorText, '');
}
on(['symbol', 'who'], show);

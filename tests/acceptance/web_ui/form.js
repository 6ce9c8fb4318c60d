// Operates the order form.
import { until } from './exchange.js';

export async function fillForm(page, side, type, quantity, price) {
  await page.check(`#ticket [value=${side}]`);
  await page.check(`#ticket [value=${type}]`);
  await page.fill('[name=quantity]', quantity);
  if (price) await page.fill('[name=price]', price);
}

export async function select(page, symbol) {
  await page.click(`#symbols [data-symbol="${symbol}"]`);
  await until('a default price', () => page.inputValue('[name=price]'));
}

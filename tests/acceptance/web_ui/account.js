// Checks what the web UI shows of an account: orders of each kind, rejections, balances and fills.
// It trades LTCUSDT as demo-b. The demo's bots leave that symbol alone, so all numbers are known.
import assert from 'node:assert/strict';
import { drawn, has, hasRow, picture, text } from './browser.js';
import { eventually, until } from './exchange.js';

const ORDER = { symbol: 'LTCUSDT', quantity: '1' };
const LIMIT = { ...ORDER, side: 'BUY', type: 'LIMIT', timeInForce: 'GTC' };
const MARKUP = '<img src=x onerror=alert(1)>';
/** The width of the chart's price axis. */
const PRICE_AXIS = 74;

/** The parameters of rejected orders, and their rows from the type on. */
const REJECTIONS = [
  [{ price: '90.001' }, /Limit \| 1 \| 90\.001 \|.*price 90\.001, tick 0\.01$/],
  [
    { price: '90', quantity: '0.0000001' },
    /\| 0\.0000001 \| 90 \|.*quantity 0\.0000001, minimum 0\.001, step 0\.001$/,
  ],
  [{ price: '90', quantity: '1.0005' }, /\| 1\.0005 \| 90 \|.*quantity 1\.0005, step 0\.001$/],
  [{ price: '90', quantity: '0.01' }, /NOTIONAL\): value 0\.9, minimum 5$/],
  [{ price: '90.0000000010' }, /\| 1 \| 90\.0000000010 \|.*too many decimal places: price 90\.000000001, tick 0\.01$/],
  [
    { type: 'STOP_LOSS_LIMIT', price: '95', stopPrice: '94.005' },
    /Stop loss limit \| 1 \| 95 \| 94\.005 \|.*stop price 94\.005, tick 0\.01$/,
  ],
  [{ price: MARKUP, newClientOrderId: MARKUP }, /\| <img src=x onerror=alert\(1\)> \|.*Illegal characters/],
];

export async function checkAccount(page, exchange) {
  await page.click('.views [href="#orders"]');
  await page.selectOption('#v-orders select', 'demo-b');
  await has(page, '#all-orders', /use the keys of demo-b/);
  await page.click('.views [href="#trade"]');
  assert.equal(await page.inputValue('#account select'), 'demo-b');
  await page.click('#symbols button:has-text("LTC")');
  await hasRow(page, '#balances', /^LTC \| 20,000\.00 \| 0\.00$/);

  await placeOrders(exchange);
  await checkOrders(page);
  await picture(page, 'stops-dark');
  await trigger(page, exchange);
  // Everything so far came as events. After a reload it comes from queries.
  await page.reload();
  await checkOrders(page, { isTriggered: true });
  await checkFills(page);
  await checkNewTick(page, exchange);
  await page.selectOption('#account select', 'demo-a');
  await page.click('#symbols button:has-text("BTC")');
  await checkPast(page);
}

async function placeOrders(exchange) {
  const send = (route, parameters) => exchange.send('B', route, parameters);
  await send('order', { ...ORDER, side: 'SELL', type: 'STOP_LOSS', stopPrice: '87.65' });
  await send('order', { ...ORDER, side: 'SELL', type: 'TAKE_PROFIT', stopPrice: '120', trailingDelta: 150 });
  const oco = { ...ORDER, side: 'SELL', aboveType: 'LIMIT_MAKER', abovePrice: '110', belowType: 'STOP_LOSS' };
  await send('orderList/oco', { ...oco, belowStopPrice: '70' });
  await send('orderList/oto', {
    symbol: 'LTCUSDT',
    ...{ workingType: 'LIMIT_MAKER', workingSide: 'BUY', workingPrice: '60', workingQuantity: '1' },
    ...{ pendingType: 'LIMIT_MAKER', pendingSide: 'SELL', pendingPrice: '130', pendingQuantity: '1' },
  });
  for (const [parameters] of REJECTIONS) await send('order', { ...LIMIT, ...parameters });
  await send('order', { symbol: 'LTCUSDT', side: 'BUY', type: 'MARKET', quoteOrderQty: '0.5' });
  await send('orderList/oco', { ...oco, belowStopPrice: '70.007' });
}

async function checkOrders(page, { isTriggered = false } = {}) {
  const rows = [
    isTriggered
      ? /Sell LTC\/USDT \| Stop loss \| 1\.000 \| market \| 87\.65 \| 100 % \| Filled \| at 87\.00 on average$/
      : /Sell LTC\/USDT \| Stop loss \| 1\.000 \| market \| 87\.65 \| 0 % \| Open \| stop at 87\.65, not triggered$/,
    /Take profit \|.*\| 120\.00, 1\.5 % \|.*\| trailing stop of 1\.5 % from 120\.00, not triggered$/,
    /Limit maker, OCO \d+ \| 1\.000 \| 110\.00 \|/,
    /Stop loss, OCO \d+ \|.*stop at 70\.00, not triggered$/,
    /Limit maker, OTO \d+ \|.*\| Pending \| waits for the list's first order to fill$/,
    /Market \| 0\.5 USDT \| market \|.*value 0\.5, minimum 5$/,
    /OCO LTC\/USDT \|.*order \d stop price 70\.007, tick 0\.01$/,
    ...REJECTIONS.map(([, row]) => row),
  ];
  for (const row of rows) await hasRow(page, '#mine', row);
  await hasRow(page, '#balances', /^USDT \| [\d,.]+ \| 60\.00$/);
  if (isTriggered) return;
  await hasRow(page, '#balances', /^LTC \| 19,997\.00 \| 3\.00$/);

  await page.click('#mine tr:has-text("stop at 87.65") .name');
  await has(page, '#life .facts', /TypeStop lossStop price87\.65/);
  await page.keyboard.press('Escape');
  await page.click('#mine tr:has-text("90.001") .name');
  await has(page, '#life', /Tick0\.01.*price=90\.001\n/s);
  await page.keyboard.press('Escape');
  await page.click('#mine tr:has-text("onerror") .name');
  await has(page, '#life .request', /price=<img src=x.*clientOrderId=<img src=x/s);
  assert.equal(await page.locator('img').count(), 0, 'a rejected value became an element');
  await page.keyboard.press('Escape');
}

/** demo-b buys at 87.50, which triggers its stop. The stop sells at 87. */
async function trigger(page, exchange) {
  await drawn(page);
  assert.equal(await text(page, '#own-fills'), '');
  await exchange.send('A', 'order', { ...LIMIT, price: '87' });
  await exchange.send('A', 'order', { ...LIMIT, side: 'SELL', price: '87.5' });
  await exchange.send('B', 'order', { ...LIMIT, price: '87.5' });
  await hasRow(page, '#mine', /Stop loss \|.*\| Filled \| at 87\.00 on average$/);
  // The commission of 0.1 % is taken from what was bought.
  await hasRow(page, '#balances', /^LTC \| 19,997\.999 \| 2\.00$/);
  await checkFills(page);
}

async function checkFills(page) {
  await has(page, '#own-fills', /^1 buy fill1 sell fill$/);
  // Left of the price axis, only the markers have the colour of text.
  await until('the markers', async () => (await countPixels(page, 'ink', -PRICE_AXIS)) > 40);
}

/** Counts the chart's pixels of one of the theme's colours, left of `edge`. A negative edge counts from the right. */
function countPixels(page, colour, edge) {
  const count = (chart, [colour, edge]) => {
    const width = edge < 0 ? chart.width + edge : edge;
    // Chromium logs a warning if the chart itself is read repeatedly.
    const copy = new OffscreenCanvas(width, chart.height).getContext('2d');
    copy.drawImage(chart, 0, 0);
    const pixels = new DataView(copy.getImageData(0, 0, width, chart.height).data.buffer);
    const wanted = parseInt(
      getComputedStyle(chart)
        .getPropertyValue('--' + colour)
        .slice(1) + 'ff',
      16,
    );
    let found = 0;
    for (let at = 0; at < pixels.byteLength; at += 4) found += Number(pixels.getUint32(at) === wanted);
    return found;
  };
  return page.locator('#chart').evaluate(count, [colour, edge]);
}

/** After the tick has changed, a rejection names the new one. */
async function checkNewTick(page, exchange) {
  await exchange.admin('PUT', 'instruments/LTCUSDT', { tickSize: '0.1', minPrice: '0.1' });
  await exchange.send('B', 'order', { ...LIMIT, price: '80.05' });
  await hasRow(page, '#mine', /price 80\.05, tick 0\.1$/);
  await hasRow(page, '#mine', /Stop loss \| 1\.000 \| market \| 87\.65 \|/);
}

/** The demo's past fills the chart up to its left edge, also with daily candles. */
async function checkPast(page) {
  const hasCandlesAtLeft = async () =>
    (await countPixels(page, 'buy', 30)) + (await countPixels(page, 'sell', 30)) > 0;
  for (const interval of ['1d', '1m']) {
    const loaded = page.waitForResponse(new RegExp(`klines.*interval=${interval}`));
    await page.click(`#intervals >> text="${interval}"`);
    await loaded;
    await drawn(page);
    await until(`candles of ${interval}`, hasCandlesAtLeft);
  }
}

/** On a phone the Orders view shows the account, and the amount and price of each order. */
export async function checkPhoneOrders(page) {
  await page.locator('#v-orders select').waitFor();
  await eventually(async () => assert.equal(await page.inputValue('#v-orders select'), 'demo-a'));
  const row = page.locator('#all-orders tr', { hasText: 'at 87.5 on average' });
  assert.match(await row.innerText(), /Sell LTC\/USDT\s+Limit\s+1\.000\s+87\.5\s+Filled/);
  const tops = await row
    .locator('.title, .amount, .price, .status')
    .evaluateAll((cells) => cells.map((it) => it.getBoundingClientRect().top));
  assert.equal(new Set(tops).size, 1, 'order, amount, price and status are not on one line');
}

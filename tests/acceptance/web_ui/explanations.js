// Checks that explanations, rejections and the order form agree with the market that the page shows.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { browse, has, hasRow, isAccessible, isSilent, lookAt, scratch, text } from './browser.js';
import { Exchange, eventually, until } from './exchange.js';
import { fillForm, select } from './form.js';

/** No bot trades it. */
const CONTRACT = 'LTCUSDT.P';
const exchange = new Exchange(process.argv[2], path.join(scratch, 'demo'), 'one', ['--volatility', '0', '--feed', 'generated']);

const show = (page, view) => page.click(`.views [href="#${view}"]`);
const numberOf = (shown) => Number(shown.replaceAll(',', ''));

async function sendAsB(side, quantity, price) {
  const order = { symbol: 'LTCUSDT', side, type: 'LIMIT', timeInForce: 'GTC', quantity, price };
  const response = await exchange.send('B', 'order', order, '/fapi/v1');
  assert.ok(response.orderId, JSON.stringify(response));
}

async function followTheMarket(page) {
  await select(page, 'BTCUSDT');
  await fillForm(page, 'BUY', 'LIMIT', '0.001', '55000');
  await page.click('#go');
  await hasRow(page, '#mine', /55,000\.00 .* Open \| best ask is/);
  await page.click('#halt');
  await hasRow(page, '#mine', /55,000\.00 .* Open \| trading is halted$/);
  await page.click('#mine [data-state=open] .name');
  await has(page, '#life .lead', /^Trading is halted/);
  await exchange.admin('PUT', 'instruments/BTCUSDT/status', { status: 'TRADING' });
  const bestAsk = async () => numberOf(/^The best ask is ([\d,.]+),/.exec(await text(page, '#life .lead'))?.[1] ?? '');
  const before = await until('the best ask', bestAsk);
  await page.click('#life summary');
  await page.focus('#life .full-width');
  await exchange.admin('POST', 'instruments/BTCUSDT/move', { price: (before * 1.02).toFixed(2) });
  await until('the new best ask', async () => (await bestAsk()) > before * 1.01);
  assert.ok(await page.$eval('#life details', (details) => details.open), 'the list of checks has closed');
  assert.equal(await page.evaluate(() => document.activeElement.textContent), 'Cancel the order');
  await lookAt(page, 'followed-trail', { coversView: true });
  await page.keyboard.press('Enter');
  await has(page, '#life', /^(?!.*As of).*canceled/s);
  await page.keyboard.press('Escape');
}

/** Sends each order. Its reason must appear in the form and in its row. */
async function reject(page, cases) {
  for (const [type, quantity, price, reason] of cases) {
    await fillForm(page, 'BUY', type, quantity, price);
    await page.click('#go');
    await has(page, '#result', new RegExp(`^Rejected -\\d+ .*${reason}`, 'i'));
    await has(page, '#mine [data-state=refused] .reason', new RegExp(reason));
  }
}

async function nameFieldAndLimit(page) {
  await reject(page, [
    ['LIMIT', '0', '55000', 'quantity must be above 0'],
    ['LIMIT', '0.001', '0', 'the price must be above 0'],
    ['STOP_LOSS', '0.001', '0', 'stop price must be above 0'],
    ['LIMIT', '0.001', '55000.000000001', 'price 55000.000000001, tick 0.01'],
    ['MARKET', '0.00001', '', 'minimum value 5'],
  ]);
  await exchange.admin('PUT', `instruments/${CONTRACT}/prices`, { mark: '100' });
  await select(page, CONTRACT);
  await reject(page, [
    ['LIMIT', '0', '99', 'quantity must be above 0'],
    ['LIMIT', '1', '0', 'the price must be above 0'],
    ['STOP_LOSS', '1', '0', 'trigger price must be above 0'],
    ['STOP_LOSS', '1', '120.001', 'trigger price 120.001, tick 0.01'],
    ['MARKET', '0.0001', '', 'quantity 0.0001, minimum 0.001, step 0.001'],
    ['LIMIT', '0.001', '99', 'value 0.099, minimum \\d+'],
    ['LIMIT', '1', '99.001', 'price 99.001, tick 0.01'],
  ]);
  await lookAt(page, 'rejections');
  await page.click('#mine [data-state=refused] .name');
  await has(page, '#life', /price 99\.001, tick 0\.01.*-1111 Precision is over the maximum defined for this asset/s);
  await lookAt(page, 'rejection-trail', { coversView: true });
  await page.keyboard.press('Escape');
}

async function showOneAveragePrice(page) {
  await sendAsB('SELL', '1', '100.00');
  await sendAsB('SELL', '2', '100.01');
  await fillForm(page, 'BUY', 'MARKET', '3');
  await page.click('#go');
  await hasRow(page, '#mine', /Filled \| at 100\.01 on average/);
  await hasRow(page, '.positions', /^Long LTC \| 3\.000 \| \S+ \| 100\.01 /);
}

async function suggestStopsThatWait(page) {
  await fillForm(page, 'BUY', 'STOP_LOSS', '1');
  await page.fill('[name=price]', '');
  // A suggestion that is 1 % from the last price would be wrong for this mark price.
  await exchange.admin('PUT', `instruments/${CONTRACT}/prices`, { mark: '103' });
  await has(page, '#funding', /Mark103\.00/);
  for (const workingType of ['CONTRACT_PRICE', 'MARK_PRICE']) {
    for (const [type, label] of [['TAKE_PROFIT_MARKET', 'Take profit'], ['STOP_MARKET', 'Stop']]) {
      for (const side of ['Buy', 'Sell']) {
        await page.selectOption('#working-type', workingType);
        await page.selectOption('#algo-type', type);
        await page.check(`#ticket [value=${side.toUpperCase()}]`);
        const price = await page.inputValue('[name=price]');
        await page.click('#go');
        await hasRow(page, '#mine', new RegExp(`${side} LTC/USDT Perp \\| ${label} \\| .* ${price} .* Open`));
        await has(page, '#result', /^Open order/);
      }
    }
  }
  await page.selectOption('#algo-type', 'TAKE_PROFIT_MARKET');
  await page.fill('[name=price]', '90');
  await page.click('#go');
  await hasRow(page, '#mine', /Sell LTC\/USDT Perp \| Take profit \| .* Rejected \| .*trigger immediately/);
  await lookAt(page, 'take-profit');
}

async function typeAMarketOrder(page) {
  await page.check('#ticket [value=LIMIT_MAKER]');
  await eventually(async () => assert.ok(await page.isDisabled('[data-at=cross]'), 'a maker order may cross'));
  await page.check('#ticket [value=MARKET]');
  await page.keyboard.type('b0.3');
  await has(page, '#v-trade:not([hidden]) #go', /^Buy 0\.3 LTC$/);
  const opacity = await page.$eval('[name=price]', (price) => getComputedStyle(price.parentElement).opacity);
  assert.ok(opacity < 1, 'the price looks active');
  await lookAt(page, 'market-order');
  await isAccessible(page, 'the form of a market order');
  await page.keyboard.press('Escape');
}

async function clearTheVenues(page) {
  await select(page, 'BTCUSDT');
  await show(page, 'venues');
  await has(page, '.ladder', /\d/);
  const { promise: released, resolve: release } = Promise.withResolvers();
  await page.route(/feed\/v1\/book\?symbol=ETHUSDT/, (route) => released.then(() => route.continue()));
  await page.keyboard.press(']');
  await has(page, '#v-venues h1', /ETHUSDT/);
  assert.doesNotMatch(await text(page, '#v-venues'), /\d\.\d/);
  const isBlank = (canvas) => canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height).data.every((byte) => !byte);
  for (const canvas of await page.locator('#v-venues canvas').all()) assert.ok(await canvas.evaluate(isBlank), 'a chart has stayed');
  await lookAt(page, 'venues-loading');
  release();
  await has(page, '.ladder', /\d/);
}

async function fitLongLatencies(page) {
  const durations = await page.evaluate(async () => {
    const { duration } = await import('/page/latency.js');
    return [450, 85_349, 999_700, 12_345_678, 1_040_187_000].map(duration);
  });
  assert.deepEqual(durations, ['0.45 µs', '85.3 µs', '1.00 ms', '12.3 ms', '1.04 s']);
  await show(page, 'latency');
  await has(page, '#v-latency .big', /^median[\d.]{3,4} [µm]?sp99[\d.]{3,4} [µm]?s/);
  await lookAt(page, 'latency-units');
}

async function countRejectionsSinceTheStart(page) {
  await show(page, 'orders');
  await has(page, '#performance', /Rejected new orders13 since \d\d:\d\d:\d\d/);
  await exchange.stop();
  const restarted = Math.floor(Date.now() / 1000) * 1000;
  await exchange.start();
  await page.goto('about:blank');
  await page.goto(exchange.link);
  await show(page, 'orders');
  await has(page, '#performance', /Rejected new orders0 since \d\d:\d\d:\d\d/);
  const [, since] = /last started, at ([\d :-]+)\./.exec(await text(page, '#performance'));
  assert.ok(Date.parse(`${since}Z`) >= restarted, since);
  await lookAt(page, 'rejected-since');
}

let page;
try {
  await exchange.start();
  page = await browse('window', 'dark');
  await page.goto(exchange.link);
  await has(page, '#mine', /No orders yet/);
  await followTheMarket(page);
  await nameFieldAndLimit(page);
  await showOneAveragePrice(page);
  await suggestStopsThatWait(page);
  await typeAMarketOrder(page);
  await clearTheVenues(page);
  await fitLongLatencies(page);
  isSilent(page);
  await countRejectionsSinceTheStart(page);
  console.log('everything passed');
} finally {
  await page?.context().close();
  await exchange.stop();
  fs.rmSync(scratch, { recursive: true, force: true, maxRetries: 20, retryDelay: 100 });
}

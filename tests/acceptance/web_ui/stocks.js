// A new user's first minutes with `outcry cluster --demo --stocks`.
//
//     node stocks.js BINARY BOT_COMMAND...
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { SIZES, browse, drawn, has, hasNoOverlap, hasRow, isAccessible, isSilent, lookAt, picture, scratch, text } from './browser.js';
import { Exchange, eventually, until } from './exchange.js';

const [binary, bot, ...botArguments] = process.argv.slice(2);
const exchange = new Exchange(binary, path.join(scratch, 'stocks'), 'three', ['--stocks']);

const show = (page, view) => page.click(`.views [href="#${view}"]`);
const press = (page, name) => page.locator('.market-controls').getByRole('button', { name, exact: true }).click();
const column = (page, name) => page.locator(`.quotes td.${name}`).allTextContents();
const countOf = (page, status, count) =>
  eventually(async () => assert.equal((await column(page, 'status')).filter((shown) => shown === status).length, count));

/** Checks the current view in a window and on a phone, in both themes. */
async function look(page, name) {
  for (const size of ['phone', 'window']) {
    await page.setViewportSize(SIZES[size]);
    for (const colorScheme of ['light', 'dark']) {
      await page.emulateMedia({ colorScheme });
      await drawn(page);
      await picture(page, `stocks-${name}-${size}-${colorScheme}`);
    }
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), SIZES[size].width, name);
    const cutOff = await page.$$eval('.quotes td', (cells) => cells.find((cell) => cell.scrollWidth > cell.clientWidth)?.textContent);
    assert.equal(cutOff, undefined);
    await hasNoOverlap(page, `${name} in a ${size}`);
  }
  await isAccessible(page, name);
}

async function runBotAndCurl(page) {
  execFileSync(bot, botArguments, { env: { ...process.env, ...exchange.env } });
  await hasRow(page, '#mine', /Buy STK001 .* Filled/);
  await page.click('#clients');
  await page.click('#dialog >> text=curl');
  const [, url] = /curl -N "(.*)"/.exec(await text(page, '#dialog pre'));
  await page.keyboard.press('Escape');
  const curl = spawn('curl', ['--noproxy', '*', '-sN', url]);
  let received = '';
  curl.stdout.on('data', (data) => (received += data));
  await until('a trade through curl', () => received.includes('"s":"STK001"')).finally(() => curl.kill());
}

async function sortAndSearch(page) {
  await show(page, 'market');
  await countOf(page, 'Trading', 100);
  await hasRow(page, '.quotes', /^STK100 \| \w+ \w+ \| \d+\.\d\d \| .*\d % \| [\d,]+ USD \| .?0\.\d\d \| Trading/);
  await eventually(async () => {
    const values = (await column(page, 'volume')).map((value) => Number(value.replace(/\D/g, '')));
    assert.deepEqual(values, values.toSorted((one, other) => other - one));
  });
  await page.click('.quotes th.last button');
  await eventually(async () => {
    const prices = (await column(page, 'last')).map(Number);
    assert.deepEqual(prices, prices.toSorted((one, other) => other - one));
  });
  await look(page, 'market');
  await page.fill('#v-market input', 'stk05');
  await countOf(page, 'Trading', 10);
  await press(page, 'Halt');
  await countOf(page, 'Halted', 10);
  await page.fill('#v-market input', '');
  await countOf(page, 'Trading', 90);
}

async function seeOrdersOfManySymbols(page) {
  const symbols = Array.from({ length: 15 }, (_, index) => `STK0${85 + index}`);
  for (const symbol of symbols) await exchange.send('A', 'order', { symbol, side: 'BUY', type: 'MARKET', quantity: '1' });
  await page.reload();
  await show(page, 'orders');
  for (const symbol of symbols) await hasRow(page, '#all-orders', new RegExp(`Buy ${symbol} .* Filled`));
  await has(page, '#performance', /Prices: generated \(16 symbols\)/);
  for (const view of ['orders', 'faults', 'venues', 'cluster', 'latency', 'requests']) {
    await show(page, view);
    await look(page, view);
  }
}

async function place(page, timeInForce, price) {
  await page.selectOption('[name=timeInForce]', timeInForce);
  await page.fill('#ticket [name=price]', price);
  await page.click('#go');
  await hasRow(page, '#mine', new RegExp(`(Limit|Stop loss) ${timeInForce} .*\\| ${price}\\.00 .* Open`));
}

async function offerOnlyValidTimes(page) {
  const offered = () => page.$$eval('[name=timeInForce] option:enabled', (options) => options.map(({ value }) => value).join(' '));
  await page.selectOption('[name=timeInForce]', 'CLS');
  const expected = { MARKET: 'DAY GTC CLS', STOP_LOSS: 'DAY GTC GTD', LIMIT_MAKER: 'DAY GTC GTD', LIMIT: 'DAY GTC GTD CLS' };
  for (const [type, times] of Object.entries(expected)) {
    await page.check(`#ticket [value=${type}]`);
    await eventually(async () => assert.equal(await offered(), times, type));
    assert.ok(times.includes(await page.inputValue('[name=timeInForce]')), type);
  }
}

async function explainAnOrderForTheClose(page) {
  assert.ok(await page.isDisabled('#ticket [value=LIMIT_MAKER]'), 'an auction takes no maker order');
  await page.click('#mine tr:has-text("Limit CLS"):has-text("23.00") .name');
  await has(page, '#life', /closing auction collects orders.*scheduled for \d{4}-\d\d-\d\d [\d:]{8} UTC; it can trade if .* 23 or lower/);
  assert.doesNotMatch(await text(page, '#life'), /pass through/);
  await lookAt(page, 'stocks-auction-trail', { coversView: true });
  await page.keyboard.press('Escape');
}

async function watchTheClose(page) {
  await show(page, 'trade');
  await offerOnlyValidTimes(page);
  await place(page, 'GTD', '17');
  await page.locator('#mine [data-state=open] .cancel button').click();
  await hasRow(page, '#mine', /Limit GTD .* Canceled/);
  await place(page, 'DAY', '17');
  await page.fill('#ticket [name=price]', '99');
  await page.click('#go');
  await has(page, '#result', /daily price limit\. .*\d+.*\d+/);
  await hasRow(page, '#mine', /Limit DAY \| 10 \| 99 .* Rejected/);
  await look(page, 'daily-limit');
  await page.check('#ticket [value=STOP_LOSS]');
  await place(page, 'DAY', '24');
  await page.check('#ticket [value=LIMIT]');
  await place(page, 'CLS', '16');
  await place(page, 'CLS', '23');
  await show(page, 'market');
  await press(page, 'Closing auction');
  await countOf(page, 'Closing auction', 90);
  await hasRow(page, '.quotes', /^STK100 .* paired at \d/);
  await look(page, 'auctions');
  await page.click('.quotes >> text=STK001');
  await has(page, '#auction', /Indicative price\d+\.\d\d\s+Paired quantity[1-9].*\s+Surplus[\d,]+ to sell/);
  const before = await text(page, '#auction');
  await until('more interest', async () => (await text(page, '#auction')) !== before);
  await look(page, 'auction');
  await explainAnOrderForTheClose(page);
}

async function killLeaderAndClose(page) {
  const states = await Promise.all([1, 2, 3].map((node) => exchange.ofNode(node).admin('GET', 'cluster')));
  process.kill(states.find(({ role }) => role === 'leader').pid, 'SIGKILL');
  await show(page, 'cluster');
  await has(page, '#v-cluster .log', /(is back|has caught up)/);
  await show(page, 'market');
  await press(page, 'Close');
  await countOf(page, 'Closed', 90);
  await hasRow(page, '.quotes', /^STK050 .* Halted/);
  await show(page, 'orders');
  await hasRow(page, '#all-orders', /Limit CLS .* Filled/);
  for (const row of [/Limit DAY .* Expired \| .*day ended/, /Stop loss DAY .* Expired \| .*day ended/, /Limit CLS .* Expired \| the auction ended /]) {
    await hasRow(page, '#all-orders', row);
  }
  await look(page, 'expired');
  await show(page, 'market');
  await press(page, 'Open');
  await countOf(page, 'Trading', 90);
  await press(page, 'Resume');
  await hasRow(page, '.quotes', /^STK050 .* Reopening auction/);
}

let page;
try {
  await exchange.start();
  page = await browse('window', 'dark');
  await page.goto(exchange.link);
  await has(page, '#who', /Operator/);
  await has(page, '#trades', /\d/);
  await runBotAndCurl(page);
  await look(page, 'trade');
  await show(page, 'venues');
  await has(page, '#v-venues', /Venues: STK001o.*This exchange/);
  await seeOrdersOfManySymbols(page);
  await sortAndSearch(page);
  await watchTheClose(page);
  isSilent(page);
  await killLeaderAndClose(page);
  console.log('page: everything passed');
} finally {
  await page?.context().close();
  await exchange.stop();
  fs.rmSync(scratch, { recursive: true, force: true, maxRetries: 20, retryDelay: 100 });
}

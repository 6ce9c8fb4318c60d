// Checks what the web UI shows of stock accounts, with and without short sales, on an exchange that is no demo.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { SIZES, browse, drawn, has, hasNoOverlap, hasRow, isAccessible, isInView, isSilent, picture, scratch } from './browser.js';
import { Exchange, eventually, until } from './exchange.js';

const PAST_SECONDS = 4;
const MORE_STOCKS = Array.from({ length: 100 }, (_, index) => `"STK${101 + index}"`);

const config = path.join(scratch, 'exchange.toml');
const more = `\n[[instrument]]\nreference_price = "10"\nsymbols = [${MORE_STOCKS}]\n`;
fs.writeFileSync(config, fs.readFileSync(new URL('short-sales.toml', import.meta.url), 'utf8') + more);
const options = ['--config', config, '--set', 'admin.page_token=the-token-of-the-web-ui'];
const exchange = new Exchange(process.argv[2], path.join(scratch, 'own'), 'own', options);

/** The letters of the accounts' keys. */
const KEYS = { holder: 'B', maker: 'C' };

async function limit(account, side, quantity, symbol, price) {
  const response = await exchange.send(KEYS[account], 'order', { symbol, side, type: 'LIMIT', timeInForce: 'GTC', quantity, price });
  assert.ok(response.orderId, JSON.stringify(response));
}

/** Lets two other accounts trade one share. */
async function setPrice(symbol, price) {
  await limit('maker', 'SELL', 1, symbol, price);
  await limit('holder', 'BUY', 1, symbol, price);
}

async function fillForm(page, side, quantity, symbol, price) {
  await page.click(`#symbols [data-symbol=${symbol}]`);
  await page.check(`#ticket [value=${side}]`);
  await page.fill('#ticket [name=quantity]', String(quantity));
  await page.fill('#ticket [name=price]', String(price));
}

/** Waits until the account's panel has exactly these figures. */
const hasFigures = (page, expected) =>
  eventually(async () => {
    const shown = await page.$$eval('#stock-account tr:not([hidden])', (rows) =>
      rows.map((row) => [...row.cells].map((cell) => cell.textContent)),
    );
    assert.deepEqual(Object.fromEntries(shown), expected);
  });

/** Waits for a position with exactly these cells. */
const hasPosition = (page, cells) => hasRow(page, '#stock-positions', new RegExp(`^${cells.replace(/[|.+]/g, '\\$&')}$`));

/** Checks the current view on a phone and on a desktop, in both themes. */
async function look(page, name) {
  for (const size of ['phone', 'desktop']) {
    await page.setViewportSize(SIZES[size]);
    for (const colorScheme of ['light', 'dark']) {
      await page.emulateMedia({ colorScheme });
      await drawn(page);
      if (size === 'phone') await page.locator('#stock-positions .basis').evaluate((text) => text.scrollIntoView({ block: 'center' }));
      await picture(page, `stock-account-${name}-${size}-${colorScheme}`);
    }
    await page.evaluate(() => scrollTo(0, 0));
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), SIZES[size].width, name);
    const cutOff = await page.$$eval('.holdings td', (cells) => cells.find((cell) => cell.scrollWidth > cell.clientWidth)?.textContent);
    assert.equal(cutOff, undefined);
    await hasNoOverlap(page, `${name} on a ${size}`);
  }
  await isAccessible(page, name);
}

async function seeNoLatencyWithoutOrders(page) {
  await page.click('.views [href="#latency"]');
  await has(page, '#v-latency', /No orders in the last 10 s/);
  assert.doesNotMatch(await page.locator('.stages').innerText(), /µs/);
}

async function seeThePastOfAStock(page) {
  await until('a recent past', async () => {
    const [own] = await (await fetch(`${exchange.origin}/feed/v1/history?symbol=AAA`)).json();
    return own.samples.length >= PAST_SECONDS;
  });
  const past = page.waitForResponse((response) => response.url().includes('/feed/v1/history?symbol=AAA') && response.ok());
  await page.click('.views [href="#venues"]');
  await past;
  await has(page, '.venue-legend', /^This exchange$/);
}

async function openLongAndShort(page) {
  await page.click('.views [href="#trade"]');
  await has(page, '#stock-positions header', /^Positionsnone$/);
  await limit('maker', 'SELL', 100, 'AAA', 20);
  await fillForm(page, 'BUY', 100, 'AAA', 20);
  await page.click('#go');
  // A purchase needs cash, and a short sale only margin.
  await hasRow(page, '#stock-account', /^Buying power \| 8,000\.00$/);
  await hasRow(page, '#stock-account', /^Short selling power \| 18,000\.00$/);
  await fillForm(page, 'SELL', 101, 'AAA', 20);
  await has(page, '#go', /^Sell 101 AAA, partly short$/);
  // Shares that an open order holds cannot be sold again without a loan.
  await fillForm(page, 'SELL', 100, 'AAA', 25);
  await page.click('#go');
  await has(page, '#go', /^Sell 100 AAA short$/);
  await page.click('#mine [data-state=open] .cancel button');
  await has(page, '#go', /^Sell 100 AAA$/);
  await limit('maker', 'BUY', 200, 'BBB', 50);
  await fillForm(page, 'SELL', 200, 'BBB', 50);
  await has(page, '#go', /^Sell 200 BBB short$/);
  await page.click('#go');
  await has(page, '#result', /^Filled/);
  await setPrice('AAA', 21);
  await setPrice('BBB', 48);
  await hasFigures(page, {
    Equity: '10,500.00',
    Cash: '18,000.00',
    'Buying power': '9,300.00',
    'Short selling power': '9,300.00',
    'Initial margin': '5,850.00',
    'Maintenance margin': '3,405.00',
    'Long value': '2,100.00',
    'Short value': '9,600.00',
  });
  await hasPosition(page, 'AAA | 100 | 20.00 | 21.00 | 2,100.00 | +100.00 | ');
  await hasPosition(page, 'BBB | −200 | 50.00 | 48.00 | −9,600.00 | +400.00 | ');
}

/** The engine accepts an order of exactly the value that is shown, and no more. */
async function useAllMargin(page) {
  await fillForm(page, 'SELL', 931, 'STK101', 10);
  await page.click('#go');
  await has(page, '#result', /^Rejected -2010 .* Short selling power: 9,300\.00 USD\.$/);
  await isInView(page, '#result');
  await look(page, 'rejected');
  await fillForm(page, 'SELL', 930, 'STK101', 10);
  await page.click('#go');
  await has(page, '#result', /^Open/);
  await hasRow(page, '#stock-account', /^Initial margin \| 10,500\.00$/);
  await hasRow(page, '#stock-account', /^Short selling power \| 0\.00$/);
}

async function getBoughtIn(page) {
  await setPrice('BBB', 95);
  await has(page, '#stock-account .warn', /^Equity is below the maintenance margin\.$/);
  await exchange.admin('POST', 'end-of-day', {});
  await has(page, '#stock-account .warn', /^Margin call: /);
  await exchange.admin('POST', 'instruments/BBB/recall', {});
  await hasPosition(page, 'BBB | −200 | 50.00 | 95.00 | −19,000.00 | −9,000.00 | buy-in of 200 pending after a recall');
  await has(page, '#stock-account .warn', /^Buy-in pending: BBB\./);
  await look(page, 'buy-in');
  await exchange.admin('PUT', 'instruments/BBB/phase', { phase: 'TRADING' });
  await limit('maker', 'SELL', 200, 'BBB', 95);
  await has(page, '#stock-account .warn', /^Cash debt: 1,000\.00 USD\.$/);
  await hasRow(page, '#mine', /Buy-in of BBB .* Filled/);
  await page.click('#mine tr:has-text("Buy-in of BBB") .name');
  await has(page, '#life', /^(?!.*Passed all).*Fully filled/s);
  await picture(page, 'stock-account-buy-in-trail');
  await page.keyboard.press('Escape');
  await hasRow(page, '#stock-account', /^Cash \| −1,000\.00$/);
  await hasRow(page, '#stock-account', /^Buying power \| 0\.00$/);
  await has(page, '#stock-positions header', /^Positions1 long[^,]/);
  await has(page, '#performance', /Realized−9,000\.00.*Borrow fees0\.00.*Margin calls1Buy-ins1/);
}

/** The holder has 1,000 deposited shares of 102 stocks. It has bought one AAA at 21, and BBB at 48 and at 95. */
async function seeDepositedShares(page) {
  await page.selectOption('#account select', 'holder');
  await hasFigures(page, {
    Equity: '2,116,047.00',
    Cash: '999,836.00',
    'Buying power': '999,836.00',
    'Long value': '1,116,211.00',
  });
  await has(page, '#stock-positions header', /102 long.*Only traded shares have one/);
  await hasPosition(page, 'BBB | 1,002 | 71.50 | 95.00 | 95,190.00 | +47.00 | average and profit cover the 2 bought');
  await hasPosition(page, 'STK200 | 1,000 | – | 10.00 | 10,000.00 | – | ');
  // After a split, an operator sets the last close. The engine values the shares at it until they trade.
  await exchange.admin('PUT', 'instruments/AAA/close', { price: '10.5' });
  await hasPosition(page, 'AAA | 1,001 | 21.00 | 10.50 | 10,510.50 | 0.00 | average and profit cover the 1 bought; profit valued at 21.00');
  await fillForm(page, 'SELL', 2, 'BBB', 100);
  await page.click('#go');
  await hasRow(page, '#stock-positions', /^BBB .* 2 in open orders$/);
  await fillForm(page, 'SELL', 1001, 'BBB', 100);
  await has(page, '#go', /^Sell 1001 BBB$/);
  await page.click('#go');
  await has(page, '#result', /^Rejected -2010 .* Free shares: 1,000\. The account may not sell short\.$/);
  await isInView(page, '#mine tbody tr');
  await look(page, 'deposits');
}

async function sortAndSelect(page) {
  await page.click('.views [href="#orders"]');
  await page.click('#v-orders .holdings th.value button');
  await has(page, '.holdings tbody', /^BBB.*AAA.*STK101/);
  await look(page, 'orders');
  await page.click('.holdings >> text=STK200');
  await has(page, '#v-trade:not([hidden]) #go', /STK200/);
}

let page;
try {
  await exchange.start();
  page = await browse('desktop', 'dark');
  await page.goto(`${exchange.link}#token=the-token-of-the-web-ui`);
  await seeNoLatencyWithoutOrders(page);
  await seeThePastOfAStock(page);
  await openLongAndShort(page);
  await useAllMargin(page);
  await getBoughtIn(page);
  await seeDepositedShares(page);
  await sortAndSelect(page);
  isSilent(page);
  console.log('everything passed');
} finally {
  await page?.context().close();
  await exchange.stop();
  fs.rmSync(scratch, { recursive: true, force: true, maxRetries: 20, retryDelay: 100 });
}

// Checks that the web UI never misstates an order, and does only what the user asks for.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { browse, drawn, has, hasRow, isInView, isSilent, lookAt, scratch, text } from './browser.js';
import { Exchange, eventually, until } from './exchange.js';
import { fillForm, select } from './form.js';

const CONTRACT = 'LTCUSDT.P';
const options = ['--volatility', '0', '--symbols', 'default,PEPEUSDT,BTCUSDC'];
const exchange = new Exchange(process.argv[2], path.join(scratch, 'demo'), 'one', options);

/** What happens to the page's next order: `response` closes the connection after it was sent, `request` before. */
let lost = '';
let ordersSent = 0;

function interceptOrders(socket) {
  const server = socket.connectToServer();
  let isCut = false;
  socket.onMessage((message) => {
    if (!/"(order|algoOrder)\.place"/.test(message)) return server.send(message);
    ordersSent += 1;
    isCut = Boolean(lost);
    if (lost === 'request') void socket.close();
    else server.send(message);
    lost = '';
  });
  server.onMessage((message) => (isCut ? socket.close() : socket.send(message)));
}

/** Returns a function that lists the labels that the form has shown since. Some last only for a moment. */
async function watchLabels(page) {
  await page.evaluate(() => {
    const result = document.querySelector('#result');
    const labels = (globalThis.labels = new Set());
    new MutationObserver(() => labels.add(result.firstChild?.textContent)).observe(result, { childList: true });
  });
  return () => page.evaluate(() => [...globalThis.labels]);
}

async function loseResponseAndRequest(page) {
  await select(page, 'BTCUSDT');
  await fillForm(page, 'BUY', 'MARKET', '0.001');
  const labels = await watchLabels(page);
  lost = 'response';
  await page.click('#go');
  await has(page, '#result', /^Filled order \d+$/);
  assert.deepEqual(await labels(), ['Sending', 'Unknown', 'Filled']);
  await fillForm(page, 'BUY', 'MARKET', '0.002');
  lost = 'request';
  await page.click('#go');
  await hasRow(page, '#mine', /Buy BTC\/USDT \| Market \| 0\.00200 .* Unknown/);
  await has(page, '#open', /^0 open, 1 unknown$/);
  await lookAt(page, 'unknown');
  await has(page, '#result', /^Not placed/);
  await hasRow(page, '#mine', /Market \| 0\.00200 .* Not placed/);
  await has(page, '#open', /^0 open$/);
}

async function keepWhatWasTyped(page) {
  await select(page, 'BTCUSDC');
  await fillForm(page, 'SELL', 'LIMIT', '1,000', '59000');
  await page.check('#ticket [value=BUY]');
  await page.click('#symbols [data-symbol=BTCUSDC]');
  await page.click('#go');
  await has(page, '#result', /^Not sent Write the amount with only digits/);
  await page.fill('[name=quantity]', '0.001');
  const before = ordersSent;
  await page.dblclick('#go', { delay: 100 });
  await hasRow(page, '#mine', /Buy BTC\/USDC \| Limit \| 0\.00100 \| 59,000\.00 .* Open/);
  assert.equal(ordersSent, before + 1);
  await page.fill('[name=price]', '59000.001');
  await page.click('#go');
  await has(page, '#result', /^Rejected -1013 .*tick size.*price 59000\.001, tick 0\.01\.$/);
  await isInView(page, '#result');
  await lookAt(page, 'rejected');
}

async function treatStopsAsOrders(page) {
  await exchange.admin('PUT', `instruments/${CONTRACT}/prices`, { mark: '100' });
  await select(page, CONTRACT);
  await fillForm(page, 'BUY', 'LIMIT', '1', '99');
  await page.click('#go');
  await has(page, '#result', /^Open order/);
  await fillForm(page, 'BUY', 'STOP_LOSS', '1', '120');
  await page.selectOption('#working-type', 'MARK_PRICE');
  lost = 'response';
  await page.click('#go');
  await hasRow(page, '#mine', /Buy LTC\/USDT Perp \| Stop \| 1\.000 \| market \| 120\.00 .* Open \| stop at 120\.00 of the mark price/);
  await has(page, '#open', /^3 open/);
  await page.click('#mine tr:has-text("stop at 120") .name');
  await has(page, '#life', /120.*Cancel the order/s);
  await lookAt(page, 'stop-trail', { coversView: true });
  await page.keyboard.press('Escape');
  await page.click('.views [href="#orders"]');
  await page.click('#cancel-all');
  await hasRow(page, '#all-orders', /Perp \| Stop .* Canceled \| .*cancel/);
  await has(page, '#open', /^0 open/);
  assert.deepEqual(await exchange.query('A', 'openAlgoOrders', {}, '/fapi/v1'), []);
  await has(page, '#result', /^Canceled order/);
}

async function rejectAStopAtItsTrigger(page) {
  await exchange.admin('POST', 'accounts', { name: 'poor' });
  await page.click('#all-orders tr:has-text("BTC/USDC") .name');
  await page.locator('#life').waitFor();
  await page.focus('#v-orders select');
  await page.selectOption('#v-orders select', 'poor');
  await page.locator('#life').waitFor({ state: 'hidden' });
  await has(page, '#all-orders', /use the keys of poor/);
  assert.equal(await page.textContent('#result'), '');
  await page.click('.views [href="#trade"]');
  await fillForm(page, 'BUY', 'STOP_LOSS', '1', '101');
  await page.click('#go');
  await has(page, '#result', /^Open order/);
  await exchange.admin('PUT', `instruments/${CONTRACT}/prices`, { mark: '102' });
  await has(page, '#result', /^Rejected order \d+: .*margin/);
  await lookAt(page, 'stop-rejected');
  await page.reload();
  await hasRow(page, '#mine', /Perp \| Stop .* Rejected \| .*margin/);
  await page.selectOption('#account select', 'demo-a');
  await exchange.send('A', 'order', { symbol: 'LTCUSDT', side: 'SELL', type: 'LIMIT' }, '/fapi/v1');
  await hasRow(page, '#mine', /Sell LTC\/USDT Perp .* Rejected/);
  await page.click('.views [href="#orders"]');
  await has(page, '#performance', /Amounts are in USDT\. /);
  assert.doesNotMatch(await text(page, '#v-orders'), /USDT\.[FP]/);
  await lookAt(page, 'orders');
}

async function fitLargeAmounts(page) {
  await page.click('.views [href="#trade"]');
  await select(page, 'PEPEUSDT');
  await has(page, '.middle + .bid', /^0\.0000/);
  await has(page, '#trades', /^0\.0000.*\d [MB]/);
  await lookAt(page, 'large-amounts');
  const cutOff = (cells) => cells.filter((cell) => cell.scrollWidth > cell.clientWidth).map((cell) => cell.textContent);
  assert.deepEqual(await page.$$eval('.level span, .trade span', cutOff), []);
}

async function editARule(page) {
  await page.click('.views [href="#faults"]');
  await page.fill('[name=json]', '{"on":"depth","do":"novelty"}');
  await page.selectOption('.rule-form [name=symbol]', 'ETHUSDT');
  await page.selectOption('[name=when]', 'For 30 seconds');
  assert.deepEqual(JSON.parse(await page.inputValue('[name=json]')), { on: 'depth', do: 'novelty', symbol: 'ETHUSDT', for: '30s' });
  await page.dblclick('text=Add the rule', { delay: 100 });
  await has(page, '.rule-form .result', /^Added the rule timeout\.$/);
  assert.equal((await exchange.admin('GET', 'faults')).length, 1);
}

async function freezeViews(page) {
  for (const [view, shown] of [['venues', /This exchange/], ['latency', /\d requests? measured.*own bots/]]) {
    await page.click(`.views [href="#${view}"]`);
    await has(page, `#v-${view}`, shown);
    await lookAt(page, view);
    await page.click('#freeze');
    await drawn(page);
    const content = () => page.$eval(`#v-${view}`, (element) => element.innerText + element.querySelector('canvas').toDataURL());
    const held = await content();
    // The views change once a second, and so does the sequence number.
    for (let change = 0; change < 2; change += 1) {
      const sequence = await text(page, '#sequence');
      await until('the next status', async () => (await text(page, '#sequence')) !== sequence);
    }
    assert.ok((await content()) === held, `${view} has changed`);
    await page.click('#freeze');
  }
}

async function logInAgain(page) {
  await page.click('#who');
  await page.click('text=Log out');
  await page.locator('#mine >> text=Read-only mode').waitFor({ state: 'attached' });
  await page.click('#who');
  await page.fill('[name=token]', 'not-the-token');
  await page.keyboard.press('Enter');
  await page.locator('#dialog >> text=Wrong token').waitFor();
  await lookAt(page, 'wrong-token', { coversView: true });
  await page.goto(exchange.link);
  await page.locator('#who >> text=Operator').waitFor();
}

let page;
try {
  await exchange.start();
  page = await browse('window', 'dark');
  await page.routeWebSocket(/ws-f?api/, interceptOrders);
  await page.goto(exchange.link);
  await has(page, '#mine', /No orders yet/);
  const past = async () => (await fetch(`${exchange.origin}/feed/v1/history?symbol=BTCUSDT&venue=outcry`)).json();
  await eventually(async () => assert.ok((await past())[0]?.samples.length, 'a pair has no past'));
  const steps = [loseResponseAndRequest, keepWhatWasTyped, treatStopsAsOrders, rejectAStopAtItsTrigger];
  for (const step of [...steps, fitLargeAmounts, editARule, freezeViews]) await step(page);
  isSilent(page);
  await logInAgain(page);
  console.log('everything passed');
} finally {
  await page?.context().close();
  await exchange.stop();
  fs.rmSync(scratch, { recursive: true, force: true, maxRetries: 20, retryDelay: 100 });
}

// Checks the Requests view, and the buttons that move a generated price.
import assert from 'node:assert/strict';
import path from 'node:path';
import { SIZES, browse, has, isAccessible, isInView, isSilent, lookAt, picture, scratch } from './browser.js';
import { Exchange, eventually } from './exchange.js';

const MARKUP = '<img src=x onerror=alert(1)>';
const ORDER = { symbol: 'BTCUSDT', side: 'BUY', type: 'MARKET' };

const exchange = new Exchange(process.argv[2], path.join(scratch, 'demo'), 'one', ['--volatility', '0']);
await exchange.start();
const page = await browse('desktop', 'dark');
await page.goto(exchange.link);

await page.click('#price-move >> text=\u22125 %');
await has(page, '#last', /^5(7,0|6,9)/);
await picture(page, 'price-move');

await page.click('.views [href="#requests"]');
await page.locator('text=No bot has sent a request yet.').waitFor();
await exchange.send('A', 'order', { ...ORDER, quantity: '0.001' });
await exchange.send('A', 'order', { ...ORDER, quantity: '0.00000001' });
await exchange.send('A', 'order', { ...ORDER, symbol: MARKUP, quantity: '1' });
await fetch(`${exchange.origin}/api/v1/ping`);
await has(page, '.requests li', /404.*GET \/api\/v1\/ping/);
await has(page, '.problems', /LOT_SIZE.*round the price.*Binance has retired/);
assert.equal(await page.locator('.requests li').count(), 4, "the page's own requests are listed");
await page.click('.requests li:last-child summary');
await has(page, '.requests li:last-child', /signature=\(hidden\).*FILLED/);
assert.equal(await page.locator('img').count(), 0, 'a parameter became an element');
await isAccessible(page, 'the Requests view');
await picture(page, 'requests');

await page.click('text=only errors');
assert.equal(await page.locator('.requests li').count(), 3);
await page.setViewportSize(SIZES.phone);
await isInView(page, '.problems li');
await picture(page, 'requests-phone');

for (let route = 0; route < 20; route += 1) await fetch(`${exchange.origin}/api/v3/missing${route}`);
await has(page, '.problems', /missing19/);
for (const size of [SIZES.phone, { width: 1280, height: 720 }]) {
  await page.setViewportSize(size);
  const { y, height } = await page.locator('.requests li').first().boundingBox();
  assert.ok(y + height < size.height, 'the problems leave no room for the requests');
  await picture(page, `requests-many-${size.width}`);
}

// Other requests push no error out of the list, and a faulted order has one row, with what its bot got.
for (const executed of [true, false]) {
  await exchange.admin('PUT', 'faults/timeout', { on: 'order.place', do: 'fail', as: 'timeout', executed, times: 1 });
  await exchange.send('A', 'order', { ...ORDER, quantity: '0.002' });
}
await has(page, '.requests li', /504 -1007.*symbol=BTCUSDT side=BUY.*not executed/);
await has(page, '.requests li:nth-child(2)', /504 -1007.*symbol=BTCUSDT.*executed, but.*FILLED/);
await page.click('text=only errors');
await has(page, '.requests li:nth-child(3)', /missing19/);
await lookAt(page, 'requests-faults');
for (let ping = 0; ping < 310; ping += 1) await fetch(`${exchange.origin}/api/v3/ping`);
await eventually(async () => assert.equal(await page.locator('.requests li:has-text("v3/ping")').count(), 300));
await page.click('text=only errors');
assert.equal(await page.locator('.requests li').count(), 25);
assert.doesNotMatch(await page.locator('#v-requests').innerText(), /`/);

await exchange.send('A', 'order', { ...ORDER, side: 'SELL', quantity: '0.001' });
await page.click('.views [href="#trade"]');
await page.locator('#own-fills [data-side=sell]').waitFor();
const bar = await page.locator('.chart-bar').boundingBox();
const button = await page.locator('#price-move button').last().boundingBox();
assert.ok(button.x + button.width <= bar.x + bar.width, 'a button that moves the price is cut off');
await picture(page, 'price-move-1280');
isSilent(page);

await page.click('.views [href="#requests"]');
await exchange.stop();
await has(page, '#v-requests > .explanation', /^No response from the exchange/);
assert.ok(await page.locator('.requests li').first().isVisible());
await page.context().close();
console.log('everything passed');

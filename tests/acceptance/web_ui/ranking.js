// Checks the Ranking view.
import assert from 'node:assert/strict';
import path from 'node:path';
import { SIZES, browse, has, isAccessible, isInView, isSilent, picture, scratch } from './browser.js';
import { Exchange } from './exchange.js';

const MARKUP = '<img>';

const exchange = new Exchange(process.argv[2], path.join(scratch, 'demo'), 'one', ['--volatility', '0']);
await exchange.start();
await exchange.admin('POST', 'ranking/accounts', { names: ['holder'], funds: { BTC: '1' } });
await exchange.admin('POST', 'ranking/accounts', { names: [MARKUP] });
const page = await browse('desktop', 'dark');
await page.goto(exchange.link);

await page.click('.views [href="#ranking"]');
await has(page, '.ranking tbody', /<img>10\.00 %10,000\.00/);
assert.equal(await page.locator('img').count(), 0, 'a name became an element');
await exchange.admin('POST', 'instruments/BTCUSDT/move', { price: '66000' });
await has(page, '.ranking tbody tr:first-child', /^1holder1\+10\.00 %66,000\.00\+6,000\.00/);
await has(page, '.ranking tbody tr:last-child', /^4<img>/);
const hasCurve = (canvas) => {
  const { data } = canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height);
  return data.some((red, index) => index % 4 === 0 && data[index + 2] - red > 100);
};
assert.ok(await page.locator('#v-ranking canvas').evaluate(hasCurve), 'the chart has no colored curve');
await isAccessible(page, 'the Ranking view');
await picture(page, 'ranking');

await exchange.admin('POST', 'ranking/reset', { all: true });
await has(page, '.ranking tbody', /holder20\.00 %66,000\.00/);
await page.setViewportSize(SIZES.phone);
await isInView(page, '.ranking td.gain');
await isInView(page, '.views [href="#ranking"]');
await picture(page, 'ranking-phone');
isSilent(page);

await page.context().close();
await exchange.stop();
console.log('everything passed');

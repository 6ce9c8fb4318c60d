// Checks the Venues view with the generated venues, and the page of the guide to market data.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { SIZES, browse, has, isAccessible, isSilent, picture, scratch } from './browser.js';
import { Exchange, until } from './exchange.js';

const PAST_SECONDS = 4;
const [binary, guidePage] = process.argv.slice(2);

const exchange = new Exchange(binary, path.join(scratch, 'demo'), 'one', ['--feed', 'generated']);
await exchange.start();
const page = await browse('desktop', 'dark');
await until('a recent past', async () => {
  const venues = await (await fetch(`${exchange.origin}/feed/v1/history?symbol=BTCUSDT`)).json();
  return venues[0]?.samples.filter((sample) => sample.mid).length >= PAST_SECONDS;
});
await page.goto(exchange.link);
const past = page.waitForResponse((response) => response.url().includes('/feed/v1/history') && response.ok());
await page.click('.views [href="#venues"]');
await past;
await has(page, '.venues', /^Generated Agenerated.*Generated Bgenerated/);
await has(page, '.venue-legend', /^Generated AGenerated B$/);
assert.doesNotMatch(await page.locator('#v-venues').innerText(), /This exchange|\bhere\b/);

/** The share of a chart's columns in which something colored is drawn. Axes and labels are gray. */
const coloredShare = (canvas) => {
  const { data, width } = canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height);
  const columns = new Set();
  for (let at = 0; at < data.length; at += 4) {
    if (Math.abs(data[at] - data[at + 2]) > 80) columns.add((at / 4) % width);
  }
  return columns.size / width;
};
for (const canvas of await page.locator('#v-venues canvas').all()) {
  assert.ok((await canvas.evaluate(coloredShare)) > 0.5, await canvas.getAttribute('aria-label'));
}
await isAccessible(page, 'the Venues view');
await picture(page, 'venues-generated');
await page.setViewportSize(SIZES.phone);
await picture(page, 'venues-generated-phone');
isSilent(page);

const file = path.join(scratch, 'guide.html');
fs.writeFileSync(file, guidePage.replace('http://127.0.0.1:8080', exchange.origin));
await page.goto(`file://${file}`);
await has(page, 'pre', /generated-a: -?0\.\d+/);

await page.context().close();
await exchange.stop();
console.log('everything passed');

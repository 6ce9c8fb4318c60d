// Checks the Venues view while a venue fails. The test that runs it controls the mock venue.
//
//     node venue-states.js BINARY CONTROL_FILE SETTING...
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { browse, has, lookAt, scratch, text } from './browser.js';
import { Exchange } from './exchange.js';

const [binary, control, ...settings] = process.argv.slice(2);
const exchange = new Exchange(binary, path.join(scratch, 'demo'), 'one', ['--feed', 'binance:BTCUSDT', ...settings]);
const ROW = '.venues .venue:last-child';

let page;
try {
  await exchange.start();
  page = await browse('window', 'dark');
  let release;
  const released = new Promise((resolve) => (release = resolve));
  await page.route(/feed\/v1\/status/, (route) => released.then(() => route.continue()));
  await page.goto(`${exchange.origin}/#venues`);
  await page.locator('text=Loading the order books.').waitFor();
  release();
  await has(page, ROW, /^Binancelive100\.005/);
  for (const [failure, state] of [['late', 'stale'], ['gap', 'resyncing'], ['lost', 'connecting|down']]) {
    fs.writeFileSync(control, failure);
    // A book that is not synced has no price, and is left out of the consolidated book.
    await has(page, ROW, new RegExp(`^Binance(${state})\u2013`));
    assert.doesNotMatch(await text(page, '.ladder'), /Binance/);
    await lookAt(page, `venue-${failure}`);
    if (failure === 'lost') break;
    fs.writeFileSync(control, '');
    await has(page, ROW, /^Binancelive100\.005/);
  }
  console.log('everything passed');
} finally {
  await page?.context().close();
  await exchange.stop();
  fs.rmSync(scratch, { recursive: true, force: true, maxRetries: 20, retryDelay: 100 });
}

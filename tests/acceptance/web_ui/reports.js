// Browser test of the pages that `outcry backtest --report` writes.
//
//     node reports.js SINGLE COMPARISON     the HTML files of one run and of a comparison, both with a test date
import assert from 'node:assert/strict';
import { pathToFileURL } from 'node:url';
import { LOOKS, browse, has, isSilent, picture, text } from './browser.js';

const [single, comparison] = process.argv.slice(2).map((file) => pathToFileURL(file).href);

/** Opens a report, which must draw its charts, mark the test date, and fit the window. */
async function open(page, url, name) {
  await page.goto(url);
  await has(page, '.test-label', /Test period/);
  const isTooWide = await page.evaluate(() => document.documentElement.scrollWidth > innerWidth);
  assert.ok(!isTooWide, `${name} is wider than the window`);
  await picture(page, name);
}

/** The run lasts from March 1 to March 3, so the second half of a chart is March 2. */
async function checkZoom(page) {
  const chart = page.locator('svg.plot').first();
  await chart.scrollIntoViewIfNeeded();
  const { x, y, width, height } = await chart.boundingBox();
  await page.mouse.move(x + width * 0.6, y + height / 2);
  await has(page, '.pointer', /^2024-03-02 04:.*The bot: [\d,]+\.\d\d/);
  await page.mouse.down();
  await page.mouse.move(x + width * 0.9, y + height / 2);
  await page.mouse.up();
  await has(page, '.zoom span', /^2024-03-02 04:\S+ to 2024-03-02 19:\S+ UTC$/);
  assert.equal(await page.locator('.test-date').count(), 0, 'the test date is before the shown span');
  await page.getByRole('button', { name: 'Show all' }).click();
  await has(page, '.zoom span', /^Drag across/);
  assert.ok((await page.locator('.test-date').count()) > 0, 'the test date is not marked');
}

async function checkComparison(page) {
  assert.match(await text(page, '.inputs'), /ABCUSDT_1h\.csv.*2024-03-01.*2024-03-02/s);
  assert.equal(await page.locator('svg.plot path[class^=rank-]').count(), 4, 'each row has an equity curve');
  await has(page, '.key.rank-other', /=/);
  const isCut = await page.locator('.results').evaluate((table) => table.scrollWidth > table.clientWidth);
  assert.ok(!isCut, 'the table of results must be scrolled sideways');
}

for (const [size, theme] of LOOKS) {
  const page = await browse(size, theme);
  await open(page, single, `backtest-${size}-${theme}`);
  await checkZoom(page);
  await open(page, comparison, `comparison-${size}-${theme}`);
  await checkComparison(page);
  isSilent(page);
  await page.context().close();
}
console.log('page: everything passed');

// Browser test of the pages that `--report` writes.
//
//     node reports.js SINGLE COMPARISON DRILL LOAD
//
// These are one backtest and a comparison, both with a test date, a failover drill, and a load test at 50 and 200 a second.
import assert from 'node:assert/strict';
import { pathToFileURL } from 'node:url';
import { LOOKS, browse, has, isSilent, picture, text } from './browser.js';

const [single, comparison, drill, load] = process.argv.slice(2).map((file) => pathToFileURL(file).href);

/** Opens a report, which must draw its charts and fit the window. */
async function open(page, url, name) {
  await page.goto(url);
  await page.locator('.plot .axis text').first().waitFor();
  const isTooWide = await page.evaluate(() => document.documentElement.scrollWidth > innerWidth);
  assert.ok(!isTooWide, `${name} is wider than the window`);
  await picture(page, name);
}

/** The run lasts from March 1 to March 3, so the second half of a chart is March 2. */
async function checkZoom(page) {
  await has(page, '.test-label', /Test period/);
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

/** The pointer shows a sample with its own time, and at the edges the first and the last one. */
async function checkEnds(page) {
  const chart = page.locator('svg.plot').first();
  await chart.scrollIntoViewIfNeeded();
  const { x, y, width, height } = await chart.boundingBox();
  const rows = JSON.parse(await page.locator('[data-style=own]').getAttribute('data-rows'));
  const timeText = ([time]) => new Date(time).toISOString().slice(0, 19).replace('T', ' ');
  async function shownAt(offset) {
    await page.mouse.move(x + offset, y + height / 2);
    const [time, value] = await page.locator('.pointer text').allTextContents();
    const sample = rows.findLast((row) => timeText(row) === time);
    assert.ok(sample, `there is no sample at ${time}`);
    assert.ok(Math.abs(Number(value.replace(/[^\d.]/g, '')) - sample[1]) <= 0.01, value);
    return time;
  }
  assert.equal(await shownAt(1), timeText(rows[0]));
  await shownAt(width * 0.37);
  assert.equal(await shownAt(width - 1), timeText(rows.at(-1)));
  await picture(page, `backtest-end-${page.viewportSize().width}`);
}

async function checkCandles(page) {
  const fill = page.locator('svg.plot path.buy').first();
  await fill.click({ force: true });
  await has(page, '.pointer', /^2024-03-01 \d\d:00:00Open [\d,.]+, close [\d,.]+High .*Bought 0\.1 at [\d,.]+$/);
  await picture(page, `backtest-fill-${page.viewportSize().width}`);
  const lines = await page.$$eval('h1 time', (dates) => dates.map((date) => date.getClientRects().length));
  assert.deepEqual(lines, [1, 1], 'the title breaks inside a date');
}

/** Touches a chart at this share of its width, and lifts the finger again. */
async function tap(page, chart, share) {
  await chart.scrollIntoViewIfNeeded();
  const { x, y, width, height } = await chart.boundingBox();
  const touchPoints = [{ x: x + width * share, y: y + height / 2 }];
  const browser = await page.context().newCDPSession(page);
  await browser.send('Input.dispatchTouchEvent', { type: 'touchStart', touchPoints });
  await browser.send('Input.dispatchTouchEvent', { type: 'touchEnd', touchPoints: [] });
}

async function checkDrill(page) {
  await has(page, '.lane', /^Accepted at node 1/);
  const lanes = page.locator('.lane > svg');
  await tap(page, lanes.first(), 0.004);
  await has(page, '.pointer', /^\u2212\d+ ms\d+ orders?(leader|follower|joining|no response)?$/);
  await lanes.nth(3).hover();
  await has(page, '.pointer', /^.[\d,]+ ms(0|[\d.]+ [\u00b5m]?s)$/);
  assert.match(await page.locator('.lane .horizontal:visible').first().textContent(), /^0 m?s[\d.]+ m?s/);
  await picture(page, `drill-values-${page.viewportSize().width}`);
}

/** The values under the finger are those of the nearest rate in the table. */
async function checkLoad(page) {
  await tap(page, page.locator('svg.plot').first(), 0.8);
  await has(page, '.pointer', /^200\/sp50: .*p99: .*p99\.9: .*max: [\d.,]+ [\u00b5m]?s$/);
  const [, number, unit] = /max: ([\d.]+) (.*)/.exec(await page.locator('.pointer').textContent());
  const microseconds = Math.round(number * { s: 1e6, ms: 1e3, '\u00b5s': 1 }[unit]);
  const row = page.locator('tr', { has: page.locator('td:first-child:text-is("200")') }).first();
  assert.equal(await row.locator('td').last().innerText(), String(microseconds));
  await picture(page, `load-values-${page.viewportSize().width}`);
}

async function checkComparison(page) {
  await has(page, '.test-label', /Test period/);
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
  await checkEnds(page);
  await checkCandles(page);
  await open(page, comparison, `comparison-${size}-${theme}`);
  await checkComparison(page);
  await open(page, drill, `drill-${size}-${theme}`);
  await checkDrill(page);
  await open(page, load, `load-${size}-${theme}`);
  await checkLoad(page);
  isSilent(page);
  await page.context().close();
}
console.log('page: everything passed');

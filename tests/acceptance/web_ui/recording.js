// Checks a recorded market: its clock and progress, its chart, profit and loss, and playback at full speed.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { browse, has, isAccessible, isInView, isSilent, picture } from './browser.js';
import { eventually, until } from './exchange.js';

const START = Date.parse('2024-08-05T00:00:00Z');
const [HOUR, HOURS] = [3_600_000, 2400];
const LAST_PRICE = '61,234.56';

/** Writes 100 days of hourly candles of a symbol that the demo lacks, and returns the arguments of `serve` that play them. */
export function recordingArguments(folder) {
  const file = path.join(folder, 'ABCUSDT-1h-2024-08.csv');
  const priceAt = (hour) => (hour < HOURS ? 60_000 + Math.round(900 * Math.sin(hour / 9)) : 61_234.56);
  const rows = Array.from({ length: HOURS }, (_, hour) => {
    const [time, open, close] = [START + hour * HOUR, priceAt(hour), priceAt(hour + 1)];
    const prices = [open, Math.ceil(Math.max(open, close)) + 50, Math.min(open, close) - 50, close];
    return `${time},${prices},1000.12345,${time + HOUR - 1},60000000,100,500,30000000,0\n`;
  });
  fs.writeFileSync(file, rows.join(''));
  return ['--market', file, '--no-bots', '--own-clock'];
}

export async function checkRecording(page, exchange) {
  await page.goto('about:blank');
  // What the previous exchange caused when it stopped.
  page.messages.length = 0;
  await page.goto(exchange.link);
  await checkControls(page, exchange);
  await checkProfit(page, exchange);
  await checkPausedMarket(exchange);
  await checkFullSpeed(page);
}

async function checkControls(page, exchange) {
  const clock = () => exchange.admin('GET', 'clock');
  await has(page, '#recording', /2024-08-05 00:0\d:\d\d UTC\s+playing at 1\u00d7\s+0 %/);
  await has(page, '#link', /^Recording$/);
  await page.click('#clock-run');
  await has(page, '#playback', /paused/);
  const paused = await clock();
  assert.equal(paused.running, false);
  await page.click('#clock-step');
  const next = new Date(paused.next).toISOString().slice(11, 19);
  await has(page, '#recorded-time', new RegExp(next));
  await until('the step', async () => (await clock()).time === paused.next);
  await page.selectOption('#clock-speed', '10');
  await page.click('#clock-run');
  await has(page, '#playback', /playing at 10\u00d7/);
  assert.equal((await clock()).speed, '10');
  for (const it of ['#go', '#result']) await isInView(page, it);
}

/** The page shows the exchange's own figures, for the selected account. */
async function checkProfit(page, exchange) {
  await exchange.admin('POST', 'clock', { action: 'run', until: START + 560 * HOUR });
  await exchange.send('A', 'order', { symbol: 'ABCUSDT', side: 'BUY', type: 'MARKET', quantity: '0.5' });
  await exchange.admin('POST', 'clock', { action: 'run', until: START + 600 * HOUR });
  await has(page, '#played', /^25 %$/);
  const { tradingProfit, fees } = await exchange.admin('GET', 'accounts/demo-a/performance?quote=USDT');
  const cents = (amount) => /\d+\.\d\d/.exec(amount + (amount.includes('.') ? '0' : '.00'))[0];
  const profit = (tradingProfit < 0 ? '\u2212' : '\\+') + cents(tradingProfit);
  await has(page, '#profit', new RegExp(`^Profit ${profit} USDT$`));
  await has(page, '#own-fills', /^1 buy fill$/);
  await has(page, '#mine tbody', /2024-08-28 08:00:00Buy ABC/);
  await page.click('#profit');
  await has(page, '#performance', new RegExp(`^Trading profit${profit}.*Fees${cents(fees)}.*Win rate\u2013`));
  await page.selectOption('#v-orders select', 'demo-b');
  await has(page, '#performance', /^Trading profit0\.00/);
  await page.click('.views [href="#trade"]');
}

/** A paused market sends nothing, and must be shown all the same. */
async function checkPausedMarket(exchange) {
  for (const [size, theme] of [
    ['laptop', 'light'],
    ['phone', 'dark'],
  ]) {
    const page = await browse(size, theme);
    await page.goto(exchange.link);
    await has(page, '.bid', /\d/);
    await has(page, '#intervals [aria-pressed=true]', /^1h$/);
    await has(page, '#profit', /USDT/);
    await has(page, '#price-source', /^Prices: recorded$/);
    await isInView(page, '#price-source');
    for (const it of ['#recorded-time', '#played', '#clock-speed', '#synthetic']) await isInView(page, it);
    await picture(page, `recording-${size}-${theme}`);
    await isAccessible(page, `a recording on a ${size}`);
    await page.click('#profit');
    await page.locator('#performance').waitFor();
    await picture(page, `profit-${size}-${theme}`);
    await isAccessible(page, `profit and loss on a ${size}`);
    isSilent(page);
    await page.context().close();
  }
}

/** The page polls instead of reading every trade, shows the final market, and returns to the streams. */
async function checkFullSpeed(page) {
  const sent = [];
  page.on('websocket', (socket) => socket.on('framesent', ({ payload }) => sent.push(payload)));
  await page.reload();
  await has(page, '#playback', /paused/);
  await page.selectOption('#clock-speed', 'max');
  await page.click('#clock-run');
  await has(page, '#played', /^100 %$/);
  await has(page, '#last', new RegExp(`^${LAST_PRICE}$`));
  await has(page, '#trades', new RegExp(`^${LAST_PRICE}`));
  const changes = () => sent.filter((it) => it.includes('abcusdt@trade')).map((it) => JSON.parse(it).method);
  await eventually(() => assert.deepEqual(changes().slice(-2), ['UNSUBSCRIBE', 'SUBSCRIBE']));
  await has(page, '#link', /^Recording$/);
  await has(page, '#v-cluster header', / 0 missing/);
  await isInView(page, '#halt');
  await picture(page, 'recording-ended-dark');
}

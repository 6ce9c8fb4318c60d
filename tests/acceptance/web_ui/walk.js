// Browser test of the web UI. It acts as a user would, including keyboard use.
//
//     node walk.js BINARY     OUTCRY_PAGE_PICTURES names a folder for pictures of each view
import assert from 'node:assert/strict';
import { X509Certificate, createHash } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { checkAccount, checkPhoneOrders } from './account.js';
import {
  LOOKS,
  SIZES,
  browse,
  drawn,
  has,
  isAccessible,
  isInView,
  isSilent,
  picture,
  scratch,
  text,
} from './browser.js';
import { Exchange, eventually, until } from './exchange.js';
import { checkFaults, checkFaultsOff } from './faults.js';
import { checkFutures } from './futures.js';
import { checkAllNodes, checkHistory, checkLostQuorum } from './nodes.js';
import { checkRecording, recordingArguments } from './recording.js';

const WIDTHS = [390, 768, 1180, 1440];
const VIEWS = ['trade', 'market', 'orders', 'faults', 'venues', 'cluster', 'latency', 'requests', 'ranking'];
/** The largest allowed layout shift, not counting new order rows. */
const SHIFT_MAX = 0.01;
const OBSERVE_MS = 4000;
/** The number of characters of an error that the last line repeats. */
const REASON_LENGTH = 500;

const [binary] = process.argv.slice(2);

/** A price 1 % above the best ask. The demo's prices are random, but move far less than that. */
async function marketablePrice(page) {
  const ask = await until('an ask', () => text(page, '.ask:has(+ .middle) span'));
  return String(Math.ceil(Number(ask.replaceAll(',', '')) * 1.01));
}

/** The form has its default price and amount once the average price has been loaded. */
const hasDefaultOrder = (page) => has(page, '#sent', /quantity=0\.\d+&price=\d/);

/** Opens the link, then checks a filled, a canceled and a rejected order and their audit trails. */
async function trade(exchange) {
  const page = await browse('laptop', 'dark');
  const began = Date.now();
  await page.goto(exchange.link);
  await has(page, '.bid', /\d/);
  const booked = Date.now() - began;
  const paint = 'first-contentful-paint';
  const painted = await page.evaluate((it) => performance.getEntriesByName(it)[0]?.startTime ?? 0, paint);
  console.log(`page: first content after ${Math.round(painted)} ms, the book after ${booked} ms`);
  assert.ok(!page.url().includes('token'), 'the token stays in the address');
  await has(page, '#who', /Operator/);
  await has(page, '#mine', /No orders yet/);
  await picture(page, 'first-minute-dark');

  // Buy with the keyboard only, at a marketable price.
  await hasDefaultOrder(page);
  await page.keyboard.press('b');
  assert.equal(await page.evaluate(() => document.activeElement.name), 'price');
  await page.keyboard.type(await marketablePrice(page));
  await page.keyboard.press('Enter');
  await has(page, '#result', /Filled order \d+/);
  await has(page, '#mine tbody', /Filled.*on average/);
  await page.keyboard.press('Escape');
  await page.locator('#mine .name').first().focus();
  await page.keyboard.press('Enter');
  await has(page, '#life .lead', /^Fully filled/);
  assert.ok(await page.evaluate(() => document.querySelector('#life').contains(document.activeElement)));
  await picture(page, 'life-dark');
  await isAccessible(page, 'the audit trail');
  await page.keyboard.press('Escape');
  assert.equal(await page.evaluate(() => document.activeElement.className), 'name', 'the focus is lost');

  // One order rests and is canceled; another is rejected.
  await page.click('[data-at=far]');
  await page.click('#go');
  await has(page, '#result', /Open order \d+/);
  await has(page, '#mine tbody tr', /Open/);
  await page.locator('#mine .name').first().click();
  await page.click('#life .full-width');
  await has(page, '#life .lead', /canceled/);
  await page.keyboard.press('Escape');
  await page.check('[value=LIMIT_MAKER]');
  await page.locator('[name=price]').fill(await marketablePrice(page));
  await page.click('#go');
  await has(page, '#result', /Rejected -2010/);
  for (const it of ['#go', '#result', '#mine tbody tr', '#balances tbody tr']) await isInView(page, it);
  await has(page, '#mine [data-state=refused]', /would immediately match/);
  await page.locator('#mine [data-state=refused] .name').click();
  await has(page, '#life', /best ask/i);
  await picture(page, 'refused-dark');
  await page.keyboard.press('Escape');
  isSilent(page);
  return page;
}

/** Responses that arrive late must not replace what the user has typed, or change a frozen view. */
async function checkLateResponses(exchange) {
  const page = await browse('desktop', 'dark');
  let release;
  const released = new Promise((resolve) => (release = resolve));
  const late = [/avgPrice/, /v3\/trades/];
  for (const url of late) await page.route(url, (route) => released.then(() => route.continue()));
  await page.goto(exchange.link);
  await has(page, '#symbols', /BTC/);
  await has(page, '#trades', /\d/);
  await page.fill('[name=price]', '123');
  await page.fill('[name=quantity]', '4');
  const held = await freeze(page);
  const responses = late.map((url) => page.waitForResponse(url).then((it) => it.finished()));
  release();
  await Promise.all(responses);
  await drawn(page);
  assert.match(await text(page, '#sent'), /quantity=4&price=123$/);
  assert.equal(await text(page, '#trades'), held);
  await page.context().close();
}

/** Freezes the view, and lets the market trade on. Returns the trades that were shown at first. */
async function freeze(page) {
  await page.getByRole('button', { name: 'Freeze the view' }).click();
  await has(page, '#link', /Frozen/);
  await drawn(page);
  const held = await text(page, '#trades');
  const seen = await tradesSeen(page);
  await until('trades in a frozen view', async () => (await tradesSeen(page)) > seen);
  await drawn(page);
  return held;
}

/** The Cluster view counts the trades that the page has received, also while the view is frozen. */
async function tradesSeen(page) {
  const [, count = '0'] = /([\d,]+) trades? seen/.exec(await page.textContent('#v-cluster header')) ?? [];
  return Number(count.replaceAll(',', ''));
}

/** Without a token all public data is shown, and no order can be sent. */
async function read(exchange) {
  const page = await browse('desktop', 'light');
  // Older links name the Trade view #floor.
  await page.goto(exchange.origin + '/#floor');
  await has(page, '.views [aria-current]', /Trade/);
  await has(page, '.bid', /\d/);
  await has(page, '#mine', /Read-only mode/);
  assert.equal(await text(page, '#who'), 'Read-only');
  assert.ok(await page.locator('#go').isDisabled());
  assert.equal(await page.locator('#halt').count(), 0);
  await has(page, '#balances', /need a token/);
  await has(page, '#v-latency .stages', /Parsed\D+\d.*Written\D+\d/);
  await picture(page, 'reader-light');
  isSilent(page);
  await page.context().close();
}

/** Over https the operator can log in and trade, and no socket is without TLS. */
async function useTls(exchange) {
  const file = fs.readFileSync(path.join(path.dirname(exchange.env.CA_FILE), 'server.pem'));
  const key = new X509Certificate(file).publicKey.export({ type: 'spki', format: 'der' });
  const trusted = '--ignore-certificate-errors-spki-list=' + createHash('sha256').update(key).digest('base64');
  const page = await browse('laptop', 'dark', [trusted]);
  const sockets = [];
  page.on('websocket', (it) => sockets.push(new URL(it.url()).protocol));
  await page.goto(exchange.link.replace('http:', 'https:'));
  await has(page, '.bid', /\d/);
  await has(page, '#who', /Operator/);
  await hasDefaultOrder(page);
  await page.click('[data-at=far]');
  await page.click('#go');
  await has(page, '#result', /Open order \d+/);
  await picture(page, 'https-dark');
  assert.deepEqual([...new Set(sockets)], ['wss:']);
  isSilent(page);
  await page.context().close();
}

/** A bot's request with a wrong signature appears in the orders table. */
async function showBotRejections(page, exchange) {
  const query = `symbol=BTCUSDT&side=BUY&type=MARKET&quantity=1&timestamp=${Date.now()}&signature=${'0'.repeat(64)}`;
  const headers = { 'X-MBX-APIKEY': exchange.env.KEY_A };
  const response = await fetch(`${exchange.origin}/api/v3/order?${query}`, { method: 'POST', headers });
  assert.equal(response.status, 400);
  await has(page, '#mine tbody', /Signature for this request is not valid/);
  // It appears only for this account.
  await page.selectOption('#account select', 'demo-b');
  await has(page, '#as', /demo-b/);
  await has(page, '#mine', /No orders yet/);
  await page.selectOption('#account select', 'demo-a');
  await has(page, '#mine tbody', /Signature for this request is not valid/);
}

async function halt(page) {
  await page.click('#halt');
  await has(page, '#phase', /Halted/);
  await page.check('[value=LIMIT]');
  await page.click('#go');
  await has(page, '#result', /^Rejected.*halted/);
  await page.click('#halt');
  await has(page, '#phase', /Trading/);
}

async function useKeys(page) {
  for (const [index, view] of VIEWS.entries()) {
    await page.keyboard.press(String(index + 1));
    await page.locator('#v-' + view).waitFor();
  }
  await page.keyboard.press('1');
  const chosen = () => text(page, '#symbols [aria-pressed=true] b');
  const before = await chosen();
  await page.keyboard.press(']');
  await until('another symbol', async () => (await chosen()) !== before);
  await page.keyboard.press('[');
  await until('the first symbol', async () => (await chosen()) === before);
  await page.keyboard.press('?');
  await page.locator('#dialog').waitFor();
  await page.keyboard.press('Escape');
  // Market data stands still while the view is frozen, and is updated again afterwards.
  await has(page, '#trades', /\d/);
  const held = await freeze(page);
  assert.equal(await text(page, '#trades'), held);
  await page.keyboard.press('p');
  await until('trades after unfreezing', async () => (await text(page, '#trades')) !== held);
}

/** The search narrows the tabs, and Enter chooses the first symbol or contract that remains. */
async function search(page) {
  const tabs = page.locator('#symbols > :visible');
  const all = await tabs.count();
  await page.keyboard.press('/');
  await page.keyboard.type('no such coin');
  await page.locator('#no-symbol').waitFor();
  await page.fill('#search', 'ltc perp');
  assert.equal(await tabs.count(), 1);
  await page.keyboard.press('Enter');
  await has(page, '#symbols [aria-pressed=true]', /LTC.*Perp/);
  assert.equal(await tabs.count(), all);
  await page.fill('#search', 'btcusdt');
  await page.keyboard.press('Enter');
  await has(page, '#symbols [aria-pressed=true]', /^BTC(?!.*Perp)/);
  await has(page, '#trades', /\d/);
}

/** The layout must not shift without user input. */
async function checkLayoutShift(page) {
  await drawn(page);
  const shift = await page.evaluate(async (ms) => {
    let sum = 0;
    const isOfOrders = ({ node }) =>
      Boolean((node?.closest ? node : node?.parentElement)?.closest('.orders'));
    new PerformanceObserver((list) => {
      for (const it of list.getEntries()) if (!it.sources.every(isOfOrders)) sum += it.value;
    }).observe({ type: 'layout-shift' });
    await new Promise((resolve) => setTimeout(resolve, ms));
    return sum;
  }, OBSERVE_MS);
  console.log(`page: the layout moved by ${shift.toFixed(4)}`);
  assert.ok(shift < SHIFT_MAX, `the layout moved by ${shift}`);
}

/** On a phone, the rows of a venue begin and end at the same edges, and each has a label. */
async function checkPhoneVenues(page) {
  const rows = await page.locator('.venues .imbalance').evaluateAll((bars) =>
    bars.map((it) => {
      const { left, right } = it.getBoundingClientRect();
      return { edges: `${left} to ${right}`, label: getComputedStyle(it, '::after').content };
    }),
  );
  const expected = [5, 10, 20].map((it) => ({ edges: rows[0]?.edges, label: `"${it} levels"` }));
  assert.deepEqual(rows, expected);
}

/** Checks every view in both themes, at desktop and phone size. */
async function checkViews(exchange) {
  for (const [size, theme] of LOOKS) {
    const page = await browse(size, theme);
    await page.goto(exchange.link);
    await has(page, '.bid', /\d/);
    await has(page, '#mine tbody', /Filled/);
    await has(page, '.rule', /everything/);
    for (const view of VIEWS) {
      await page.evaluate((view) => (location.hash = view), view);
      await page.locator('#v-' + view).waitFor();
      await drawn(page);
      await picture(page, `${view}-${size}-${theme}`);
      await isAccessible(page, `${view} on a ${size}, ${theme}`);
      if (size === 'phone' && view === 'orders') await checkPhoneOrders(page);
      if (size === 'phone' && view === 'venues') await eventually(() => checkPhoneVenues(page));
      for (const width of size === 'desktop' ? WIDTHS : []) {
        await page.setViewportSize({ width, height: 900 });
        const wide = await page.evaluate(() => document.documentElement.scrollWidth);
        assert.ok(wide <= width, `${view} is ${wide} wide on ${width}`);
      }
      await page.setViewportSize(SIZES[size]);
    }
    isSilent(page);
    await page.context().close();
  }
}

/** Restarts the exchange while the web UI is open. */
async function restart(page, exchange) {
  await exchange.stop();
  await has(page, '#notice', /Disconnected since/);
  await picture(page, 'lost-dark');
  await exchange.start();
  await has(page, '#link', /Live/);
  await page.locator('#notice').waitFor({ state: 'hidden' });
  const before = await text(page, '#trades');
  await until('trades after the restart', async () => (await text(page, '#trades')) !== before);
  // Each start generates a new token, and the web UI explains that.
  await has(page, '#mine', /was restarted/);
  await page.goto(exchange.link);
  await page.locator('#who >> text=Operator').waitFor();
}

/** Kills the leader while the web UI is open. No trade or order may be lost. */
async function killLeader(exchange) {
  const page = await browse('desktop', 'dark');
  await page.goto(exchange.link);
  await has(page, '#who', /Operator/);
  await has(page, '#v-cluster .node[data-role=leader]', /Node \d/);
  await hasDefaultOrder(page);
  await page.click('[data-at=far]');
  await page.click('#go');
  await has(page, '#result', /Open order \d+/);
  await page.keyboard.press('Escape');
  await page.evaluate(() => (location.hash = 'cluster'));
  await until('trades', () => tradesSeen(page));
  await isInSync(page);
  if ((await currentLeader(page)) !== 'Node 1') {
    const from = (await until('a leader', () => currentLeader(page))).at(-1);
    await exchange.ofNode(from).admin('POST', 'cluster/leader', { node: 1 });
    await has(page, '#v-cluster [data-role=leader]', /Node 1/);
    await isInSync(page);
  }
  // A busy machine can cause an election at any time, so the request says which node was the leader.
  const request = page.waitForRequest((it) => it.method() === 'POST' && it.url().endsWith('cluster/kill'));
  await page.click('#v-cluster >> text=Kill the leader');
  await page.click('#v-cluster >> text=Press again');
  const leader = `Node ${(await request).postDataJSON().node}`;
  await until('another leader', async () => ![leader, null].includes(await currentLeader(page)));
  await has(page, '#link', /Live/);
  await has(page, '#v-cluster .log', new RegExp(`${leader} is down`));
  const seen = await tradesSeen(page);
  await until('trades after the failover', async () => (await tradesSeen(page)) > seen);
  await picture(page, 'killed-dark');
  await has(page, '#v-cluster header', /[\d,]+ trades seen, 0 missing/);
  await has(page, '#v-cluster .log', new RegExp(`${leader} (is back|has caught up)`));
  console.log(`page: ${await text(page, '#v-cluster header .num')}`);
  assert.ok(!/[1-9]\d* lost/.test(await text(page, '#v-cluster header')));
  await isInSync(page);
  await checkAllNodes(page, exchange);
  await page.click('.views [href="#cluster"]');
  await checkHistory(page, leader);
  await has(page, '#who', /Operator/);
  await isInSync(page);
  const next = await until('a leader', () => currentLeader(page));
  await page.click('#v-cluster >> text=Transfer leader');
  await until('the leader after it', async () => ![next, null].includes(await currentLeader(page)));
  await checkLostQuorum(page, exchange);
  await page.context().close();
}

/** Waits until both followers could take over. */
const isInSync = (page) => has(page, '#v-cluster .nodes', /(Follower(in sync|up to date).*){2}/);

const currentLeader = (page) =>
  page.evaluate(() => document.querySelector('#v-cluster [data-role=leader] b')?.textContent ?? null);

/** Runs the steps until one fails, and returns the exit status. The last line names that step and the reason. */
async function run(steps) {
  for (const [name, step] of Object.entries(steps)) {
    try {
      const began = Date.now();
      await step();
      console.log(`page: the step "${name}" took ${Date.now() - began} ms`);
    } catch (error) {
      const reason = String(error.message).replace(/\s+/g, ' ').slice(0, REASON_LENGTH);
      console.error(error);
      console.error(`page: the step "${name}" failed: ${reason}`);
      return 1;
    }
  }
  console.log('page: everything passed');
  return 0;
}

async function main() {
  assert.ok(binary, 'walk.js BINARY');
  const one = new Exchange(binary, path.join(scratch, 'one'), 'one');
  const three = new Exchange(binary, path.join(scratch, 'three'), 'three');
  const options = [...recordingArguments(scratch), '--set', 'faults.enabled=false'];
  const recorded = new Exchange(binary, path.join(scratch, 'recorded'), 'one', options);
  let page;
  const steps = {
    'start an exchange': () => one.start(),
    trade: async () => (page = await trade(one)),
    'read without a token': () => read(one),
    'late responses': () => checkLateResponses(one),
    "a bot's rejections": () => showBotRejections(page, one),
    halt: () => halt(page),
    'keyboard shortcuts': () => useKeys(page),
    'layout shift': () => checkLayoutShift(page),
    search: () => search(page),
    account: () => checkAccount(page, one).then(() => isSilent(page)),
    futures: () => checkFutures(one),
    faults: () => checkFaults(page, one),
    // One rule is still active, so the views are checked with the notice in the header.
    'all views': () => checkViews(one),
    restart: () => restart(page, one),
    https: () => useTls(one),
    'start a recording': () => one.stop().then(() => recorded.start()),
    recording: () => checkRecording(page, recorded),
    'faults switched off': () => checkFaultsOff(page).then(() => page.context().close()),
    'start a cluster': () => recorded.stop().then(() => three.start()),
    'kill the leader': () => killLeader(three).then(() => three.stop()),
  };
  try {
    return await run(steps);
  } finally {
    await Promise.allSettled([one.stop('SIGKILL'), recorded.stop('SIGKILL'), three.stop()]);
    // A browser that is still open keeps writing to the folder.
    fs.rmSync(scratch, { recursive: true, force: true, maxRetries: 20, retryDelay: 100 });
  }
}

main().then(
  (status) => process.exit(status),
  (error) => {
    console.error(error);
    process.exit(1);
  },
);

// Checks the Faults view, the notice in the header, and the hits in an order's audit trail.
import assert from 'node:assert/strict';
import { browse, has, hasRow, isAccessible, isInView, isSilent, picture } from './browser.js';
import { eventually } from './exchange.js';

const ORDER = {
  symbol: 'LTCUSDT',
  side: 'BUY',
  type: 'LIMIT',
  timeInForce: 'GTC',
  quantity: '1',
  price: '50',
};
const MARKUP = '<img src=x onerror=alert(1)>';

const noNotice = (page) => page.locator('#active-faults').waitFor({ state: 'hidden' });

/** Submits the form, and waits for a result that matches. */
async function add(page, result) {
  await page.click('text=Add the rule');
  await has(page, '.rule-form .result', result);
}

/** Leaves one rule active, which rejects every request of a bot. */
export async function checkFaults(page, exchange) {
  await page.click('.views [href="#faults"]');
  await page.locator('text=No rules.').waitFor();
  await noNotice(page);
  await checkTimeout(page, exchange);
  await checkTemplates(page, exchange);
  isSilent(page);
  await checkBadRules(page);

  // A rule from elsewhere appears too. It does not touch the web UI, with or without the token.
  const rule = { on: '*', do: 'fail', status: 500, code: -1000, msg: MARKUP, executed: false };
  await exchange.admin('PUT', 'faults/everything', rule);
  assert.equal((await exchange.send('A', 'order', ORDER)).msg, MARKUP);
  await has(page, '.hits li', /everything.*<img src=x/);
  assert.equal(await page.locator('img').count(), 0, 'a message became an element');
  await checkReader(exchange);
  await page.click('.views [href="#trade"]');
}

/** A rule from the form hides the response to a bot's order, and that order shows the hit. */
async function checkTimeout(page, exchange) {
  await page.selectOption('[name=when]', 'Every time');
  await page.selectOption('.rule-form [name=account]', 'demo-a');
  await add(page, /Added the rule timeout\./);
  await has(page, '#active-faults', /^1 fault active$/);
  assert.equal((await exchange.send('A', 'order', { ...ORDER, newClientOrderId: 'unsure' })).code, -1007);
  await has(page, '.rule', /timeoutActive1 hit, 1 matched/);
  await has(page, '.hits li', /timeout.*-1007.*demo-a.*unsure/);
  await picture(page, 'faults-dark');
  await isAccessible(page, 'a rule with a hit');

  await page.click('.views [href="#trade"]');
  await isInView(page, '#active-faults');
  await hasRow(page, '#mine', /Buy LTC\/USDT \|.*\| 50\.0 \|.*\| Open \| fault/);
  await page.click('#active-faults');
  await page.getByRole('button', { name: 'Remove timeout' }).click();
  await noNotice(page);
  assert.deepEqual(await exchange.admin('GET', 'faults'), []);

  // The audit trail has the hit even though the rule is gone and this page has never loaded it.
  await page.reload();
  await page.click('.views [href="#orders"]');
  await page.click('#all-orders tr[data-state=open]:has-text("Buy LTC") .name');
  await has(page, '#life .injected', /timeout.*-1007/);
  await picture(page, 'life-fault-dark');
  await page.keyboard.press('Escape');
  await page.click('.views [href="#faults"]');
}

/** The exchange accepts every rule that the form offers. */
async function checkTemplates(page, exchange) {
  const names = await page.$$eval('[name=template] option', (all) => all.map((it) => it.value));
  for (const name of names) {
    await page.selectOption('[name=template]', name);
    await add(page, new RegExp(`Added the rule ${name}\\.`));
  }
  const rules = await exchange.admin('GET', 'faults');
  await eventually(async () => assert.equal(await page.locator('.rule b').count(), rules.length));
  await page.click('text=Remove all');
  await page.locator('text=No rules.').waitFor();
  await noNotice(page);
}

async function checkBadRules(page) {
  await page.fill('[name=json]', '{"on":');
  await add(page, /^The rule is not valid JSON/);
  await page.fill('[name=json]', '{"on":"order.plaec","do":"novelty"}');
  await add(page, /order\.plaec/);
  await page.fill('[name=json]', '{"on":"*","do":"novelty"}');
  await page.fill('[name=rule]', MARKUP);
  await add(page, /^a name has 1 to 64 letters/);
  assert.equal(await page.locator('.rule').count(), 0);
  // The browser logs each of the two error responses.
  await eventually(() => assert.equal(page.messages.filter((it) => /status of 400/.test(it)).length, 2));
  page.messages = page.messages.filter((it) => !/status of 400/.test(it));
  isSilent(page);
}

/** Without the token the notice is shown, but not the rules. */
async function checkReader(exchange) {
  const page = await browse('phone', 'light');
  await page.goto(exchange.origin);
  await has(page, '#active-faults', /^1 fault active$/);
  await has(page, '.bid', /\d/);
  for (const it of ['#active-faults', '#who']) await isInView(page, it);
  await page.click('#active-faults');
  await has(page, '#v-faults', /1 rule is active/);
  assert.ok(!(await page.locator('.rule-form').isVisible()));
  isSilent(page);
  await page.context().close();
}

export async function checkFaultsOff(page) {
  await page.click('.views [href="#faults"]');
  await has(page, '#v-faults', /Fault injection is off.*faults\.enabled=true/);
  assert.ok(!(await page.locator('.rule-form').isVisible()));
  isSilent(page);
}

// Launches Chromium, and asserts what a page shows.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { createRequire } from 'node:module';
import os from 'node:os';
import path from 'node:path';
import { chromium } from 'playwright-core';
import { TIMEOUT_MS, eventually, until } from './exchange.js';

const FLAGS = [
  '--disable-gpu',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  '--disable-quic',
  '--no-first-run',
];
/** The longest time for which a panel postpones drawing new data. */
const REDRAW_MS = 100;
export const SIZES = {
  desktop: { width: 1440, height: 900 },
  laptop: { width: 1366, height: 650 },
  window: { width: 1280, height: 800 },
  phone: { width: 390, height: 844 },
};

/** Each size and each theme. A long run has all four combinations. */
export const LOOKS = [
  ['desktop', 'dark'],
  ['phone', 'light'],
];
if (process.env.OUTCRY_SOAK) LOOKS.push(['desktop', 'light'], ['phone', 'dark']);

const pictures = process.env.OUTCRY_PAGE_PICTURES;
const axe = fs.readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
const chrome = (process.env.PATH ?? '')
  .split(':')
  .map((it) => path.join(it, 'chromium'))
  .find((it) => fs.existsSync(it));
export const scratch = fs.mkdtempSync(path.join(os.tmpdir(), 'outcry-page-'));
let browsers = 0;

assert.ok(chrome, 'chromium is not on PATH');
if (pictures) fs.mkdirSync(pictures, { recursive: true });

/** Launches a browser with an empty profile. */
export async function browse(size, colorScheme, flags = []) {
  const context = await chromium.launchPersistentContext(path.join(scratch, `browser-${++browsers}`), {
    executablePath: chrome,
    headless: true,
    args: [...FLAGS, ...flags],
    viewport: SIZES[size],
    colorScheme,
  });
  context.setDefaultTimeout(TIMEOUT_MS);
  const page = context.pages()[0] ?? (await context.newPage());
  page.messages = [];
  page.externalRequests = [];
  page.on('console', (message) => page.messages.push(`${message.text()} at ${message.location().url}`));
  page.on('pageerror', (error) => page.messages.push(String(error)));
  page.on('request', (request) => {
    const { hostname, protocol } = new URL(request.url());
    if (protocol.startsWith('http') && hostname !== '127.0.0.1') page.externalRequests.push(request.url());
  });
  return page;
}

export const text = (page, selector) => page.locator(selector).first().innerText();
export const picture = async (page, name) => {
  if (pictures) await page.screenshot({ path: path.join(pictures, name + '.png') });
};

/** Waits until an element's text matches. The text from before an action must not match, or nothing is awaited. */
export const has = (page, selector, pattern) =>
  eventually(async () => {
    const shown = await page.evaluate((it) => document.querySelector(it)?.textContent ?? '', selector);
    assert.ok(pattern.test(shown), `${selector} does not match ${pattern}: ${JSON.stringify(shown)}`);
  });

/** Waits until the page has drawn all that it has received. Its own timers measure that, so load does not matter. */
export const drawn = (page) =>
  page.evaluate(async (ms) => {
    await new Promise((resolve) => setTimeout(resolve, ms));
    for (let frame = 0; frame < 2; frame += 1) await new Promise(requestAnimationFrame);
  }, REDRAW_MS);

export function isSilent(page) {
  assert.deepEqual(page.messages, [], `the console is not silent: ${page.messages.join('; ')}`);
  assert.deepEqual(page.externalRequests, [], `requests went to ${page.externalRequests.join(', ')}`);
}

export async function isAccessible(page, what) {
  await page.evaluate(axe);
  // A page that waits for the exchange is dimmed.
  await page.locator('body[data-link=ok]').waitFor();
  const { violations } = await page.evaluate(() =>
    globalThis.axe.run(document, { resultTypes: ['violations'] }),
  );
  const serious = violations.filter((it) => ['serious', 'critical'].includes(it.impact));
  const problems = serious.map((it) => `${it.id}: ${it.nodes.map((node) => node.target).join(' ')}`);
  assert.deepEqual(problems, [], `${what} is not accessible: ${problems.join('; ')}`);
}

/** Asserts that an element is visible without scrolling, and that nothing covers or clips it. */
export async function isInView(page, selector) {
  const isWhole = (element) => {
    const { left, top, width, height } = element.getBoundingClientRect();
    const isOnTop = (y) => element.contains(document.elementFromPoint(left + width / 2, y));
    const isScrolled = (it) => Boolean(it) && (it.scrollTop > 0 || isScrolled(it.parentElement));
    return isOnTop(top + 1) && isOnTop(top + height - 1) && !isScrolled(element);
  };
  const element = page.locator(selector).first();
  await eventually(async () => assert.ok(await element.evaluate(isWhole), `${selector} is not in view`));
}

/** Waits until a table has a row with these cells, separated by " | ". */
export async function hasRow(page, selector, pattern) {
  const rows = () =>
    page.$$eval(selector + ' tbody tr', (all) =>
      all.map((row) => [...row.querySelectorAll('th, td:not(.cancel)')].map((it) => it.textContent.replace(/\s/g, ' ')).join(' | ')),
    );
  await until(pattern, async () => (await rows()).some((it) => pattern.test(it))).catch(async (error) => {
    throw new Error(`${error.message} in ${selector}:\n${(await rows()).join('\n')}`);
  });
}

/** Checks the current view on a phone and in a window. With `coversView`, a panel lies over other texts. */
export async function lookAt(page, name, { coversView = false } = {}) {
  const before = page.viewportSize();
  for (const size of ['phone', 'window']) {
    await page.setViewportSize(SIZES[size]);
    await drawn(page);
    await picture(page, `${name}-${size}`);
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), SIZES[size].width, name);
    if (!coversView) await hasNoOverlap(page, `${name} in a ${size}`);
  }
  await page.setViewportSize(before);
}

/** Asserts that no two visible texts share a part of the screen. */
export async function hasNoOverlap(page, what) {
  const found = await page.evaluate(() => {
    const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
    const boxes = [];
    for (let node; (node = walker.nextNode()); ) {
      if (!node.data.trim() || !node.parentElement.checkVisibility({ visibilityProperty: true, opacityProperty: true })) continue;
      const range = document.createRange();
      range.selectNodeContents(node);
      for (let { left, right, top, bottom } of range.getClientRects()) {
        for (let parent = node.parentElement; parent; parent = parent.parentElement) {
          if (getComputedStyle(parent).overflow === 'visible') continue;
          const clip = parent.getBoundingClientRect();
          [left, right] = [Math.max(left, clip.left), Math.min(right, clip.right)];
          [top, bottom] = [Math.max(top, clip.top), Math.min(bottom, clip.bottom)];
        }
        // A bar that stays in place covers what scrolls below it.
        const layer = node.parentElement.closest('nav, thead, dialog');
        boxes.push({ left, right, top, bottom, layer, text: node.data.trim() });
      }
    }
    const shared = (one, other, from, to) => Math.min(one[to], other[to]) - Math.max(one[from], other[from]);
    const overlap = (one, other) =>
      one.layer === other.layer && shared(one, other, 'left', 'right') > 1 && shared(one, other, 'top', 'bottom') > 5;
    return boxes.flatMap((one, index) =>
      boxes.slice(0, index).filter((other) => overlap(one, other)).map((other) => `${other.text} / ${one.text}`),
    );
  });
  assert.deepEqual(found, [], `texts overlap in ${what}`);
}

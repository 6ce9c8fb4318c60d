// Appends what a plain EventSource receives to a file, until the file is removed: node event-source.js URL FILE
import fs from 'node:fs';
import http from 'node:http';
import { once } from 'node:events';
import { setTimeout } from 'node:timers/promises';
import { browse } from './browser.js';

const [url, file] = process.argv.slice(2);
// The page has another origin than the stream, as that of a user has.
const site = http.createServer((_, response) => response.end('a page')).listen(0, '127.0.0.1');
await once(site, 'listening');
const page = await browse('desktop', 'light');
await page.goto(`http://127.0.0.1:${site.address().port}`);
const output = fs.openSync(file, 'a');
await page.exposeFunction('note', (line) => fs.writeSync(output, `${line}\n`));
await page.evaluate((address) => {
  const source = new EventSource(address);
  source.onopen = () => window.note('open');
  source.onmessage = (event) => window.note(Number(JSON.parse(event.data).data.q));
  source.onerror = () => window.note(source.readyState === EventSource.CLOSED ? 'ended' : 'retry');
  source.addEventListener('reset', () => window.note('reset'));
}, url);
while (fs.existsSync(file)) await setTimeout(100);
await page.context().close();
site.close();

// Snippets that point a client at this exchange: the lines of docs/start/clients.md with this address.
import { copy, h, set, setAttr } from './base.js';

const http = location.origin;
const ws = http.replace(/^http/, 'ws');

/** @type {Record<string, string>} */
const LINES = {
  'any bot': `# Binance's URLs lead here, and nothing else is reachable.
# It needs Linux. --data is the demo's folder, which has the keys.
outcry exec --data outcry-data -- python3 bot.py`,
  ccxt: `http, ws = "${http}", "${ws}"
# Replace every URL, or some calls go to the real Binance.
def local(url):
    if isinstance(url, dict):
        return {name: local(it) for name, it in url.items()}
    host = ws if url.startswith("ws") else http
    return host + "/" + url.split("/", 3)[3]

api = exchange.urls["api"] = local(exchange.urls["api"])
if "ws" in api:
    api["ws"]["spot"] += "/stream"`,
  curl: `curl "${http}/api/v3/depth?symbol=BTCUSDT&limit=5"
curl -N "${http}/stream/sse?streams=btcusdt@trade"`,
};

/** A client selector, and the snippet for the selected client. */
export function clients() {
  const lines = h('pre', { tabindex: 0, role: 'region', 'aria-label': 'Code for your client' });
  const choose = (/** @type {string} */ name) => {
    set(lines, LINES[name] ?? '');
    for (const it of buttons) setAttr(it, 'aria-pressed', it.textContent === name);
  };
  const buttons = Object.keys(LINES).map((name) =>
    h('button', { type: 'button', onclick: () => choose(name) }, name),
  );
  const take = h('button', { type: 'button', class: 'small' }, 'Copy');
  take.addEventListener('click', () => void copy(take, lines.textContent ?? ''));
  choose('any bot');
  return [h('div', { class: 'choice' }, ...buttons, h('span', { class: 'grow' }), take), lines];
}

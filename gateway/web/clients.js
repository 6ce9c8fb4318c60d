// Snippets that point a client at this exchange: the lines of docs/start/clients.md with this address.
import { copy, h, set, setAttr } from './base.js';

const http = location.origin;
const ws = http.replace(/^http/, 'ws');

/** @type {Record<string, string>} */
const LINES = {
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
  'python-binance': `class Outcry(AsyncClient):
    API_URL = "${http}/api"
    MARGIN_API_URL = "${http}/sapi"
    FUTURES_URL = "${http}/fapi"
    WS_API_URL = "${ws}/ws-api/v3"
    WS_FUTURES_URL = "${ws}/ws-fapi/v1"

class Sockets(BinanceSocketManager):
    STREAM_URL = FSTREAM_URL = "${ws}/"`,
  'official Python': `ConfigurationRestAPI(..., base_path="${http}")
ConfigurationWebSocketAPI(..., stream_url="${ws}/ws-api/v3")
ConfigurationWebSocketStreams(stream_url="${ws}")`,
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
  choose('ccxt');
  return [h('div', { class: 'choice' }, ...buttons, h('span', { class: 'grow' }), take), lines];
}

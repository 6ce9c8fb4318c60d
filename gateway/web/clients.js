// Snippets that point a client at this exchange: the lines of docs/start/clients.md with this address.
import { copy, h, set, setAttr } from './base.js';
import { admin } from './net.js';
import { S } from './state.js';

const http = location.origin;

const ANY_BOT = 'any bot';

/** @param {string} [demoFolder] only the operator of a demo gets it */
function execLines(demoFolder) {
  const about = "# Binance's URLs lead here, and nothing else is reachable.\n# It needs Linux.";
  if (!demoFolder) return `${about} Give your bot a key of this exchange.\noutcry exec --url ${http} -- python3 bot.py`;
  const word = /^[\w./-]+$/.test(demoFolder) ? demoFolder : `'${demoFolder.replaceAll("'", "'\\''")}'`;
  return `${about} --data is the demo's folder, which has the keys.\noutcry exec --data ${word} -- python3 bot.py`;
}

function curlLines() {
  const spot = [...S.instruments.values()].filter(({ contract }) => !contract).map(({ symbol }) => symbol);
  const symbol = encodeURIComponent(spot.includes(S.symbol) ? S.symbol : (spot[0] ?? 'SYMBOL'));
  return `curl "${http}/api/v3/depth?symbol=${symbol}&limit=5"
curl -N "${http}/stream/sse?streams=${symbol.toLowerCase()}@trade"`;
}

async function ccxtLines() {
  const response = await fetch('/page/ccxt-recipe.txt');
  if (!response.ok) throw new Error(response.statusText);
  const recipe = (await response.text()).replace(/http:[/\d.:]+/, () => http);
  return `# Call point(ccxt.binance(…)). It replaces every URL, so that no request goes to Binance.\n${recipe}`;
}

/** A client selector, and the snippet for the selected client. */
export function clients() {
  const lines = h('pre', { tabindex: 0, role: 'region', 'aria-label': 'Code for your client' });
  /** @type {Record<string, string>} */
  const snippets = { [ANY_BOT]: execLines(), ccxt: '# See: outcry docs start/clients', curl: '' };
  let chosen = ANY_BOT;
  const choose = (/** @type {string} */ name) => {
    chosen = name;
    snippets.curl = curlLines();
    set(lines, snippets[name] ?? '');
    for (const it of buttons) setAttr(it, 'aria-pressed', it.textContent === name);
  };
  const buttons = Object.keys(snippets).map((name) =>
    h('button', { type: 'button', onclick: () => choose(name) }, name),
  );
  const take = h('button', { type: 'button', class: 'small' }, 'Copy');
  take.addEventListener('click', () => void copy(take, lines.textContent ?? ''));
  choose(ANY_BOT);
  const replace = (/** @type {string} */ name, /** @type {string} */ snippet) => {
    snippets[name] = snippet;
    choose(chosen);
  };
  ccxtLines().then((recipe) => replace('ccxt', recipe), () => {});
  // Without a response, the command with --url stays, and that works too.
  if (S.isOperator) admin('state').then(({ demoFolder }) => replace(ANY_BOT, execLines(demoFolder)), () => {});
  return [h('div', { class: 'choice' }, ...buttons, h('span', { class: 'grow' }), take), lines];
}

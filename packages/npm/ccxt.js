// Points a ccxt client at the test's exchange, without changing how it reads responses.

const ORIGIN = /^(http|ws)s?:\/\/[^/]+/;
const SPOT_STREAMS = /^wss:\/\/(demo-)?stream\.[^/]+\/ws$/;

/**
 * @param {boolean} pro
 * @param {boolean} futures
 * @param {object} config
 * @returns {Promise<any>}
 */
export async function create(pro, futures, config) {
  // A variable keeps this optional package out of the type declarations.
  const name = 'ccxt';
  const { default: ccxt } = await import(name).catch((cause) => {
    throw new Error(`exchange.ccxt() needs ccxt: run \`npm install ccxt\` (${cause.message})`, { cause });
  });
  return new (pro ? ccxt.pro : ccxt)[futures ? 'binanceusdm' : 'binance'](config);
}

/**
 * Makes the client's `milliseconds()` and `seconds()` the recorded time. Requests are still signed with system time,
 * which stays valid however far the recorded time moves.
 * @param {any} client
 * @param {() => number} recordedMs
 */
export function follow(client, recordedMs) {
  client.milliseconds = recordedMs;
  client.seconds = () => Math.floor(recordedMs() / 1000);
  client.nonce = () => Date.now();
}

/**
 * Replaces the host of every URL, including those for the testnet and for demo trading.
 * @param {any} client
 * @param {string} http
 * @param {string} ws
 */
export async function redirect(client, http, ws) {
  /** @type {Map<string, string>} */
  const originals = new Map();

  /** @type {(value: any) => any} */
  const local = (value) => {
    if (Array.isArray(value)) return value.map(local);
    if (value && typeof value === 'object') {
      return Object.fromEntries(Object.entries(value).map(([name, it]) => [name, local(it)]));
    }
    if (typeof value !== 'string' || !ORIGIN.test(value)) return value;
    // ccxt takes a socket for spot's only if its URL has this word, which Binance has in the host.
    const suffix = SPOT_STREAMS.test(value) ? '/stream' : '';
    const url = value.replace(ORIGIN, (_, scheme) => (scheme === 'ws' ? ws : http)) + suffix;
    if (!originals.has(url)) originals.set(url, value);
    return url;
  };

  const original = (/** @type {string | undefined} */ url) => {
    const [prefix] = [...originals.keys()].filter((it) => url?.startsWith(it)).sort((a, b) => b.length - a.length);
    return prefix === undefined ? url : `${originals.get(prefix)}${url?.slice(prefix.length)}`;
  };

  // Several URLs become the same one. The first wins, which is Spot's production URL.
  client.urls = local({ api: client.urls.api, ...client.urls });

  // ccxt chooses its exception classes, which differ between spot and futures, by the host in the URL.
  const exceptions = client.getExceptionsByUrl?.bind(client);
  if (exceptions) {
    client.getExceptionsByUrl = (/** @type {string} */ url, /** @type {string} */ table) =>
      exceptions(original(url), table);
  }

  // Without this, ccxt rejects WebSockets that do not use TLS.
  await client.loadHttpProxyAgent?.();
}

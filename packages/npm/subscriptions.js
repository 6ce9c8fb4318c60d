// Finds the subscriptions that have received no event, in the record of a lane.

import { unescape } from 'node:querystring';

/**
 * @typedef {object} Subscription
 * @property {string} name
 * @property {string} base the path before `/ws` or `/stream`, such as `/market`; that of spot is empty
 * @property {number} connection
 * @property {boolean} isOverHttp
 * @property {string} [withheldBy] the fault rule that has kept its events from the bot
 */
/** @typedef {Record<string, any>} Entry */

/** The record's name for user data, also in place of a listen key. */
export const USER = 'user';

const USER_METHODS = ['userDataStream.subscribe', 'userDataStream.subscribe.signature'];
const COMBINED_PATH = /^(\/public|\/market|\/private|\/sbe)?\/stream/;
/** ccxt numbers its sockets, as in `/ws/stream/0`. */
const SOCKET_LABEL = /^(stream|\d*)$/;

/** Only the newest subscription of a stream counts, so a stream is silent again after a reconnect. */
export class Subscriptions {
  /** @type {Map<string, Subscription>} */
  #silent = new Map();
  /** @type {Map<number, string>} */
  #paths = new Map();
  /** @type {Map<number, Subscription[]>} */
  #unanswered = new Map();

  silent() {
    return [...this.#silent.values()];
  }

  /** For a gap in the record, in which any stream may have sent. */
  forget() {
    this.#silent.clear();
  }

  /** @param {Entry} entry */
  read(entry) {
    if (entry.kind === 'open') {
      this.#paths.set(entry.connection, entry.path.split('?')[0]);
      this.#add(entry, namesIn(entry.path));
    } else if (entry.kind === 'close') {
      this.#paths.delete(entry.connection);
    } else if (entry.kind === 'request') {
      const names = namesOfRequest(entry);
      if (names.length > 0) this.#unanswered.set(entry.number, this.#add(entry, names));
    } else if (entry.kind === 'response') {
      if (entry.status >= 400) this.#remove(this.#unanswered.get(entry.request) ?? []);
      this.#unanswered.delete(entry.request);
    } else if (entry.kind === 'event') {
      this.#readEvent(entry);
    }
  }

  /**
   * @param {Entry} entry
   * @param {string[]} names
   */
  #add({ connection, api }, names) {
    const path = this.#paths.get(connection) ?? '';
    // On Binance's futures host, a path without a prefix serves the streams of `/public`.
    const base = /^\/(public|market|private|sbe)\b/.exec(path)?.[0] ?? (api === 'futures' ? '/public' : '');
    const added = names.map((name) => ({ name, base, connection, isOverHttp: path.endsWith('/sse') }));
    for (const subscription of added) this.#silent.set(`${base}/${subscription.name}`, subscription);
    return added;
  }

  /** @param {Subscription[]} subscriptions */
  #remove(subscriptions) {
    for (const { base, name } of subscriptions) this.#silent.delete(`${base}/${name}`);
  }

  /** @param {Entry} entry */
  #readEvent({ connection, stream, delivered, rule }) {
    const own = this.silent().filter((subscription) => subscription.connection === connection);
    // The events of a combined stream say their name. For the others, the record infers it from their fields.
    const isNamed = COMBINED_PATH.test(this.#paths.get(connection) ?? '');
    const senders = own.filter((sender) => sender.name === stream || (!isNamed && looksLike(sender, stream)));
    if (delivered) this.#remove(senders);
    else for (const subscription of senders) subscription.withheldBy = rule;
  }
}

/** @param {string} address */
function namesIn(address) {
  // The plus sign of a time zone is no space.
  const [path = '', query = ''] = address.replaceAll('+', '%2B').split('?');
  const parameters = new URLSearchParams(query);
  const inPath = unescape(/\/ws\/(.*)/.exec(path)?.[1] ?? '');
  const lists = [inPath, ...parameters.getAll('streams'), ...parameters.getAll('listenKey')];
  return lists.flatMap((names) => names.split('/')).filter((name) => !SOCKET_LABEL.test(name));
}

/**
 * @param {Entry} entry
 * @returns {string[]}
 */
function namesOfRequest({ method, via, params }) {
  if (USER_METHODS.includes(method)) return [USER];
  if (method !== 'SUBSCRIBE') return [];
  // A subscription to a book is answered with a snapshot, so only one to trades is recorded under this method.
  if (via === 'fix') return params?.symbol ? [`${params.symbol.toLowerCase()}@trade`] : [];
  return (params?.streams ?? '').split('/').filter(Boolean);
}

/**
 * Whether the events of both have the same fields, so that the record cannot tell them apart.
 * @param {Subscription} subscription
 * @param {string} stream
 */
function looksLike({ name, base }, stream) {
  const own = symbolAndKind(name, base);
  const other = symbolAndKind(stream, base);
  return own.kind === other.kind && ['', other.symbol].includes(own.symbol);
}

/**
 * @param {string} name
 * @param {string} base
 */
function symbolAndKind(name, base) {
  const [symbol = '', kind = name] = name.replace('!', '@').split('@');
  if (/^depth\d+$/.test(kind)) {
    // Spot's partial books name no symbol, and those of futures look like changes of the book.
    return base === '/public' ? { symbol, kind: 'depth' } : { symbol: '', kind: 'partial book' };
  }
  return { symbol, kind: kind.startsWith('obi') ? 'obi' : kind };
}

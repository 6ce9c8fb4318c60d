// HTTP requests to the exchange, and its error responses.

import { request } from 'node:http';
import { text } from 'node:stream/consumers';

const RESPONSE_MS_MAX = 30_000;
const ERROR_TEXT_LENGTH_MAX = 300;

/** The exchange rejected a request. */
export class Refused extends Error {
  /**
   * @param {number} status
   * @param {number} code
   * @param {string} message
   * @param {number} [retryAfter] the header of that name, in seconds
   */
  constructor(status, code, message, retryAfter) {
    super(`${message} (code ${code}, status ${status})`);
    this.name = 'Refused';
    this.status = status;
    this.code = code;
    this.retryAfter = retryAfter;
  }
}

/**
 * Sends one request and returns the parsed JSON response.
 * @param {string} method
 * @param {string} url
 * @param {Record<string, string>} headers
 * @param {string} [body]
 * @returns {Promise<any>}
 */
export async function send(method, url, headers, body) {
  const signal = AbortSignal.timeout(RESPONSE_MS_MAX);
  const response = await fetch(url, { method, headers, signal, ...(body && { body }) });
  const content = await response.text();
  if (!response.ok) throw rejection(response.status, response.headers.get('retry-after'), content);
  return content ? parse(content) : {};
}

/**
 * Like `send`, but waits for any length of time. `fetch` always gives up after five minutes.
 * @type {typeof send}
 */
export async function sendWithoutTimeout(method, url, headers, body) {
  /** @type {import('node:http').IncomingMessage} */
  const response = await new Promise((resolve, reject) => {
    request(url, { method, headers }, resolve).on('error', reject).end(body);
  });
  const [status, content] = [response.statusCode ?? 0, await text(response)];
  if (status >= 400) throw rejection(status, response.headers['retry-after'], content);
  return parse(content);
}

/**
 * @param {number} status
 * @param {string | null | undefined} wait the header Retry-After
 * @param {string} content
 */
function rejection(status, wait, content) {
  let error;
  try {
    error = JSON.parse(content);
  } catch {
    // The body can also be HTML, as from a CDN.
  }
  const message = error?.msg ?? content.replace(/\s+/g, ' ').trim().slice(0, ERROR_TEXT_LENGTH_MAX);
  return new Refused(status, Number(error?.code ?? 0), String(message), wait ? Number(wait) : undefined);
}

/**
 * A handler for `catch` that turns one kind of rejection into `undefined`.
 * @param {{ status: number } | { code: number }} kind
 */
export function ignore(kind) {
  return (/** @type {unknown} */ error) => {
    if (!(error instanceof Refused)) throw error;
    if ('status' in kind ? error.status !== kind.status : error.code !== kind.code) throw error;
    return undefined;
  };
}

/** @param {Record<string, string | number>} parameters */
export function query(parameters) {
  return new URLSearchParams(Object.entries(parameters).map(([name, value]) => [name, String(value)])).toString();
}

/**
 * Parses JSON. An integer that a number would round, such as a large order id, becomes a bigint.
 * @param {string} content
 */
export function parse(content) {
  const isLarge = (/** @type {string} */ it) => /^\d+$/.test(it) && !Number.isSafeInteger(Number(it));
  /** @type {(key: string, value: unknown, context?: { source?: string }) => unknown} */
  const revive = (_, value, { source = '' } = {}) => (isLarge(source) ? BigInt(source) : value);
  return JSON.parse(content, revive);
}

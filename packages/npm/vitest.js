// Vitest's `test` with an `exchange` fixture: one address per test file, and a new market for each test.

import { test as plain } from 'vitest';

import { Server } from './testing.js';

/** @typedef {import('./testing.js').Exchange} Exchange */
/** @typedef {import('./testing.js').Funds} Funds */
/** @typedef {import('./testing.js').ServerOptions} ServerOptions */
/** @typedef {import('vitest').TestAPI<{ server: Server, exchange: Exchange }>} Test */
/** @typedef {import('vitest').TestContext & { server: Server }} Context */

/**
 * The server behind each value of the fixture `server`.
 * @type {WeakMap<Server, Server>}
 */
const servers = new WeakMap();

/** @type {Test} */
export const test = testWith({});

/**
 * A `test` whose exchange has these options: `testWith({ rateLimits: true })('name', async ({ exchange }) => {})`.
 * @param {ServerOptions} options
 * @returns {Test}
 */
export function testWith({ funds, ...options }) {
  const isPerTest = Object.keys(options).length > 0;
  // The type of fixtures differs between versions of vitest.
  return /** @type {any} */ (plain).extend({
    server: [
      // Vitest infers a fixture's dependencies from the destructuring pattern, so it must be present.
      async ({}, /** @type {(server: Server) => Promise<void>} */ use) => {
        const server = await Server.start(options);
        await use(sharedOnChange(server));
        await server.stop();
      },
      // Vitest keeps only one file-scoped value per name, so a server with options cannot have that scope.
      { scope: isPerTest ? 'test' : 'file' },
    ],
    exchange: async (/** @type {Context} */ { server, task }, /** @type {(it: Exchange) => Promise<void>} */ use) => {
      const ours = servers.get(server);
      // Concurrent tests would trade with each other.
      const own = task.concurrent && !isPerTest && ours?._isShared === false ? await Server.start() : undefined;
      try {
        const exchange = await (own ?? ours ?? server).exchange(funds);
        await use(exchange);
        await finish(exchange, task);
      } finally {
        await own?.stop();
      }
    },
  });
}

/**
 * Vitest sets up a user's file-scoped fixture during the first test that needs it. What such a fixture creates through
 * `server` must outlive that test, so the file's tests share one market from then on.
 * @param {Server} server
 */
function sharedOnChange(server) {
  const proxy = new Proxy(server, {
    get(target, name) {
      const member = Reflect.get(target, name);
      if (typeof member !== 'function' || name === 'constructor') return member;
      return (/** @type {unknown[]} */ ...args) => {
        if (name === 'account' || (name === 'admin' && args[0] !== 'GET')) target._isShared = true;
        return member.apply(target, args);
      };
    },
  });
  servers.set(proxy, server);
  return proxy;
}

/**
 * Closes the exchange, and prints its report if the test has failed.
 * @param {Exchange} exchange
 * @param {Context['task']} task
 */
async function finish(exchange, task) {
  const state = /** @type {string | undefined} */ (task.result?.state);
  let hasFailed = state === 'fail';
  if (hasFailed || state === 'skip') exchange._dismissFaults();
  try {
    if (!hasFailed) exchange._rejectLacks();
    await exchange._removeFaults();
  } catch (error) {
    hasFailed = true;
    throw error;
  } finally {
    if (hasFailed && !task.fails) console.error(await exchange._fail());
    await exchange.close();
  }
}

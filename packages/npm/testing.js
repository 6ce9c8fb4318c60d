// Helpers for testing bots: start an exchange, move its market, inject faults and check the results.
//
//   const server = await Server.start();
//   const exchange = await server.exchange();
//   await exchange.setPrice('BTCUSDT', 60000);
//   await exchange.fault('order.place', { fail: 'timeout', executed: true, times: 1 }, async () => {
//     await myBot(await exchange.ccxt()).runOnce();
//   });
//   expect(await exchange.orders('BTCUSDT')).toHaveLength(1);
//   await server.stop();
//
// With vitest, `outcry/vitest` starts and stops the server for you. Only `exchange.ccxt()` needs another package.

/** @typedef {import('./amounts.js').Amount} Amount */
/** @typedef {import('./account.js').Funds} Funds */
/** @typedef {import('./faults.js').FaultOptions} FaultOptions */
/** @typedef {import('./server.js').ServerOptions} ServerOptions */

export { Account, FUNDS } from './account.js';
export { connect } from './backtest.js';
export { Clock } from './clock.js';
export { Cluster } from './cluster.js';
export { Refused } from './connection.js';
export { Exchange } from './exchange.js';
export { Fault } from './faults.js';
export { SETTINGS } from './process.js';
export { Running, Server } from './server.js';
export { Trader } from './trader.js';

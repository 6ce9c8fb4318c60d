export type Amount = import('./amounts.js').Amount;
export type Funds = import('./account.js').Funds;
export type FaultOptions = import('./faults.js').FaultOptions;
export type ServerOptions = import('./server.js').ServerOptions;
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

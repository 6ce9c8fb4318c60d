// An account with what a bot needs beside it: URLs, a ccxt client, and the clock of a recorded market.

import { Account } from './account.js';
import * as ccxt from './ccxt.js';
import { Clock } from './clock.js';

/** The part of `Exchange` that a bot can use too. */
export class Trader extends Account {
  /** The clock of the recorded market. */
  clock = new Clock(this);

  /**
   * @param {Account} account
   * @param {{ http: string, ws: string }} urls
   * @param {string[]} recorded the symbols that a recording plays
   */
  constructor(account, { http, ws }, recorded) {
    super(account.server, account.name, account.key, account.secret, account._unlimitedKey);
    this._fixSender = account._fixSender;
    this.http = http;
    this.ws = ws;
    this._recorded = recorded;
  }

  /**
   * A `ccxt.binance` for this account, or with `pro` a `ccxt.pro.binance`. With `futures` it is a `binanceusdm`.
   * @param {{ pro?: boolean, futures?: boolean } & Record<string, unknown>} [config] these two, and ccxt's own options
   * @returns {Promise<any>}
   */
  async ccxt({ pro = false, futures = false, ...config } = {}) {
    // ccxt would wait in real time between requests, while a recorded market has a time of its own.
    const defaults = this._recorded.length > 0 ? { enableRateLimit: false } : {};
    return this.redirect(await ccxt.create(pro, futures, { ...defaults, ...config }));
  }

  /**
   * Gives an existing ccxt client for Binance this exchange's URLs and this account's key, and returns it.
   * @template {object} Client
   * @param {Client} client
   * @returns {Promise<Client>}
   */
  async redirect(client) {
    await ccxt.redirect(Object.assign(client, { apiKey: this.key, secret: this.secret }), this.http, this.ws);
    if (this._recorded.length > 0) {
      await this.clock.state();
      ccxt.follow(client, () => this.clock._estimate());
    }
    return client;
  }
}

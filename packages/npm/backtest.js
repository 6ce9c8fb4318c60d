// The exchange as seen by a bot that `outcry backtest` has started.

import { Account } from './account.js';
import { Running } from './server.js';
import { Trader } from './trader.js';

const VARIABLES = ['BASE_HTTP', 'KEY_A', 'SECRET_A'];

/**
 * The account that the variables of `outcry backtest`, `exchange.startBot()` or `demo.env` name. It changes nothing on
 * the exchange, and all its signed requests use the bot's key.
 * @param {Record<string, string | undefined>} [environment]
 */
export async function connect(environment = process.env) {
  const missing = VARIABLES.filter((name) => !environment[name]);
  if (missing.length > 0) {
    const advice = 'start this program with `outcry backtest RECORDING -- COMMAND`';
    throw new Error(`the environment lacks ${missing.join(', ')}: ${advice}`);
  }
  const [http = '', key = '', secret = ''] = VARIABLES.map((name) => environment[name]);
  const token = environment.ADMIN_TOKEN;
  const server = token ? new Running(http, token) : new WithoutToken(http, '');
  const account = new Account(server, '', key, secret);
  const urls = { http, ws: environment.BASE_WS ?? server.ws };
  // In a recorded market a bot has the token, to move the clock.
  if (!token) return new Trader(account, urls, []);
  const { uid } = await account._direct('GET', 'account');
  account.name = (await server._admin('GET', 'accounts')).find((/** @type {any} */ it) => it.uid === uid).name;
  return new Trader(account, urls, await server._recordedSymbols());
}

class WithoutToken extends Running {
  /**
   * @override
   * @returns {Promise<any>}
   */
  async _admin() {
    throw new Error('this call needs ADMIN_TOKEN, which the environment lacks: use call() or ccxt()');
  }
}

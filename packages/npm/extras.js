// The demo's features that a test exchange has only on request, TLS and the ITCH feed, and its FIX port.

import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** The extras of one server. Each of its markets has a new data folder, but all have the same CA. */
export class Extras {
  /** @type {string | undefined} */
  #folder;
  hasTls = false;
  fixOrderEntry = '';
  /** @type {Record<string, string>} */
  itch = {};

  /** @param {{ tls?: boolean, itch?: boolean }} [options] */
  constructor({ tls = false, itch = false } = {}) {
    this.setting = [tls && 'tls', itch && 'itch', 'fix'].filter(Boolean).join(',');
  }

  get caFile() {
    return this.#folder && join(this.#folder, 'ca.pem');
  }

  /**
   * Gives a new data folder the certificate of the earlier ones.
   * @param {string} data
   */
  prepare(data) {
    if (!this.#folder || existsSync(data)) return;
    mkdirSync(data, { mode: 0o700 });
    cpSync(this.#folder, join(data, 'tls'), { recursive: true });
  }

  /**
   * Reads what an exchange that has started offers.
   * @param {string} data
   */
  read(data) {
    const text = readFileSync(join(data, 'demo.env'), 'utf8');
    this.hasTls = /^BASE_HTTPS=/m.test(text);
    this.fixOrderEntry = /^FIX_OE=(.*)$/m.exec(text)?.[1] ?? '';
    this.itch = Object.fromEntries([...text.matchAll(/^(ITCH_\w+)=(.*)$/gm)].map((it) => it.slice(1)));
    if (/^CA_FILE=/m.test(text) && !this.#folder) {
      this.#folder = mkdtempSync(join(tmpdir(), 'outcry-tls-'));
      cpSync(join(data, 'tls'), this.#folder, { recursive: true });
    }
  }

  /**
   * The same address with TLS.
   * @param {string} url
   */
  secure(url) {
    if (!this.hasTls) throw new Error('TLS is off: pass tls: true to `Server.start` or `testWith`');
    return url.replace('://', 's://');
  }

  /**
   * The variables for a bot that connects to these addresses.
   * @param {string} http
   * @param {string} ws
   * @returns {Record<string, string>}
   */
  environment(http, ws) {
    const secure = this.hasTls && { BASE_HTTPS: this.secure(http), BASE_WSS: this.secure(ws) };
    return { ...secure, ...(this.caFile && { CA_FILE: this.caFile }), ...this.itch };
  }

  remove() {
    if (this.#folder) rmSync(this.#folder, { recursive: true, force: true });
  }
}

// Runs a bot under `outcry exec`, where it reaches only its exchange, and reads which other hosts it has tried.

import { execFile } from 'node:child_process';
import { accessSync, constants, existsSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join, resolve, sep } from 'node:path';
import { promisify } from 'node:util';

export const WAY_OUT = 'pass isolate: false, with which the bot can reach real venues';
/** The exit status of `outcry exec` if it has not started the bot. */
export const NOT_ISOLATED = 125;
const CHECK_MS_MAX = 30_000;
const HOSTS_SHOWN = 20;

/** @typedef {Record<string, string | undefined>} Variables */

/** The isolation of one bot. */
export class Isolation {
  #folder = mkdtempSync(join(tmpdir(), 'outcry-bot-hosts-'));
  #record = join(this.#folder, 'blocked-hosts');
  /** @type {string[]} */
  #hosts = [];
  #urls;
  #exec;

  /**
   * Throws if no bot can be isolated here.
   * @param {string} program `outcry`
   */
  static async check(program) {
    try {
      await promisify(execFile)(program, ['exec', '--check'], { timeout: CHECK_MS_MAX });
    } catch (error) {
      const { stderr, message } = /** @type {Error & { stderr?: string }} */ (error);
      throw new Error(`${(stderr || message).trim().replace(/^outcry: /, '')}; or ${WAY_OUT}`);
    }
  }

  /**
   * @param {string} program `outcry`
   * @param {{ BASE_HTTP: string, BASE_WS: string }} environment
   * @param {string[]} flags further ones of `outcry exec`
   */
  constructor(program, { BASE_HTTP, BASE_WS }, flags) {
    // `outcry exec` sets these to the exchange's address.
    this.#urls = { BASE_HTTP, BASE_WS };
    // The bot may have another working folder.
    const found = program.includes(sep) ? resolve(program) : program;
    this.#exec = [found, 'exec', '--url', BASE_HTTP, '--blocked-hosts', this.#record, ...flags];
  }

  /**
   * Returns the command and the variables that start this bot isolated.
   * @param {string[]} command
   * @param {Variables} env
   * @param {string | undefined} cwd
   * @returns {{ command: string[], env: Variables }}
   */
  wrap(command, env, cwd) {
    requireProgram(command[0] ?? '', env, cwd);
    const changed = Object.entries(this.#urls).filter(([name, url]) => env[name] !== url);
    const setOwnUrls = changed.length > 0 ? ['env', ...changed.map(([name]) => `${name}=${env[name] ?? ''}`)] : [];
    return { command: [...this.#exec, '--', ...setOwnUrls, ...command], env: { ...env, ...this.#urls } };
  }

  /** Names the hosts that the bot has tried in vain, and the next step. */
  unreachable() {
    const hosts = this.#readHosts();
    if (hosts.length === 0) return undefined;
    const more = hosts.length > HOSTS_SHOWN ? ` and ${hosts.length - HOSTS_SHOWN} more` : '';
    return (
      `could not reach ${hosts.slice(0, HOSTS_SHOWN).join(', ')}${more}, because it is isolated: ` +
      'for a server on this machine, pass forward: [PORT] to startBot(), as with --forward'
    );
  }

  #readHosts() {
    if (existsSync(this.#record)) {
      this.#hosts = [...new Set(readFileSync(this.#record, 'utf8').split('\n'))].filter(Boolean).sort();
    }
    return this.#hosts;
  }

  /** Call it when the bot's output is closed: all attempts are written then. `unreachable()` stays available. */
  close() {
    this.#readHosts();
    rmSync(this.#folder, { recursive: true, force: true });
  }
}

/**
 * Throws as `spawn` would. Under `outcry exec`, a missing program is only an exit status.
 * @param {string} program
 * @param {Variables} env
 * @param {string | undefined} cwd
 */
function requireProgram(program, env, cwd) {
  const folders = program.includes(sep) ? [''] : (env.PATH ?? '/usr/bin:/bin').split(delimiter);
  const candidates = folders.map((folder) => resolve(cwd ?? '', folder, program));
  if (candidates.some(isProgram)) return;
  const code = candidates.some((path) => existsSync(path)) ? 'EACCES' : 'ENOENT';
  throw Object.assign(new Error(`spawn ${program} ${code}`), { code, path: program });
}

/** @param {string} path */
function isProgram(path) {
  try {
    accessSync(path, constants.X_OK);
    return statSync(path).isFile();
  } catch {
    return false;
  }
}

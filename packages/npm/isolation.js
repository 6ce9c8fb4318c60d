// Runs a bot under `outcry exec`, where it reaches only its exchange, and reads which other hosts it has tried.

import { accessSync, constants, existsSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join, resolve, sep } from 'node:path';

export const WAY_OUT = 'pass isolate: false, with which the bot can reach real venues';
/** The exit status of `outcry exec` if it has not started the bot. */
export const NOT_ISOLATED = 125;
/** The last two are SQLite's, which does not pass on the system's text. */
export const READ_ONLY_ERROR = /read-only file system|readonly database|unable to open database file/i;
/** @type {string} */
export const READ_ONLY =
  "could not write a file: outside the current folder, its script's folder, the home and the temporary folder, " +
  "a tested bot's files are read-only, also behind a link; let it write to BOT_DIR, " +
  'or pass share: [FOLDER] to startBot(), as with --share, if it may change the real files';
const HOSTS_SHOWN = 20;
/** These begin the lines of its record that say that a server is in use outside, or has become the bot's own. */
const IN_USE = 'in-use ';
const OWN = 'own ';

/** @typedef {Record<string, string | undefined>} Variables */

/** The isolation of one bot. */
export class Isolation {
  #folder = mkdtempSync(join(tmpdir(), 'outcry-bot-hosts-'));
  #record = join(this.#folder, 'blocked-hosts');
  /** @type {string[]} */
  #lines = [];
  #urls;
  #exec;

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
    const attempts = this.#readLines().filter((line) => !line.startsWith(IN_USE) && !line.startsWith(OWN));
    const hosts = [...new Set(attempts)].sort();
    if (hosts.length === 0) return undefined;
    const more = hosts.length > HOSTS_SHOWN ? ` and ${hosts.length - HOSTS_SHOWN} more` : '';
    return (
      `could not reach ${hosts.slice(0, HOSTS_SHOWN).join(', ')}${more}, because it is isolated: ` +
      'for a server on this machine, pass forward: [PORT] to startBot(), as with --forward'
    );
  }

  /** Names the servers of this machine that the bot has tried in vain, and the next step. */
  lack() {
    /** @type {Set<string>} */
    const servers = new Set();
    for (const line of this.#readLines()) {
      if (line.startsWith(IN_USE)) servers.add(line.slice(IN_USE.length));
      else if (line.startsWith(OWN)) servers.delete(line.slice(OWN.length));
    }
    return [...servers].sort().map(lackText).join('; it ') || undefined;
  }

  #readLines() {
    if (existsSync(this.#record)) this.#lines = readFileSync(this.#record, 'utf8').split('\n').filter(Boolean);
    return this.#lines;
  }

  /** Call it when the bot's output is closed: all attempts are written then. `unreachable()` stays available. */
  close() {
    this.#readLines();
    rmSync(this.#folder, { recursive: true, force: true });
  }
}

/**
 * The flags of `outcry exec` for these options of `startBot`. The bot may have another working folder.
 * @param {string[]} share
 * @param {(number | string)[]} without
 */
export function accessFlags(share, without) {
  const missing = share.find((path) => !existsSync(path));
  if (missing !== undefined) {
    throw new Error(`\`share\` names ${missing}, which does not exist: make it first, or share its folder`);
  }
  return [
    ...share.map((path) => `--share=${resolve(path)}`),
    ...without.map((server) => `--without=${typeof server === 'number' ? server : resolve(server)}`),
  ];
}

/** @param {string} server */
function lackText(server) {
  const [option, value] = server.startsWith('/') ? ['share', `'${server}'`] : ['forward', server.split(':').at(-1)];
  return (
    `could not reach ${server}, which is in use on this machine: pass ${option}: [${value}] to startBot() ` +
    `to share it, or without: [${value}] to test the bot without it`
  );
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

// One `outcry serve` process and its folder.

import { execFile, spawn } from 'node:child_process';
import { closeSync, existsSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

const START_MS_MAX = 30_000;
// A recording is read once before the exchange starts.
const RECORDING_START_MS_MAX = 3_600_000;
const STOP_MS_MAX = 20_000;

/** Settings of a test exchange: fast start-up and no rate limits. */
export const SETTINGS = ['log.durability=async', 'log.segment_bytes=1048576', 'server.rate_limits=false'];

/** The demo in a new temporary folder. It can be stopped and started again on the same data. */
export class Process {
  #folder = mkdtempSync(join(tmpdir(), 'outcry-test-'));
  /** @type {import('node:child_process').ChildProcess | undefined} */
  #child;
  data = join(this.#folder, 'data');
  isKept = false;

  /**
   * @param {import('./launch.js').Launch} launch
   * @param {import('./extras.js').Extras} extras
   */
  constructor(launch, extras) {
    this.launch = launch;
    this.extras = extras;
  }

  /**
   * Returns the URL and the admin token when the exchange is ready.
   * @param {number} port
   * @returns {Promise<{ http: string, token: string }>}
   */
  async start(port) {
    const [ready, config] = [join(this.#folder, 'ready.json'), join(this.#folder, 'outcry.toml')];
    rmSync(ready, { force: true });
    const args = ['serve', '--demo', '--with-parent', '--listen', `127.0.0.1:${port}`, '--data', this.data];
    const settings = [...SETTINGS, `demo.extras=${this.extras.setting}`, 'data.private=true'];
    args.push('--ready-file', ready, ...settings.map((setting) => `--set=${setting}`), ...this.launch.arguments);
    if (this.launch.configuration) {
      writeFileSync(config, this.launch.configuration);
      args.push('--config', config);
    }
    this.extras.prepare(this.data);
    const log = openSync(join(this.#folder, 'log'), 'a');
    // The server exits when its standard input closes, which happens when this process exits.
    const child = (this.#child = spawn(this.launch.program, args, { stdio: ['pipe', log, log] }));
    closeSync(log);
    /** @type {Error | undefined} */
    let failure;
    child.on('error', (error) => (failure = error));
    const end = Date.now() + (args.includes('--market') ? RECORDING_START_MS_MAX : START_MS_MAX);
    while (!existsSync(ready)) {
      if (failure || hasEnded(child) || Date.now() > end) {
        throw new Error(`the exchange failed to start: ${failure?.message ?? this.log().trim()}`);
      }
      await sleep(2);
    }
    this.extras.read(this.data);
    const token = readFileSync(join(this.data, 'admin.token'), 'utf8').trim();
    return { http: JSON.parse(readFileSync(ready, 'utf8')).http, token };
  }

  async stop(kill = false) {
    const child = this.#child;
    if (child?.pid === undefined || hasEnded(child)) return;
    const ended = new Promise((resolve) => child.once('exit', resolve));
    const killTimer = setTimeout(() => child.kill('SIGKILL'), STOP_MS_MAX);
    if (kill) child.kill('SIGKILL');
    else child.stdin?.end();
    await ended;
    clearTimeout(killTimer);
  }

  /** Stops the process, and deletes the folder unless it is kept. */
  async remove() {
    await this.stop();
    if (!this.isKept) rmSync(this.#folder, { recursive: true, force: true });
  }

  log() {
    const path = join(this.#folder, 'log');
    return existsSync(path) ? readFileSync(path, 'utf8') : '';
  }

  /**
   * The output of `outcry explain`.
   * @param {string} order
   * @returns {Promise<string>}
   */
  explain(order) {
    return new Promise((resolve) => {
      const args = ['explain', this.data, order];
      execFile(this.launch.program, args, { timeout: START_MS_MAX }, (error, out, problems) => {
        resolve((out + problems).trim() || String(error));
      });
    });
  }
}

/** @param {import('node:child_process').ChildProcess} child */
function hasEnded(child) {
  return child.exitCode !== null || child.signalCode !== null;
}

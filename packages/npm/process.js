// One process of `outcry serve` or `outcry cluster`, and its folder.

import { execFile, spawn } from 'node:child_process';
import { closeSync, existsSync, globSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';

import { parse } from './connection.js';

const START_MS_MAX = 30_000;
const CLUSTER_START_MS_MAX = 120_000;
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
  /** @type {Map<number, (response?: { result?: any, error?: string }) => void>} the requests to a cluster, by id */
  #pending = new Map();
  #lastRequest = 0;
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
    const { isCluster } = this.launch;
    const command = isCluster ? ['cluster', '--listen', '0', '--fixture'] : ['serve', '--with-parent', '--listen'];
    const args = [...command, `127.0.0.1:${port}`, '--demo', '--data', this.data];
    const settings = [...SETTINGS, `demo.extras=${this.extras.setting}`, 'data.private=true'];
    args.push('--ready-file', ready, ...settings.map((setting) => `--set=${setting}`), ...this.launch.arguments);
    if (this.launch.configuration) {
      writeFileSync(config, this.launch.configuration);
      args.push('--config', config);
    }
    this.extras.prepare(this.data);
    const log = openSync(join(this.#folder, 'log'), 'a');
    // The server exits when its standard input closes, which happens when this process exits.
    // A cluster has its own session: if it is killed, the kernel then wakes its frozen nodes, and they exit too.
    const output = isCluster ? 'pipe' : log;
    const child = spawn(this.launch.program, args, { stdio: ['pipe', output, log], detached: isCluster });
    this.#child = child;
    closeSync(log);
    if (child.stdout) this.#readResponses(child.stdout);
    /** @type {Error | undefined} */
    let failure;
    child.on('error', (error) => (failure = error));
    const usualMs = isCluster ? CLUSTER_START_MS_MAX : START_MS_MAX;
    const end = Date.now() + (args.includes('--market') ? RECORDING_START_MS_MAX : usualMs);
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

  /**
   * Sends a request to the process of a cluster, and returns its result.
   * @type {import('./cluster.js').Send}
   */
  async send(method, path, body) {
    const id = (this.#lastRequest += 1);
    /** @type {{ result?: any, error?: string } | undefined} */
    const response = await new Promise((resolve) => {
      const input = this.#child?.stdin;
      if (!input?.writable) return resolve(undefined);
      this.#pending.set(id, resolve);
      input.write(`${JSON.stringify({ id, method, path, body })}\n`);
    });
    if (response === undefined) throw new Error(`the cluster has stopped: ${this.log().trim()}`);
    if (response.error !== undefined) throw new Error(response.error);
    return response.result;
  }

  /** @param {import('node:stream').Readable} output */
  #readResponses(output) {
    const lines = createInterface({ input: output });
    lines.on('line', (line) => {
      const response = parse(line);
      this.#pending.get(response.id)?.(response);
      this.#pending.delete(response.id);
    });
    lines.on('close', () => {
      this.#child?.stdin?.destroy();
      for (const resolve of this.#pending.values()) resolve();
    });
    // A request that cannot be written fails when the output closes.
    this.#child?.stdin?.on('error', () => {});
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
    const names = globSync('node-*.log', { cwd: this.data }).sort();
    const ofNodes = names.map((name) => `${name}:\n${readFileSync(join(this.data, name), 'utf8')}`);
    return (existsSync(path) ? readFileSync(path, 'utf8') : '') + ofNodes.join('');
  }

  /**
   * The output of `outcry explain`.
   * @param {string} order
   * @returns {Promise<string>}
   */
  async explain(order) {
    const node = this.launch.isCluster ? `node-${(await this.send('GET', 'serving')) ?? 1}` : '';
    return new Promise((resolve) => {
      const args = ['explain', join(this.data, node), order];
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

// Starts and stops the exchanges that the browser test uses.
import { spawn } from 'node:child_process';
import { createHmac } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

export const TIMEOUT_MS = 60_000;

/** Polls until `probe` returns a truthy value, and returns that value. */
export async function until(what, probe) {
  const end = Date.now() + TIMEOUT_MS;
  for (;;) {
    const found = await probe();
    if (found) return found;
    if (Date.now() > end) throw new Error(`timed out waiting for ${what}`);
    await sleep(20);
  }
}

/** Repeats an assertion until it holds. After the timeout, its last failure is thrown. */
export async function eventually(assertion) {
  for (const end = Date.now() + TIMEOUT_MS; ; await sleep(20)) {
    try {
      return await assertion();
    } catch (error) {
      if (error.name !== 'AssertionError' || Date.now() > end) throw error;
    }
  }
}

/**
 * An exchange with its own data folder. It always exits when this process does. Its kind is `one` or `three` for a demo
 * with that many nodes, or `own` for one without `--demo`.
 */
export class Exchange {
  constructor(binary, folder, kind, options = []) {
    Object.assign(this, { binary, folder, kind, options, listen: '127.0.0.1:0' });
    fs.mkdirSync(folder, { recursive: true });
  }

  /** Starts the exchange and waits until it prints the link to the web UI. */
  async start() {
    const serve = ['serve', '--listen', this.listen, '--with-parent'];
    const isDemo = this.kind !== 'own';
    const kinds = { own: serve, one: [...serve, '--demo'], three: ['cluster', '--demo', '--listen', this.listen] };
    const shared = path.join(this.folder, 'shm');
    fs.mkdirSync(shared, { recursive: true });
    const own = this.kind === 'three' ? [] : ['--set', `data.runtime_directory=${shared}`];
    const data = path.join(this.folder, 'data');
    const process = spawn(this.binary, [...kinds[this.kind], '--data', data, ...own, ...this.options], {
      stdio: ['pipe', 'ignore', 'pipe'],
    });
    this.process = process;
    this.output = '';
    process.stderr.on('data', (text) => (this.output += text));
    this.ended = new Promise((resolve) => process.once('exit', resolve));
    const pageLine = isDemo ? /^page {2}(\S+)$/m : /^ +page +(\S+)$/m;
    const output = () => {
      if (process.exitCode != null) throw new Error(`the exchange exited:\n${this.output}`);
      // The last line of each banner.
      return pageLine.test(this.output) && (isDemo ? /ccxt {2}|Ctrl-C/ : /^ +engine /m).test(this.output);
    };
    await until('the link', output);
    this.link = pageLine.exec(this.output)[1];
    this.origin = new URL(this.link).origin;
    this.listen = new URL(this.link).host;
    this.env = Object.fromEntries(
      fs
        .readFileSync(path.join(data, isDemo ? 'demo.env' : 'exchange.env'), 'utf8')
        .trim()
        .split('\n')
        .map((line) => line.split(/=(.*)/s)),
    );
  }

  /** The same cluster, at the address of one node. */
  ofNode(node) {
    return Object.assign(Object.create(this), { origin: this.env['BASE_HTTP_' + node] });
  }

  query(account, route, parameters, api) {
    return this.send(account, route, parameters, api, 'GET');
  }

  /** Sends a signed request as the bot of account A or B would. Returns the response's body. */
  async send(account, route, parameters, api = '/api/v3', method = 'POST') {
    const query = new URLSearchParams({ ...parameters, timestamp: Date.now() }).toString();
    const signature = createHmac('sha256', this.env['SECRET_' + account])
      .update(query)
      .digest('hex');
    const headers = { 'X-MBX-APIKEY': this.env['KEY_' + account] };
    const url = `${this.origin}${api}/${route}?${query}&signature=${signature}`;
    return (await fetch(url, { method, headers })).json();
  }

  /** Calls the admin API, and throws if it responds with an error. */
  async admin(method, route, body) {
    const headers = { authorization: 'Bearer ' + this.env.ADMIN_TOKEN };
    const url = `${this.origin}/admin/v1/${route}`;
    const response = await fetch(url, { method, headers, body: JSON.stringify(body) });
    if (!response.ok) throw new Error(`${method} ${route}: ${await response.text()}`);
    return response.json();
  }

  async stop(signal = 'SIGINT') {
    this.process?.kill(signal);
    await this.ended;
  }
}

// A bot that runs as a separate process.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';

import { NOT_ISOLATED, READ_ONLY, READ_ONLY_ERROR, WAY_OUT } from './isolation.js';

const STOP_MS_MAX = 2000;
const OUTPUT_LENGTH_SHOWN = 4000;

/** The bot has its own process group, so that stopping it also stops its children. */
export class Bot {
  #closed;
  #isolation;
  #isStopped = false;
  #isLackReported = false;
  #hasReadOnlyError = false;
  #kill = () => this.#signal('SIGKILL');
  /** The end of what it has printed. */
  output = '';

  /**
   * @param {string[]} command
   * @param {Record<string, string>} env
   * @param {string | undefined} cwd
   * @param {import('./isolation.js').Isolation | undefined} isolation
   */
  constructor(command, env, cwd, isolation) {
    this.command = command.join(' ');
    this.#isolation = isolation;
    const variables = { ...process.env, PYTHONUNBUFFERED: '1', ...env };
    const start = isolation?.wrap(command, variables, cwd) ?? { command, env: variables };
    const [program = '', ...args] = start.command;
    /** @type {import('node:child_process').ChildProcess} */
    this.process = spawn(program, args, { env: start.env, cwd, detached: true, stdio: ['ignore', 'pipe', 'pipe'] });
    for (const stream of [this.process.stdout, this.process.stderr]) {
      stream?.setEncoding('utf8').on('data', (text) => this.#addOutput(text));
    }
    this.#closed = new Promise((resolve) => this.process.once('close', resolve));
  }

  /** @param {string} text */
  #addOutput(text) {
    const output = this.output + text;
    this.#hasReadOnlyError ||= READ_ONLY_ERROR.test(output);
    this.output = output.slice(-OUTPUT_LENGTH_SHOWN);
  }

  /** Throws if the program cannot be started. */
  async started() {
    await once(this.process, 'spawn');
    process.once('exit', this.#kill);
  }

  /** What its isolation has kept it from, and the next step. */
  isolationProblem() {
    if (!this.#isolation) return undefined;
    if (this.process.exitCode === NOT_ISOLATED) {
      return `\`${this.command}\` could not be isolated: remove the cause that it printed, or ${WAY_OUT}`;
    }
    const unreachable = this.#isolation.lack() ?? this.#isolation.unreachable();
    const problems = [unreachable, this.#hasReadOnlyError && READ_ONLY].filter(Boolean);
    return problems.map((problem) => `\`${this.command}\` ${problem}`).join('\n') || undefined;
  }

  /** Says, only once, that it has lacked a server of this machine. Its test has then proved nothing. */
  takeLack() {
    const lack = this.#isLackReported ? undefined : this.#isolation?.lack();
    if (lack) this.#isLackReported = true;
    return lack && `\`${this.command}\` ${lack}`;
  }

  /** Also prints blocked hosts, because a test may pass although a part of the bot did not work. */
  async stop() {
    if (this.#isStopped) return;
    this.#isStopped = true;
    const closed = () => Promise.race([this.#closed, sleep(STOP_MS_MAX, undefined, { ref: false })]);
    this.#signal('SIGTERM');
    await closed();
    this.#kill();
    await closed();
    process.off('exit', this.#kill);
    this.#isolation?.close();
    const problem = this.isolationProblem();
    if (problem && !this.#isolation?.lack()) console.warn(problem);
  }

  /** @param {NodeJS.Signals} signal */
  #signal(signal) {
    try {
      if (this.process.pid !== undefined) process.kill(-this.process.pid, signal);
    } catch (error) {
      // macOS denies a signal to a group whose processes have all exited.
      if (!['ESRCH', 'EPERM'].includes(/** @type {NodeJS.ErrnoException} */ (error).code ?? '')) throw error;
    }
  }
}

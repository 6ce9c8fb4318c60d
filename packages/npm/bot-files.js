// The private view of the files that the bots of one test share. `outcry folder-view serve` owns it.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';

export class BotFiles {
  #owner;
  #closed;
  #lines;
  /**
   * Those with which `outcry exec` enters the view.
   * @type {string[]}
   */
  flags = [];
  botDir = '';

  /**
   * Throws if no bot can be isolated here.
   * @param {string} program `outcry`
   */
  static async open(program) {
    const files = new BotFiles(program);
    await once(files.#owner, 'spawn');
    const errors = text(files.#owner.stderr);
    const { value } = await files.#lines.next();
    if (!value) throw new Error((await errors).trim().replace(/^outcry: /, ''));
    ({ flags: files.flags, botDir: files.botDir } = JSON.parse(value));
    return files;
  }

  /**
   * @private
   * @param {string} program
   */
  constructor(program) {
    // In its own session it survives Ctrl-C, and cleans up when its input closes.
    this.#owner = spawn(program, ['folder-view', 'serve'], { detached: true });
    this.#closed = new Promise((resolve) => this.#owner.once('close', resolve));
    this.#lines = createInterface(this.#owner.stdout)[Symbol.asyncIterator]();
    // If it has ended, there is nothing to keep or to remove.
    this.#owner.stdin.on('error', () => {});
  }

  /**
   * Keeps what the bots write. Returns a sentence that names it, which is empty if there is nothing.
   * @returns {Promise<string>}
   */
  async keep() {
    this.#owner.stdin.write('keep\n');
    return (await this.#lines.next()).value ?? '';
  }

  /** Call it when the bots have ended. */
  async close() {
    this.#owner.stdin.end();
    await this.#closed;
  }
}

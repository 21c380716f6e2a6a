/** One line on a terminal that is rewritten in place, below other output. */
import { Writable } from "node:stream";
import type { Shell } from "../../shell.ts";

const eraseLine = "\r\u001b[K";

export class StatusLine {
  /** Use this shell for other output: it removes the line first. */
  readonly shell: Shell;
  readonly #stream: Shell["stdout"];
  readonly #isEnabled: boolean;
  #isShown = false;

  constructor(shell: Shell) {
    const { stdin, stdout, stderr, env, interruption } = shell;
    this.#stream = stderr;
    this.#isEnabled = this.#stream.isTTY === true && env["TERM"] !== "dumb";
    const erasing = new Writable({
      write: (chunk: Uint8Array, _encoding, done) => {
        this.erase();
        stderr.write(chunk);
        done();
      },
    });
    this.shell = { stdin, stdout, stderr: erasing, env, interruption };
  }

  /** @param text ASCII. It is cut to the terminal's width, because a wrapped line cannot be erased. */
  show(text: string): void {
    if (!this.#isEnabled) return;
    this.#stream.write(eraseLine + text.slice(0, (this.#stream.columns || 80) - 1));
    this.#isShown = true;
  }

  erase(): void {
    if (this.#isShown) this.#stream.write(eraseLine);
    this.#isShown = false;
  }
}

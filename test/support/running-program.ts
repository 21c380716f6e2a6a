/** RunningProgram: an example or the demo, built, in its own process, as a user would run it. */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import process from "node:process";

/** What runs programs: this Node, unless scripts/test-runtimes.js names another runtime and its options. */
const [runtime = process.execPath, ...runtimeOptions] =
  process.env["PROGRAM_RUNTIME"]?.split(" ") ?? [];

export class RunningProgram {
  /**
   * Resolves with all printed lines; rejects if the program ends with an error. It need not be handled.
   */
  readonly ended: Promise<readonly string[]>;
  readonly #file: string;
  readonly #child: ChildProcessWithoutNullStreams;
  #printed = "";
  #complaints = "";

  /**
   * Starts the program.
   * @param file Its path in `build/`, without the extension. `npm run build` creates it.
   * @param env Added to the environment.
   */
  constructor(file: string, args: readonly string[], env: Readonly<Record<string, string>> = {}) {
    this.#file = file;
    this.#child = spawn(runtime, [...runtimeOptions, `build/${file}.js`, ...args], {
      env: { ...process.env, ...env },
    });
    this.#child.stdout.setEncoding("utf8").on("data", (text: string) => {
      this.#printed += text;
    });
    this.#child.stderr.setEncoding("utf8").on("data", (text: string) => {
      this.#complaints += text;
    });
    this.ended = new Promise((resolve, reject) => {
      this.#child.on("error", reject);
      this.#child.on("close", (code, signal) => {
        if (code === 0) resolve(this.lines);
        else reject(new Error(`${file} ended with ${signal ?? code}: ${this.#complaints}`));
      });
    });
    this.ended.catch(() => {});
  }

  /** The complete lines printed so far. */
  get lines(): readonly string[] {
    return this.#printed.split("\n").slice(0, -1);
  }

  /** The text written to standard error. */
  get complaints(): string {
    return this.#complaints;
  }

  /** Resolves when the program has printed `text`; rejects if it ends before that. */
  async prints(text: string): Promise<void> {
    const printed = new Promise<void>((resolve) => {
      const look = (): void => {
        if (this.#printed.includes(text)) resolve();
      };
      this.#child.stdout.on("data", look);
      look();
    });
    const early = this.ended.then(() => {
      if (!this.#printed.includes(text)) throw new Error(`${this.#file} did not print "${text}"`);
    });
    await Promise.race([printed, early]);
  }

  kill(signal: NodeJS.Signals = "SIGKILL"): void {
    this.#child.kill(signal);
  }
}

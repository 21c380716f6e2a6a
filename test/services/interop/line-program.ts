/** LineProgram: a process in a test that reports events as lines of JSON. */
import { type ChildProcess, spawn } from "node:child_process";
import { splitLines } from "./lines.ts";

// Only ends a case that hangs: no step takes nearly as long, even on an overloaded machine.
const patienceMsUsual = 60_000;
const complaintLengthMax = 1_000;

/** `Line`: the possible lines, which are objects with the name of the event. */
export abstract class LineProgram<Line extends { readonly event: string }>
  implements AsyncDisposable
{
  readonly #name: string;
  readonly #child: ChildProcess;
  readonly #watchers = new Set<() => void>();
  readonly #patienceMs: number;
  /** How the process has ended; undefined while it runs. */
  #end: string | undefined;
  #complaints = "";

  /**
   * Starts the process.
   * @param name For error messages.
   * @param command The file to run, and its arguments.
   * @param patienceMs The maximum time for each `until`. Default: 60,000.
   */
  constructor(
    name: string,
    command: readonly [string, ...string[]],
    patienceMs: number = patienceMsUsual,
  ) {
    this.#name = name;
    this.#patienceMs = patienceMs;
    const [file, ...args] = command;
    const child = spawn(file, args, { stdio: ["pipe", "pipe", "pipe"] });
    this.#child = child;
    // If the process is gone, its end is reported, not the failure to write to it.
    child.stdin.on("error", () => {});
    child.stderr.setEncoding("utf8").on("data", (text: string) => this.#complained(text));
    child.stdout.setEncoding("utf8").on(
      "data",
      splitLines((line) => this.#hear(line)),
    );
    child.on("error", (error) => this.#ended(error.message));
    child.on("close", (code, signal) => this.#ended(signal ?? `exit code ${code}`));
  }

  /** True until the process has ended. */
  get runs(): boolean {
    return this.#end === undefined;
  }

  /** Undefined if the process could not be started. */
  get processId(): number | undefined {
    return this.#child.pid;
  }

  tell(...commands: readonly (object | string)[]): void {
    for (const command of commands) this.#child.stdin?.write(`${JSON.stringify(command)}\n`);
  }

  /** Closes its input, and waits until the process ends by itself. Rejects if it does not, or fails. */
  async finish(): Promise<void> {
    this.#child.stdin?.end();
    await this.#ending("to end");
    if (this.#end !== "exit code 0") throw this.#failure("to end well");
  }

  /**
   * Kills the process, like a crash. When this resolves, nothing of it is left, including its sockets.
   */
  async kill(): Promise<void> {
    this.#child.kill("SIGKILL");
    await this.#ending("to be killed");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#end === undefined) await this.kill();
  }

  /** Handles a line that the process has printed. */
  protected abstract take(line: Line): void;

  /** What is known about the process, for the error when `until` fails. */
  protected abstract facts(): readonly string[];

  /**
   * Resolves when `isDone` returns true, which is checked after each line. Rejects if the process ends
   * before that, or it takes too long.
   */
  protected until(wanted: string, isDone: () => boolean): Promise<void> {
    return new Promise((resolve, reject) => {
      const settle = (act: () => void): void => {
        clearTimeout(timer);
        this.#watchers.delete(look);
        act();
      };
      const look = (): void => {
        if (isDone()) settle(resolve);
        else if (this.#end !== undefined) settle(() => reject(this.#failure(wanted)));
      };
      const timer = setTimeout(() => settle(() => reject(this.#failure(wanted))), this.#patienceMs);
      this.#watchers.add(look);
      look();
    });
  }

  #hear(text: string): void {
    // "as": the programs were written for this, so valid JSON is a valid line.
    const line = parseJson(text) as Line | undefined;
    if (line === undefined) this.#complained(`not a line of ours: ${text}\n`);
    else this.take(line);
    this.#changed();
  }

  #complained(text: string): void {
    this.#complaints = (this.#complaints + text).slice(-complaintLengthMax);
  }

  #ended(how: string): void {
    this.#end ??= how;
    this.#changed();
  }

  #changed(): void {
    for (const watcher of this.#watchers) watcher();
  }

  #ending(wanted: string): Promise<void> {
    return this.until(wanted, () => this.#end !== undefined);
  }

  #failure(wanted: string): Error {
    const facts = [
      this.#end === undefined ? `${this.#patienceMs} ms are over` : `its end: ${this.#end}`,
      ...this.facts(),
      ...(this.#complaints === "" ? [] : [`standard error: ${this.#complaints.trim()}`]),
    ];
    return new Error(`${this.#name} was expected ${wanted}; ${facts.join("; ")}`);
  }
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

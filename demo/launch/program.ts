/** Program: a process that the launcher has started, as the launcher sees it. */
import { type ChildProcess, fork } from "node:child_process";
import process from "node:process";
import type { FromProgram, Report, ToProgram } from "./protocol.ts";

/** A program failed. The message has its name and the last text that it wrote to standard error. */
export class ProgramFailure extends Error {
  override readonly name = "ProgramFailure";
  /** The signal that ended the program early, if one did. */
  readonly signal: NodeJS.Signals | undefined;

  constructor(message: string, signal?: NodeJS.Signals) {
    super(message);
    this.signal = signal;
  }
}

export interface ProgramOptions {
  readonly name: string;
  readonly file: URL;
  readonly args: readonly string[];
  /** True for the program that may write to the terminal. */
  readonly shows?: boolean;
}

/** How much of a program's standard error is kept, in characters. */
const lastWordsMax = 2_000;

export class Program {
  readonly name: string;
  /** Resolves when the program is ready. */
  readonly ready: Promise<void>;
  /** Resolves when the process has ended after its work; rejects if it ended otherwise. */
  readonly report: Promise<Report>;
  readonly #child: ChildProcess;
  #topics: readonly string[] = [];
  #wasAskedToEnd = false;
  #wasCrashed = false;
  #lastWords = "";

  constructor({ name, file, args, shows = false }: ProgramOptions) {
    this.name = name;
    this.#child = fork(file, args, {
      stdio: ["ignore", shows ? "inherit" : "ignore", "pipe", "ipc"],
      // Options of the launcher's own process, such as a debugger's port, are not passed on.
      execArgv: [],
      // Each program is in a process group of its own, so that a Ctrl-C reaches only the launcher,
      // which ends them in order. The program that shows stays in the terminal's group: otherwise it
      // would not learn of a new window size. On Windows a detached process would open a window.
      detached: !shows && process.platform !== "win32",
    });
    this.#child.stderr?.setEncoding("utf8").on("data", (words: string) => {
      this.#lastWords = (this.#lastWords + words).slice(-lastWordsMax);
    });
    this.ready = new Promise((resolve) => {
      this.hear((message) => {
        if (message.kind !== "ready") return;
        this.#topics = message.topics;
        resolve();
      });
    });
    this.report = this.#watch();
    // Avoids an unhandled rejection: if nobody awaits the report, the stage tells of the failure.
    this.report.catch(() => {});
  }

  /** The topics that the program receives; empty until it is ready. */
  get topics(): readonly string[] {
    return this.#topics;
  }

  hear(listener: (message: FromProgram) => void): void {
    // "as": a program, which is part of this demo, sends nothing else.
    this.#child.on("message", (message) => listener(message as FromProgram));
  }

  tell(message: ToProgram): void {
    this.#wasAskedToEnd ||= message.kind === "end";
    // Sending to a process that has ended fails; `report` tells of that.
    this.#child.send(message, () => {});
  }

  kill(): void {
    this.#child.kill("SIGKILL");
  }

  /** Kills the program as a part of the demo, so that its end is not a failure. */
  crash(): void {
    this.#wasCrashed = true;
    this.kill();
  }

  #watch(): Promise<Report> {
    return new Promise((resolve, reject) => {
      let report: Report | undefined;
      this.hear((message) => {
        if (message.kind === "done") report = message;
      });
      this.#child.once("error", (cause) => reject(this.#failure(`failed: ${cause.message}`)));
      // Unlike `exit`, the event `close` comes after all output of the program.
      this.#child.once("close", (code, signal) => {
        const how = signal === null ? `exit status ${code}` : signal;
        const early = `ended before its time (${how})`;
        if (this.#wasCrashed) resolve({});
        else if (!this.#wasAskedToEnd) reject(this.#failure(early, signal ?? undefined));
        else if (report === undefined || code !== 0) reject(this.#failure(`failed (${how})`));
        else resolve(report);
      });
    });
  }

  #failure(what: string, signal?: NodeJS.Signals): ProgramFailure {
    const lastWords = this.#lastWords.trim();
    const said = lastWords === "" ? "" : `; it said:\n${lastWords}`;
    return new ProgramFailure(`${this.name} ${what}${said}`, signal);
  }
}

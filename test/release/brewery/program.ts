/** Program: one process, as the operator sees it. It adds the reports of the process to the history. */
import { type ChildProcess, spawn } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { endWithUs } from "../../support/end-with-us.ts";
import { type History, type Kind, nowMs, type Reports } from "./history.ts";
import type { Launch } from "./places.ts";

/** Only ends a program that hangs, even on an overloaded machine. */
const patienceMs = 300_000;

export class Program {
  readonly history: History;
  readonly run: Launch;
  readonly child: ChildProcess;
  /** The end of its standard output and standard error. */
  output = "";
  hasEnded = false;
  /** False if an exit is a failure. */
  mayEnd = false;

  constructor(history: History, run: Launch, args: readonly string[], delayMs: number) {
    [this.history, this.run] = [history, run];
    history.runs.push(run);
    this.child = spawn(process.execPath, ["--import", `${run.folder}/host.js`, ...args], {
      stdio: ["ignore", "pipe", "pipe", "ipc"],
      env: { ...process.env, BREWERY_DELAY_MS: `${delayMs}` },
    });
    endWithUs(this.child);
    for (const stream of [this.child.stdout, this.child.stderr]) {
      stream?.on("data", (data) => (this.output = `${this.output}${data}`.slice(-20_000)));
    }
    const heartbeat = history.stallDetector(run.place);
    this.child.on("message", (line: { kind?: Kind; fields: Reports[Kind]; atMs: number }) => {
      if (line.kind === undefined) heartbeat(line.atMs);
      else history.add(line.kind, run, line.fields, line.atMs);
    });
    this.child.on("close", (code, signal) => {
      this.hasEnded = true;
      run.exitMs = nowMs();
      run.endMs = Math.min(run.endMs, run.exitMs);
      heartbeat();
      if (!this.mayEnd || /\nNode\.js v/.test(this.output)) this.broke(`ended (${signal ?? code})`);
    });
  }

  /** Resolves when `isDone` returns true, or the process has ended. Kills it if that takes too long. */
  async until(wanted: string, isDone = () => false): Promise<void> {
    for (const endMs = nowMs() + patienceMs; !this.hasEnded && !isDone(); await sleep(50)) {
      if (nowMs() > endMs && this.child.kill("SIGKILL")) this.broke(`does not ${wanted}`);
    }
  }

  broke(text: string): void {
    this.history.add("broke", this.run, { message: `${text}: ${this.output.slice(-800).trim()}` });
  }
}

/** Ledger: runs the machines, and records what they print about their sales. */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { once } from "node:events";
import process from "node:process";
import { createInterface } from "node:readline";
import { onTestFinished } from "vitest";
import { endWithUs } from "../../support/end-with-us.ts";
import { pythonClientEnv } from "../../support/set-up/python-client.ts";

interface Entry {
  readonly id: string;
  /** Phases of the test. */
  readonly sentIn: string;
  confirmedIn?: string;
}

const languages = ["typescript", "python"] as const;

export class Ledger {
  readonly failures: string[] = [];
  readonly #entries = new Map<string, Entry>();
  readonly #programs: ChildProcessWithoutNullStreams[] = [];
  readonly #startMs = performance.now();
  #phase = "start";

  get entries(): readonly Entry[] {
    return [...this.#entries.values()];
  }

  get confirmedIds(): readonly string[] {
    return this.entries.filter(({ confirmedIn }) => confirmedIn).map(({ id }) => id);
  }

  begin(phase: string): void {
    this.#phase = phase;
    const seconds = Math.round((performance.now() - this.#startMs) / 1_000);
    const counts = `${this.#entries.size} sent, ${this.confirmedIds.length} confirmed`;
    console.log(`${seconds} s: ${phase} (${counts})`);
  }

  /** The count of the language that has fewer such entries. */
  leastCountOf(isWanted: (entry: Entry) => boolean): number {
    const wanted = this.entries.filter(isWanted);
    return Math.min(
      ...languages.map((language) => wanted.filter(({ id }) => id.startsWith(language)).length),
    );
  }

  run(command: string, args: readonly string[]): void {
    const child = spawn(command, args, { env: { ...process.env, ...pythonClientEnv } });
    this.#programs.push(child);
    endWithUs(child);
    onTestFinished(() => void child.kill("SIGKILL"));
    let complaints = "";
    child.stderr.setEncoding("utf8").on("data", (text: string) => (complaints += text));
    child.on("exit", (code) => {
      if (code) console.log(`${command} has ended with ${code}: ${complaints.slice(-2_000)}`);
    });
    createInterface({ input: child.stdout }).on("line", (line) => this.#record(line));
  }

  /** Stops the sales. Resolves with the programs' exit codes when each sale has its outcome. */
  stop(): Promise<(number | null)[]> {
    const codes = this.#programs.map(async (child) => {
      child.stdin.end();
      if (child.exitCode === null) await once(child, "close");
      return child.exitCode;
    });
    return Promise.all(codes);
  }

  #record(line: string): void {
    const [event, id] = line.split(" ");
    const entry = this.#entries.get(id);
    if (event === "sent") this.#entries.set(id, { id, sentIn: this.#phase });
    else if (event === "confirmed" && entry) entry.confirmedIn = this.#phase;
    else this.failures.push(line);
  }
}

/** A child process that runs calls, as programs/calls.js does. */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { once } from "node:events";
import process from "node:process";
import { createInterface } from "node:readline";
import { endWithUs } from "../../../support/end-with-us.ts";

export type StopSignal = "SIGTERM" | "SIGKILL";

interface Outcome {
  readonly id: number;
  readonly result?: unknown;
  readonly error?: string;
}

export class Program {
  /** Its standard error. */
  log = "";
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #closed: Promise<unknown>;
  readonly #resolvers = new Map<number, (outcome: Outcome) => void>();
  #nextId = 0;

  /** @param env Added to the environment. */
  constructor(file: string, args: readonly string[], env: Readonly<Record<string, string>> = {}) {
    this.#child = spawn(file, args, { env: { ...process.env, ...env } });
    endWithUs(this.#child);
    this.#closed = once(this.#child, "close");
    // A call to a program that has ended fails below.
    this.#child.stdin.on("error", () => {});
    this.#child.stderr.setEncoding("utf8").on("data", (text: string) => {
      this.log += text;
    });
    createInterface(this.#child.stdout).on("line", (line) => {
      const outcome = JSON.parse(line) as Outcome;
      this.#resolvers.get(outcome.id)?.(outcome);
      this.#resolvers.delete(outcome.id);
    });
  }

  /** Rejects if the call fails, or the program ends. */
  async call<Result>(method: string, ...args: unknown[]): Promise<Result> {
    const id = this.#nextId++;
    const { result, error } = await new Promise<Outcome>((resolve, reject) => {
      this.#resolvers.set(id, resolve);
      this.#child.stdin.write(`${JSON.stringify({ id, method, args })}\n`);
      this.#closed.then(() => reject(new Error(`the program has ended\n${this.log}`)), reject);
    });
    if (error !== undefined) throw new Error(error);
    return result as Result;
  }

  async stop(signal: StopSignal): Promise<void> {
    this.#child.kill(signal);
    await this.#closed;
  }
}

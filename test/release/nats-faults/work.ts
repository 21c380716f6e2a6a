/** Programs that take counts from a stream, and are killed by a test. */
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { onTestFinished } from "vitest";
import type { NatsOptions } from "../../../src/brokers/nats/index.ts";

export interface WorkerOptions extends Pick<NatsOptions, "servers" | "stream"> {
  /** The count that kills the program. */
  readonly poison?: number;
}

export class Worker {
  /** The counts that the program has processed. */
  readonly done: number[] = [];
  /** Resolves when the program has ended. */
  readonly ended: Promise<unknown>;
  readonly #child: ChildProcess;

  constructor(options: WorkerOptions) {
    this.#child = fork(fileURLToPath(new URL("worker.js", import.meta.url)), [
      JSON.stringify(options),
    ]);
    // The program sends only counts.
    this.#child.on("message", (count: number) => this.done.push(count));
    this.ended = once(this.#child, "exit");
    onTestFinished(() => this.kill());
  }

  async kill(): Promise<void> {
    this.#child.kill("SIGKILL");
    await this.ended;
  }
}

/** Tests texts against announced patterns in a worker thread, because one test can take exponential time. */
import { setImmediate as nextTick } from "node:timers/promises";
import { Worker } from "node:worker_threads";
import type { PatternMatch } from "../../inspect/json-check.ts";
import { reasonOf } from "../../util/text/failure-reason.ts";
import { Rejection } from "./rejection.ts";

export type PatternTest = readonly [pattern: string, text: string];

const batchMsMax = 1_000;

/** As text, so that it survives bundling. It replies to each batch with the results that it has finished. */
const workerSource = `
const { parentPort } = require("node:worker_threads");
const { createContext, Script } = require("node:vm");
const [script, context] = [new Script("run()"), createContext()];

function test(pattern, text, flags) {
  try {
    return new RegExp(pattern, flags + "u").test(text);
  } catch {
    return new RegExp(pattern, flags).test(text);
  }
}

function matchOf([pattern, text]) {
  try {
    if (test(pattern, text, "")) return "yes";
    return ["i", "ms", "ims"].some((flags) => test(pattern, text, flags)) ? "with-flags" : "no";
  } catch {
    return "unknown";
  }
}

parentPort.on("message", (batch) => {
  const results = [];
  context.run = () => batch.forEach((tests) => results.push(tests.map(matchOf)));
  try {
    script.runInContext(context, { timeout: ${batchMsMax} });
  } catch (error) {
    if (error.code !== "ERR_SCRIPT_EXECUTION_TIMEOUT") throw error;
  }
  parentPort.postMessage(results);
});`;

type Batch = (readonly PatternTest[])[];
type Results = readonly (readonly PatternMatch[])[];

/** One for the process. It keeps the process alive only while it has work. */
let worker: Worker | undefined;
/** The batches that the worker has, in order. */
const pending: { resolve(results: Results): void; reject(cause: unknown): void }[] = [];

/** Each schema has its own, with one batch at a time, so that a slow pattern cannot starve the others. */
export class PatternTester {
  #next: { readonly batch: Batch; readonly results: Promise<Results> } | undefined;
  #previous: Promise<unknown> = Promise.resolve();

  /** @throws {Rejection} (rejects) if the tests take too long. */
  async test(tests: readonly PatternTest[]): Promise<readonly PatternMatch[]> {
    if (this.#next === undefined) {
      const batch: Batch = [];
      this.#next = { batch, results: this.#run(batch) };
      this.#previous = this.#next.results.catch(() => {});
    }
    const index = this.#next.batch.push(tests) - 1;
    const matches = (await this.#next.results)[index];
    if (matches === undefined) throw busy(`they took more than ${batchMsMax} ms`);
    return matches;
  }

  async #run(batch: Batch): Promise<Results> {
    await Promise.all([this.#previous, nextTick()]);
    this.#next = undefined;
    try {
      const running = (worker ??= startWorker());
      running.ref();
      running.postMessage(batch, []);
      return await new Promise((resolve, reject) => void pending.push({ resolve, reject }));
    } catch (cause) {
      throw busy(reasonOf(cause));
    }
  }
}

function startWorker(): Worker {
  // Without the program's options and environment, the thread loads none of its preloaded modules.
  const started = new Worker(workerSource, { eval: true, execArgv: [], env: {} });
  started.on("message", (results: Results) => {
    pending.shift()?.resolve(results);
    if (pending.length === 0) started.unref();
  });
  return started.on("error", (cause) => {
    worker = undefined;
    for (const each of pending.splice(0)) each.reject(cause);
  });
}

function busy(reason: string): Rejection {
  const text = `nothing was sent, because the patterns of the type could not be checked: ${reason}`;
  return new Rejection("busy", text);
}

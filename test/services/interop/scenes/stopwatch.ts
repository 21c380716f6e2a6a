/** Stopwatch: measures how long programs take, without the influence of other programs. */
import { readFileSync } from "node:fs";
import { performance } from "node:perf_hooks";

interface ProcessorTime {
  /** The time on a processor. */
  readonly workedMs: number;
  /** The time of waiting for a processor that other programs were using. */
  readonly waitedMs: number;
}

export class Stopwatch {
  readonly #startedMs = performance.now();
  readonly #started: readonly (readonly [processId: number, ProcessorTime])[];

  constructor(processIds: readonly number[]) {
    this.#started = processIds.map((id) => [id, processorTimeOf(id)]);
  }

  /** The time until `atMs`, by `performance.now()`. */
  elapsedMs(atMs = performance.now()): number {
    return atMs - this.#startedMs;
  }

  /**
   * The elapsed time without the waits for a processor, but at least the processor time of the busiest
   * program.
   */
  ownMs(atMs?: number): number {
    const elapsedMs = this.elapsedMs(atMs);
    const spent = this.#spent();
    const waitedMs = spent.reduce((sum, each) => sum + each.waitedMs, 0);
    const workedMs = Math.max(...spent.map((each) => each.workedMs));
    return Math.min(elapsedMs, Math.max(elapsedMs - waitedMs, workedMs));
  }

  /** The elapsed time without the longest wait for a CPU, for programs that work in parallel. */
  parallelMs(): number {
    const waitedMs = Math.max(0, ...this.#spent().map((each) => each.waitedMs));
    return Math.max(0, this.elapsedMs() - waitedMs);
  }

  #spent(): readonly ProcessorTime[] {
    return this.#started.map(([id, before]) => {
      const { workedMs, waitedMs } = processorTimeOf(id);
      return { workedMs: workedMs - before.workedMs, waitedMs: waitedMs - before.waitedMs };
    });
  }
}

/**
 * The times of the main thread, which does the work. Other systems than Linux do not report them, so
 * there nothing is subtracted.
 */
function processorTimeOf(processId: number): ProcessorTime {
  let text: string;
  try {
    text = readFileSync(`/proc/${processId}/schedstat`, "utf8");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return { workedMs: 0, waitedMs: 0 };
    throw error;
  }
  const [workedNs = 0, waitedNs = 0] = text.split(" ").map(Number);
  return { workedMs: workedNs / 1e6, waitedMs: waitedNs / 1e6 };
}

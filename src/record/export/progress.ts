/** Reports the progress of one phase, and keeps the export interruptible. */

import { nextImmediate } from "../../io/immediate.ts";
import type { ExportOptions, ExportProgress } from "./options.ts";

const stepsPerReport = 2_000;

export class Progress {
  count = 0;
  readonly #options: ExportOptions;
  readonly #phase: ExportProgress["phase"];
  readonly #totalCount: number | undefined;
  #stepCount = 0;

  constructor(options: ExportOptions, phase: ExportProgress["phase"], totalCount?: number) {
    this.#options = options;
    this.#phase = phase;
    this.#totalCount = totalCount;
  }

  /** Returns true if `report` is due. */
  advance(count: number): boolean {
    this.count += count;
    this.#stepCount += 1;
    return this.#stepCount % stepsPerReport === 0;
  }

  /** Rejects if the export was cancelled. */
  async report(): Promise<void> {
    const { count } = this;
    // A live source may have grown since the scan.
    const totalCount =
      this.#totalCount === undefined ? undefined : Math.max(this.#totalCount, count);
    this.#options.onProgress?.({ phase: this.#phase, count, totalCount });
    // A synchronous source would otherwise block the event loop, and with it the signal.
    await nextImmediate();
    this.#options.signal?.throwIfAborted();
  }
}

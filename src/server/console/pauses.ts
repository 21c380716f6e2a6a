/** Lets the event loop run during long work. The process may also be a bridge or a logger. */
import { setImmediate } from "node:timers/promises";

const sliceMs = 4;

export class Pauses {
  #dueMs = performance.now() + sliceMs;

  get isDue(): boolean {
    return performance.now() >= this.#dueMs;
  }

  async pause(): Promise<void> {
    await setImmediate();
    this.#dueMs = performance.now() + sliceMs;
  }
}

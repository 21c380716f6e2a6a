/** Tells whether the running code has just filled a send queue. Only diagnostics may depend on that. */

import { atTickEnd } from "./after-microtasks.ts";
import { systemClock } from "./clock.ts";

/**
 * A message does not name the handler that published it, and async context tracking would slow
 * every promise. So a queue counts as a handler's if it was empty when the handler started, and
 * has grown in the callback in which the handler replies.
 */
export class Burst {
  #startedMs = 0;
  #isRunning = false;

  /** Call when a message enters the empty queue. */
  start(): void {
    this.#startedMs = systemClock.nowMs();
  }

  /** Call when a publisher continues after its message was queued. */
  readonly extend = (): void => {
    // A browser has no hook for the end of the microtasks.
    if (this.#isRunning || globalThis.process?.nextTick === undefined) return;
    this.#isRunning = true;
    // Outside a microtask, `atTickEnd` would run before the microtasks.
    void Promise.resolve().then(() => atTickEnd(() => (this.#isRunning = false)));
  };

  /** True if the burst started at `sinceMs` or later, and the running callback has extended it. */
  isRunningSince(sinceMs: number): boolean {
    return this.#isRunning && this.#startedMs >= sinceMs;
  }
}

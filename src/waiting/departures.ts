/** Counts the messages or bytes that leave a queue, so that callers can wait for it to drain. */
import { Milestones } from "./milestones.ts";

export class Departures {
  #count = 0;
  readonly #milestones = new Milestones();

  /**
   * Resolves when `count` more items have left, or the queue is empty. Rejects after `rejectAll`,
   * or when `signal` is aborted.
   */
  wait(count: number, signal?: AbortSignal): Promise<void> {
    return this.#milestones.wait(this.#count + count, signal);
  }

  /** Rejects all waiters, because the remaining items will never leave. */
  giveUp(cause: Error): void {
    this.#milestones.giveUp(cause);
  }

  /** Records that `count` more items have left, and that `remaining` are still queued. */
  left(count: number, remaining: number): void {
    this.#count += count;
    // Usually there are no waiters. The rest is a separate method, so that V8 can inline this one.
    if (this.#milestones.isAwaited) this.#tell(remaining === 0);
  }

  #tell(all: boolean): void {
    this.#milestones.reached(all ? Number.POSITIVE_INFINITY : this.#count);
  }
}

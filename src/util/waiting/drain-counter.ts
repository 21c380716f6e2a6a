/** Counts the messages or bytes that leave a queue, so that callers can wait for it to drain. */
import { CountWaiters } from "./count-waiters.ts";

export class DrainCounter {
  #count = 0;
  readonly #waiters = new CountWaiters();

  /**
   * Resolves when `count` more items have left, or the queue is empty. Rejects after `rejectAll`,
   * or when `signal` is aborted.
   */
  wait(count: number, signal?: AbortSignal): Promise<void> {
    return this.#waiters.wait(this.#count + count, signal);
  }

  /** Rejects all waiters, because the remaining items will never leave. */
  rejectAll(cause: Error): void {
    this.#waiters.rejectAll(cause);
  }

  /** Records that `count` more items have left, and that `remaining` are still queued. */
  left(count: number, remaining: number): void {
    this.#count += count;
    // Usually there are no waiters. The rest is a separate method, so that V8 can inline this one.
    if (this.#waiters.hasWaiters) this.#notify(remaining === 0);
  }

  #notify(all: boolean): void {
    this.#waiters.reached(all ? Number.POSITIVE_INFINITY : this.#count);
  }
}

/** Lets callers wait until a counter reaches a given value. */
import { unlessAborted } from "./abort.ts";

interface Waiter {
  readonly count: number;
  readonly resolve: () => void;
  readonly reject: (cause: Error) => void;
}

export class CountWaiters {
  readonly #waiting = new Set<Waiter>();

  get hasWaiters(): boolean {
    return this.#waiting.size > 0;
  }

  /**
   * Resolves when `reached` is called with `count` or more. Rejects after `rejectAll`, or when
   * `signal` is aborted; the waiter is then removed.
   */
  wait(count: number, signal?: AbortSignal): Promise<void> {
    if (signal?.aborted) return Promise.reject(signal.reason);
    let forget = (): void => {};
    const reached = new Promise<void>((resolve, reject) => {
      const waiter = { count, resolve, reject };
      this.#waiting.add(waiter);
      forget = () => this.#waiting.delete(waiter);
    });
    return signal === undefined ? reached : unlessAborted(reached, signal).finally(forget);
  }

  /**
   * Resolves waiters in order, and stops at the first that needs a higher count. Later waiters need
   * the same count, a higher one, or one only slightly lower.
   */
  reached(count: number): void {
    for (const waiter of this.#waiting) {
      if (waiter.count > count) return;
      this.#waiting.delete(waiter);
      waiter.resolve();
    }
  }

  /** Rejects all waiters. */
  rejectAll(cause: Error): void {
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    for (const { reject } of waiting) reject(cause);
  }
}

/** Marks the values of a replica as stale when their `staleAfterMs` has passed. */
import { type ClockTimer, systemClock } from "../../io/clock.ts";
import type { SubscriberView } from "../../protocol/kept/subscriber-view.ts";

/** Each check scans all values. Pausing for 1 ms per this many keys keeps that below 10 % of the CPU. */
const keysPerPauseMs = 500;

export class Expiry {
  readonly #view: SubscriberView<unknown>;
  #timer: ClockTimer | undefined;
  #dueMs = Number.POSITIVE_INFINITY;
  #isStopped = false;

  constructor(view: SubscriberView<unknown>) {
    this.#view = view;
  }

  /** A value that expires has arrived for this key. It may have expired already. */
  added(key: string): void {
    this.#checkAt(this.#view.expire(systemClock.nowMs(), key));
  }

  #checkAt(dueMs: number): void {
    if (dueMs >= this.#dueMs || this.#isStopped) return;
    this.#timer?.cancel();
    this.#dueMs = dueMs;
    const delayMs = Math.max(dueMs - systemClock.nowMs(), this.#view.keyCount / keysPerPauseMs);
    this.#timer = systemClock.startTimer(Math.ceil(delayMs), () => {
      this.#dueMs = Number.POSITIVE_INFINITY;
      this.#checkAt(this.#view.expire(systemClock.nowMs()));
    });
    this.#timer.unref();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }
}

/** Throttles work whose cost grows with the number of senders. */
import { type ClockTimer, systemClock } from "./clock.ts";

/** Up to this size, work always runs at once. */
const promptSizeMax = 64;
const pauseMsMax = 5_000;

interface Pause {
  readonly timer: ClockTimer;
  isDue: boolean;
}

/**
 * After the work for a large key, it pauses that key in proportion to its size, so the work's share of
 * the CPU time stays constant. All calls during a pause become one run at its end.
 */
export class Pacer {
  readonly #work: (key: string) => void;
  readonly #sizeOf: (key: string) => number;
  readonly #pauseMsEach: number;
  readonly #pauses = new Map<string, Pause>();

  /** @param work A timer may call it, so it must not throw. */
  constructor(work: (key: string) => void, sizeOf: (key: string) => number, pauseMsEach = 0.5) {
    this.#work = work;
    this.#sizeOf = sizeOf;
    this.#pauseMsEach = pauseMsEach;
  }

  /** Does the work now, or at the end of the key's pause. */
  run(key: string): void {
    if (this.admit(key)) this.#work(key);
  }

  /** Like `run`, but returns true in place of doing the work now. */
  admit(key: string): boolean {
    const pause = this.#pauses.get(key);
    if (pause !== undefined) {
      pause.isDue = true;
      return false;
    }
    const size = this.#sizeOf(key);
    if (size > promptSizeMax) this.#pause(key, Math.min(pauseMsMax, size * this.#pauseMsEach));
    return true;
  }

  /** Ends all pauses, and does the work that waits. */
  flush(): void {
    const pauses = [...this.#pauses];
    this.cancel();
    for (const [key, { isDue }] of pauses) if (isDue) this.#work(key);
  }

  /** Ends all pauses, and drops the work that waits. */
  cancel(): void {
    for (const { timer } of this.#pauses.values()) timer.cancel();
    this.#pauses.clear();
  }

  #pause(key: string, pauseMs: number): void {
    const timer = systemClock.startTimer(pauseMs, () => {
      this.#pauses.delete(key);
      if (pause.isDue) this.run(key);
    });
    timer.unref();
    const pause: Pause = { timer, isDue: false };
    this.#pauses.set(key, pause);
  }
}

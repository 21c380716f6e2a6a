/** The clock interface (time and timers), which tests can replace, and the system clock. */

export interface Clock {
  /** Monotonic milliseconds; the origin has no meaning. */
  nowMs(): number;
  /**
   * Calls `callback` once after `delayMs`, perhaps slightly early, unless cancelled. A negative
   * delay counts as 0.
   */
  startTimer(delayMs: number, callback: () => void): ClockTimer;
}

export interface ClockTimer {
  cancel(): void;
  /** Keeps the process alive until the timer fires; the default, as in Node. */
  ref(): void;
  unref(): void;
}

/** The longest delay of a Node timer, about 25 days. A timer with a longer delay fires at once. */
export const timerMsMax: number = 2 ** 31 - 1;

export const systemClock: Clock = {
  nowMs: () => performance.now(),
  startTimer(delayMs, callback) {
    // Longer delays chain several timers. Newer versions of Node warn about negative delays.
    let leftMs = Math.max(0, delayMs);
    let isReferenced = true;
    const startNext = (): NodeJS.Timeout => {
      const nextMs = Math.min(leftMs, timerMsMax);
      leftMs -= nextMs;
      const next = setTimeout(leftMs > 0 ? () => (handle = startNext()) : callback, nextMs);
      // In a browser a timer is a number, and has no `unref`.
      if (!isReferenced) next.unref?.();
      return next;
    };
    let handle = startNext();
    return {
      cancel: () => clearTimeout(handle),
      ref: () => {
        isReferenced = true;
        handle.ref?.();
      },
      unref: () => {
        isReferenced = false;
        handle.unref?.();
      },
    };
  },
};

const { setTimeout: realSetTimeout, clearTimeout: realClearTimeout } = globalThis;

/** Timers for background work that repeats forever. */
export const background: {
  startTimer(delayMs: number, callback: () => void): Pick<ClockTimer, "cancel">;
} = {
  /**
   * The timer does not keep the process alive. It bypasses fake timers that a test installs after
   * the import, so that "run all timers" terminates.
   */
  startTimer(delayMs, callback) {
    const handle = realSetTimeout(callback, delayMs);
    handle.unref?.();
    return { cancel: () => realClearTimeout(handle) };
  },
};

/** Nanoseconds since 1970 by the wall clock, whose resolution is a millisecond. */
export function wallClockNs(): bigint {
  return BigInt(Date.now()) * 1_000_000n;
}

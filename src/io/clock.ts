/** Clock: the time and timers, of the system or of a test. */

export interface Clock {
  /** Monotonic milliseconds; the origin has no meaning. */
  nowMs(): number;
  /**
   * Calls `ring` once after `delayMs`, perhaps a little early, unless cancelled. A negative delay
   * counts as 0.
   */
  startTimer(delayMs: number, ring: () => void): ClockTimer;
}

export interface ClockTimer {
  cancel(): void;
  /** Keeps the process alive until it rings; the default, as in Node. */
  ref(): void;
  unref(): void;
}

/** The longest delay for a timer of Node, about 25 days. With a longer one it would ring at once. */
export const timerMsMax: number = 2 ** 31 - 1;

export const systemClock: Clock = {
  nowMs: () => performance.now(),
  startTimer(delayMs, ring) {
    // A longer delay is made of several. Newer versions of Node warn about negative ones.
    let leftMs = Math.max(0, delayMs);
    let isReferenced = true;
    const startNext = (): NodeJS.Timeout => {
      const nextMs = Math.min(leftMs, timerMsMax);
      leftMs -= nextMs;
      const next = setTimeout(leftMs > 0 ? () => (handle = startNext()) : ring, nextMs);
      // In a browser a timer is a number: nothing has to be kept alive there.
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

/** For work that repeats without end. */
export const background: {
  startTimer(delayMs: number, ring: () => void): Pick<ClockTimer, "cancel">;
} = {
  /**
   * The timer does not keep the process alive. Fake timers that a test installs after the import do
   * not see it, so that "run all timers" ends.
   */
  startTimer(delayMs, ring) {
    const handle = realSetTimeout(ring, delayMs);
    handle.unref?.();
    return { cancel: () => realClearTimeout(handle) };
  },
};

/** Nanoseconds since 1970 by the wall clock, whose resolution is a millisecond. */
export function wallClockNs(): bigint {
  return BigInt(Date.now()) * 1_000_000n;
}

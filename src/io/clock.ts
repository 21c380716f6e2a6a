/** The clock interface (time and timers), which tests can replace, and the system clock. */
import { addTimer, isTabHidden, removeTimer } from "./due-timers.ts";
import { areTimersFake } from "./fake-timers.ts";
import { scheduleImmediate, startTask } from "./immediate.ts";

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
  startTimer: (delayMs, callback) => startHostTimer(globalThis, delayMs, callback),
};

/** Starts a timer that either the host or `runDueTimers` fires, whichever comes first. */
function startHostTimer(
  host: Pick<typeof globalThis, "setTimeout" | "clearTimeout">,
  delayMs: number,
  callback: () => void,
): ClockTimer {
  // Longer delays chain several timers. Newer versions of Node warn about negative delays.
  let leftMs = Math.max(0, delayMs);
  let isReferenced = true;
  let cancelImmediate: (() => void) | undefined;
  const cancel = (): void => {
    removeTimer(pending);
    cancelImmediate?.();
    host.clearTimeout.call(globalThis, handle);
  };
  const fire = (): void => {
    cancel();
    callback();
  };
  const expired = (): void => {
    if (leftMs > 0) handle = startNext();
    // In a tab that has been hidden for five minutes, Chromium fires timers only once a minute if
    // they were started by a chain of timers. A task in between breaks the chain.
    else if (isTabHidden()) cancelImmediate = scheduleImmediate(fire);
    else fire();
  };
  const startNext = (): NodeJS.Timeout => {
    const nextMs = Math.min(leftMs, timerMsMax);
    leftMs -= nextMs;
    const { setTimeout: start } = host;
    const next = start(expired, nextMs);
    // In a browser a timer is a number, and has no `unref`.
    if (!isReferenced) next.unref?.();
    return next;
  };
  const pending = { dueMs: performance.now() + leftMs, fire, cancel };
  let handle = startNext();
  addTimer(pending);
  return {
    cancel,
    ref: () => {
      isReferenced = true;
      handle.ref?.();
    },
    unref: () => {
      isReferenced = false;
      handle.unref?.();
    },
  };
}

const realTimers = { setTimeout, clearTimeout };

/** Timers for background work that repeats forever. */
export const background: {
  startTimer(delayMs: number, callback: () => void): Pick<ClockTimer, "cancel">;
} = {
  /**
   * The timer does not keep the process alive. It bypasses fake timers that a test installs after
   * the import, so that "run all timers" terminates.
   */
  startTimer(delayMs, callback) {
    const timer = startHostTimer(realTimers, delayMs, callback);
    timer.unref();
    return timer;
  },
};

/** Resolves in a later task, also under fake timers that a test installs after the import. */
export function nextRealTask(delayMs = 0): Promise<void> {
  return new Promise((resolve) => startHostTimer(realTimers, delayMs, resolve));
}

/**
 * Starts the timer for the end of a wait. If that end has passed, the timer also fires under fake
 * timers, which nobody would advance.
 */
export function startDeadline(endsMs: number, callback: () => void): Pick<ClockTimer, "cancel"> {
  const leftMs = endsMs - systemClock.nowMs();
  const expired = (): void => {
    cancel();
    callback();
  };
  const timer = systemClock.startTimer(leftMs, expired);
  const cancelTask = leftMs <= 0 && areTimersFake() ? startTask(expired) : undefined;
  const cancel = (): void => {
    timer.cancel();
    cancelTask?.();
  };
  return { cancel };
}

/** Nanoseconds since 1970 by the wall clock, whose resolution is a millisecond. */
export function wallClockNs(): bigint {
  return BigInt(Date.now()) * 1_000_000n;
}

/** How long the event loop has waited so far; 0 in a runtime that does not measure it. */
export function eventLoopIdleMs(): number {
  const host: { now(): number; readonly nodeTiming?: { readonly idleTime: number } } = performance;
  return host.nodeTiming?.idleTime ?? 0;
}

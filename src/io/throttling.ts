/** Detects that the host delays timers although the event loop runs, as in a hidden tab. */
import { systemClock } from "./clock.ts";
import { isTabHidden, latenessMs, runDueTimers } from "./due-timers.ts";
import { scheduleImmediate } from "./immediate.ts";

/** Throttled timers fire once a second. The rest is a margin. */
const throttledMsMax = 1_250;
/** Not 0, because some hosts run such a timer like an immediate. */
const probeMs = 2;
/** A host that does not throttle fires an overdue timer before this many other tasks have run. */
const overdueTasksMin = 3;
/** How long the result of a probe holds. */
const validMs = 10_000;

let throttledUntilMs = Number.NEGATIVE_INFINITY;
let isProbing = false;

/** How late a timer can be because of throttling alone; 0 if timers are not throttled. */
export function throttlingMs(): number {
  return isTabHidden() || performance.now() < throttledUntilMs ? throttledMsMax : 0;
}

/**
 * Call it when a timer was late. Not every throttled host has a `document` that says so, so this
 * races a short timer against immediates: a stall delays both, and throttling only the timer.
 */
export function probeThrottling(): void {
  // While a result holds, it is renewed in the second half of its time.
  const isKnown = isTabHidden() || performance.now() < throttledUntilMs - validMs / 2;
  if (isKnown || isProbing || "clock" in setTimeout) return;
  isProbing = true;
  const overdueMs = systemClock.nowMs() + probeMs + latenessMs;
  let overdueTasks = 0;
  // Not a timer of the system clock, which an arriving message would fire.
  const timer = setTimeout(() => {
    isProbing = false;
    throttledUntilMs = Number.NEGATIVE_INFINITY;
    cancel();
  }, probeMs);
  const check = (): void => {
    if (systemClock.nowMs() > overdueMs) overdueTasks += 1;
    if (overdueTasks < overdueTasksMin) {
      cancel = scheduleImmediate(check);
      return;
    }
    clearTimeout(timer);
    isProbing = false;
    throttledUntilMs = systemClock.nowMs() + validMs;
    runDueTimers();
  };
  let cancel = scheduleImmediate(check);
}

/** Forgets the last probe, for tests that share a process. */
export function resetThrottling(): void {
  throttledUntilMs = Number.NEGATIVE_INFINITY;
  isProbing = false;
}

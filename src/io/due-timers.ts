/**
 * Runs timers that the host delays.
 *
 * Browsers fire the timers of a hidden tab once a second, or once a minute, but deliver its messages
 * promptly. So the system clock lists its timers here, and transports run the due ones whenever a
 * message arrives.
 */
import { scheduleImmediate } from "./immediate.ts";

export interface PendingTimer {
  /** By `performance.now()`. */
  readonly dueMs: number;
  /** Cancels the host's timer, calls `removeTimer`, and calls the callback. */
  fire(): void;
  /** The same without calling the callback. */
  cancel(): void;
}

/** A timer may be this late although the host is neither throttled nor stalled. */
export const latenessMs = 20;

const pending = new Set<PendingTimer>();
/** No timer is due before this time. It is not updated when a timer is removed. */
let earliestMs = Number.POSITIVE_INFINITY;
let scheduledMs = Number.NEGATIVE_INFINITY;

export function addTimer(timer: PendingTimer): void {
  // Fake timers (vitest, Jest, Sinon) fire only when the test says so.
  if ("clock" in setTimeout) return;
  pending.add(timer);
  earliestMs = Math.min(earliestMs, timer.dueMs);
}

export function removeTimer(timer: PendingTimer): void {
  pending.delete(timer);
}

/**
 * Runs all timers whose time has come, earliest first. Their callbacks may do anything, so call it
 * only at the start or the end of an event handler. It never throws.
 */
export function runDueTimers(): void {
  const nowMs = performance.now();
  if (nowMs < earliestMs || "clock" in setTimeout) return;
  const due: PendingTimer[] = [];
  earliestMs = Number.POSITIVE_INFINITY;
  for (const timer of pending) {
    if (timer.dueMs <= nowMs) due.push(timer);
    else earliestMs = Math.min(earliestMs, timer.dueMs);
  }
  for (const timer of due.sort((one, other) => one.dueMs - other.dueMs)) {
    try {
      // An earlier callback may have cancelled it.
      if (pending.has(timer)) timer.fire();
    } catch (cause) {
      // Uncaught, as it would be in the host's timer.
      queueMicrotask(() => {
        throw cause;
      });
    }
  }
}

/** Runs overdue timers in a task of their own. For callers that plexo itself may have called. */
export function runDueTimersSoon(): void {
  const nowMs = performance.now();
  if (nowMs < Math.max(earliestMs, scheduledMs) + latenessMs || "clock" in setTimeout) return;
  scheduledMs = nowMs;
  scheduleImmediate(runDueTimers);
}

/** Cancels all timers. Test files share a process, and one must not run the timers that another has left. */
export function cancelAllTimers(): void {
  for (const timer of pending) timer.cancel();
  earliestMs = Number.POSITIVE_INFINITY;
  scheduledMs = Number.NEGATIVE_INFINITY;
}

export function isTabHidden(): boolean {
  // "as": the DOM's types are not loaded.
  return (globalThis as { document?: { hidden?: boolean } }).document?.hidden === true;
}

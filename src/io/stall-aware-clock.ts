/**
 * A clock that does not advance while the process is stalled.
 *
 * After a long computation or a system suspend, timers run before the data that arrived meanwhile
 * is read. Code that detects dead peers by their silence would declare all of them dead. So if a
 * timer is overdue, this clock skips the stall: it continues from just before the timer was due,
 * which leaves time to read that data. The clock never goes backwards.
 *
 * In a process that is always busy, every timer is overdue. A deadline is therefore postponed only
 * once: otherwise this clock would stop, and with it all heartbeats and timeouts.
 *
 * The timers of a hidden tab are always late, although it reads its messages promptly. That is no
 * stall: skipping it would slow this clock down, and with it the heartbeats.
 */
import { type Clock, type ClockTimer, systemClock } from "./clock.ts";
import { latenessMs } from "./due-timers.ts";
import { scheduleImmediate } from "./immediate.ts";
import { probeThrottling, throttlingMs } from "./throttling.ts";

/** After a stall, the clock resumes this long before the overdue timer, to read pending data. */
const readingMs = 10;

/** After stalls of this total length, peers may soon take the process for dead. */
const longStallMs = 2_000;

export class StallAwareClock implements Clock {
  readonly #clock: Clock;
  /** When each running timer is due, by this clock. */
  readonly #due = new Map<object, number>();
  /** The total duration of all stalls. */
  #stalledMs = 0;
  #lastMs = Number.NEGATIVE_INFINITY;
  readonly #resumed: (() => void) | undefined;

  /** @param resumed Called after a long stall, or many short ones, in a task of its own. */
  constructor(clock: Clock, resumed?: () => void) {
    this.#resumed = resumed;
    this.#clock = clock;
  }

  nowMs(): number {
    let nowMs = this.#clock.nowMs() - this.#stalledMs;
    let dueMs = Number.POSITIVE_INFINITY;
    for (const eachMs of this.#due.values()) dueMs = Math.min(dueMs, eachMs);
    if (nowMs > dueMs + latenessMs && this.#isStall(nowMs - dueMs)) {
      const thenMs = Math.max(this.#lastMs, dueMs - readingMs);
      const unreportedMs = (this.#stalledMs % longStallMs) + nowMs - thenMs;
      if (this.#resumed && unreportedMs >= longStallMs) scheduleImmediate(this.#resumed);
      this.#stalledMs += nowMs - thenMs;
      nowMs = thenMs;
    }
    this.#lastMs = nowMs;
    return nowMs;
  }

  #isStall(lateMs: number): boolean {
    if (this.#clock !== systemClock) return true;
    probeThrottling();
    return lateMs > throttlingMs();
  }

  /** After a stall the timer fires early by this clock, so the callback must check the time. */
  startTimer(delayMs: number, callback: () => void): ClockTimer {
    const key = {};
    // The first `readingMs` of a timer always count, so one that was restarted after a stall expires.
    this.#due.set(key, this.nowMs() + Math.max(2 * readingMs, delayMs));
    const timer = this.#clock.startTimer(delayMs, () => {
      // Update the clock while this timer is still registered, so that its lateness is detected.
      this.nowMs();
      this.#due.delete(key);
      callback();
    });
    return {
      cancel: () => {
        this.#due.delete(key);
        timer.cancel();
      },
      ref: () => timer.ref(),
      unref: () => timer.unref(),
    };
  }
}

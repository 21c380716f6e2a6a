/** A timer for one deadline that moves often. It uses at most one system timer. */
import type { Clock, ClockTimer } from "./clock.ts";

const never = Number.POSITIVE_INFINITY;

export class Alarm {
  readonly #clock: Clock;
  readonly #callback: () => void;
  #deadlineMs = never;
  #timer: ClockTimer | undefined;
  #timerEndsMs = never;
  #referenced = true;

  constructor(clock: Clock, callback: () => void) {
    this.#clock = clock;
    this.#callback = callback;
  }

  /**
   * Fires once when the clock reaches `deadlineMs`, which replaces the previous deadline; undefined
   * cancels it. Postponing is free: the running timer is kept, and restarted when it expires.
   */
  set(deadlineMs: number | undefined): void {
    this.#deadlineMs = deadlineMs ?? never;
    if (this.#deadlineMs === never) this.#stopTimer();
    else if (this.#deadlineMs < this.#timerEndsMs) this.#startTimer();
  }

  /** Keeps the process alive until the alarm fires; the default. */
  ref(): void {
    this.#referenced = true;
    this.#timer?.ref();
  }

  unref(): void {
    this.#referenced = false;
    this.#timer?.unref();
  }

  #startTimer(): void {
    this.#stopTimer();
    const delayMs = Math.max(0, this.#deadlineMs - this.#clock.nowMs());
    this.#timerEndsMs = this.#deadlineMs;
    this.#timer = this.#clock.startTimer(delayMs, () => this.#timerExpired());
    if (!this.#referenced) this.#timer.unref();
  }

  #stopTimer(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#timerEndsMs = never;
  }

  #timerExpired(): void {
    this.#stopTimer();
    if (this.#clock.nowMs() < this.#deadlineMs) {
      this.#startTimer();
      return;
    }
    this.#deadlineMs = never;
    this.#callback();
  }
}

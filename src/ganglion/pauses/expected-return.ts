/** The wait for a peer that has disconnected during a pause of this process. */
import { type ClockTimer, systemClock } from "../../io/clock.ts";
import { makeLatch } from "../../util/waiting/latch.ts";

/** A running peer tries to connect at least every five seconds by default. */
export const returnMsMax = 6_000;
const tickMs = 500;

interface ReturnListener {
  /** `isImminent` has become false. */
  late?(): void;
  /** The peer has not returned in time, and therefore counts as offline. */
  missed(): void;
}

/** It keeps the process alive even after `unref`, because `ready` or `flush` may be waiting for it. */
export class ExpectedReturn {
  readonly #over = makeLatch();
  readonly #listener: ReturnListener;
  /** Ticks are counted instead of time, so that a further pause does not use up the peer's time. */
  #tickCount = 0;
  #timer: ClockTimer;

  constructor(listener: ReturnListener) {
    this.#listener = listener;
    this.#timer = this.#startTimer();
  }

  /** True during the first tick, in which nearly every running peer returns. */
  get isImminent(): boolean {
    return this.#tickCount === 0;
  }

  /** Resolves at `end`, or when the time is over. */
  get over(): Promise<void> {
    return this.#over.opened;
  }

  end(): void {
    this.#timer.cancel();
    this.#over.open();
  }

  #startTimer(): ClockTimer {
    const startedMs = systemClock.nowMs();
    return systemClock.startTimer(tickMs, () => {
      this.#timer = this.#startTimer();
      // A further pause may have broken the peer's attempt, so it gets its whole time again.
      const wasPaused = systemClock.nowMs() - startedMs > returnMsMax;
      this.#tickCount = wasPaused ? 0 : this.#tickCount + 1;
      if (this.#tickCount === 1) this.#listener.late?.();
      if (this.#tickCount * tickMs < returnMsMax) return;
      this.end();
      this.#listener.missed();
    });
  }
}

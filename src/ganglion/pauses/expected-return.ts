/** The wait for a peer that has disconnected during a pause of this process. */

import { Alarm } from "../../io/alarm.ts";
import { systemClock } from "../../io/clock.ts";
import { StallAwareClock } from "../../io/stall-aware-clock.ts";
import { makeLatch } from "../../util/waiting/latch.ts";

/** A running peer tries to connect at least every five seconds by default. */
export const returnMsMax = 6_000;

export class ExpectedReturn {
  readonly #over = makeLatch();
  readonly #alarm: Alarm;

  /** @param missed Called if the peer has not returned in time, and therefore counts as offline. */
  constructor(missed?: () => void) {
    // A further pause must not use up the peer's time.
    const clock = new StallAwareClock(systemClock);
    this.#alarm = new Alarm(clock, () => {
      missed?.();
      this.end();
    });
    this.#alarm.unref();
    this.#alarm.set(clock.nowMs() + returnMsMax);
  }

  /** Resolves at `end`, or when the time is over. */
  get over(): Promise<void> {
    return this.#over.opened;
  }

  end(): void {
    this.#alarm.set(undefined);
    this.#over.open();
  }
}

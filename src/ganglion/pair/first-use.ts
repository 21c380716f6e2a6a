/** Delays a pair's incoming messages briefly, until the application has begun to use the pair. */

import { type ClockTimer, systemClock } from "../../io/clock.ts";
import { CoalescedImmediate } from "../../io/immediate.ts";
import { makeLatch } from "../../util/waiting/latch.ts";

/** How long a program may take to add its first reactant after the first message has arrived. */
const waitMsMax = 1_000;

export class FirstUse {
  #hasBegun = false;
  readonly #begun = makeLatch();
  #timer: ClockTimer | undefined;
  readonly #turn = new CoalescedImmediate(() => this.begin());

  get hasBegun(): boolean {
    return this.#hasBegun;
  }

  /**
   * Begins at the end of this event-loop tick. A program that subscribes to one neuron and awaits
   * `ready` subscribes to the next neuron only after that.
   */
  beginSoon(): void {
    if (!this.#hasBegun) this.#turn.schedule();
  }

  begin(): void {
    this.#hasBegun = true;
    this.#turn.cancel();
    this.#timer?.cancel();
    this.#begun.open();
  }

  /** Resolves when use has begun, or `waitMsMax` after the first call. */
  wait(): Promise<void> {
    if (this.#timer === undefined) {
      this.#timer = systemClock.startTimer(waitMsMax, () => this.begin());
      // Only the connection keeps the process alive.
      this.#timer.unref();
    }
    return this.#begun.opened;
  }
}

/**
 * Ends the wait for an acknowledgement that the broker has dropped.
 *
 * While a client's queue is full, mosquitto drops packets of every kind. A timeout alone cannot tell
 * that from a slow link, so an acknowledgement is given up only when a later request has its reply.
 */
import { type ClockTimer, systemClock } from "../../io/clock.ts";

const tickMs = 250;
/** The reply to a probe can be dropped too. A silent broker is left to the heartbeat. */
const ticksPerProbe = 4;

export class AckWatch {
  readonly #probe: (replied: () => void) => void;
  /** The function that gives up each wait, with the tick from which it is overdue. */
  readonly #waits = new Map<() => void, number>();
  #timer: ClockTimer | undefined;
  #tickCount = 0;
  #nextProbeTick = 0;
  #isClosed = false;

  /** @param probe Sends a request that has no effect. */
  constructor(probe: (replied: () => void) => void) {
    this.#probe = probe;
  }

  /** @param patienceMs How long a broker may withhold this reply while it answers later requests. */
  add(giveUp: () => void, patienceMs: number): void {
    if (this.#isClosed) return;
    this.#waits.set(giveUp, this.#tickCount + 1 + Math.ceil(patienceMs / tickMs));
    if (this.#timer === undefined) this.#schedule();
  }

  delete(giveUp: () => void): void {
    this.#waits.delete(giveUp);
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#waits.clear();
  }

  #schedule(): void {
    this.#timer = systemClock.startTimer(tickMs, () => this.#tick());
    this.#timer.unref();
  }

  #tick(): void {
    this.#tickCount += 1;
    this.#timer = undefined;
    if (this.#waits.size > 0) this.#schedule();
    const overdue = [...this.#waits].filter(([, tick]) => tick <= this.#tickCount);
    if (overdue.length === 0 || this.#tickCount < this.#nextProbeTick) return;
    this.#nextProbeTick = this.#tickCount + ticksPerProbe;
    this.#probe(() => {
      this.#nextProbeTick = 0;
      for (const [giveUp] of overdue) if (this.#waits.delete(giveUp)) giveUp();
    });
  }
}

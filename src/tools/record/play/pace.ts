/** Decides when each event of a replay is due. */
import { systemClock } from "../../../io/clock.ts";
import { nextImmediate } from "../../../io/immediate.ts";
import { unlessAborted } from "../../../util/waiting/abort.ts";
import type { Wait } from "../../../util/waiting/wait.ts";

/** After this time without a pause, timers, sockets and signals get their turn. */
const busyMsMax = 10;
/** Otherwise the loop of a single moment would flood its receivers. */
const roundMsMin = 100;

/** All times count from the start, so that a late event delays no later one. */
export class Pace {
  readonly #speed: number;
  readonly #signal: AbortSignal | undefined;
  /** When the current round began, by the system clock. */
  #roundStartMs: number | undefined;
  #pausedMs = systemClock.nowMs();

  constructor(speed: number, signal: AbortSignal | undefined) {
    this.#speed = speed;
    this.#signal = signal;
  }

  /**
   * @param offsetMs The recorded time since the start of the round.
   * @returns A promise until that time has come. It rejects if the signal is aborted.
   */
  until(offsetMs: number): Wait {
    const nowMs = systemClock.nowMs();
    this.#roundStartMs ??= nowMs;
    const dueMs = this.#roundStartMs + offsetMs / this.#speed;
    if (nowMs >= dueMs && nowMs < this.#pausedMs + busyMsMax) return undefined;
    return this.#pauseUntil(dueMs);
  }

  /** Waits for the end of a round of this recorded length, and starts the next one. */
  async nextRound(lengthMs: number): Promise<void> {
    const playedMs = Number.isFinite(this.#speed)
      ? Math.max(roundMsMin, lengthMs / this.#speed)
      : 0;
    this.#roundStartMs = (this.#roundStartMs ?? systemClock.nowMs()) + playedMs;
    await this.#pauseUntil(this.#roundStartMs);
  }

  async #pauseUntil(dueMs: number): Promise<void> {
    if (systemClock.nowMs() >= dueMs) await nextImmediate();
    // A timer may fire early.
    while (systemClock.nowMs() < dueMs) {
      let cancel = (): void => {};
      const due = new Promise<void>((resolve) => {
        const timer = systemClock.startTimer(Math.ceil(dueMs - systemClock.nowMs()), resolve);
        cancel = () => timer.cancel();
      });
      await unlessAborted(due, this.#signal).finally(cancel);
    }
    this.#pausedMs = systemClock.nowMs();
  }
}

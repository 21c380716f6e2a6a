/**
 * Decides when the file of last values is written. The log has the readings in between, so that is rare.
 *
 * It is written at the start and the end, when a key is removed or returns, and when the clock
 * steps. A snapshot, a new part of the log, or 100,000 events cause a write that nobody waits for.
 */
import { type ClockTimer, systemClock } from "../../io/clock.ts";

const soonMs = 500;
/** The least time between two writes that nobody waits for. A large table gets 1 ms for each 10 bytes. */
const pauseMsMin = 10_000;
const pauseMsMax = 3_600_000;
const bytesPerMs = 10;

export class Saver {
  readonly #write: () => Promise<void>;
  #last = Promise.resolve();
  #next: Promise<void> | undefined;
  #timer: ClockTimer | undefined;
  #pausedUntilMs = 0;

  constructor(write: () => Promise<void>) {
    this.#write = write;
  }

  /** Calls during a write share the next one. The caller may ignore the result. */
  save(): Promise<void> {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#next ??= this.#last.then(() => {
      this.#next = undefined;
      return this.#write();
    });
    this.#last = this.#next.catch(() => {});
    return this.#next;
  }

  saveSoon(byteCount: number): void {
    if (this.#timer !== undefined) return;
    const delayMs = Math.max(soonMs, this.#pausedUntilMs - systemClock.nowMs());
    this.#timer = systemClock.startTimer(delayMs, () => {
      const pauseMs = Math.min(pauseMsMax, Math.max(pauseMsMin, byteCount / bytesPerMs));
      this.#pausedUntilMs = systemClock.nowMs() + pauseMs;
      void this.save();
    });
  }
}

/** Decides when each event of a replay is due. */
import { systemClock } from "../../io/clock.ts";
import { nextImmediate } from "../../io/immediate.ts";
import { unlessAborted } from "../../util/waiting/abort.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import type { RecordedPeriod } from "../file/types.ts";

/** After this time without a pause, timers, sockets and signals get their turn. */
const busyMsMax = 10;
/** Otherwise the loop of a single moment would flood its receivers. */
const roundMsMin = 100;

/** The pause across a step of the clock is an estimate, and a span may have left events out. */
const stepGapMsMax = 60_000;

/** The time that has really passed in a recording, whatever its clock did. */
export class Timeline {
  offsetMs = 0;
  #timeMs: number;
  #stepMs: number | undefined;
  readonly #periods: readonly RecordedPeriod[];
  #period: RecordedPeriod | undefined;

  constructor(startMs: number, periods: readonly RecordedPeriod[] = []) {
    this.#timeMs = startMs;
    this.#periods = periods;
  }

  stepped(stepMs: number): void {
    this.#stepMs = (this.#stepMs ?? 0) + stepMs;
  }

  /** @returns The time since the previous event. */
  advance(timeMs: number): number {
    const [beforeMs, stepMs] = [this.#timeMs, this.#stepMs];
    const hasBoth = ({ firstMs, lastMs }: RecordedPeriod): boolean =>
      firstMs - 1 <= beforeMs && timeMs <= lastMs + 1;
    if (!this.#period || !hasBoth(this.#period)) this.#period = this.#periods.find(hasBoth);
    let gapMs = timeMs - beforeMs;
    if (stepMs !== undefined) gapMs = Math.min(gapMs - stepMs, stepGapMsMax);
    // The event that reports the step is not among those played.
    else if (this.#period === undefined && this.#periods.length > 1) gapMs = 0;
    [this.#timeMs, this.#stepMs, gapMs] = [timeMs, undefined, Math.max(0, gapMs)];
    this.offsetMs += gapMs;
    return gapMs;
  }
}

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

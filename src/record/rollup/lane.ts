/**
 * The open runs of one topic and sender, whose readings have arrived in the same way: live, queued or
 * fetched. All end at a gap in the sequence numbers, since late readings may fill it.
 */
import { type Placed, type Reading, Run } from "./run.ts";

export class Lane {
  readonly #widthMs: number;
  readonly #keep: (all: readonly Placed[]) => void;
  /** By key. */
  readonly #runs = new Map<string | undefined, Run>();
  #last: Reading | undefined;
  /** When the first reading of the open runs was recorded. */
  #openedMs = 0;

  constructor(widthMs: number, keep: (all: readonly Placed[]) => void) {
    this.#widthMs = widthMs;
    this.#keep = keep;
  }

  /** @returns True if the reading has opened a run. */
  add(reading: Reading): boolean {
    const { key, timeMs } = reading.event;
    if (!this.#isContinuedBy(reading)) this.end();
    if (this.#runs.size === 0) this.#openedMs = timeMs;
    this.#last = reading;
    if (this.#runs.get(key)?.add(reading)) return false;
    this.endRun(key);
    this.#runs.set(key, new Run(reading));
    return true;
  }

  end(): void {
    for (const key of this.#runs.keys()) this.endRun(key);
  }

  endRun(key: string | undefined): void {
    this.#keep(this.#runs.get(key)?.finish(this.#widthMs) ?? []);
    this.#runs.delete(key);
  }

  #isContinuedBy({ event, timeMs, arrival }: Reading): boolean {
    const last = this.#last;
    if (last === undefined || timeMs < last.timeMs) return false;
    if (Math.floor(timeMs / this.#widthMs) !== Math.floor(last.timeMs / this.#widthMs))
      return false;
    const isNext = event.sequence === Number(last.event.sequence) + 1;
    if (arrival === "live") return isNext || event.sequence === undefined;
    // Readers rely on a backlog having been sent before any of it arrives.
    return isNext && timeMs <= this.#openedMs;
  }
}

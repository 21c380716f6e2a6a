/** The histories of a console. Each covers an era: a span of a log, or the time between two clock steps. */
import type { MonitorEvent } from "plexo/monitor";
import { disorderMsMax, History } from "./history/index.ts";
import type { Store } from "./history/store.ts";

const erasMax = 64;
/** A longer step ahead would squeeze all other readings into one interval of a plot. */
const stepMsMax = 365 * 86_400_000;
/** A shorter step ahead corrects a drift, and is not worth a gap. */
const gapMsMin = 60_000;

/** Stores one stream of events, and begins a new history where the clock has stepped. */
export class Eras {
  /** In the order of their beginning. */
  readonly all: History[] = [];
  readonly store: Store;
  #current: History;

  constructor(store: Store) {
    this.store = store;
    this.#current = this.#begin();
  }

  /** The history that gets the next event. */
  get current(): History {
    return this.#current;
  }

  add(event: MonitorEvent): void {
    const { timeMs, clockStepMs = 0 } = event;
    const lastMs = this.#current.lastMs ?? timeMs;
    const hasSkipped = Math.min(clockStepMs, timeMs - lastMs) > gapMsMin;
    if (hasSkipped) this.#current.interrupt();
    if (hasSkipped || timeMs < lastMs - disorderMsMax || timeMs > lastMs + stepMsMax) {
      this.#continue(timeMs, lastMs, true);
    }
    this.#current.add(event);
  }

  /** Ends the current history at `endMs`. The next event begins another. */
  next(endMs: number): void {
    if (this.#current.lastMs === undefined) return;
    this.#current.close(endMs);
    this.#current = this.#begin();
  }

  /** Begins a new history at `timeMs`. */
  split(timeMs: number): void {
    const { lastMs } = this.#current;
    if (lastMs !== undefined && timeMs > lastMs) this.#continue(timeMs, timeMs, false);
  }

  dropBefore(first: History): void {
    for (const history of this.all.splice(0, this.all.indexOf(first))) history.release();
  }

  /** Ends the current history. The programs, types and kept values carry over. */
  #continue(timeMs: number, endMs: number, hasStepped: boolean): void {
    const before = this.#current;
    const afterMs = (before.lastMs ?? endMs) + 0.001;
    this.next(endMs);
    for (const each of before.events(afterMs, afterMs)) {
      // The time of a restored value is from an earlier run, so the step does not concern it.
      const since = hasStepped &&
        each.kind === "status" &&
        each.status !== "restored" && { sinceMs: timeMs };
      this.#current.add({ ...each, timeMs, ...since });
    }
  }

  #begin(): History {
    if (this.all.length >= erasMax) {
      const least = this.all.reduce((one, other) =>
        other.rate.count < one.rate.count ? other : one,
      );
      this.all.splice(this.all.indexOf(least), 1);
      least.release();
      this.store.thinning.note("eras");
    }
    const history = new History({ store: this.store });
    this.all.push(history);
    return history;
  }
}

/** The histories of a console. Each covers an era: a span of a log, or the time between two clock steps. */
import type { MonitorEvent } from "plexo/monitor";
import { disorderMsMax, History } from "./history/index.ts";
import type { Store } from "./history/store.ts";

const erasMax = 64;
/** A longer step ahead would squeeze all other readings into one interval of a plot. */
const stepMsMax = 365 * 86_400_000;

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
    const before = this.#current;
    const { timeMs } = event;
    const lastMs = before.lastMs ?? timeMs;
    if (timeMs < lastMs - disorderMsMax || timeMs > lastMs + stepMsMax) {
      this.next(lastMs);
      // The programs, types and kept values carry over.
      for (const each of before.events(lastMs + 0.001, lastMs + 0.001)) {
        const since = each.kind === "status" && { sinceMs: timeMs };
        this.#current.add({ ...each, timeMs, ...since });
      }
    }
    this.#current.add(event);
  }

  /** Ends the current history at `endMs`. The next event begins another. */
  next(endMs: number): void {
    if (this.#current.lastMs === undefined) return;
    this.#current.close(endMs);
    this.#current = this.#begin();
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

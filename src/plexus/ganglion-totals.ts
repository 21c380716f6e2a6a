/** Collects the counters of the ganglia of a plexus, including ganglia that have closed. */
import type { Ganglion } from "../core/ganglion.ts";
import { type Counts, countsOf, type Stats, sumOf } from "../core/stats.ts";
import type { AttachedGanglia } from "./attached-ganglia.ts";

export class GanglionTotals {
  readonly #ganglia: AttachedGanglia;
  /** The sum of the ganglia that have closed. */
  #closed: readonly Stats[] = [];

  constructor(ganglia: AttachedGanglia) {
    this.#ganglia = ganglia;
  }

  /** Saves the counters of a ganglion that is being removed. */
  retain(ganglion: Ganglion): void {
    this.#closed = [sumOf([...this.#closed, ganglion.stats()])];
  }

  all(): Stats[] {
    return [...this.#closed, ...this.#ganglia.all.map(({ ganglion }) => ganglion.stats())];
  }

  /** The counters of one topic. */
  of(topic: string): Counts[] {
    const joined = this.#ganglia.all.map(({ ganglion }) => {
      return ganglion.statsOf?.(topic) ?? countsOf(topic, ganglion.stats());
    });
    return [...this.#closed.map((stats) => countsOf(topic, stats)), ...joined];
  }
}

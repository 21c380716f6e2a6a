/** Collects the counters of the ganglia of a plexus, including ganglia that have closed. */
import type { Ganglion } from "../ganglion/ganglion.ts";
import { type Counts, countsOf, type Stats, sumOf } from "../stats.ts";
import type { Joints } from "./joints.ts";

export class JointCounts {
  readonly #joints: Joints;
  /** The sum of the ganglia that have closed. */
  #departed: readonly Stats[] = [];

  constructor(joints: Joints) {
    this.#joints = joints;
  }

  /** Saves the counters of a ganglion that is being removed. */
  keep(ganglion: Ganglion): void {
    this.#departed = [sumOf([...this.#departed, ganglion.stats()])];
  }

  all(): Stats[] {
    return [...this.#departed, ...this.#joints.all.map(({ ganglion }) => ganglion.stats())];
  }

  /** The counters of one topic. */
  of(topic: string): Counts[] {
    const joined = this.#joints.all.map(({ ganglion }) => {
      return ganglion.statsOf?.(topic) ?? countsOf(topic, ganglion.stats());
    });
    return [...this.#departed.map((stats) => countsOf(topic, stats)), ...joined];
  }
}

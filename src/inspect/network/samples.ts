/** Keeps the recent descriptions of each type, so that their counters can be compared over time. */
import type { TypeDescription } from "../../plexus/network/description.ts";

/** What happened within this time counts as happening now. */
export const windowMs = 4_000;
/** Programs report twice a second, and once more for each new observer. */
const samplesMax = 32;

interface Sample {
  /** When it arrived, by the monotonic clock of this program. */
  readonly atMs: number;
  readonly value: TypeDescription;
}

/**
 * Oldest first. Only the first sample may predate the window: it was current when the window began.
 */
export type SampleSeries = readonly [Sample, ...Sample[]];

export class Samples {
  readonly #byTopic = new Map<string, Map<string, SampleSeries>>();

  /**
   * @param current The descriptions of the type, by node.
   * @param changed If given, `current` covers only these nodes, and the others keep their samples.
   * @returns The samples of the type, until its next change.
   */
  update(
    topic: string,
    current: ReadonlyMap<string, TypeDescription>,
    nowMs: number,
    changed?: Iterable<string>,
  ): ReadonlyMap<string, SampleSeries> {
    const before = this.#byTopic.get(topic);
    const byNode = (changed && before) ?? new Map<string, SampleSeries>();
    for (const node of changed ?? []) if (!current.has(node)) byNode.delete(node);
    for (const [node, value] of current) {
      const known = before?.get(node);
      if (known?.length === 1 && known[0].value === value) {
        byNode.set(node, known);
        continue;
      }
      // The growth since an old count did not happen within the window.
      const isGap = value.hasOldCounts === true || known?.[0].value.hasOldCounts === true;
      const samples = isGap ? [] : [...(known ?? [])];
      if (samples.at(-1)?.value !== value) samples.push({ atMs: nowMs, value });
      const start = samples.findLastIndex(({ atMs }) => atMs <= nowMs - windowMs);
      // "as": the slice always keeps the last sample.
      byNode.set(node, samples.slice(Math.max(0, start)).slice(-samplesMax) as [Sample]);
    }
    if (byNode.size === 0) this.#byTopic.delete(topic);
    else this.#byTopic.set(topic, byNode);
    return byNode;
  }
}

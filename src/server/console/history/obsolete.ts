/** Decides which values a history needs no more once another history has its past. */
import { limits } from "./limits.ts";
import type { Programs } from "./programs.ts";
import type { Sender } from "./sender.ts";
import type { Source } from "./source.ts";

/** Of a type that is not kept, the last messages of this many ended programs stay. */
const endedSendersMax = 100;

/**
 * The values that were withdrawn before the cut, and those of a program's earlier runs. Without keys, each run
 * has a value of its own, which nothing withdraws.
 */
export function obsoleteSources(
  sources: readonly Source[],
  isKept: boolean,
  programs: Programs,
  cutMs: number,
  hasEnded: (sender: Sender) => boolean,
): Set<Source> {
  const obsolete = new Set<Source>();
  const runs: Source[] = [];
  for (const source of sources) {
    const { key, sender, lastMs, changes } = source;
    const last = changes.at(-1);
    if (Math.max(lastMs, last?.timeMs ?? lastMs) >= cutMs) continue;
    if (last?.status === "withdrawn") obsolete.add(source);
    else if (key === undefined && hasEnded(sender)) runs.push(source);
  }
  const countsByName = new Map<string | undefined, number>();
  let keptCount = 0;
  for (const run of runs.sort((one, other) => other.lastMs - one.lastMs)) {
    const name = programs.nameOf(run.sender.id);
    const count = (countsByName.get(name) ?? 0) + 1;
    countsByName.set(name, count);
    if (count > limits.sendersPerKeyMax || (!isKept && ++keptCount > endedSendersMax))
      obsolete.add(run);
  }
  return obsolete;
}

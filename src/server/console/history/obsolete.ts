/** Decides which values a history needs no more once another history has its past. */
import { obtain } from "../../../util/collections/obtain.ts";
import { limits } from "./limits.ts";
import type { Programs } from "./programs.ts";
import type { Sender } from "./sender.ts";
import type { Source } from "./source.ts";

/**
 * The values that were withdrawn before the cut, and those of a program's earlier runs. Without keys, each run
 * has a value of its own, which nothing withdraws.
 */
export function obsoleteSources(
  sources: readonly Source[],
  programs: Programs,
  cutMs: number,
  hasEnded: (sender: Sender) => boolean,
): Set<Source> {
  const obsolete = new Set<Source>();
  const runsByName = new Map<string | undefined, Source[]>();
  for (const source of sources) {
    const { key, sender, lastMs, changes } = source;
    const last = changes.at(-1);
    if (Math.max(lastMs, last?.timeMs ?? lastMs) >= cutMs) continue;
    if (last?.status === "withdrawn") obsolete.add(source);
    else if (key === undefined && hasEnded(sender))
      obtain(runsByName, programs.nameOf(sender.id), () => []).push(source);
  }
  for (const runs of runsByName.values()) {
    runs.sort((one, other) => other.lastMs - one.lastMs);
    for (const run of runs.slice(limits.sendersPerKeyMax)) obsolete.add(run);
  }
  return obsolete;
}

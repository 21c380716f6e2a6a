/** The history has each value's status as its sender reports it. In a server, the present follows its other readers. */
import { obtain } from "../../../util/collections/obtain.ts";
import type { Candidate } from "../../catalog/current-value.ts";
import { currentOf, type Line, type Reading } from "../history/line.ts";
import type { Context } from "./context.ts";

type Stale = Candidate["stale"];

/**
 * Returns a function that gives the current value of each line, during one query.
 * @param wantedMs Undefined for the present.
 */
export function readerOf(
  context: Context,
  topic: string,
  wantedMs?: number,
): (line: Line) => Reading | undefined {
  const atMs = context.momentOf(wantedMs);
  const served = wantedMs === undefined ? context.catalog?.values : undefined;
  if (served === undefined) return (line) => line.readingAt(atMs);
  // The lines of a type without keys share one key.
  const byKey = new Map<string, ReturnType<typeof bySender>>();
  return (line) => {
    const { key = "" } = line;
    const staleOf = obtain(byKey, key, () => bySender(served.judge(topic, key)));
    const readings = line.readingsAt(atMs);
    return currentOf(readings.map((each) => withStale(each, staleOf(each.source.sender.id))));
  };
}

/** The replica may know a non-plexo client by another id. Its value is fresh only if the key has a fresh one. */
function bySender(all: readonly Candidate[]): (sender: string | undefined) => Stale {
  const known = new Map(all.map(({ entry, stale }) => [entry.sender, stale]));
  const ofKey = all.every(({ stale }) => stale) ? all.at(-1)?.stale : undefined;
  return (sender) => (known.has(sender) ? known.get(sender) : ofKey);
}

function withStale(reading: Reading, stale: Stale): Reading {
  if (stale === undefined || (reading.problem && stale.reason !== "mismatch")) return reading;
  return {
    ...reading,
    problem: { status: stale.reason, timeMs: stale.sinceMs, sinceMs: undefined },
  };
}

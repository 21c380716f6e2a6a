/**
 * The history has each value's status as its sender reports it. In a server, the present follows its other readers,
 * and the past its declared types.
 */
import { obtain } from "../../../util/collections/obtain.ts";
import type { Candidate } from "../../catalog/current-value.ts";
import { currentOf, type Line, type Reading } from "../history/line.ts";
import type { Context } from "./context.ts";
import { declaredOf, judgedAt } from "./declared.ts";

/**
 * Returns a function that gives the current value of each line, during one query.
 * @param wantedMs Undefined for the present.
 */
export function readerOf(
  context: Context,
  topic: string,
  wantedMs?: number,
): (line: Line) => Reading | undefined {
  const read = sendersReaderOf(context, topic, wantedMs);
  return (line) => currentOf(read(line));
}

/** Like `readerOf`, for the value of each sender. */
export function sendersReaderOf(
  context: Context,
  topic: string,
  wantedMs: number | undefined,
): (line: Line) => Reading[] {
  const atMs = context.momentOf(wantedMs);
  const served = context.network && context.catalog?.values;
  const readPast = pastReaderOf(context, topic, atMs);
  if (served === undefined) return readPast;
  const isKeyless = context.catalog?.find(topic)?.kept?.hasKeys === false;
  // The lines of a type without keys share one key.
  const byKey = new Map<string, ReturnType<typeof bySender>>();
  return (line) => {
    const { key = "" } = line;
    const judgedOf = obtain(byKey, key, () => bySender(served.judge(topic, key)));
    const readings = wantedMs === undefined ? line.readingsAt(atMs) : readPast(line);
    return readings.flatMap((reading) => {
      const { id } = reading.source.sender;
      const judged = judgedOf(id);
      if (wantedMs !== undefined)
        return heldAt(atMs, reading, judged) ? withStale(reading, judged) : reading;
      // No event reports that a restored value has given way, and here it has a line of its own.
      const isRestored = isKeyless && reading.problem?.status === "restored";
      return isRestored && judged?.entry.sender !== id ? [] : withStale(reading, judged);
    });
  };
}

function pastReaderOf(context: Context, topic: string, atMs: number): (line: Line) => Reading[] {
  const neuron = declaredOf(context, topic);
  if (neuron === undefined) return (line) => line.readingsAt(atMs);
  if (neuron.hasKeys) return (line) => judgedAt(context, neuron, line.readingsAt(atMs), atMs);
  // The lines of a type without keys share one key.
  const lines = context.pastOf(topic)?.lines.unsorted ?? [];
  let all: Reading[] | undefined;
  return ({ sources }) => {
    all ??= judgedAt(
      context,
      neuron,
      lines.flatMap((line) => line.readingsAt(atMs)),
      atMs,
    );
    return all.filter(({ source }) => sources.includes(source));
  };
}

/** Whether the present verdict, which includes the limits of subscribers, held when a page was paused. */
function heldAt(atMs: number, { source }: Reading, judged: Candidate | undefined): boolean {
  const { stale, doubt, entry } = judged ?? {};
  if (!stale || entry?.sender !== source.sender.id || atMs < source.lastMs) return false;
  // A doubt concerns the value itself. The time of `restored` is that of the storing.
  return doubt !== undefined || (stale.reason !== "restored" && stale.sinceMs <= atMs);
}

/** The replica may know a non-plexo client by another id. Its value is fresh only if the key has a fresh one. */
function bySender(
  all: readonly Candidate[],
): (sender: string | undefined) => Candidate | undefined {
  const known = new Map(all.map((each) => [each.entry.sender, each]));
  const ofKey = all.every(({ stale }) => stale) ? all.at(-1) : undefined;
  return (sender) => known.get(sender) ?? ofKey;
}

/** The page explains a reason as one of the value's own sender, so another's bad value counts as `replaced`. */
function withStale(reading: Reading, judged: Candidate | undefined): Reading {
  const { stale, doubt, entry } = judged ?? {};
  const isOwnDoubt = doubt !== undefined && entry?.sender === reading.source.sender.id;
  if (stale === undefined || (reading.problem && !isOwnDoubt)) return reading;
  // After a loss, the history may get a snapshot before the replica does.
  const isOfEarlier =
    entry?.sender === reading.source.sender.id &&
    Number(entry?.sequence) < Number(reading.message?.sequence);
  if (stale.reason === "expired" && isOfEarlier) return reading;
  const isHidden = stale.reason === "unreadable" && !doubt && stale !== entry?.stale;
  const status = isHidden ? "replaced" : stale.reason;
  return { ...reading, problem: { status, timeMs: stale.sinceMs, sinceMs: undefined } };
}

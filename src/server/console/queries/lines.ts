/** Selects the keys or senders of a type that a query is about. */
import type { StaleReason } from "plexo";
import type { Line, Reading } from "../history/line.ts";
import type { TypeHistory } from "../history/type-history.ts";
import type { Context } from "./context.ts";
import { seamMs } from "./pieces.ts";

const present = new WeakMap<TypeHistory, { version: number; lines: readonly Line[] }>();

/** Returns the lines that had a value at `atMs`, sorted; with `key`, at most that one. */
export function linesAt(
  context: Context,
  type: TypeHistory,
  atMs: number,
  key?: string,
): readonly Line[] {
  const lines = recordedLinesAt(context, type, atMs, key);
  const lastValues = context.network && context.catalog?.lastValues;
  if (!lastValues?.removals.size) return lines;
  // A removal can seem to lie ahead, if the machine has booted in the past.
  const lastMs = context.history.lastMs ?? 0;
  return lines.filter((line) => {
    const removal = lastValues.removalOf(type.topic, line.key ?? "");
    return removal === undefined || atMs < Math.min(removal.timeMs, lastMs);
  });
}

function recordedLinesAt(
  context: Context,
  type: TypeHistory,
  atMs: number,
  key: string | undefined,
): readonly Line[] {
  if (key !== undefined) return linesOf(type, key).filter((line) => line.existsAt(atMs));
  if (!type.hasKeys) return withoutPredecessors(context, type, atMs);
  // A type may have thousands of keys, and most polls are about the present.
  const isPresent = atMs >= (context.history.lastMs ?? 0);
  const cached = present.get(type);
  if (isPresent && cached?.version === type.version) return cached.lines;
  const lines = type.lines.all.filter((line) => line.existsAt(atMs));
  if (isPresent) present.set(type, { version: type.version, lines });
  return lines;
}

/** Lines without a key, such as that of a non-plexo client, are sorted first. */
export function keyCountOf(lines: readonly Line[]): number {
  const first = lines.findIndex(({ key }) => key !== undefined);
  return first < 0 ? 0 : lines.length - first;
}

/** Returns all lines, also the withdrawn ones; with `key`, at most that one. */
export function linesOf(type: TypeHistory, key: string | undefined): readonly Line[] {
  if (key === undefined) return type.lines.all;
  const line = type.lines.get(key);
  return line === undefined ? [] : [line];
}

/** A program that has restarted has a new id, and its value replaces that of its predecessor. */
function withoutPredecessors(context: Context, type: TypeHistory, atMs: number): readonly Line[] {
  const lines = type.lines.all.filter((line) => line.existsAt(atMs));
  const { programs } = context.history;
  const idOf = ({ sources }: Line): string | undefined => sources[0]?.sender.id;
  const ids = lines
    .map(idOf)
    .sort((one, other) => (programs.firstMsOf(one) ?? 0) - (programs.firstMsOf(other) ?? 0));
  const youngest = new Map(ids.map((id) => [context.labelOf(id), id]));
  return lines.filter((line) => {
    const id = idOf(line);
    return !programs.isRestart(id, youngest.get(context.labelOf(id)), atMs, line.lastMs);
  });
}

/** Joins the parts of a label. An empty text stands for messages that lack the field. */
export function labelOf(...parts: readonly (string | undefined)[]): string {
  return parts.flatMap((part) => (part === "" ? "(none)" : (part ?? []))).join(" · ");
}

/** After the end of a history, nobody has seen whether its kept values still hold. */
export function unseenAt(
  { history: { endMs } }: Context,
  type: TypeHistory,
  atMs = -Infinity,
): ReturnType<typeof stalenessOf> {
  return type.isKept && atMs > endMs + seamMs ? { reason: "restored", sinceMs: endMs } : undefined;
}

export function stalenessOf({
  problem,
}: Pick<Reading, "problem">): { reason: StaleReason; sinceMs: number } | undefined {
  if (problem === undefined || problem.status === "fresh" || problem.status === "withdrawn") {
    return undefined;
  }
  return { reason: problem.status, sinceMs: problem.sinceMs ?? problem.timeMs };
}

/** A break between two files, such as a restart of the recorder, in which nothing was recorded. */
import { fileExists } from "../../../io/large-file.ts";
import type { MonitorEvent, ProgramEvent, StatusEvent } from "../../monitor/events.ts";
import { isGone, keptIdOf, Moment, withdrawalOf } from "../moment.ts";
import type { Part } from "./part.ts";

/** A recorder that has just started gets this long to find the programs and fetch their snapshots. */
export const discoveryMs = 5_000;

/**
 * The events that lead from the state at the end of `before` to that at the start of `part`. During
 * the break the kept values are stale, as for a subscriber without a connection.
 */
export async function eventsBetween(before: Part, part: Part): Promise<MonitorEvent[]> {
  const moment = await lastMomentOf(before);
  const { lastMs } = before.all;
  const stale = new Map<string, StatusEvent>();
  const ended = new Map<string, MonitorEvent>();
  for (const event of moment.events(part.all.firstMs)) {
    if (event.kind === "message") {
      const [id, withdrawal] = [keptIdOf(event), withdrawalOf(event)];
      stale.set(id, { ...withdrawal, status: "connection-lost", timeMs: lastMs, sinceMs: lastMs });
      ended.set(id, withdrawal);
    } else if (event.kind === "status") stale.delete(keptIdOf(event));
    else if (event.kind !== "program") continue;
    else if (isGone(event)) ended.delete(event.id);
    else ended.set(event.id, asClosed(event));
  }
  await removeContinued(ended, part);
  // As on a network, a program withdraws its values before it closes.
  const rank = ({ kind }: MonitorEvent): number => (kind === "program" ? 1 : 0);
  return [...stale.values(), ...[...ended.values()].sort((one, other) => rank(one) - rank(other))];
}

/** It is empty if a running recorder has deleted the part since it was read. */
async function lastMomentOf(part: Part): Promise<Moment> {
  const moment = new Moment();
  const endMs = Number.POSITIVE_INFINITY;
  try {
    for await (const { events } of part.chunks(endMs, endMs)) {
      for (const event of events) moment.add(event);
    }
  } catch (error) {
    if (await fileExists(part.file.path)) throw error;
  }
  return moment;
}

/** Withdrawing all values would be simpler, but would report changes that never happened. */
async function removeContinued(ended: Map<string, MonitorEvent>, part: Part): Promise<void> {
  const toMs = part.all.firstMs + (part.repeatsState ? 0 : discoveryMs);
  for await (const { events } of part.chunks(undefined, toMs)) {
    for (const event of events) {
      if (event.timeMs > toMs || ended.size === 0) return;
      if (event.kind === "program") ended.delete(event.id);
      else if (event.kind === "message" || event.kind === "status") ended.delete(keptIdOf(event));
    }
  }
}

/** How a program ended in a break is unknown, and `silent` would claim a failure. */
export function asClosed(program: ProgramEvent): ProgramEvent {
  return { ...program, status: "closed" };
}

/** One sentence for all breaks, because a logger may restart daily; none if there is no break. */
export function warningOfBreaks(parts: readonly Part[]): string[] {
  const filled = parts.filter(({ all }) => !all.isEmpty);
  const spans = filled.flatMap((part, at) => {
    const before = filled[at - 1];
    if (before === undefined || part.repeatsState || part.all.firstMs <= before.all.lastMs)
      return [];
    // A rotation repeats nothing either if there is nothing to repeat.
    if (before.file.isComplete && before.all.info.programs.every(isGone)) return [];
    return [{ fromMs: before.all.lastMs, toMs: part.all.firstMs }];
  });
  const [longest] = spans.sort((one, other) => other.toMs - other.fromMs - (one.toMs - one.fromMs));
  if (longest === undefined) return [];
  const [from, to] = [new Date(longest.fromMs).toJSON(), new Date(longest.toMs).toJSON()];
  const others = spans.length > 1 ? `, the longest of ${spans.length} such periods` : "";
  return [`nothing was recorded from ${from} to ${to}${others}`];
}

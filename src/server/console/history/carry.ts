/** What holds at the end of a history, for the history that continues it after a step of the clock. */
import type { MonitorEvent } from "plexo/monitor";
import type { History } from "./index.ts";
import { hasGone } from "./programs.ts";
import { descriptionsOf, eventOf, type Numbered, sourcesOf, statusOf } from "./replay.ts";
import type { Source } from "./source.ts";

/**
 * All programs and types, and the last value of each sender and key with its status, at their own times.
 * Each failure has its time in `sinceMs` too, which stays if the caller moves `timeMs`.
 */
export function presentOf({ programs, types }: History): MonitorEvent[] {
  const ordered: Numbered[] = programs.changes.map(({ serial, ...event }) => ({
    serial,
    event: hasGone(event) ? { ...event, sinceMs: event.sinceMs ?? event.timeMs } : event,
  }));
  const statuses: MonitorEvent[] = [];
  for (const type of types.values()) {
    for (const description of descriptionsOf(type)) ordered.push(description);
    for (const source of sourcesOf(type)) {
      const message = source.messageAt(Infinity);
      if (message === undefined || source.problemAt(Infinity)?.status === "withdrawn") continue;
      const event = eventOf(type.topic, message);
      if (event.kind === "message") ordered.push({ serial: message.serial, event });
      statuses.push(...statusesOf(type.topic, source, message.serial));
    }
  }
  ordered.sort((one, other) => one.serial - other.serial);
  // After all values, so that a newer one does not count as the successor of a stale one.
  return [...ordered.map(({ event }) => event), ...statuses];
}

/** The last correction of the value's order, and why the value is stale. */
function statusesOf(topic: string, source: Source, messageSerial: number): MonitorEvent[] {
  const correction = source.changes.findLast(({ placement }) => placement !== undefined);
  const problem = source.problemAt(Infinity);
  const statuses: MonitorEvent[] = [];
  if (correction !== undefined && correction.serial > messageSerial)
    statuses.push(statusOf(topic, source, correction));
  if (problem !== undefined) {
    const { serial, timeMs, status, sinceMs = timeMs } = problem;
    statuses.push(statusOf(topic, source, { serial, timeMs, status, sinceMs }));
  }
  return statuses;
}

/**
 * A break between two files, such as a restart of the recorder, in which nothing was recorded.
 *
 * A reader skips the repeated events of a part if it has just read the whole previous part.
 * Otherwise, or if a part repeats nothing, it adds the events of a break.
 *
 * The withdrawal of a value that does not return has `isSuperseded` if a new sender has a value for
 * the key by then.
 */
import type { MonitorEvent, ProgramEvent, StatusEvent } from "../../inspect/monitor/events.ts";
import { isGone, keptIdOf, Moment, withdrawalOf } from "../moment.ts";
import type { Stretch } from "./late-index.ts";
import type { Part } from "./part.ts";
import { pauseMsMax } from "./periods.ts";
import type { RecordingInfo } from "./types.ts";

/** A recorder that has just started gets this long to find the programs and fetch their snapshots. */
export const discoveryMs = 5_000;

/**
 * The events that lead from the state at the end of `before` to that at the start of `part`. During
 * the break the kept values are stale, as for a subscriber without a connection.
 */
export async function eventsBetween(before: Part, part: Part): Promise<MonitorEvent[]> {
  const change = new Change(
    (await lastMomentOf(before)).events(part.all.startMs),
    before.all.endMs,
  );
  // Withdrawing all values would be simpler, but would report changes that never happened.
  const { startMs } = part.all;
  const toMs = startMs + (part.repeatsState ? 0 : discoveryMs);
  for await (const { events } of part.chunks(undefined, Number.POSITIVE_INFINITY)) {
    for (const event of events) {
      if (event.timeMs > toMs || event.timeMs < startMs || change.endsNothing) return change.events;
      change.continueWith(event);
    }
  }
  // A recorder that is still writing, or was killed, may not have written what it has found.
  return part.file.isComplete || part.repeatsState ? change.events : change.staleEvents;
}

/** What a break does to the kept values and programs of a moment. */
export class Change {
  readonly #stale = new Map<string, StatusEvent>();
  readonly #ended = new Map<string, MonitorEvent>();
  readonly #earlierIds = new Set<string>();
  /** The topics and keys that have a value from a new sender after the break. */
  readonly #continuedKeys = new Set<string>();

  /** @param moment With the time at which the break ends. @param lastMs When it begins. */
  constructor(moment: readonly MonitorEvent[], lastMs: number) {
    const [stale, ended] = [this.#stale, this.#ended];
    const lost = { status: "connection-lost", timeMs: lastMs, sinceMs: lastMs } as const;
    for (const event of moment) {
      if (event.kind === "message") {
        const [id, withdrawal] = [keptIdOf(event), withdrawalOf(event)];
        stale.set(id, { ...withdrawal, ...lost });
        ended.set(id, withdrawal);
        this.#earlierIds.add(id);
      } else if (event.kind === "status") stale.delete(keptIdOf(event));
      else if (event.kind !== "program") continue;
      else if (isGone(event)) ended.delete(event.id);
      else ended.set(event.id, asClosed(event));
    }
  }

  get endsNothing(): boolean {
    return this.#ended.size === 0;
  }

  get staleEvents(): MonitorEvent[] {
    return [...this.#stale.values()];
  }

  get events(): MonitorEvent[] {
    // As on a network, a program withdraws its values before it closes.
    const rank = ({ kind }: MonitorEvent): number => (kind === "program" ? 1 : 0);
    const ended = [...this.#ended.values()].sort((one, other) => rank(one) - rank(other));
    return [...this.staleEvents, ...ended.map((each) => this.#markSuperseded(each))];
  }

  /** A sender that has restarted has a new id, but has removed nothing. */
  #markSuperseded(event: MonitorEvent): MonitorEvent {
    if (event.kind !== "status" || !this.#continuedKeys.has(keyIdOf(event))) return event;
    return { ...event, isSuperseded: true };
  }

  /** The value or program of this event still exists after the break. */
  continueWith(event: MonitorEvent): void {
    if (event.kind === "program") this.#ended.delete(event.id);
    else if ((event.kind === "message" && !event.isFetched) || event.kind === "status")
      this.#ended.delete(keptIdOf(event));
    if (event.kind === "message" && !event.isFetched && !this.#earlierIds.has(keptIdOf(event)))
      this.#continuedKeys.add(keyIdOf(event));
  }
}

function keyIdOf({ topic, key }: Pick<StatusEvent, "topic" | "key">): string {
  return JSON.stringify([topic, key]);
}

/** It is empty if a running recorder has deleted the part since it was read. */
async function lastMomentOf(part: Part): Promise<Moment> {
  const moment = new Moment();
  const endMs = Number.POSITIVE_INFINITY;
  for await (const { events } of part.chunks(endMs, endMs)) {
    for (const event of events) moment.add(event);
  }
  return moment;
}

/** How a program ended in a break is unknown, and `silent` would claim a failure. */
export function asClosed(program: ProgramEvent): ProgramEvent {
  return { ...program, status: "closed" };
}

export function breaksOf(
  parts: readonly Part[],
  late: readonly Stretch[],
): RecordingInfo["breaks"] {
  const filled = parts.filter(({ all }) => !all.isEmpty);
  return filled.flatMap((part, at) => {
    const before = filled[at - 1];
    if (before === undefined) return [];
    // Once a cut part has been completed, nothing else tells of its missing end.
    if (part.repeatsState && !(before.wasCut && before.file.isComplete)) return [];
    const [fromMs, toMs] = [before.all.endMs, part.all.startMs];
    // These are steps of the clock.
    if (toMs <= fromMs || toMs - fromMs > pauseMsMax) return [];
    // A rotation repeats nothing either if there is nothing to repeat.
    if (!before.wasCut && before.all.info.programs.every(isGone)) return [];
    const hasLateReadings = late.some((each) => each.fromMs < toMs && each.toMs > fromMs);
    return [{ fromMs, toMs, ...(hasLateReadings && { hasLateReadings }) }];
  });
}

/** One sentence for all breaks, because a logger may restart daily; none if there is no break. */
export function warningOfBreaks(spans: RecordingInfo["breaks"]): string[] {
  const [longest] = [...spans].sort(
    (one, other) => other.toMs - other.fromMs - (one.toMs - one.fromMs),
  );
  if (longest === undefined) return [];
  const [from, to] = [new Date(longest.fromMs).toJSON(), new Date(longest.toMs).toJSON()];
  const others = spans.length > 1 ? `, the longest of ${spans.length} such periods` : "";
  if (longest.hasLateReadings) {
    return [
      `the recorder was off from ${from} to ${to}${others}; it has only what a sender or a stream held for it`,
    ];
  }
  return [`nothing was recorded from ${from} to ${to}${others}`];
}

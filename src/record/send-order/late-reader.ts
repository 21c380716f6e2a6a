/** Reads the late events of a recording in the order of their send times, in windows of a bounded size. */
import type { LossEvent, MessageEvent, MonitorEvent } from "../../inspect/monitor/events.ts";
import { earlierTimeOf, type Stretch } from "../file/late-index.ts";
import type { Part } from "../file/part.ts";
import { overlaps } from "../file/periods.ts";
import type { RecordedPeriod, RollupChoice } from "../file/types.ts";
import type { Passes } from "./passes.ts";

/** A place in the send order. */
interface Position {
  /** The pass of the recorder's clock. */
  readonly pass: number;
  readonly sentMs: number;
}

export interface LateEvent extends Position {
  /** As it was recorded. */
  readonly event: MessageEvent | LossEvent;
  readonly recordedPass: number;
  /** The event of its source and key with the next lower number. `sortPending` sets it. */
  previousOfKey?: LateEvent | undefined;
}

export interface Wanted {
  /** Events that were recorded before this time are left out. */
  readonly startMs: number;
  readonly toMs: number;
  readonly isWanted: (event: MonitorEvent) => boolean;
  readonly rollups: RollupChoice | undefined;
  readonly passes: Passes;
}

/** The least size of a window, unless it is the last. It can be twice as large. */
export const windowBytes: number = 8 * 2 ** 20;
const eventBytes = 400;
/** The first reading after a span shows whether the readings at its end are complete. */
const aheadMs = 3_600_000;

export function bytesOf({ event }: LateEvent): number {
  return eventBytes + (event.kind === "message" ? event.payload.length : 0);
}

/** The stretches of all parts that have late events. */
export function lateStretchesOf(parts: readonly Part[]): Stretch[] {
  return parts.flatMap(({ own }) => (own.late.hasLate ? own.late.stretches : []));
}

/** Each window is sorted, and later than the one before. */
export async function* lateWindowsOf(
  parts: readonly Part[],
  wanted: Wanted,
): AsyncGenerator<LateEvent[], undefined> {
  const sources = parts.filter(({ own }) => !own.late.isEmpty);
  const end = { pass: wanted.passes.last, sentMs: wanted.toMs + aheadMs };
  for (let after: Position = { pass: 0, sentMs: -Infinity }; compare(after, end) < 0; ) {
    const window = new Window(after, end);
    for (const source of sources) await readInto(window, source, wanted);
    yield window.sorted();
    after = window.last;
  }
}

function compare(one: Position, other: Position): number {
  // Two infinite times have no difference.
  return one.pass - other.pass || one.sentMs - other.sentMs || 0;
}

async function readInto(window: Window, part: Part, wanted: Wanted): Promise<void> {
  const { startMs, toMs, isWanted, rollups, passes } = wanted;
  const endMs = toMs + aheadMs;
  const [firstPass, lastPass] = [passes.of(part, 0), passes.of(part, Infinity)];
  const mayBeNeeded = (stretch: Stretch): boolean =>
    window.overlaps(
      { pass: passes.latestWith(stretch, firstPass) ?? 0, sentMs: stretch.fromMs },
      { pass: lastPass, sentMs: stretch.toMs },
    );
  const stretches = part.own.late.stretches.filter(
    (each) => each.lastMs >= startMs && each.fromMs <= endMs && mayBeNeeded(each),
  );
  if (stretches.length === 0) return;
  // The index of the chunks has rounded times.
  const isNeeded = ({ firstMs, lastMs }: RecordedPeriod): boolean =>
    stretches.some(
      (each) => overlaps(each, { fromMs: firstMs - 1, toMs: lastMs + 1 }) && mayBeNeeded(each),
    );
  // The part may have grown since it was opened.
  const { lastMs } = part.all;
  const rollup = rollups && part.own.late.hasLate && (await part.rollup(rollups));
  const chunks = rollup ? [{ events: rollup, setBackCount: 0 }] : part.chunksWhere(isNeeded);
  for await (const { events, setBackCount } of chunks) {
    const recordedPass = passes.of(part, setBackCount);
    for (const event of events) {
      if (event.kind !== "message" && event.kind !== "loss") continue;
      if (event.timeMs < startMs || event.timeMs > lastMs || !isWanted(event)) continue;
      // Damage after the span can have cost readings within it.
      const isDamage = event.kind === "loss" && event.reason === "damaged" && event.timeMs > toMs;
      const sentMs = isDamage ? toMs : earlierTimeOf(event);
      if (sentMs === undefined || sentMs > endMs) continue;
      window.add({ event, pass: passes.sentIn(sentMs, recordedPass), sentMs, recordedPass });
    }
  }
}

/** The earliest events after a position. Its end moves closer whenever it is full. */
class Window {
  last: Position;
  readonly #after: Position;
  readonly #events: LateEvent[] = [];
  #roomBytes = 2 * windowBytes;

  constructor(after: Position, last: Position) {
    this.#after = after;
    this.last = last;
  }

  overlaps(first: Position, last: Position): boolean {
    return compare(last, this.#after) > 0 && compare(first, this.last) <= 0;
  }

  add(given: LateEvent): void {
    if (!this.overlaps(given, given)) return;
    const { event } = given;
    // The payload is a view, which would keep its whole chunk in memory.
    const late =
      event.kind === "loss"
        ? given
        : { ...given, event: { ...event, payload: new Uint8Array(event.payload) } };
    this.#events.push(late);
    this.#roomBytes -= bytesOf(late);
    if (this.#roomBytes < 0) this.#shorten();
  }

  sorted(): LateEvent[] {
    return this.#events.sort(compare);
  }

  /** Events with the same position stay together. */
  #shorten(): void {
    let byteCount = 0;
    for (const late of this.sorted()) {
      this.last = { pass: late.pass, sentMs: late.sentMs };
      byteCount += bytesOf(late);
      if (byteCount >= windowBytes) break;
    }
    this.#events.length = this.#events.findLastIndex((each) => compare(each, this.last) <= 0) + 1;
    this.#roomBytes = windowBytes;
  }
}

/** Reads the late events of a recording in the order of their send times, in windows of a bounded size. */
import type { LossEvent, MessageEvent, MonitorEvent } from "../../monitor/events.ts";
import { earlierTimeOf, type Stretch } from "../file/late-index.ts";
import type { Part } from "../file/part.ts";
import { overlaps } from "../file/periods.ts";
import type { RecordedPeriod, RollupChoice } from "../file/types.ts";
import type { Passes } from "./passes.ts";

export interface LateEvent {
  /** As it was recorded. */
  readonly event: MessageEvent | LossEvent;
  readonly sentMs: number;
  /** The passes of the recorder's clock in which it was sent and recorded. */
  readonly pass: number;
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

/** Each window is sorted, has the events of one pass, and is later than the one before. */
export async function* lateWindowsOf(
  parts: readonly Part[],
  wanted: Wanted,
): AsyncGenerator<LateEvent[], undefined> {
  const sources = parts.filter(({ own }) => !own.late.isEmpty);
  const endMs = wanted.toMs + aheadMs;
  for (let pass = 0; pass <= wanted.passes.last; pass++) {
    for (let afterMs = -Infinity; afterMs < endMs; ) {
      const window = new Window(pass, afterMs, endMs);
      for (const source of sources) await readInto(window, source, wanted);
      yield window.sorted();
      afterMs = window.toMs;
    }
  }
}

async function readInto(window: Window, part: Part, wanted: Wanted): Promise<void> {
  const { startMs, toMs, isWanted, rollups, passes } = wanted;
  const stretches = part.own.late.stretches.filter(
    (each) =>
      each.lastMs >= startMs && window.needs(each) && passes.mayHave(window.pass, part, each),
  );
  if (stretches.length === 0) return;
  const passAt = passes.counterOf(part);
  // That of the chunk that is being read. A part with a rollup has only one.
  let recordedPass = passAt(-Infinity);
  const isNeeded = ({ firstMs, lastMs }: RecordedPeriod): boolean => {
    recordedPass = passAt(firstMs, lastMs);
    // The index of the chunks has rounded times.
    const span = { fromMs: firstMs - 1, toMs: lastMs + 1 };
    return (
      recordedPass >= window.pass &&
      stretches.some((each) => window.needs(each) && overlaps(each, span))
    );
  };
  // The part may have grown since it was opened.
  const { lastMs } = part.all;
  const rollup = rollups && part.own.late.hasLate && (await part.rollup(rollups));
  for await (const { events } of rollup ? [{ events: rollup }] : part.chunksWhere(isNeeded)) {
    for (const event of events) {
      if (event.kind !== "message" && event.kind !== "loss") continue;
      if (event.timeMs < startMs || event.timeMs > lastMs || !isWanted(event)) continue;
      // Damage after the span can have cost readings within it.
      const isDamage = event.kind === "loss" && event.reason === "damaged" && event.timeMs > toMs;
      const sentMs = isDamage ? toMs : earlierTimeOf(event);
      if (sentMs !== undefined && passes.sentIn(sentMs, recordedPass) === window.pass)
        window.add(event, sentMs, recordedPass);
    }
  }
}

/** The earliest events of a pass after a time. Its end moves closer whenever it is full. */
class Window {
  readonly pass: number;
  toMs: number;
  readonly #afterMs: number;
  readonly #events: LateEvent[] = [];
  #roomBytes = 2 * windowBytes;

  constructor(pass: number, afterMs: number, toMs: number) {
    this.pass = pass;
    this.#afterMs = afterMs;
    this.toMs = toMs;
  }

  needs({ fromMs, toMs }: Stretch): boolean {
    return toMs > this.#afterMs && fromMs <= this.toMs;
  }

  add(given: MessageEvent | LossEvent, sentMs: number, recordedPass: number): void {
    if (sentMs <= this.#afterMs || sentMs > this.toMs) return;
    // The payload is a view, which would keep its whole chunk in memory.
    const event =
      given.kind === "loss" ? given : { ...given, payload: new Uint8Array(given.payload) };
    const late = { event, sentMs, pass: this.pass, recordedPass };
    this.#events.push(late);
    this.#roomBytes -= bytesOf(late);
    if (this.#roomBytes < 0) this.#shorten();
  }

  sorted(): LateEvent[] {
    return this.#events.sort((one, other) => one.sentMs - other.sentMs);
  }

  /** Events with the same time stay together. */
  #shorten(): void {
    let byteCount = 0;
    for (const late of this.sorted()) {
      this.toMs = late.sentMs;
      byteCount += bytesOf(late);
      if (byteCount >= windowBytes) break;
    }
    this.#events.length = this.#events.findLastIndex(({ sentMs }) => sentMs <= this.toMs) + 1;
    this.#roomBytes = windowBytes;
  }
}

/** Reads the late events of a recording in the order of their send times, in windows of a bounded size. */
import type { LossEvent, MessageEvent, MonitorEvent } from "../../monitor/events.ts";
import { correctedStartOf } from "../file/break.ts";
import { earlierTimeOf, type Stretch } from "../file/late-index.ts";
import type { Part } from "../file/part.ts";
import { overlaps } from "../file/periods.ts";
import type { RecordedPeriod } from "../file/types.ts";

export interface LateEvent {
  /** As it was recorded. */
  readonly event: MessageEvent | LossEvent;
  readonly sentMs: number;
  /** The event of its source and key with the next lower number. `sortPending` sets it. */
  previousOfKey?: LateEvent | undefined;
}

export interface Wanted {
  /** Events that were recorded before this time are left out. */
  readonly startMs: number;
  readonly toMs: number;
  readonly isWanted: (event: MonitorEvent) => boolean;
}

/** The least size of a window, unless it is the last. It can be twice as large. */
export const windowBytes: number = 8 * 2 ** 20;
const eventBytes = 400;
/** The first reading after a span shows whether the readings at its end are complete. */
const aheadMs = 3_600_000;

export function bytesOf({ event }: LateEvent): number {
  return eventBytes + (event.kind === "message" ? event.payload.length : 0);
}

/** The stretches of all parts that have late events, with the times at which those are presented. */
export function lateStretchesOf(parts: readonly Part[]): Stretch[] {
  return parts.flatMap((part, at) => {
    return part.own.late.hasLate ? new LatePart(part, parts[at - 1]).stretches : [];
  });
}

/** Each window is sorted, and later than the one before. */
export async function* lateWindowsOf(
  parts: readonly Part[],
  wanted: Wanted,
): AsyncGenerator<LateEvent[], undefined> {
  const sources = parts.flatMap((part, at) =>
    part.own.late.isEmpty ? [] : new LatePart(part, parts[at - 1]),
  );
  const endMs = wanted.toMs + aheadMs;
  for (let afterMs = -Infinity; afterMs < endMs; ) {
    const window = new Window(afterMs, endMs);
    for (const source of sources) await source.readInto(window, wanted);
    yield window.sorted();
    afterMs = window.toMs;
  }
}

class LatePart {
  readonly stretches: Stretch[];
  readonly #part: Part;
  /** By how much the clock was behind at most when the recorder started, and until when. */
  readonly #behindMsMax: number;
  readonly #bootEndMs: number;
  #behindMs: number | undefined;

  constructor(part: Part, before: Part | undefined) {
    const { stretches } = part.own.late;
    this.#part = part;
    this.#bootEndMs = part.all.periods[0]?.lastMs ?? 0;
    // A machine without a clock battery boots in the past, so the readings that it has missed seem to
    // precede its shutdown.
    const overlapsBefore = (stretches[0]?.fromMs ?? 0) < (before?.all.endMs ?? 0);
    const stepMs = Math.max(0, correctedStartOf(part) - part.all.startMs);
    this.#behindMsMax = overlapsBefore && !part.repeatsState ? stepMs : 0;
    this.stretches = stretches.map((each) => {
      return each.firstMs > this.#bootEndMs
        ? each
        : { ...each, toMs: each.toMs + this.#behindMsMax };
    });
  }

  async readInto(window: Window, { startMs, toMs, isWanted }: Wanted): Promise<void> {
    const stretches = this.stretches.filter((each) => each.lastMs >= startMs && window.needs(each));
    if (stretches.length === 0) return;
    const behindMs = (this.#behindMs ??= await this.#readBehindMs());
    // The index of the chunks has rounded times.
    const isNeeded = ({ firstMs, lastMs }: RecordedPeriod): boolean =>
      stretches.some(
        (each) => window.needs(each) && overlaps(each, { fromMs: firstMs - 1, toMs: lastMs + 1 }),
      );
    // The part may have grown since it was opened.
    const { lastMs } = this.#part.all;
    for await (const { events } of this.#part.chunksWhere(isNeeded)) {
      for (const event of events) {
        if (event.kind !== "message" && event.kind !== "loss") continue;
        if (event.timeMs < startMs || event.timeMs > lastMs || !isWanted(event)) continue;
        // Damage after the span can have cost readings within it.
        const isDamage = event.kind === "loss" && event.reason === "damaged" && event.timeMs > toMs;
        const sentMs = isDamage ? toMs : this.#sentTimeOf(event, behindMs);
        if (sentMs !== undefined) window.add(event, sentMs);
      }
    }
  }

  /** The pause between two periods includes the time without events. The next event has the step itself. */
  async #readBehindMs(): Promise<number> {
    const corrected = this.#part.all.periods[1];
    if (corrected === undefined || this.#behindMsMax === 0) return 0;
    const span = { fromMs: corrected.firstMs - 1, toMs: corrected.firstMs + 1 };
    for await (const { events } of this.#part.chunksWhere((times) => overlaps(times, span))) {
      for (const { timeMs, clockStepMs } of events) {
        if (clockStepMs !== undefined && timeMs >= span.fromMs)
          return Math.max(0, Math.min(clockStepMs, this.#behindMsMax));
      }
    }
    return this.#behindMsMax;
  }

  #sentTimeOf(event: MessageEvent | LossEvent, behindMs: number): number | undefined {
    const sentMs = earlierTimeOf(event);
    if (sentMs === undefined || event.kind === "loss" || event.storedAtMs !== undefined)
      return sentMs;
    const isBeforeBoot = event.timeMs <= this.#bootEndMs && sentMs < this.#part.all.startMs;
    return isBeforeBoot ? sentMs + behindMs : sentMs;
  }
}

/** The earliest events after a time. Its end moves closer whenever it is full. */
class Window {
  toMs: number;
  readonly #afterMs: number;
  readonly #events: LateEvent[] = [];
  #roomBytes = 2 * windowBytes;

  constructor(afterMs: number, toMs: number) {
    this.#afterMs = afterMs;
    this.toMs = toMs;
  }

  needs({ fromMs, toMs }: Stretch): boolean {
    return toMs > this.#afterMs && fromMs <= this.toMs;
  }

  add(given: MessageEvent | LossEvent, sentMs: number): void {
    if (sentMs <= this.#afterMs || sentMs > this.toMs) return;
    // The payload is a view, which would keep its whole chunk in memory.
    const event =
      given.kind === "loss" ? given : { ...given, payload: new Uint8Array(given.payload) };
    const late = { event, sentMs };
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

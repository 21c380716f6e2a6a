/**
 * Where a file has events that belong at an earlier time, so that a reader finds them in advance.
 *
 * No message moves to a later time, even if a stream's clock is ahead.
 */
import type { MonitorEvent } from "../../inspect/monitor/events.ts";
import { isLate, readingTimeOf } from "../../inspect/monitor/reading-time.ts";
import { list, number, object } from "./event-json.ts";

/** Events that were recorded from `firstMs` to `lastMs`, and belong between `fromMs` and `toMs`. */
export interface Stretch {
  firstMs: number;
  lastMs: number;
  fromMs: number;
  toMs: number;
}

const stretchesMax = 512;

/** The time at which a message or a loss belongs; undefined if it stays where it was recorded. */
export function earlierTimeOf(event: MonitorEvent): number | undefined {
  if (event.kind === "loss") {
    return event.periodMs && Math.max(0, Math.min(event.periodMs[0], event.timeMs));
  }
  if (event.kind !== "message") return undefined;
  const sentMs = readingTimeOf(event);
  return sentMs < event.timeMs || event.isFetched ? sentMs : undefined;
}

export class LateIndex {
  stretches: Stretch[] = [];
  /** False if it lists only a stream's usual latency, which is not worth sorting for. */
  hasLate = false;
  /** The events in the last stretch. */
  #count = 0;
  /** What ends a stretch. Both double whenever the index is full. */
  #countMax = 8_192;
  #pauseMsMax = 60_000;

  /** The inverse of `JSON.stringify`. @throws {TypeError} if `value` is malformed. */
  static fromJson(value: unknown): LateIndex {
    const [json, index] = [object(value), new LateIndex()];
    index.hasLate = json["hasLate"] === true;
    index.stretches = list(json["stretches"])
      .map(object)
      .map((each) => ({
        firstMs: number(each["firstMs"]),
        lastMs: number(each["lastMs"]),
        fromMs: number(each["fromMs"]),
        toMs: number(each["toMs"]),
      }));
    return index;
  }

  get isEmpty(): boolean {
    return this.stretches.length === 0;
  }

  /** Replaces the stretches that were recorded before a time. */
  replaceBefore(timeMs: number, other: LateIndex): void {
    const at = this.stretches.findIndex(({ lastMs }) => lastMs >= timeMs);
    this.stretches = [...other.stretches, ...(at < 0 ? [] : this.stretches.slice(at))];
    this.hasLate ||= other.hasLate;
  }

  add(event: MonitorEvent): void {
    // A step of the clock ends a stretch.
    if (event.clockStepMs !== undefined) this.#count = this.#countMax;
    const sentMs = earlierTimeOf(event);
    if (sentMs === undefined) return;
    const { timeMs } = event;
    this.hasLate ||= event.kind !== "message" || isLate(event);
    const own = { firstMs: timeMs, lastMs: timeMs, fromMs: sentMs, toMs: sentMs };
    const last = this.stretches.at(-1);
    this.#count += 1;
    if (last && this.#count < this.#countMax && Math.abs(timeMs - last.lastMs) < this.#pauseMsMax) {
      extend(last, own);
      return;
    }
    this.#count = 0;
    if (this.stretches.push(own) > stretchesMax) this.#joinPairs();
  }

  #joinPairs(): void {
    const all = this.stretches;
    this.stretches = all.filter((_, at) => at % 2 === 0);
    for (const [at, each] of this.stretches.entries()) extend(each, all[2 * at + 1] ?? each);
    this.#countMax *= 2;
    this.#pauseMsMax *= 2;
  }
}

function extend(stretch: Stretch, other: Stretch): void {
  stretch.firstMs = Math.min(stretch.firstMs, other.firstMs);
  stretch.lastMs = Math.max(stretch.lastMs, other.lastMs);
  stretch.fromMs = Math.min(stretch.fromMs, other.fromMs);
  stretch.toMs = Math.max(stretch.toMs, other.toMs);
}

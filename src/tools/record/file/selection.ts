/** Selects the events of a time span and of some topics, and restores the moment at its start. */

import { checkPattern, matches, type TopicPattern } from "../../../core/topic.ts";
import { checkOptions } from "../../../util/checks/options.ts";
import { evictOldest } from "../../../util/collections/evict-oldest.ts";
import { UsageError } from "../../../util/errors.ts";
import type { MonitorEvent } from "../../monitor/events.ts";
import { Moment } from "../moment.ts";
import type { RecordingEventsOptions } from "./types.ts";

export class Selection {
  readonly #fromMs: number;
  readonly #toMs: number;
  readonly #patterns: readonly TopicPattern[] | undefined;
  readonly #matched = new Map<string, boolean>();
  /** Defined until `fromMs` is reached. */
  #moment: Moment | undefined;
  /** Events that were damaged before `fromMs`. The moment may lack them. */
  #damagedCount = 0;
  #lastMs = 0;

  constructor({ fromMs, toMs, topics }: RecordingEventsOptions) {
    this.#fromMs = fromMs ?? 0;
    this.#toMs = toMs ?? Number.POSITIVE_INFINITY;
    this.#patterns = topics;
    this.#moment = fromMs === undefined ? undefined : new Moment();
  }

  /** @throws {UsageError} */
  static check(options: RecordingEventsOptions): void {
    checkOptions("events", options, { fromMs: "a number", toMs: "a number", topics: "an array" });
    const { fromMs = Number.NEGATIVE_INFINITY, toMs = Number.POSITIVE_INFINITY, topics } = options;
    if (!(fromMs <= toMs)) {
      throw new UsageError(`fromMs is ${fromMs} and toMs is ${toMs}; give two times in order`, {
        details: { fromMs, toMs },
      });
    }
    for (const pattern of topics ?? []) checkPattern(pattern);
  }

  /** @param events The next ones of the recording. */
  select(events: readonly MonitorEvent[]): MonitorEvent[] {
    let selected: MonitorEvent[] = [];
    for (const given of events) {
      // Only a part of a later run can begin earlier, if the clock was set back.
      const event = given.timeMs < this.#lastMs ? { ...given, timeMs: this.#lastMs } : given;
      this.#lastMs = event.timeMs;
      if (event.timeMs > this.#toMs) break;
      if (!this.#isWanted(event)) continue;
      if (this.#moment !== undefined) {
        if (event.timeMs < this.#fromMs) {
          this.#moment.add(event);
          if (event.kind === "loss" && event.reason === "damaged")
            this.#damagedCount += event.count;
          continue;
        }
        selected = this.finish();
      }
      selected.push(event);
    }
    return selected;
  }

  /** The moment, unless an event has followed it. */
  finish(): MonitorEvent[] {
    const timeMs = this.#fromMs;
    const events = this.#moment?.events(timeMs) ?? [];
    const count = this.#damagedCount;
    if (count > 0)
      events.push({ kind: "loss", timeMs, topic: undefined, count, reason: "damaged" });
    this.#moment = undefined;
    this.#damagedCount = 0;
    return events;
  }

  #isWanted(event: MonitorEvent): boolean {
    if (this.#patterns === undefined || event.kind === "program") return true;
    const { topic } = event;
    if (topic === undefined) return true;
    let isWanted = this.#matched.get(topic);
    if (isWanted === undefined) {
      isWanted = this.#patterns.some((pattern) => matches(pattern, topic));
      this.#matched.set(topic, isWanted);
      evictOldest(this.#matched, 65_536);
    }
    return isWanted;
  }
}

/** An async generator would take several times as long for each item. */
export function flatten<T extends object>(batches: AsyncIterable<readonly T[]>): AsyncIterable<T> {
  return {
    [Symbol.asyncIterator]() {
      const source = batches[Symbol.asyncIterator]();
      let batch: readonly T[] = [];
      let at = 0;
      let refill: Promise<boolean> | undefined;
      const next = (): Promise<IteratorResult<T>> => {
        const value = batch[at];
        if (value !== undefined) {
          at += 1;
          return Promise.resolve({ done: false, value });
        }
        refill ??= source.next().then((result) => {
          if (result.done === true) return false;
          [batch, at, refill] = [result.value, 0, undefined];
          return true;
        });
        return refill.then((hasMore) => (hasMore ? next() : { done: true, value: undefined }));
      };
      return {
        next,
        async return() {
          batch = [];
          await source.return?.();
          return { done: true, value: undefined };
        },
      };
    },
  };
}

/** Selects the events of a time span and of some topics, and restores the moment at its start. */

import { checkPattern, matches, type TopicPattern } from "../../core/topic.ts";
import type { MonitorEvent } from "../../inspect/monitor/events.ts";
import { checkOptions } from "../../util/checks/options.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { UsageError } from "../../util/errors.ts";
import { Moment, withoutStep } from "../moment.ts";
import { Change } from "./break.ts";
import { stepOf } from "./periods.ts";
import type { RecordingEventsOptions } from "./types.ts";

export class Selection {
  readonly #fromMs: number;
  readonly #toMs: number;
  readonly #patterns: readonly TopicPattern[] | undefined;
  readonly #matched = new Map<string, boolean>();
  /** Whether the clock can step back into the span after it has left. */
  readonly #mayReturn: boolean;
  /** Defined as long as the events may still enter the span. */
  #moment: Moment | undefined;
  #isInside: boolean;
  /** The moment at which the events left the span, if they may return. */
  #left: MonitorEvent[] | undefined;
  /** Events that were damaged before `fromMs`. The moment may lack them. */
  #damagedCount = 0;
  #lastMs: number | undefined;
  #selectedMs: number | undefined;
  /** The sum of the steps since the last selected event. */
  #stepMs: number | undefined;

  constructor({ fromMs, toMs, topics }: RecordingEventsOptions, hasSteps: boolean) {
    this.#fromMs = fromMs ?? 0;
    this.#toMs = toMs ?? Number.POSITIVE_INFINITY;
    this.#patterns = topics;
    this.#mayReturn = hasSteps && (fromMs !== undefined || toMs !== undefined);
    this.#isInside = fromMs === undefined;
    this.#moment = this.#isInside && !this.#mayReturn ? undefined : new Moment();
  }

  /** @throws {UsageError} */
  static check(options: RecordingEventsOptions): void {
    const times = { fromMs: "a number", toMs: "a number" } as const;
    checkOptions("events", options, {
      ...times,
      topics: "an array",
      onBreak: "a function",
      bySendTime: "a boolean",
      rollups: "an object",
    });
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
    const selected: MonitorEvent[] = [];
    for (const given of events) {
      const lastMs = this.#lastMs ?? given.timeMs;
      const stepMs = stepOf(lastMs, given);
      let event = withoutStep(given);
      if (stepMs !== undefined) this.#stepMs = (this.#stepMs ?? 0) + stepMs;
      else if (event.timeMs < lastMs) event = { ...event, timeMs: lastMs };
      const { timeMs } = event;
      this.#lastMs = timeMs;
      const isInside = timeMs >= this.#fromMs && timeMs <= this.#toMs;
      if (!this.#isInside && timeMs >= this.#fromMs) {
        // The state before a step says nothing about the times that the clock has skipped.
        const isReached = stepMs === undefined && lastMs < this.#fromMs;
        if (isReached || isInside) this.#enter(isReached ? this.#fromMs : timeMs, selected);
      }
      if (this.#isInside && !isInside) {
        this.#isInside = false;
        this.#left = this.#moment?.events(0);
      }
      if (!this.isWanted(event)) continue;
      this.#moment?.add(event);
      if (isInside) this.#emit(event, selected);
      else if (event.kind === "loss" && event.reason === "damaged" && timeMs < this.#fromMs) {
        this.#damagedCount += event.count;
      }
    }
    return selected;
  }

  /** The moment, if the recording ends before `fromMs`. */
  finish(): MonitorEvent[] {
    const selected: MonitorEvent[] = [];
    const isBefore = this.#selectedMs === undefined && (this.#lastMs ?? 0) < this.#fromMs;
    if (isBefore) this.#enter(this.#fromMs, selected);
    return selected;
  }

  #enter(timeMs: number, selected: MonitorEvent[]): void {
    const events = this.#moment?.events(timeMs) ?? [];
    const count = this.#damagedCount;
    if (count > 0)
      events.push({ kind: "loss", timeMs, topic: undefined, count, reason: "damaged" });
    if (this.#left !== undefined && this.#selectedMs !== undefined) {
      // For the reader, the time outside the span is a break.
      const left = this.#left.map((event) => ({ ...event, timeMs }));
      const change = new Change(left, this.#selectedMs);
      for (const event of events) change.continueWith(event);
      for (const event of change.events) this.#emit(event, selected);
    }
    for (const event of events) this.#emit(event, selected);
    if (!this.#mayReturn) this.#moment = undefined;
    this.#isInside = true;
    this.#damagedCount = 0;
  }

  #emit(event: MonitorEvent, selected: MonitorEvent[]): void {
    const [lastMs, { timeMs }] = [this.#selectedMs, event];
    this.#selectedMs = timeMs;
    if (timeMs === lastMs) return void selected.push(event);
    let clockStepMs = lastMs === undefined ? undefined : this.#stepMs;
    this.#stepMs = undefined;
    // Parts outside the span are not read, and neither are their steps.
    if (
      lastMs !== undefined &&
      timeMs < lastMs &&
      !(clockStepMs !== undefined && clockStepMs < 0)
    ) {
      clockStepMs = timeMs - lastMs;
    }
    selected.push(clockStepMs === undefined ? event : { ...event, clockStepMs });
  }

  isWanted(event: MonitorEvent): boolean {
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

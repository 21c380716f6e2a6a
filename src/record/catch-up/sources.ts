/** The senders that a log knows of each topic. */

import type { MessageEvent } from "../../inspect/monitor/events.ts";
import { obtain } from "../../util/collections/obtain.ts";
import { Coverage, type SavedCoverage } from "./coverage.ts";
import { Ranges } from "./ranges.ts";

export interface SavedSource extends SavedCoverage {
  readonly topic: string;
  readonly sender: string;
  readonly historyMs: number;
  readonly program: string;
  readonly onlineAtMs: number;
  readonly isFromStream: boolean;
}

const sourcesMax = 65_536;
/** Stands for all non-plexo clients. */
const anonymous = "";

/** One sender of one topic. */
export class Source {
  readonly topic: string;
  readonly sender: string;
  readonly coverage: Coverage = new Coverage();
  /** Undefined unless it is known to have a history. Its messages may precede its description. */
  historyMs: number | undefined;
  /** Its name and host. */
  program: string | undefined;
  /** When it was last online, by the clock of the events. */
  onlineAtMs = 0;
  /** True if a stream keeps its messages until the log has them. */
  isFromStream = false;

  // The remaining members belong to one run, and their times are monotonic.
  /** Undefined until it has described the type. */
  isKept: boolean | undefined;
  /** The highest logged number of each key. */
  newestByKey: Map<string, number> | undefined;
  /** The live messages for which the disk was too slow. */
  readonly postponed: Ranges = new Ranges();
  describedMs: number | undefined;
  /** When its latest number was last confirmed. */
  heardMs: number | undefined;
  missingSinceMs: number | undefined;
  /** True if it may have sent more than the log knows, as after an outage. */
  needsCheck = true;
  retryAtMs = 0;
  failureCount = 0;
  /** Set by a failed fetch: after this time, the numbers up to `last` have expired. */
  expiry: { readonly atMs: number; readonly last: number } | undefined;

  constructor(topic: string, sender: string) {
    this.topic = topic;
    this.sender = sender;
  }

  save(): SavedSource {
    const { topic, sender, historyMs = 0, program = "", onlineAtMs, isFromStream } = this;
    return { topic, sender, historyMs, program, onlineAtMs, isFromStream, ...this.coverage.save() };
  }
}

export class Sources {
  /** Without the senders that have closed, and of which nothing is missing. */
  readonly withHistory: Set<Source> = new Set();
  /** By topic and sender. */
  readonly #topics = new Map<string, Map<string, Source>>();
  readonly #topicsWithHistory = new Set<string>();
  #count = 0;

  /** Undefined for requests and replies, which no history holds. */
  of({ topic, sender = anonymous, role }: MessageEvent): Source | undefined {
    return role === "request" || role === "reply" ? undefined : this.obtain(topic, sender);
  }

  obtain(topic: string, sender: string): Source {
    const known = this.#topics.get(topic)?.get(sender);
    if (known !== undefined) return known;
    if (++this.#count > sourcesMax) this.#evict();
    const source = new Source(topic, sender);
    obtain(this.#topics, topic, () => new Map()).set(sender, source);
    return source;
  }

  ofTopic(topic: string): Iterable<Source> {
    return this.#topics.get(topic)?.values() ?? [];
  }

  /** Whether any sender of the topic has one. */
  hasHistory(topic: string): boolean {
    return this.#topicsWithHistory.has(topic);
  }

  /** @returns True if the source had none. */
  setHistory(source: Source, historyMs: number): boolean {
    const isNew = source.historyMs === undefined;
    // JSON has no infinity.
    source.historyMs = Math.min(historyMs, Number.MAX_SAFE_INTEGER);
    this.withHistory.add(source);
    this.#topicsWithHistory.add(source.topic);
    return isNew;
  }

  restore(saved: SavedSource): void {
    const source = this.obtain(saved.topic, saved.sender);
    this.setHistory(source, saved.historyMs);
    source.program = saved.program || undefined;
    source.onlineAtMs = saved.onlineAtMs;
    source.isFromStream ||= saved.isFromStream;
    source.coverage.restore(saved);
  }

  /** Forgets sources without a history first, and then those that have been offline the longest. */
  #evict(): void {
    const all = [...this.#topics.values()].flatMap((senders) => [...senders.values()]);
    all.sort((one, other) => one.onlineAtMs - other.onlineAtMs);
    for (const source of all.slice(0, sourcesMax / 4)) {
      const senders = this.#topics.get(source.topic);
      senders?.delete(source.sender);
      this.withHistory.delete(source);
      this.#count -= 1;
      if (senders?.size !== 0) continue;
      this.#topics.delete(source.topic);
      this.#topicsWithHistory.delete(source.topic);
    }
  }
}

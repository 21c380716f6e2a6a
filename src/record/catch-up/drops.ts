/**
 * Messages of a topic with a history that were dropped on their way to the log. Only their count is known.
 * If they were a sender's last ones, no gap reveals them, so the count is held until the senders have replied.
 */
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { obtain } from "../../util/collections/obtain.ts";
import type { Source } from "./sources.ts";

export interface Drop {
  readonly topic: string;
  readonly reason: string;
  count: number;
  /** The possible senders that have not reported their latest number since. */
  readonly unchecked: Set<Source>;
}

/** The drop counters are polled, so a gap may be filled this long before its drop is known. */
const counterDelayMs = 3_000;
const topicsMax = 10_000;

export class Drops {
  /** By topic. */
  readonly open: Map<string, Drop> = new Map();
  /** By topic, what was explained while no drop was open. */
  readonly #surplus = new Map<string, { count: number; atMs: number }>();

  add(topic: string, reason: string, count: number, senders: Source[], nowMs: number): void {
    const create = (): Drop => ({ topic, reason, count: 0, unchecked: new Set() });
    const drop = obtain(this.open, topic, create);
    drop.count += count;
    for (const source of senders) drop.unchecked.add(source);
    const surplus = this.#surplus.get(topic);
    this.#surplus.delete(topic);
    if (surplus !== undefined && nowMs <= surplus.atMs + counterDelayMs)
      this.explain(topic, surplus.count, surplus.atMs);
  }

  /** Missing messages have been fetched, or recorded as lost. */
  explain(topic: string, count: number, nowMs: number): void {
    const drop = this.open.get(topic);
    const restCount = count - (drop?.count ?? 0);
    if (drop !== undefined) drop.count -= count;
    if (restCount < 0) return;
    this.open.delete(topic);
    const surplus = obtain(this.#surplus, topic, () => ({ count: 0, atMs: nowMs }));
    if (nowMs > surplus.atMs + counterDelayMs) surplus.count = 0;
    surplus.count += restCount;
    surplus.atMs = nowMs;
    evictOldest(this.#surplus, topicsMax);
  }

  /** The log knows all numbers of this source, so gaps account for its drops. */
  checked(source: Source): void {
    const unchecked = this.open.get(source.topic)?.unchecked;
    if (unchecked?.delete(source) && unchecked.size === 0) this.open.delete(source.topic);
  }
}

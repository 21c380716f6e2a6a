/**
 * Limits the topics that a ganglion knows only from messages. A program may see a new topic for
 * each order or session, so the least active topics are evicted.
 */
import type { Synapse } from "../core/synapse.ts";

/** @typeParam S The ganglion's per-topic state. */
export class TransientTopics<S extends Synapse> {
  readonly #max: number;
  /** Topics are evicted in batches, because finding one takes as long as finding many. */
  readonly #batchSize: number;
  /** Each topic's activity count at the last eviction. */
  readonly #lastActivity = new Map<S, number>();
  /** After a search that made no room, this many calls are skipped. */
  #callsToSkip = 0;

  constructor(max: number) {
    this.#max = max;
    this.#batchSize = Math.ceil(max / 8);
  }

  get isFull(): boolean {
    return this.#lastActivity.size >= this.#max;
  }

  has(synapse: S): boolean {
    return this.#lastActivity.has(synapse);
  }

  add(synapse: S): void {
    this.#lastActivity.set(synapse, synapse.activity);
  }

  /** Exempts a topic from eviction, because the application has named it. */
  keep(synapse: S): void {
    this.#lastActivity.delete(synapse);
  }

  /**
   * Removes and returns the topics with the fewest messages since the last call, oldest first.
   * @param isNamed Whether the application has named the topic meanwhile, which exempts it.
   */
  evictLeastActive(isNamed: (synapse: S) => boolean): S[] {
    if (this.#callsToSkip > 0) {
      this.#callsToSkip -= 1;
      return [];
    }
    const idle: { readonly synapse: S; readonly messageCount: number }[] = [];
    for (const [synapse, before] of this.#lastActivity) {
      if (isNamed(synapse)) {
        this.keep(synapse);
        continue;
      }
      const { activity } = synapse;
      this.#lastActivity.set(synapse, activity);
      if (synapse.isIdle) idle.push({ synapse, messageCount: activity - before });
    }
    idle.sort((one, other) => one.messageCount - other.messageCount);
    const evicted = idle.slice(0, this.#batchSize).map(({ synapse }) => synapse);
    for (const synapse of evicted) this.#lastActivity.delete(synapse);
    if (this.isFull) this.#callsToSkip = this.#batchSize;
    return evicted;
  }
}

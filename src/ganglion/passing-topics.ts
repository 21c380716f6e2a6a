/**
 * Limits the topics that a ganglion knows only from messages. A program may see a new topic for
 * each order or session, so the least active topics are evicted.
 */
import type { Synapse } from "../synapse.ts";

/** @typeParam S The ganglion's per-topic state. */
export class PassingTopics<S extends Synapse> {
  readonly #max: number;
  /** Topics are evicted in batches, because finding one takes as long as finding many. */
  readonly #countAtOnce: number;
  /** Each topic's activity count at the last eviction. */
  readonly #before = new Map<S, number>();
  /** After a search that made no room, this many calls are skipped. */
  #callsToPass = 0;

  constructor(max: number) {
    this.#max = max;
    this.#countAtOnce = Math.ceil(max / 8);
  }

  get isFull(): boolean {
    return this.#before.size >= this.#max;
  }

  add(synapse: S): void {
    this.#before.set(synapse, synapse.activity);
  }

  /** Exempts a topic from eviction, because the application has named it. */
  keep(synapse: S): void {
    this.#before.delete(synapse);
  }

  /**
   * Removes and returns the topics with the fewest messages since the last call, oldest first.
   * @param isNamed Whether the application has named the topic meanwhile, which exempts it.
   */
  takeQuietest(isNamed: (synapse: S) => boolean): S[] {
    if (this.#callsToPass > 0) {
      this.#callsToPass -= 1;
      return [];
    }
    const idle: { readonly synapse: S; readonly messageCount: number }[] = [];
    for (const [synapse, before] of this.#before) {
      if (isNamed(synapse)) {
        this.keep(synapse);
        continue;
      }
      const { activity } = synapse;
      this.#before.set(synapse, activity);
      if (synapse.isIdle) idle.push({ synapse, messageCount: activity - before });
    }
    idle.sort((one, other) => one.messageCount - other.messageCount);
    const quietest = idle.slice(0, this.#countAtOnce).map(({ synapse }) => synapse);
    for (const synapse of quietest) this.#before.delete(synapse);
    if (this.isFull) this.#callsToPass = this.#countAtOnce;
    return quietest;
  }
}

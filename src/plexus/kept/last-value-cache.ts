/** Holds the last message of each key, for all neurons with `keep` that a plexus transmits. */

import { fieldsOf } from "../../impulse/metadata-fields.ts";
import { Impulse } from "../../impulse.ts";
import type { Origin } from "../../impulse-id.ts";
import type { Neuron } from "../../neuron.ts";
import { CacheBudget, type KeptLimits, TopicCache } from "../../protocol/kept/topic-cache.ts";
import type { PlexusSynapse } from "../plexus-synapse.ts";
import type { OwnValues } from "./pending-source.ts";

/** Notified of changes. */
export interface CacheWatcher {
  /** The first message of a topic has been stored. */
  topicAdded(topic: string, topicCache: TopicCache): void;
  /** A message has been withdrawn. */
  withdrawn(topic: string, sequence: number): void;
}

const noFields = new Uint8Array(0);

export class LastValueCache {
  /** Undefined until the control code is loaded. */
  watcher: CacheWatcher | undefined;
  readonly #origin: Origin;
  readonly #space: CacheBudget;
  readonly #topics = new Map<string, TopicCache>();

  constructor(origin: Origin, limits: KeptLimits) {
    this.#origin = origin;
    this.#space = new CacheBudget(limits);
  }

  /** The cache of each topic that has ever had a value. */
  get topics(): ReadonlyMap<string, TopicCache> {
    return this.#topics;
  }

  /**
   * Stores a message that is transmitted on this plexus, if its topic is kept.
   * @returns True if it is the first message of its topic.
   * @throws {CodecError} if it cannot be encoded.
   * @throws {UsageError} if it has no key, or the cache is full.
   */
  keep(synapse: PlexusSynapse, impulse: Impulse): boolean {
    const { topic, sequence, kept: neuron } = synapse;
    // A message with an id comes from a nested plexus, which keeps it.
    if (neuron === undefined || impulse.label !== undefined) return false;
    synapse.encode(impulse);
    const key = neuron.hasKeys ? neuron.keyOf(impulse.valueBy(neuron)) : "";
    const known = this.#topics.get(topic);
    const topicCache = known ?? new TopicCache(topic, this.#space);
    // A copy, because the bytes may be a part of a larger buffer.
    const payload = impulse.bytes.slice();
    topicCache.keep(key, { sequence, payload, fields: fieldsOf(impulse) ?? noFields });
    synapse.sequence += 1;
    impulse.label = this.#origin.label(sequence);
    // Not an unclaimed message: a program that starts later may subscribe to it.
    impulse.claim();
    if (known !== undefined) return false;
    this.#topics.set(topic, topicCache);
    this.watcher?.topicAdded(topic, topicCache);
    return true;
  }

  /** A live view of the values of one neuron. It decodes a value each time that it is read. */
  viewOf<T>(neuron: Neuron<T>): OwnValues<T> {
    const values = (): TopicCache["byKey"] | undefined => this.#topics.get(neuron.name)?.byKey;
    return {
      get keys() {
        return values()?.keys() ?? [];
      },
      get keyCount() {
        return values()?.size ?? 0;
      },
      current: (key) => {
        const kept = values()?.get(key);
        if (kept === undefined) return undefined;
        try {
          // A copy, because the value may share its bytes.
          const value = Impulse.ofBytes(neuron, kept.payload.slice()).valueBy(neuron);
          return { key, value, sender: this.#origin.text, isStale: false };
        } catch {
          // The replica reports this failure, once its code is loaded.
          return undefined;
        }
      },
    };
  }

  /** Removes the value of a key. Returns false if there is none. */
  withdraw(synapse: PlexusSynapse, key: string): boolean {
    const topicCache = this.#topics.get(synapse.topic);
    if (topicCache?.has(key) !== true) return false;
    const withdrawn = topicCache.withdraw(key, synapse.sequence++);
    if (withdrawn !== undefined) this.watcher?.withdrawn(synapse.topic, withdrawn);
    return true;
  }
}

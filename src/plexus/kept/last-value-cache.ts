/**
 * The sender's side of kept values: holds the last message of each key, for all neurons with `keep`
 * that a plexus transmits, and passes each change on to the stores.
 */

import { type ArrivalMetadata, Impulse } from "../../core/impulse.ts";
import { failureIncident } from "../../core/incident.ts";
import { fieldsOf, metadataOf } from "../../core/metadata-fields.ts";
import type { Neuron } from "../../core/neuron.ts";
import type { ServerStore } from "../../core/server-store.ts";
import type { SourceEntry } from "../../core/state.ts";
import { systemClock } from "../../io/clock.ts";
import { decodeFields, encodeFields } from "../../protocol/compact/fields.ts";
import {
  CacheBudget,
  type CacheChange,
  type CachedValue,
  type KeptLimits,
  TopicCache,
} from "../../protocol/kept/topic-cache.ts";
import { UsageError } from "../../util/errors.ts";
import { joinWaits, type Wait } from "../../util/waiting/wait.ts";
import { defer } from "../defer.ts";
import type { PlexusHost } from "../host.ts";
import type { PlexusSynapse } from "../plexus-synapse.ts";
import type { OwnValues } from "./pending-source.ts";
import type { Replay } from "./replay.ts";
import { serverStoresOf } from "./server-stores.ts";
import { durableIdOf, type OpenStore, type Store, type StoredMessage } from "./store.ts";

/** Notified of changes. */
export interface CacheWatcher {
  /** The first message of a topic has been stored. */
  topicAdded(topic: string, topicCache: TopicCache): void;
  /** A message has been withdrawn, or marked as stale. */
  changed(topic: string, change: CacheChange): void;
  /** Values after this sequence number were kept without a message. */
  keptSilently(topic: string, after: number): void;
}

const noFields = new Uint8Array(0);
/** A longer key is not sent with its message, which it might make too large. */
const sentKeyLengthMax = 256;

export class LastValueCache {
  /** Undefined until the control code is loaded. */
  watcher: CacheWatcher | undefined;
  /** Holds the durable values; undefined if the plexus has no `store`. */
  store: OpenStore | undefined;
  readonly #host: PlexusHost;
  readonly #space: CacheBudget;
  readonly #topics = new Map<string, TopicCache>();
  /** The topics with replayed values that subscribers have not been sent yet. */
  readonly #replaying = new Set<string>();
  /** Why a server has not stored a durable withdrawal. Replaced once a caller has got the error. */
  #failedWithdrawal: { error?: Error } = {};
  /** The keys that an earlier run has changed without a server's confirmation. */
  #unconfirmed: ReturnType<OpenStore["unconfirmed"]> = [];

  constructor(host: PlexusHost, limits: KeptLimits) {
    this.#host = host;
    this.#space = new CacheBudget(limits);
  }

  /** The cache of each topic that has ever had a value. */
  get topics(): ReadonlyMap<string, TopicCache> {
    return this.#topics;
  }

  /** Restores the values of a store. @throws {StoreError | UsageError} */
  open(store: Store, synapseOf: (topic: string) => PlexusSynapse): void {
    const { plexus } = this.#host;
    this.store = store.open({
      carries: (topic) => plexus.capable(topic),
      restore: (topic, key, message, ageMs) => {
        const synapse = synapseOf(topic);
        this.#add(synapse, key, message, ageMs);
        synapse.othersCount += 1;
      },
      remove: (topic, key) => this.#remove(synapseOf(topic), key),
      report: (what, cause, topic) => {
        const incident = failureIncident("store-failed", what, cause);
        this.#host.report({ ganglion: plexus.name, ...(topic && { topic }), ...incident });
      },
    });
    this.store.restore();
    this.#unconfirmed = this.store.unconfirmed();
  }

  /**
   * Stores a message that is transmitted on this plexus, if its topic is kept.
   * @returns A promise until a durable value is stored.
   * @throws {CodecError} if it cannot be encoded.
   * @throws {UsageError} if it has no key, the cache is full, or a durable value has no store.
   */
  keep(synapse: PlexusSynapse, impulse: Impulse, replay?: Replay): Wait {
    const { topic, sequence, kept: neuron } = synapse;
    // A message with an id comes from a nested plexus, which keeps it.
    if (neuron === undefined || impulse.label !== undefined) return undefined;
    const servers = this.#serversFor(neuron);
    if (neuron.isDurable && this.store === undefined && servers.length === 0) {
      throw noStoreError(neuron);
    }
    synapse.encode(impulse);
    const key = neuron.hasKeys ? neuron.keyOf(impulse.valueBy(neuron)) : "";
    addMetadata(impulse, neuron, key);
    const { key: sentKey, sentAtMs, staleAfterMs } = impulse;
    const fields = replay
      ? encodeFields({ key: sentKey, sentAtMs, staleAfterMs, isStored: true })
      : (fieldsOf(impulse) ?? noFields);
    // A copy, because the bytes may be a part of a larger buffer.
    const message = { payload: impulse.bytes.slice(), fields };
    this.#add(synapse, key, message);
    if (replay !== undefined) this.#announceReplay(synapse, key, replay);
    const { origin } = this.#host;
    impulse.label = origin.label(sequence);
    // Not an unclaimed message: a program that starts later may subscribe to it.
    impulse.claim();
    const onServers = servers.map((server) => server.put(topic, key, impulse));
    if (!neuron.isDurable) {
      // A value from the time when the type was durable must not return after a restart.
      this.store?.delete(topic, key);
      return undefined;
    }
    if (this.store === undefined) return onServers.reduce<Wait>(joinWaits, undefined);
    // With a local store, an unreachable server does not block the sender.
    this.#noteUntilConfirmed(topic, key, onServers);
    return this.store.put(topic, key, message, durableIdOf(origin.text, sequence));
  }

  /** Holds a message under the given key, and gives it its id. No store learns of it. */
  keepInMemory(synapse: PlexusSynapse, key: string, impulse: Impulse): void {
    const label = this.#host.origin.label(synapse.sequence);
    const fields = fieldsOf(impulse) ?? noFields;
    this.#add(synapse, key, { payload: new Uint8Array(impulse.bytes), fields });
    impulse.label = label;
  }

  #add(synapse: PlexusSynapse, key: string, message: StoredMessage, restoredAgeMs?: number): void {
    const { topic, sequence } = synapse;
    const known = this.#topics.get(topic);
    const topicCache = known ?? new TopicCache(topic, this.#space, () => systemClock.nowMs());
    const { payload, fields } = message;
    const keptAtMs = systemClock.nowMs() - (restoredAgeMs ?? 0);
    const isRestored = restoredAgeMs !== undefined;
    topicCache.keep(key, { sequence, payload, fields, keptAtMs }, isRestored);
    if (isRestored || synapse.kept?.isDurable) topicCache.storeId = this.store?.id;
    synapse.sequence += 1;
    if (known !== undefined) return;
    this.#topics.set(topic, topicCache);
    this.watcher?.topicAdded(topic, topicCache);
  }

  /** Replays come in bursts, so those of one tick share a snapshot. */
  #announceReplay(synapse: PlexusSynapse, key: string, { isStale }: Replay): void {
    const { topic } = synapse;
    const topicCache = this.#topics.get(topic);
    const value = topicCache?.byKey.get(key);
    if (topicCache === undefined || value === undefined) return;
    if (isStale) topicCache.markStale(key, value, synapse.sequence++);
    synapse.othersCount += isStale ? 2 : 1;
    if (this.#replaying.has(topic)) return;
    this.#replaying.add(topic);
    defer(() => {
      this.#replaying.delete(topic);
      this.watcher?.keptSilently(topic, value.sequence - 1);
    });
  }

  /** None may see the keys of an encrypted type. */
  #serversFor({ name, hasKeys, codec }: Neuron): ServerStore[] {
    return hasKeys && codec.isSecret === true ? [] : serverStoresOf(this.#host, name);
  }

  /** Lets the next run repeat a change, unless the servers confirm it before. */
  #noteUntilConfirmed(topic: string, key: string, confirmations: readonly Wait[]): void {
    const all = confirmations.reduce<Wait>(joinWaits, undefined);
    if (all !== undefined) this.store?.noteUntilConfirmed(topic, key, all);
  }

  /** Sends servers the changes that an earlier run has stored only locally. */
  resendUnconfirmed(): void {
    if (this.#unconfirmed.length === 0) return;
    this.#unconfirmed = this.#unconfirmed.filter(([topic, key]) => {
      const servers = serverStoresOf(this.#host, topic);
      const value = this.#topics.get(topic)?.byKey.get(key);
      const label = value && this.#host.origin.label(value.sequence);
      const impulse =
        value && Impulse.ofBytes(topic, value.payload, undefined, label, metadataIn(value));
      const send = (server: ServerStore): Wait =>
        impulse ? server.put(topic, key, impulse) : server.delete(topic, key);
      this.#noteUntilConfirmed(topic, key, servers.map(send));
      return servers.length === 0;
    });
  }

  /** Removes the value of a key here and from the stores. Returns false if it is not kept here. */
  withdraw(synapse: PlexusSynapse, neuron: Neuron, key: string): boolean {
    this.store?.delete(synapse.topic, key);
    const deletions = this.#serversFor(neuron).map((server) => server.delete(synapse.topic, key));
    // As for a value, the local store is the one that counts.
    if (neuron.isDurable && this.store !== undefined) {
      this.#noteUntilConfirmed(synapse.topic, key, deletions);
    } else if (neuron.isDurable) {
      for (const each of deletions)
        each.catch((error: Error) => (this.#failedWithdrawal.error ??= error));
    }
    return this.#remove(synapse, key);
  }

  /** Like `withdraw`, but leaves the stores alone, which do not have this value (any more). */
  forget(synapse: PlexusSynapse, key: string): void {
    this.#remove(synapse, key);
  }

  /**
   * Awaits the flush or close of the ganglia, which succeeds even if a server refuses changes.
   * @throws {StoreError} (rejects) if the withdrawal of a durable value was not stored.
   */
  async confirmWithdrawals(settled: Promise<void>): Promise<void> {
    const failed = this.#failedWithdrawal;
    await settled;
    if (failed.error === undefined) return;
    if (failed === this.#failedWithdrawal) this.#failedWithdrawal = {};
    throw failed.error;
  }

  #remove(synapse: PlexusSynapse, key: string): boolean {
    const topicCache = this.#topics.get(synapse.topic);
    if (topicCache?.has(key) !== true) return false;
    const withdrawn = topicCache.withdraw(key, synapse.sequence++);
    if (withdrawn !== undefined) this.watcher?.changed(synapse.topic, { withdrawn });
    return true;
  }

  /** Marks the value of a key as stale. Returns false if there is none. */
  markStale(synapse: PlexusSynapse, key: string): boolean {
    const topicCache = this.#topics.get(synapse.topic);
    const value = topicCache?.byKey.get(key);
    if (topicCache === undefined || value === undefined) return false;
    if (value.mark !== undefined) return true;
    topicCache.markStale(key, value, synapse.sequence++);
    synapse.othersCount += 1;
    this.watcher?.changed(synapse.topic, { marked: value.sequence });
    return true;
  }

  /** A live view of the values of one neuron. It decodes a value each time that it is read. */
  viewOf<T>(neuron: Neuron<T>): OwnValues<T> {
    const values = (): TopicCache["byKey"] | undefined => this.#topics.get(neuron.name)?.byKey;
    // A state's entries keep their identity until they change.
    const known = new WeakMap<CachedValue, SourceEntry<T>>();
    return {
      get keys() {
        return values()?.keys() ?? [];
      },
      get keyCount() {
        return values()?.size ?? 0;
      },
      nameOf: () => this.#host.senderName,
      current: (key) => {
        const kept = values()?.get(key);
        if (kept === undefined) return undefined;
        const stale = stalenessOf(kept, neuron);
        let entry = known.get(kept);
        if (entry && entry.stale?.reason === stale?.reason) return entry;
        try {
          // A copy, because the value may share its bytes.
          const value = Impulse.ofBytes(neuron, kept.payload.slice()).valueBy(neuron);
          const details = kept.fields.length > 0 ? decodeFields(kept.fields) : undefined;
          const sender = this.#host.origin.text;
          entry = { key, value, sender, isStale: stale !== undefined, stale, details };
          known.set(kept, entry);
          return entry;
        } catch {
          // The replica reports this failure, once its code is loaded.
          return undefined;
        }
      },
    };
  }
}

/** Adds what subscribers without the neuron need to know, and the time of a durable value. */
function addMetadata(impulse: Impulse, neuron: Neuron, key: string): void {
  const { hasKeys, isDurable, staleAfterMs, codec } = neuron;
  const sendsKey = hasKeys && codec.isSecret !== true && key.length <= sentKeyLengthMax;
  if (!sendsKey && !isDurable && staleAfterMs === undefined) return;
  const { trace, call, sentAtMs = isDurable ? Date.now() : undefined } = impulse;
  impulse.mark({ trace, call, sentAtMs, key: sendsKey ? key : undefined, staleAfterMs });
}

function metadataIn({ fields }: CachedValue): ArrivalMetadata | undefined {
  return fields.length > 0 ? metadataOf(decodeFields(fields)) : undefined;
}

function stalenessOf(
  { mark, keptAtMs = 0 }: CachedValue,
  { staleAfterMs = Number.POSITIVE_INFINITY }: Neuron,
): SourceEntry<unknown>["stale"] {
  const agoMs = systemClock.nowMs() - (mark?.atMs ?? keptAtMs + staleAfterMs);
  if (agoMs < 0) return undefined;
  return { reason: mark ? "marked" : "expired", sinceMs: Date.now() - agoMs };
}

function noStoreError({ name: topic, hasKeys, codec }: Neuron): UsageError {
  const orStream =
    hasKeys && codec.isSecret === true
      ? "a NATS server must not see the keys of an encrypted type"
      : "or give it a NATS ganglion with a stream";
  return new UsageError(
    `${topic} is durable, but this plexus has no place to store it; create the plexus with ` +
      `{ store: fileStore("./state") } from "plexo/store"; ${orStream}`,
    { details: { topic } },
  );
}

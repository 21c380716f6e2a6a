/**
 * The durable values of one topic that pages, HTTP and the console write. With a NATS stream, each is one
 * record in the bucket. Every server publishes a copy with the id of the original, so readers see one value.
 */
import { textOfOrigin } from "../../core/impulse-id.ts";
import type { Neuron } from "../../core/neuron.ts";
import type { ServerEntry, ServerStore, Stamp, StoreWatch } from "../../core/server-store.ts";
import { waitAtMost } from "../../core/wait-at-most.ts";
import { systemClock } from "../../io/clock.ts";
import type { LastValueCache, RecordKeeper } from "../../plexus/kept/last-value-cache.ts";
import { nextVersion } from "../../plexus/kept/next-version.ts";
import { serverStoresOf } from "../../plexus/kept/server-stores.ts";
import { durableIdOf } from "../../plexus/kept/store.ts";
import type { Plexus } from "../../plexus/plexus.ts";
import { decodeFields, encodeFields } from "../../protocol/compact/fields.ts";
import { type CachedValue, withdrawalsMax } from "../../protocol/kept/topic-cache.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { makeLatch } from "../../util/waiting/latch.ts";
import type { Wait } from "../../util/waiting/wait.ts";

/** The writer of each payload that is being sent as a record. The program's own values have none. */
export const writers: WeakMap<Uint8Array, string> = new WeakMap();
/** The writer of a change that no client can repeat. */
export const anyWriter = "-";

/** The newest known change of a key. */
interface Change extends Stamp {
  /** When it was made, by the monotonic clock; undefined if it is restored from a file. */
  readonly madeMs: number | undefined;
  readonly isWithdrawal: boolean;
  /** Undefined until the watch has delivered it. */
  readonly entry?: ServerEntry;
}

const changesMax = 200_000;
const readMsMax = 1_000;

export class Records implements RecordKeeper {
  checking: Wait;
  /** By key. A withdrawal moves its key to the end. */
  readonly #changes = new Map<string, Change>();
  readonly #firstRead = makeLatch();
  readonly #plexus: Plexus["internals"];
  readonly #cache: LastValueCache;
  readonly #neuron: Neuron;
  readonly #topic: string;
  readonly #schemaIds = new Set<string>();
  #server: ServerStore | undefined;
  #watch: StoreWatch | undefined;

  static find(publisher: Plexus, topic: string): Records | undefined {
    const found = publisher.internals.cache().records.get(topic);
    return found instanceof Records ? found : undefined;
  }

  /** Makes the plexus serve the records of a durable neuron, until it closes. */
  static of(publisher: Plexus, neuron: Neuron): Records {
    return Records.find(publisher, neuron.name) ?? new Records(publisher, neuron);
  }

  private constructor({ internals }: Plexus, neuron: Neuron) {
    this.#plexus = internals;
    this.#cache = internals.cache();
    this.#neuron = neuron;
    this.#topic = neuron.name;
    this.#cache.records.set(neuron.name, this);
    for (const [key, value] of this.#values() ?? []) this.kept(key, value, value.payload);
    this.serversChanged();
  }

  /** Whether a bucket has the records. */
  get isShared(): boolean {
    return this.#server !== undefined;
  }

  lastChangeOf(key: string): Change | undefined {
    return this.#changes.get(key);
  }

  serversChanged(): void {
    const { hasKeys, codec } = this.#neuron;
    const [server] = serverStoresOf(this.#plexus.host, this.#topic);
    if (hasKeys && codec.isSecret === true) return;
    // They may have been withdrawn while this server was down.
    if (server && this.#cache.store && this.#values()) {
      const checking = waitAtMost(readMsMax, this.#firstRead.opened).then(() => {
        if (this.checking === checking) this.checking = undefined;
      });
      this.checking = checking;
    }
    if (server === this.#server) return;
    this.#watch?.close();
    this.#server = server;
    this.#watch = server?.watch(this.#topic, {
      stored: (key, _impulse, _at, entry) => this.#apply(key, entry),
      withdrawn: (key, _at, entry) => this.#apply(key, entry),
      // Its marker is purged, or has only the time of a slow clock.
      deleted: (key, isWithdrawal) => {
        const { impulse, version = 0 } = this.#changes.get(key)?.entry ?? {};
        if (isWithdrawal && impulse) this.#apply(key, { version });
      },
      interrupted: () => {
        for (const key of this.#copies())
          this.#cache.markStale(this.#plexus.obtainSynapse(this.#topic), key);
      },
      caughtUp: (isReadable) => {
        this.#firstRead.open();
        for (const key of isReadable ? this.#copies() : [])
          this.#apply(key, this.#changes.get(key)?.entry);
      },
    });
  }

  versionOf(key: string): number {
    return this.#changes.get(key)?.version ?? 0;
  }

  writerOf({ payload }: Pick<CachedValue, "payload">): string | undefined {
    return writers.get(payload);
  }

  kept(key: string, value: CachedValue, sent: Uint8Array): Stamp {
    const writer = writers.get(sent);
    if (writer !== undefined) writers.set(value.payload, writer);
    const madeMs = value.sentIndex === undefined ? undefined : value.keptAtMs;
    const version = (value.versionMin ?? 1) - 1;
    return this.#note(key, { version, writer, madeMs, isWithdrawal: false });
  }

  /** Whether this server publishes a record of the key. */
  has(key: string): boolean {
    const value = this.#values()?.get(key);
    return value !== undefined && writers.has(value.payload);
  }

  withdrawnAmong(keys: "all" | Iterable<string>): string[] {
    const all = [...(keys === "all" ? this.#changes.keys() : keys)];
    return all.filter((key) => this.#changes.get(key)?.isWithdrawal).slice(-withdrawalsMax);
  }

  /** Call it before a change, which then follows all that are confirmed, whatever the clocks say. */
  async refresh(key: string): Promise<void> {
    const reading = this.#server?.read?.(this.#topic, key).then((entry) => {
      if (entry && entry.version > this.versionOf(key)) this.#apply(key, entry, true);
    });
    if (reading) await waitAtMost(readMsMax, reading);
  }

  withdraw(key: string, writer: string = anyWriter, ageMs = 0): boolean {
    const version = Math.max(nextVersion() - Math.round(ageMs * 1_000), this.versionOf(key) + 1);
    const madeMs = systemClock.nowMs() - ageMs;
    const stamp = this.#note(key, { version, writer, madeMs, isWithdrawal: true });
    return this.#cache.withdraw(this.#plexus.obtainSynapse(this.#topic), this.#neuron, key, stamp);
  }

  /** Removes a value from memory and from the file, and leaves the bucket as it is. */
  forget(key: string): void {
    this.#cache.store?.forget(this.#topic, key);
    this.#cache.forget(this.#plexus.obtainSynapse(this.#topic), key);
  }

  #note(key: string, change: Change): Change {
    if (change.isWithdrawal) this.#changes.delete(key);
    evictOldest(this.#changes.set(key, change), changesMax);
    return change;
  }

  #values(): ReadonlyMap<string, CachedValue> | undefined {
    return this.#cache.topics.get(this.#topic)?.byKey;
  }

  #copies(): string[] {
    if (this.#plexus.host.isClosing()) return [];
    return [...(this.#values() ?? [])].flatMap(([key, { isCopy }]) => (isCopy ? [key] : []));
  }

  /** Of two changes with one version, that in the bucket counts. */
  #apply(key: string, entry: ServerEntry | undefined, isAhead = false): void {
    const { host, obtainSynapse, control } = this.#plexus;
    if (entry === undefined || entry.version < this.versionOf(key) || host.isClosing()) return;
    const { version, writer, impulse } = entry;
    const known = this.#changes.get(key);
    const knownMs = known?.version === version ? known.madeMs : undefined;
    const nowMs = systemClock.nowMs();
    const madeMs = knownMs ?? nowMs - Math.max(0, Date.now() - version / 1_000);
    this.#note(key, {
      version,
      writer,
      madeMs,
      isWithdrawal: !impulse,
      ...(!isAhead && { entry }),
    });
    const synapse = obtainSynapse(this.#topic);
    const own = this.#values()?.get(key);
    const label = impulse?.label;
    const durableId = label && durableIdOf(textOfOrigin(label), label.sequence);
    const ownId =
      own && (decodeFields(own.fields).durableId ?? durableIdOf(host.origin.text, own.sequence));
    if (own && ownId === durableId && !(own.isCopy && own.mark)) {
      if (writer !== undefined) writers.set(own.payload, writer);
    } else if (impulse === undefined) {
      // Between ordinary publishers, a withdrawal uncovers the older value.
      if (writer !== undefined || this.has(key)) this.forget(key);
    } else if (writer !== undefined) {
      const { key: sentKey, sentAtMs, staleAfterMs, schemaId, bytes: payload } = impulse;
      const fields = { key: sentKey, sentAtMs, staleAfterMs, schemaId, version, durableId };
      const copy = { payload, fields: encodeFields(fields) };
      if (synapse.kept === undefined) host.synapseOf(this.#neuron);
      writers.set(payload, writer);
      this.#cache.store?.forget(this.#topic, key);
      this.#cache.keepCopy(synapse, key, copy, version, nowMs - madeMs);
      control.loadIfNeeded(true);
      if (schemaId !== undefined) void this.#serveSchema(schemaId);
    } else if (this.has(key) && version >= (own?.versionMin ?? 0)) {
      this.#cache.setReplaced(this.#topic, key, undefined, true);
      // With a mark of its own, it does not return when the newer value is withdrawn.
      this.#cache.markStale(synapse, key);
    }
  }

  /** For the readers that cannot read the bucket. */
  async #serveSchema(id: string): Promise<void> {
    if (this.#schemaIds.has(id)) return;
    this.#schemaIds.add(id);
    const synapse = this.#plexus.obtainSynapse(this.#topic);
    const schema = await this.#server?.schemaOf?.(this.#topic, id);
    if (schema === undefined) this.#schemaIds.delete(id);
    else synapse.noteServed(id, schema);
  }
}

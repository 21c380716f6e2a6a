/** The gateway's view of the network: the kept values and the messages of the catalog's types. */

import type { SchemaText } from "../../codec/schema.ts";
import type { Neuron } from "../../core/neuron.ts";
import type { Staleness, State, StateEntry } from "../../core/state.ts";
import { Pacer } from "../../io/pacer.ts";
import type { Plexus } from "../../plexus/plexus.ts";
import { computedKeys } from "../../protocol/client/frames.ts";
import type { LossEvent, MessageEvent } from "../../tools/monitor/events.ts";
import type { Origin } from "../../tools/monitor/message-schemas.ts";
import { Monitor } from "../../tools/monitor/monitor.ts";
import { nearestTopic } from "../../util/checks/nearest-topic.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import type { Catalog } from "../catalog/catalog.ts";
import { type Keep, type Replica, Replicas } from "../catalog/replicas.ts";
import { type Decoded, ServedType, valueJsonOf } from "../catalog/served-type.ts";
import { Problem } from "./problem.ts";

/** A kept value. `decoded` is undefined if it is unreadable. */
export interface KeptEntry {
  readonly entry: StateEntry<Uint8Array>;
  readonly decoded: Decoded | undefined;
}

/** How the newest state of a topic was opened. */
interface Opened {
  readonly replica: Replica;
  readonly staleAfterMs: number | undefined;
  readonly onSchema: () => void;
}

interface Decoding {
  readonly schema: SchemaText | undefined;
  readonly result: Promise<Decoded | undefined>;
}

/** @param goneKeys The keys that only the topic's previous state had. */
type StateListener = (topic: string, goneKeys: readonly string[]) => void;

const topicsMax = 10_000;

export class Values {
  readonly catalog: Catalog;
  readonly monitor: Monitor;
  /** By topic. */
  readonly states: Map<string, State<Uint8Array>> = new Map();
  readonly #plexus: Plexus;
  readonly #replicas: Replicas;
  /** They only decode, for the event streams of topics that no program has described. */
  readonly #undescribed = new Map<string, ServedType>();
  readonly #opened = new Map<string, Opened>();
  /** The values that an earlier limit has expired. A strict subscriber's restart must not end an alarm. */
  readonly #expired = new WeakMap<Uint8Array, Staleness>();
  /** The schema by which each kept value was last read. */
  readonly #usedSchemas = new WeakMap<Uint8Array, SchemaText | undefined>();
  /** The payloads that are being decoded. All event streams get a change at once, and share the result. */
  readonly #decodings = new WeakMap<Uint8Array, Decoding>();
  /** Unset during construction, when the caller cannot take a call yet. */
  readonly #onNewState: StateListener | undefined;
  readonly #onNewSchema: (topic: string, entry: StateEntry<Uint8Array>) => void;
  /** The kept values that were read while their schema was not yet compared with the declared one. */
  readonly #unjudged = new WeakSet<Uint8Array>();
  /** The kept values that the declared codec has read. */
  readonly #accepted = new WeakSet<Uint8Array>();
  readonly #reviews = new Pacer(
    (topic) => this.#reviewSchemas(topic),
    (topic) => this.states.get(topic)?.source.keyCount ?? 0,
  );
  #isClosed = false;

  constructor(
    catalog: Catalog,
    onMessage: (event: MessageEvent | LossEvent) => void,
    onNewState: StateListener,
    onNewSchema: (topic: string, entry: StateEntry<Uint8Array>) => void,
  ) {
    const { plexus, topics } = catalog;
    this.catalog = catalog;
    this.#onNewSchema = onNewSchema;
    this.#plexus = plexus;
    this.monitor = new Monitor(plexus, {
      topics,
      onlyMessages: true,
      describedBy: catalog.observer,
      skipsCounters: true,
      onEvent: (event) => {
        if (event.kind === "message" || event.kind === "loss") onMessage(event);
        else if (event.kind === "type") this.#reviews.run(event.topic);
      },
    });
    this.#replicas = Replicas.join(plexus, this);
    catalog.learnFrom(this.monitor, (type, before) => this.#update(type, before));
    this.#onNewState = onNewState;
  }

  /**
   * @param suits Whether what is known suffices. If not, the network is asked first.
   * @param sees Whether the error may suggest a topic to this client.
   * @throws {Problem} (rejects) if no program has described the topic.
   */
  async lookUp(
    topic: string,
    suits: (type: ServedType) => unknown,
    sees: (topic: string) => boolean = () => false,
  ): Promise<ServedType> {
    const type = await this.catalog.lookUp(topic, suits);
    if (type !== undefined) return type;
    const similar = nearestTopic(topic, this.catalog.knownTopics.filter(sees))?.topic;
    const advice = similar ? `did you mean ${similar}?` : "GET /topics lists the topics";
    throw new Problem(404, "unknown-topic", `no program uses ${topic}; ${advice}`);
  }

  /** Whether all programs have sent their kept values of the topic. */
  async isComplete(topic: string, state: State<Uint8Array>): Promise<boolean> {
    const readiness = await state.ready;
    return (this.#opened.get(topic)?.replica.lateReadiness ?? readiness).isComplete;
  }

  /** @param entry The current one of its key. */
  read(topic: string, entry: StateEntry<Uint8Array>): Promise<KeptEntry> {
    return this.readLater(topic, entry)();
  }

  /**
   * Finds the schema of a current entry now, and returns a function that decodes the entry.
   * As in a plexus, an unreadable value leaves that of another sender, which is then stale.
   */
  readLater(topic: string, entry: StateEntry<Uint8Array>): () => Promise<KeptEntry> {
    const read = this.#readerOf(topic, entry);
    const state = this.states.get(topic);
    if (state === undefined || state.source.all(entry.key).length < 2) return read;
    const newestFirst = state
      .all(entry.key)
      .map((each) => (each.sender === entry.sender ? read : this.#readerOf(topic, each)))
      .reverse();
    return async () => {
      const current = await read();
      let stale: Staleness | undefined;
      for (const readNext of newestFirst) {
        const next = readNext === read ? current : await readNext();
        if (next.decoded === undefined) stale ??= stalenessOf("unreadable", next.entry);
        else if (next === current || current.decoded === undefined)
          return { ...next, entry: withStaleness(next.entry, next.entry.stale ?? stale) };
      }
      return current;
    };
  }

  #readerOf(topic: string, entry: StateEntry<Uint8Array>): () => Promise<KeptEntry> {
    const origin = this.#originOf(topic, entry);
    const before = entry.stale ?? this.#expired.get(entry.value);
    const found = this.#schemaOf(origin).then((schema) => {
      this.#usedSchemas.set(entry.value, schema);
      return schema;
    });
    return async () => {
      const decoded = await this.decode(entry.value, origin, await found);
      const doubt = await this.#doubtOf(entry, origin);
      if (doubt === "unreadable") return { entry, decoded: undefined };
      return { entry: withStaleness(entry, doubt ? stalenessOf(doubt, entry) : before), decoded };
    };
  }

  /**
   * @param schema What the monitor has decided for this origin.
   * @returns Undefined if the payload is unreadable.
   */
  async decode(
    payload: Uint8Array,
    origin: Origin,
    schema: SchemaText | undefined,
  ): Promise<Decoded | undefined> {
    const type = this.catalog.find(origin.topic) ?? this.#undescribedType(origin.topic);
    const isBorrowed = this.monitor.schemas.isLeftToSubscribers(origin);
    const known = this.#decodings.get(payload);
    if (known !== undefined && known.schema === schema) return await known.result;
    const result = isBorrowed ? type.decodeAsSubscribers(payload) : type.decode(payload, schema);
    this.#decodings.set(payload, { schema, result });
    try {
      return await result;
    } finally {
      this.#decodings.delete(payload);
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    for (const state of this.states.values()) state.close();
    for (const { replica } of this.#opened.values()) replica.gatewayCount -= 1;
    this.#opened.clear();
    await Promise.all([this.monitor.close(), this.#replicas.leave(this)]);
    this.#reviews.cancel();
  }

  #undescribedType(topic: string): ServedType {
    const type = this.#undescribed.get(topic) ?? new ServedType(topic);
    evictOldest(this.#undescribed.set(topic, type), topicsMax);
    return type;
  }

  #originOf(topic: string, { key, sender }: StateEntry<Uint8Array>): Origin {
    const all = this.states.get(topic)?.source.all(key);
    const schemaId = all?.findLast((each) => each.sender === sender)?.details?.schemaId;
    return { topic, sender, schemaId };
  }

  async #schemaOf(origin: Origin): Promise<SchemaText | undefined> {
    const { schemas } = this.monitor;
    const known = schemas.schemaOf(origin);
    if (known !== undefined) return known;
    await schemas.find(origin, this.#opened.get(origin.topic)?.onSchema);
    return schemas.schemaOf(origin);
  }

  /** Why the value is stale or unreadable for a reader with the declared type. */
  async #doubtOf(
    { value }: StateEntry<Uint8Array>,
    { topic, sender, schemaId }: Origin,
  ): Promise<Staleness["reason"] | undefined> {
    const declared = this.catalog.declarations.get(topic)?.neuron;
    const onSchema = this.#opened.get(topic)?.onSchema;
    if (declared === undefined || onSchema === undefined) return undefined;
    const verdicts = await this.#replicas.declaredVerdictsOf(declared);
    await verdicts.wait({ sender, schemaId }, true);
    if (verdicts.isOpen(schemaId)) {
      this.#unjudged.add(value);
      verdicts.listeners.add(onSchema);
    }
    const { payload, mismatch, incident } = verdicts.readKept(value, schemaId);
    if (mismatch || incident?.kind === "schema-mismatch") return "mismatch";
    if (verdicts.isLate(schemaId)) return "delayed";
    return payload !== undefined && this.#accepts(declared, payload) ? undefined : "unreadable";
  }

  /** Equal schemas prove nothing: they lack refinements, and a sender need not validate. */
  #accepts({ codec }: Neuron, payload: Uint8Array): boolean {
    if (this.#accepted.has(payload)) return true;
    try {
      // A codec may modify the bytes.
      codec.decode(new Uint8Array(payload));
    } catch {
      return false;
    }
    this.#accepted.add(payload);
    return true;
  }

  /** Reports the kept values that were read without the schema or the verdict that they have now. */
  #reviewSchemas(topic: string): void {
    for (const entry of this.states.get(topic)?.entries() ?? []) {
      if (!this.#usedSchemas.has(entry.value)) continue;
      const schema = this.monitor.schemas.schemaOf(this.#originOf(topic, entry));
      const wasUnjudged = this.#unjudged.delete(entry.value);
      if (!wasUnjudged && schema === this.#usedSchemas.get(entry.value)) continue;
      this.#usedSchemas.set(entry.value, schema);
      this.#onNewSchema(topic, entry);
    }
  }

  #update(type: ServedType, before: ServedType["kept"]): void {
    const { topic, kept } = type;
    if (kept === undefined || this.#isClosed || this.#plexus.internals.host.isClosing()) return;
    this.#subscribe(type, !kept.hasKeys || (kept.keyField ?? computedKeys));
    if (before === undefined) return;
    const hasOtherKeys =
      before.hasKeys !== kept.hasKeys ||
      (before.keyField ?? kept.keyField) !== (kept.keyField ?? before.keyField);
    if (!hasOtherKeys) return;
    for (const entry of [...(this.states.get(topic)?.entries() ?? [])]) this.#disown(topic, entry);
  }

  /** Opens a state of the type, and another whenever its replica or its subscribers' limit changes. */
  #subscribe(type: ServedType, keep: Keep): void {
    const { topic, staleAfterMs } = type;
    const last = this.#opened.get(topic);
    const replica = this.#replicas.forGateway(topic, keep, last?.replica);
    if (last !== undefined) last.replica.keyOfPayload = undefined;
    replica.keyOfPayload = (payload) => type.keyOfPayload(payload);
    void type.loadKeyFormat();
    if (last?.replica === replica && last.staleAfterMs === staleAfterMs) return;
    const onSchema = last?.onSchema ?? (() => this.#reviewSchemas(topic));
    const opened = { replica, staleAfterMs, onSchema };
    this.#opened.set(topic, opened);
    const state = replica.openWithin(staleAfterMs);
    const adopt = (): void => {
      if (this.#opened.get(topic) !== opened) return state.close();
      const old = this.states.get(topic);
      for (const { value, stale } of old?.entries() ?? [])
        if (stale?.reason === "expired") this.#expired.set(value, stale);
      this.states.set(topic, state);
      // The sender may have gone, with its description, when a client reads the value.
      const findSchema = (key: string): void => {
        const { sender, details } = state.source.current(key) ?? {};
        if (!details?.schemaId) return;
        const origin = { topic, sender, schemaId: details.schemaId };
        const { schemas } = this.monitor;
        if (schemas.schemaOf(origin) === undefined) void schemas.find(origin, onSchema);
      };
      state.source.watch(findSchema, true);
      const goneKeys = [...(old?.keys() ?? [])].filter((key) => !state.source.current(key));
      this.#onNewState?.(topic, goneKeys);
      old?.close();
    };
    if (last === undefined) adopt();
    else state.ready.then(adopt, () => {});
  }

  /** Marks a posted value as stale, because its type has got another key. */
  #disown(topic: string, { key, sender }: StateEntry<Uint8Array>): void {
    const isPosted = sender === this.monitor.id;
    const { internals } = this.#plexus;
    const synapse = internals.synapses.find(topic);
    if (isPosted && synapse?.kept?.codec.isRaw) internals.cache().markStale(synapse, key);
  }
}

/** The reason has applied since `cause` was sent. */
function stalenessOf(reason: Staleness["reason"], cause: StateEntry<Uint8Array>): Staleness {
  return { reason, since: new Date(Date.now() - (cause.ageMs ?? 0)) };
}

function withStaleness(
  entry: StateEntry<Uint8Array>,
  stale: Staleness | undefined,
): StateEntry<Uint8Array> {
  return stale === undefined || stale === entry.stale
    ? entry
    : { ...entry, ageMs: entry.ageMs, isStale: true, stale };
}

export function entryJsonOf(entry: StateEntry<Uint8Array>, decoded: Decoded): string {
  const { key, isStale, stale, sender, senderName, ageMs, sentAt } = entry;
  return valueJsonOf(decoded, { key, isStale, stale, sender, senderName, ageMs, sentAt });
}

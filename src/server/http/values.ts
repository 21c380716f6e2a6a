/** The gateway's view of the network: the kept values and the messages of the catalog's types. */

import type { SchemaText } from "../../codec/schema.ts";
import { keyInField, type Neuron } from "../../core/neuron.ts";
import type { Staleness, State, StateEntry } from "../../core/state.ts";
import { Pacer } from "../../io/pacer.ts";
import { Plexus } from "../../plexus/plexus.ts";
import type { LossEvent, MessageEvent } from "../../tools/monitor/events.ts";
import type { Origin } from "../../tools/monitor/message-schemas.ts";
import { Monitor } from "../../tools/monitor/monitor.ts";
import { rawNeuron } from "../../tools/monitor/raw-neuron.ts";
import { textDecoderOf } from "../../tools/schemas/payload-decoder.ts";
import { nearestTopic } from "../../util/checks/nearest-topic.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { UsageError } from "../../util/errors.ts";
import type { Catalog } from "../catalog/catalog.ts";
import { type Decoded, ServedType, valueJsonOf } from "../catalog/served-type.ts";
import { becomesComplete } from "./late-completeness.ts";
import { Problem } from "./problem.ts";

/** A kept value. `decoded` is undefined if it is unreadable. */
export interface KeptEntry {
  readonly entry: StateEntry<Uint8Array>;
  readonly decoded: Decoded | undefined;
}

const topicsMax = 10_000;

export class Values {
  readonly catalog: Catalog;
  readonly monitor: Monitor;
  /** By topic. */
  readonly states: Map<string, State<Uint8Array>> = new Map();
  readonly #plexus: Plexus;
  /** Nested, because states of undecoded values would conflict with those of the program. */
  readonly #subscriber = new Plexus({ name: "http gateway", visibility: "hidden" });
  /** They only decode, for the event streams of topics that no program has described. */
  readonly #undescribed = new Map<string, ServedType>();
  /** The neuron of each state, and the limit with which its newest state was opened. */
  readonly #opened = new Map<
    string,
    { neuron: Neuron<Uint8Array>; staleAfterMs: number | undefined; onSchema: () => void }
  >();
  /** The values that an earlier limit has expired. A strict subscriber's restart must not end an alarm. */
  readonly #expired = new WeakMap<Uint8Array, Staleness>();
  /** The schema by which each kept value was last read. */
  readonly #usedSchemas = new WeakMap<Uint8Array, SchemaText | undefined>();
  /** Unset during construction, when the caller cannot take a call yet. */
  readonly #onNewState: ((topic: string) => void) | undefined;
  readonly #onNewSchema: (topic: string, entry: StateEntry<Uint8Array>) => void;
  /** The topics that a later check has found complete. */
  readonly #completed = new Set<string>();
  readonly #reviews = new Pacer(
    (topic) => this.#reviewSchemas(topic),
    (topic) => this.states.get(topic)?.source.keyCount ?? 0,
  );
  #isClosed = false;

  constructor(
    catalog: Catalog,
    onMessage: (event: MessageEvent | LossEvent) => void,
    onNewState: (topic: string) => void,
    onNewSchema: (topic: string, entry: StateEntry<Uint8Array>) => void,
  ) {
    const { plexus, topics } = catalog;
    this.catalog = catalog;
    this.#onNewSchema = onNewSchema;
    this.#plexus = plexus;
    this.monitor = new Monitor(plexus, {
      topics,
      onlyMessages: true,
      skipsCounters: true,
      onEvent: (event) => {
        if (event.kind === "message" || event.kind === "loss") onMessage(event);
        else if (event.kind === "type") this.#reviews.run(event.topic);
      },
    });
    plexus.infuse(this.#subscriber);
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
    return (await state.ready).isComplete || this.#completed.has(topic);
  }

  /** @param entry The current one of its key. */
  read(topic: string, entry: StateEntry<Uint8Array>): Promise<KeptEntry> {
    return this.readLater(topic, entry)();
  }

  /** Finds the schema of a current entry now, and returns a function that decodes the entry. */
  readLater(topic: string, entry: StateEntry<Uint8Array>): () => Promise<KeptEntry> {
    const origin = this.#originOf(topic, entry);
    const stale = entry.stale ?? this.#expired.get(entry.value);
    const current =
      stale === entry.stale ? entry : { ...entry, ageMs: entry.ageMs, isStale: true, stale };
    const found = this.#schemaOf(origin).then((schema) => {
      this.#usedSchemas.set(entry.value, schema);
      return schema;
    });
    return async () => ({
      entry: current,
      decoded: await this.decode(entry.value, origin, await found),
    });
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
    return await (isBorrowed ? type.decodeAsSubscribers(payload) : type.decode(payload, schema));
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([this.monitor.close(), this.#subscriber.close()]);
    this.#reviews.cancel();
  }

  #undescribedType(topic: string): ServedType {
    const type = this.#undescribed.get(topic) ?? new ServedType(topic);
    evictOldest(this.#undescribed.set(topic, type), topicsMax);
    return type;
  }

  #originOf(topic: string, { key, sender }: StateEntry<Uint8Array>): Origin {
    const schemaId = this.states.get(topic)?.source.current(key)?.details?.schemaId;
    return { topic, sender, schemaId };
  }

  async #schemaOf(origin: Origin): Promise<SchemaText | undefined> {
    const { schemas } = this.monitor;
    const known = schemas.schemaOf(origin);
    if (known !== undefined) return known;
    await schemas.find(origin, this.#opened.get(origin.topic)?.onSchema);
    return schemas.schemaOf(origin);
  }

  /** Reports the kept values that were read without the schema that they have now. */
  #reviewSchemas(topic: string): void {
    for (const entry of this.states.get(topic)?.entries() ?? []) {
      if (!this.#usedSchemas.has(entry.value)) continue;
      const schema = this.monitor.schemas.schemaOf(this.#originOf(topic, entry));
      if (schema === this.#usedSchemas.get(entry.value)) continue;
      this.#usedSchemas.set(entry.value, schema);
      this.#onNewSchema(topic, entry);
    }
  }

  #update(type: ServedType, before: ServedType["kept"]): void {
    const { topic, kept } = type;
    if (kept === undefined) return;
    this.#subscribe(type);
    if (before === undefined) return;
    const hasOtherKeys =
      before.hasKeys !== kept.hasKeys ||
      (before.keyField ?? kept.keyField) !== (kept.keyField ?? before.keyField);
    if (!hasOtherKeys) return;
    for (const entry of [...(this.states.get(topic)?.entries() ?? [])]) this.#disown(topic, entry);
  }

  /** Opens a state of the type, and another whenever its subscribers' limit changes. */
  #subscribe(type: ServedType): void {
    const { topic, staleAfterMs } = type;
    const last = this.#opened.get(topic);
    if (last !== undefined && last.staleAfterMs === staleAfterMs) return;
    const neuron = last?.neuron ?? neuronOf(type);
    const onSchema = last?.onSchema ?? (() => this.#reviewSchemas(topic));
    const opened = { neuron, staleAfterMs, onSchema };
    this.#opened.set(topic, opened);
    const state = this.#subscriber.state(neuron, { staleAfterMs });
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
      this.#onNewState?.(topic);
      old?.close();
    };
    if (last !== undefined) return void state.ready.then(adopt, () => {});
    adopt();
    const stateOf = (): typeof state | undefined =>
      this.#isClosed ? undefined : this.states.get(topic);
    void becomesComplete(this.#plexus, neuron, stateOf).then((isComplete) => {
      if (isComplete) this.#completed.add(topic);
    });
  }

  /** Marks a posted value as stale, because its type has got another key. */
  #disown(topic: string, { key, sender }: StateEntry<Uint8Array>): void {
    const isPosted = sender === this.monitor.id;
    const { internals } = this.#plexus;
    const synapse = internals.synapses.find(topic);
    if (isPosted && synapse?.kept?.codec.isRaw) internals.cache().markStale(synapse, key);
  }
}

/** It always has keys, because the type may gain them. */
function neuronOf(type: ServedType): Neuron<Uint8Array> {
  const { topic } = type;
  // For a value that comes without its key, such as that of a non-plexo client.
  const keep = (payload: Uint8Array): string => {
    if (!type.kept?.hasKeys) return "";
    const [keyField, decoder] = [type.kept.keyField, textDecoderOf(topic)];
    if (keyField && decoder) return keyInField(decoder.toValue(payload), keyField, topic);
    throw new UsageError(`a value of ${topic} has no key; name its field, as in keep: "tank"`);
  };
  return rawNeuron(topic, { keep, usesSentKeys: true }, (bytes) => new Uint8Array(bytes));
}

export function entryJsonOf(entry: StateEntry<Uint8Array>, decoded: Decoded): string {
  const { key, isStale, stale, sender, senderName, ageMs, sentAt } = entry;
  return valueJsonOf(decoded, { key, isStale, stale, sender, senderName, ageMs, sentAt });
}

/** The gateway's view of the network: its types, their kept values, and their messages. */

import type { SchemaText } from "../../codec/schema.ts";
import { keyInField, type Neuron } from "../../core/neuron.ts";
import type { Staleness, State, StateEntry } from "../../core/state.ts";
import { isTopic, TopicSet } from "../../core/topic.ts";
import { systemClock } from "../../io/clock.ts";
import { Pacer } from "../../io/pacer.ts";
import { networkNeuron } from "../../plexus/network/description.ts";
import { Plexus } from "../../plexus/plexus.ts";
import type { LossEvent, MessageEvent } from "../../tools/monitor/events.ts";
import type { Origin } from "../../tools/monitor/message-schemas.ts";
import { Monitor } from "../../tools/monitor/monitor.ts";
import { rawNeuron } from "../../tools/monitor/raw-neuron.ts";
import type { NetworkType, TypeListener } from "../../tools/network/network.ts";
import { textDecoderOf } from "../../tools/schemas/payload-decoder.ts";
import { payloadFormatOf } from "../../tools/schemas/payload-format.ts";
import { nearestTopic } from "../../util/checks/nearest-topic.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { UsageError } from "../../util/errors.ts";
import { type Declaration, declarationsOf, networkTypeOf } from "../catalog/declared-types.ts";
import { becomesComplete } from "./late-completeness.ts";
import type { HttpGatewayOptions } from "./options.ts";
import { Problem } from "./problem.ts";
import { type Decoded, ServedType, valueJsonOf } from "../catalog/served-type.ts";

/** A kept value. `decoded` is undefined if it is unreadable. */
export interface KeptEntry {
  readonly entry: StateEntry<Uint8Array>;
  readonly decoded: Decoded | undefined;
}

const topicsMax = 10_000;
/** Programs describe themselves within this time after a renewal. */
const renewalMs = 300;

export class Catalog {
  readonly monitor: Monitor;
  /** By topic. */
  readonly states: Map<string, State<Uint8Array>> = new Map();
  readonly #plexus: Plexus;
  /** Nested, because states of undecoded values would conflict with those of the program. */
  readonly #subscriber = new Plexus({ name: "http gateway", visibility: "hidden" });
  readonly #types = new Map<string, ServedType>();
  /** They only decode, for the event streams of topics that no program has described. */
  readonly #undescribed = new Map<string, ServedType>();
  readonly #declarations: ReadonlyMap<string, Declaration>;
  readonly #served = new TopicSet();
  readonly #ignored = new TopicSet();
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
  #isReady = false;
  #renewal: Promise<void> | undefined;

  constructor(
    plexus: Plexus,
    { topics = [">"], ignored = [], types = [] }: HttpGatewayOptions,
    onMessage: (event: MessageEvent | LossEvent) => void,
    onNewState: (topic: string) => void,
    onNewSchema: (topic: string, entry: StateEntry<Uint8Array>) => void,
  ) {
    this.#declarations = declarationsOf(types);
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
    for (const pattern of topics) this.#served.add(pattern);
    for (const pattern of ignored) this.#ignored.add(pattern);
    plexus.infuse(this.#subscriber);
    const { network } = this.monitor;
    network.on(
      "change",
      (change) => change.kind === "type" && this.#update(change.topic, change.type),
    );
    for (const topic of this.#declarations.keys()) this.#update(topic, undefined);
    for (const type of network.types) this.#update(type.topic, type);
    this.#onNewState = onNewState;
  }

  /** The served types that are declared, or that programs use now. */
  async types(): Promise<readonly NetworkType[]> {
    await this.monitor.network.ready;
    await this.#renew();
    return [...this.#types.keys()].sort().flatMap((topic) => {
      const described = this.monitor.network.type(topic);
      const used = described && this.#ofOthers(described);
      const declaration = this.#declarations.get(topic);
      return declaration ? networkTypeOf(declaration, used) : (used ?? []);
    });
  }

  /** Whether the options include the topic, which no program need use yet. */
  serves(topic: string): boolean {
    return isTopic(topic) && this.#served.has(topic) && !this.#ignored.has(topic);
  }

  find(topic: string): ServedType | undefined {
    return this.#types.get(topic);
  }

  /** Like `find`, but undefined while the first descriptions are still arriving. */
  findNow(topic: string): ServedType | undefined {
    return this.#isReady ? this.#types.get(topic) : undefined;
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
    await this.monitor.network.ready;
    this.#isReady = true;
    const known = this.#types.get(topic);
    if (known === undefined || !suits(known)) await this.#renew();
    const type = this.#types.get(topic);
    if (type !== undefined) return type;
    const similar = nearestTopic(topic, [...this.#types.keys()].filter(sees))?.topic;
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
    const type = this.#types.get(origin.topic) ?? this.#undescribedType(origin.topic);
    const isBorrowed = this.monitor.schemas.isLeftToSubscribers(origin);
    return await (isBorrowed ? type.decodeAsSubscribers(payload) : type.decode(payload, schema));
  }

  async schemaOfReply(
    origin: Origin,
    responders: readonly TypeListener[],
  ): Promise<SchemaText | undefined> {
    // Replies have no units, so only a binary one is worth a wait.
    if (!payloadFormatOf(origin.topic).needsSchema) return undefined;
    if (origin.schemaId !== undefined) return await this.#schemaOf(origin);
    // The monitor follows only the served topics, and the reply's need not be one.
    return responders.find(({ node }) => node === origin.sender)?.answerSchema;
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

  /** Behind a broker, a new program would learn of the gateway only from its next regular renewal. */
  #renew(): Promise<void> {
    this.#renewal ??= new Promise((resolve) => {
      this.#plexus.internals.control.services?.router.renew(networkNeuron.name);
      systemClock.startTimer(renewalMs, () => resolve((this.#renewal = undefined)));
    });
    return this.#renewal;
  }

  #obtain(topic: string): ServedType | undefined {
    if (!this.serves(topic) || this.#types.has(topic)) return this.#types.get(topic);
    if (this.#types.size >= topicsMax)
      throw new UsageError(`an HTTP gateway serves at most ${topicsMax} topics, so not ${topic}`);
    const type = new ServedType(topic, this.#declarations.get(topic));
    this.#types.set(topic, type);
    return type;
  }

  /** The gateway subscribes to all topics, and sends those that are posted, with no schema of its own. */
  #ofOthers(type: NetworkType): NetworkType | undefined {
    const ownNeuron = this.#plexus.internals.synapses.find(type.topic)?.kept;
    const isKeptByProgram = ownNeuron !== undefined && !ownNeuron.codec.isRaw;
    const isOther = ({ node, schema, isRaw, answerTopic }: Use): boolean =>
      node !== this.monitor.id ||
      isKeptByProgram ||
      (!isRaw && (schema ?? answerTopic) !== undefined);
    const [senders, listeners] = [type.senders.filter(isOther), type.listeners.filter(isOther)];
    return senders.length + listeners.length > 0 ? { ...type, senders, listeners } : undefined;
  }

  #update(topic: string, described: NetworkType | undefined): void {
    const others = described && this.#ofOthers(described);
    const type =
      others || this.#declarations.has(topic) ? this.#obtain(topic) : this.#types.get(topic);
    if (type === undefined) return;
    const { kept: before } = type;
    type.update(others);
    const { kept } = type;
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

interface Use {
  readonly node: string;
  readonly schema: unknown;
  readonly isRaw?: true;
  readonly answerTopic?: string | undefined;
}

export function entryJsonOf(entry: StateEntry<Uint8Array>, decoded: Decoded): string {
  const { key, isStale, stale, sender, senderName, ageMs, sentAt } = entry;
  return valueJsonOf(decoded, { key, isStale, stale, sender, senderName, ageMs, sentAt });
}

/** The gateway's view of the network: its types, their kept values, and their messages. */

import { keyInField } from "../../core/neuron.ts";
import type { State, StateEntry } from "../../core/state.ts";
import { isTopic, TopicSet } from "../../core/topic.ts";
import { systemClock } from "../../io/clock.ts";
import { networkNeuron } from "../../plexus/network/description.ts";
import { Plexus } from "../../plexus/plexus.ts";
import { UsageError } from "../../util/errors.ts";
import type { LossEvent, MessageEvent } from "../monitor/events.ts";
import { Monitor } from "../monitor/monitor.ts";
import { rawNeuron } from "../monitor/raw-neuron.ts";
import type { NetworkType } from "../network/network.ts";
import { textDecoderOf } from "../schemas/payload-decoder.ts";
import type { HttpGatewayOptions } from "./options.ts";
import { Problem } from "./problem.ts";
import { type Decoded, ServedType, valueJsonOf } from "./served-type.ts";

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
  readonly #served = new TopicSet();
  readonly #ignored = new TopicSet();
  #isReady = false;
  #renewal: Promise<void> | undefined;

  constructor(
    plexus: Plexus,
    { topics = [">"], ignored = [] }: HttpGatewayOptions,
    onMessage: (event: MessageEvent | LossEvent) => void,
  ) {
    this.#plexus = plexus;
    this.monitor = new Monitor(plexus, {
      topics,
      onlyMessages: true,
      onEvent: (event) => {
        if (event.kind === "message" || event.kind === "loss") onMessage(event);
        else if (event.kind === "type" && event.sender !== undefined)
          this.#obtain(event.topic)?.senderDescribed(event.sender, event.schema);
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
    for (const type of network.types) this.#update(type.topic, type);
  }

  /** The served types that programs use now. */
  async types(): Promise<readonly NetworkType[]> {
    await this.monitor.network.ready;
    await this.#renew();
    return this.monitor.network.types.flatMap((type) =>
      this.#types.has(type.topic) ? (this.#ofOthers(type) ?? []) : [],
    );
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
   * @throws {Problem} (rejects) if no program has described the topic.
   */
  async lookUp(topic: string, suits: (type: ServedType) => unknown): Promise<ServedType> {
    await this.monitor.network.ready;
    this.#isReady = true;
    const known = this.#types.get(topic);
    if (known === undefined || !suits(known)) await this.#renew();
    const type = this.#types.get(topic);
    if (type !== undefined) return type;
    throw new Problem(
      404,
      "unknown-topic",
      `no program uses ${topic}; GET /topics lists the topics`,
    );
  }

  async read(topic: string, entry: StateEntry<Uint8Array>): Promise<KeptEntry> {
    const type = this.#types.get(topic);
    const isPosted = entry.sender === this.monitor.id && !type?.hasSchemaOf(entry.sender);
    const sender = isPosted ? this.posterOf(entry.key) : entry.sender;
    return { entry, decoded: await type?.decode(entry.value, sender) };
  }

  /** Each posted value has a sender of its own, because the subscribers' schema may change. */
  posterOf(key: string): string {
    return `${this.monitor.id} ${key}`;
  }

  async close(): Promise<void> {
    await Promise.all([this.monitor.close(), this.#subscriber.close()]);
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
    const isServed = isTopic(topic) && this.#served.has(topic) && !this.#ignored.has(topic);
    if (!isServed || this.#types.has(topic)) return this.#types.get(topic);
    if (this.#types.size < topicsMax)
      return this.#types.set(topic, new ServedType(topic)).get(topic);
    throw new UsageError(`an HTTP gateway serves at most ${topicsMax} topics, so not ${topic}`);
  }

  /** The gateway subscribes to all topics, and sends those that are posted, without a schema. */
  #ofOthers(type: NetworkType): NetworkType | undefined {
    const isOther = ({ node, schema, answerTopic }: Use): boolean =>
      node !== this.monitor.id || (schema ?? answerTopic) !== undefined;
    const [senders, listeners] = [type.senders.filter(isOther), type.listeners.filter(isOther)];
    return senders.length + listeners.length > 0 ? { ...type, senders, listeners } : undefined;
  }

  #update(topic: string, described: NetworkType | undefined): void {
    const others = described && this.#ofOthers(described);
    const type = others ? this.#obtain(topic) : this.#types.get(topic);
    type?.update(others);
    if (type?.kept === undefined || this.states.has(topic)) return;
    // For a value that comes without its key, such as that of a non-plexo client.
    const keyOf = (payload: Uint8Array): string => {
      const [keyField, decoder] = [type.kept?.keyField, textDecoderOf(topic)];
      if (keyField && decoder) return keyInField(decoder.toValue(payload), keyField, topic);
      throw new UsageError(`a value of ${topic} has no key; name its field, as in keep: "tank"`);
    };
    // A sender's own limit comes with its values.
    const staleAfterMs = others?.senders.length === 0 ? type.kept.staleAfterMs : undefined;
    const options = { keep: !type.kept.hasKeys || keyOf, usesSentKeys: true, staleAfterMs };
    const neuron = rawNeuron(topic, options, (bytes) => new Uint8Array(bytes));
    this.states.set(topic, this.#subscriber.state(neuron));
  }
}

interface Use {
  readonly node: string;
  readonly schema: unknown;
  readonly answerTopic?: string | undefined;
}

export function entryJsonOf(entry: StateEntry<Uint8Array>, decoded: Decoded): string {
  const { key, isStale, stale, sender, senderName, ageMs, sentAt } = entry;
  return valueJsonOf(decoded, { key, isStale, stale, sender, senderName, ageMs, sentAt });
}

/** The per-topic state of an MQTT ganglion: the topic name, the backlog, and the senders' last ids. */

import type { Label } from "../../core/impulse-id.ts";
import type { Neuron } from "../../core/neuron.ts";
import type { SynapseOwner } from "../../core/synapse.ts";
import { topicHashOf, topicHashTextOf } from "../../protocol/nats-headers.ts";
import { TransportError, type UsageError } from "../../util/errors.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import type { Arrival } from "../brokered/marks.ts";
import type { TopicRoute } from "../brokered/minimal-subscriptions.ts";
import { WireSynapse } from "../transport.ts";
import { Backlog } from "../wire/backlog.ts";
import { commandTopics } from "./command-topics.ts";
import { overheadOf } from "./properties.ts";
import { topicErrorOf } from "./topics.ts";

/** What a synapse needs from its ganglion. */
export interface MqttSynapseOwner extends SynapseOwner {
  /** Maximum number of bytes that wait for a reactant. */
  readonly backlogBytesMax: number;
  deliver(synapse: MqttSynapse, arrival: Arrival): Wait;
}

/** The user properties with the id, the topic hash, the client and the skip mark. */
const idPropertiesByteCount = 47 + 29 + 38 + 16;
const sendersMax = 1_000;

export class MqttSynapse extends WireSynapse implements TopicRoute {
  readonly mqttTopic: string;
  readonly hashText: string;
  /** The size of a packet without its payload and optional properties. */
  readonly overheadBytes: number;
  /** Set if MQTT cannot express the topic. */
  readonly topicError: UsageError | undefined;
  readonly isCommand: boolean;
  /** See `TopicRoute`. */
  via: unknown;
  viaVersion = -1;
  /** The id of the last published message that was not forwarded. */
  lastSent: Label | undefined;
  readonly #ganglion: MqttSynapseOwner;
  #backlog: Backlog<Arrival> | undefined;
  /** The highest sequence number of each sender, by 53 bits of its origin. */
  #lastSequences: Map<number, number> | undefined;

  constructor(topic: string, neuron: Neuron | undefined, ganglion: MqttSynapseOwner, name: string) {
    super(topic, neuron, ganglion);
    this.mqttTopic = name;
    this.hashText = topicHashTextOf(topicHashOf(topic));
    this.overheadBytes = overheadOf(name, undefined) + idPropertiesByteCount;
    this.topicError = topicErrorOf(topic);
    this.isCommand = commandTopics.has(topic);
    this.#ganglion = ganglion;
  }

  override get isIdle(): boolean {
    return super.isIdle && (this.#backlog?.depth ?? 0) === 0;
  }

  /** Messages that wait for a slow reactant. Created with the first message. */
  get backlog(): Backlog<Arrival> {
    this.#backlog ??= new Backlog<Arrival>({
      deliver: (arrival) => this.#ganglion.deliver(this, arrival),
      overflowed: () => this.dropped("queue-full"),
      bytes: { max: this.#ganglion.backlogBytesMax, countOf: ({ bytes }) => bytes.length },
    });
    return this.#backlog;
  }

  /** Whether ids before this one were not published: withdrawals and dropped messages use some. */
  isSkip({ originLow, sequence }: Label): boolean {
    const last = this.lastSent;
    return sequence !== (last?.originLow === originLow ? last.sequence + 1 : 0);
  }

  /** Counts the messages that are missing before this one. A broker drops them without notice. */
  countGap(label: Label | undefined, isSkip: boolean): void {
    // A bridge may forward only some messages of a sender. The first hop is the broker.
    if (label === undefined || label.hops > 1) return;
    const sequences = (this.#lastSequences ??= new Map<number, number>());
    const sender = (label.originHigh >>> 11) * 2 ** 32 + (label.originLow >>> 0);
    const last = sequences.get(sender);
    if (last === undefined && sequences.size === sendersMax) sequences.clear();
    if (last !== undefined && label.sequence <= last) return;
    sequences.set(sender, label.sequence);
    const count = label.sequence - (last ?? label.sequence) - 1;
    if (count <= 0 || isSkip) return;
    const why = "the sender's ids have a gap: the broker dropped them, or a connection was down";
    this.dropped("lost", count, new TransportError(why));
  }

  /** Messages that were sent while there was no subscription are not lost. */
  forgetSenders(): void {
    this.#lastSequences = undefined;
  }

  /** Waits for the backlog to empty, at most until `lingerOver`. Drops and counts the rest. */
  async close(lingerOver: Promise<void>): Promise<void> {
    if (this.#backlog === undefined) return;
    await Promise.race([this.#backlog.empty(), lingerOver]);
    const { length } = this.#backlog.close();
    if (length > 0) this.dropped("closed", length);
  }
}

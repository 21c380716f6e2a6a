/** What MQTT adds to a synapse: the precomputed parts of a packet, and the senders' last ids. */

import type { Label } from "../../core/impulse-id.ts";
import { topicHashOf, topicHashTextOf } from "../../protocol/nats-headers.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import type { UsageError } from "../../util/errors.ts";
import type { BrokeredSynapse } from "../shared/synapse.ts";
import { commandTopics } from "./command-topics.ts";
import { overheadOf } from "./properties.ts";
import { topicErrorOf } from "./topics.ts";

export type MqttSynapse = BrokeredSynapse<MqttTopicState>;

/** The user properties with the id, the topic hash, the client and the skip mark. */
const idPropertiesByteCount = 47 + 29 + 38 + 16;
const sendersMax = 10_000;

export class MqttTopicState {
  readonly hashText: string;
  /** The size of a packet without its payload and optional properties. */
  readonly overheadBytes: number;
  /** Set if MQTT cannot express the topic. */
  readonly topicError: UsageError | undefined;
  readonly isCommand: boolean;
  /** The id of the last published message that was not forwarded. */
  lastSent: Label | undefined;
  /** True if that message went to the reading topic, which a program with a route out skips. */
  wasAside = false;
  /** The highest sequence number of each sender, by 53 bits of its origin. */
  #lastSequences: Map<number, number> | undefined;

  /** @param name The MQTT topic name of `topic`. */
  constructor(topic: string, name: string) {
    this.hashText = topicHashTextOf(topicHashOf(topic));
    this.overheadBytes = overheadOf(name, undefined) + idPropertiesByteCount;
    this.topicError = topicErrorOf(topic);
    this.isCommand = commandTopics.has(topic);
  }

  /** Whether ids before this one were not published: withdrawals and dropped messages use some. */
  isSkip({ originLow, sequence }: Label): boolean {
    const last = this.lastSent;
    return sequence !== (last?.originLow === originLow ? last.sequence + 1 : 0);
  }

  /** Records a received id, and returns how many ids of its sender are missing before it. */
  gapBefore(label: Label | undefined): number {
    // A bridge may forward only some messages of a sender. The first hop is the broker.
    if (label === undefined || label.hops > 1) return 0;
    const sequences = (this.#lastSequences ??= new Map<number, number>());
    const sender = (label.originHigh >>> 11) * 2 ** 32 + (label.originLow >>> 0);
    const last = sequences.get(sender);
    if (last !== undefined && label.sequence <= last) return 0;
    evictOldest(sequences.set(sender, label.sequence), sendersMax);
    return last === undefined ? 0 : label.sequence - last - 1;
  }

  /** Messages that were sent while there was no subscription are not lost. */
  forgetSenders(): void {
    this.#lastSequences = undefined;
  }
}

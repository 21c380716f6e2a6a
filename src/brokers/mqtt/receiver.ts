/** Subscribes to the wanted topics, and passes each of their messages to its synapse once. */

import type { ArrivalMetadata } from "../../core/impulse.ts";
import { dropIncident, type Incident } from "../../core/incident.ts";
import { unproxiedError } from "../../core/native-requests.ts";
import { Registration, type Subscription } from "../../core/subscription.ts";
import { isPattern, type TopicPattern } from "../../core/topic.ts";
import { idHeaderName } from "../../protocol/nats-headers.ts";
import { PeerError, type PlexoError, TransportError, UsageError } from "../../util/errors.ts";
import { type GroupMember, stateCopyOf } from "../shared/group-member.ts";
import { type Arrival, clientHeaderName } from "../shared/marks.ts";
import { MinimalSubscriptions } from "../shared/minimal-subscriptions.ts";
import { OverlapFilter } from "../shared/overlap-filter.ts";
import type { MqttLink } from "./link.ts";
import {
  arrivalOf,
  isCopied,
  type MqttMessage,
  propertyIn,
  skipPropertyName,
} from "./properties.ts";
import type { Subscriber } from "./subscription-table.ts";
import type { MqttSynapse } from "./topic-state.ts";
import { filterMatches, type MqttTopics, readingSuffix, topicErrorOf } from "./topics.ts";

export interface ReceiverParts {
  readonly link: MqttLink;
  readonly topics: MqttTopics;
  readonly member: GroupMember | undefined;
  readonly qos: 0 | 1;
  /** True if routes or discovery subscribe on the same connection. */
  readonly hasDevices: boolean;
  /** The synapse of a topic. Counts the drop and returns undefined if there is none. */
  synapseFor(topic: string | undefined): MqttSynapse | undefined;
  /** Whether to take a message without an id, which the pattern `>` does not. Counts the drop if not. */
  takesWithoutId(topic: string): boolean;
  /** Whether to accept what another program has read from a device. */
  admitsReading(topic: string): boolean;
  /** A message with a call mark has arrived. @throws {PeerError} */
  called(topic: string, payload: Uint8Array, notes: ArrivalMetadata): void;
  refused(target: TopicPattern, cause: PlexoError): void;
  report(incident: Incident): void;
}

interface TopicSubscriber extends Subscriber {
  /** True while the subscription drains: it is no longer wanted, but still accepts messages. */
  isEnding: boolean;
  isInEffect: boolean;
  readonly isForStates: boolean;
  refusal: TransportError | undefined;
  /** For the reading topics, unless the filter covers them. A broker may refuse it. */
  readings?: Subscriber;
}

/** A subscription outside the group, which receives every message of a topic. */
interface Ungrouped {
  readonly subscriber: TopicSubscriber;
  userCount: number;
}

/** A broker drops messages without notice. */
const gapReason = "the sender's ids have a gap: the broker dropped them, or a connection was down";
/** Ends in the name of a codec, which the topics of devices rarely do. */
const typeTopic = /\.(?:json|string|bytes|cbor|msgpack|protobuf|avro|capnp|pickle)(?:_[^.]+)?$/;
const reportedMax = 100;

export class MqttReceiver {
  readonly #parts: ReceiverParts;
  readonly #subscriptions: MinimalSubscriptions<TopicSubscriber>;
  readonly #overlapFilter = new OverlapFilter();
  readonly #reportedTopics = new Set<string>();
  /** The topics that are received in full, although the ganglion has a group. */
  readonly #ungrouped = new Map<string, Ungrouped>();
  /** By topic, the subscriptions outside the group that feed only the states. */
  readonly #forStates = new Map<string, Ungrouped>();
  /** The subscriptions in the group. */
  readonly #grouped = new Set<TopicSubscriber>();
  /** The topics whose states have joined the group, because the broker permits nothing else. */
  readonly #deniedStates = new Set<string>();
  #hasLeft = false;

  constructor(parts: ReceiverParts) {
    this.#parts = parts;
    this.#subscriptions = new MinimalSubscriptions(
      (target) => this.#subscribe(target, parts.member?.name),
      (subscriber, isReplaced) => {
        subscriber.isEnding = true;
        if (isReplaced) void this.#overlapFilter.during(this.#replace(subscriber));
        else void this.#remove(subscriber);
      },
    );
  }

  /** Subscribes to a topic or pattern. Calls are reference-counted. */
  want(target: TopicPattern): void {
    const error = topicErrorOf(target);
    if (error === undefined) this.#subscriptions.want(target);
    else this.#parts.refused(target, error);
  }

  unwant(target: TopicPattern): void {
    this.#subscriptions.unwant(target);
  }

  /** The reason why no message of `target` can arrive, if there is one. */
  refusalOf(target: TopicPattern): PlexoError | undefined {
    return topicErrorOf(target) ?? this.#subscriptions.firstFor(target)?.refusal;
  }

  /** See `Requests.hearAll`. */
  hearAll(topic: string): () => void {
    return this.#useUngrouped(this.#ungrouped, topic);
  }

  isUngrouped(topic: string): boolean {
    return this.#ungrouped.has(topic);
  }

  /** See `Attachment.subscribeState`. */
  subscribeState(topic: string): Subscription {
    const end = this.#useUngrouped(this.#forStates, topic);
    return new Registration(end, () => this.#parts.link.subscriptions.settled());
  }

  /** Ends the shared subscriptions. Resolves when their last messages have arrived. */
  async leaveGroup(): Promise<void> {
    this.#hasLeft = true;
    await Promise.all([...this.#grouped].map((subscriber) => this.#remove(subscriber)));
  }

  /** @returns A function that ends the use. */
  #useUngrouped(byTopic: Map<string, Ungrouped>, topic: string): () => void {
    const { member, link } = this.#parts;
    if (member === undefined || topicErrorOf(topic) !== undefined) return () => {};
    const ungrouped = byTopic.get(topic) ?? {
      subscriber: this.#subscribe(topic, undefined, byTopic === this.#forStates),
      userCount: 0,
    };
    byTopic.set(topic, ungrouped);
    ungrouped.userCount += 1;
    void this.#overlapFilter.during(link.subscriptions.settled());
    return () => {
      if (--ungrouped.userCount > 0) return;
      byTopic.delete(topic);
      if (byTopic === this.#forStates && this.#deniedStates.delete(topic)) this.unwant(topic);
      void this.#remove(ungrouped.subscriber);
    };
  }

  /** Ends a subscription once those that replace it are in effect. */
  async #replace(subscriber: TopicSubscriber): Promise<void> {
    await this.#parts.link.subscriptions.settled();
    await this.#remove(subscriber);
  }

  async #remove(subscriber: TopicSubscriber): Promise<void> {
    const { subscriptions } = this.#parts.link;
    this.#grouped.delete(subscriber);
    const both = [subscriber, subscriber.readings].filter((each) => each !== undefined);
    await Promise.all(both.map((each) => subscriptions.remove(each)));
  }

  #subscribe(
    target: TopicPattern,
    group: string | undefined,
    isForStates = false,
  ): TopicSubscriber {
    const { link, topics, qos } = this.#parts;
    const topic = isPattern(target) ? undefined : target;
    const filter = topics.of(target);
    const receive = (message: MqttMessage): void => {
      const name = message.topic.slice(0, -readingSuffix.length);
      if (filterMatches(filter.split("/"), name.split("/")))
        this.#receive(topic, subscriber, { ...message, topic: name }, true);
    };
    const subscriber: TopicSubscriber = {
      kind: "plexo",
      filter,
      group,
      qos,
      needsIdentifier: isForStates,
      isForStates,
      isEnding: false,
      isInEffect: false,
      refusal: undefined,
      receive: (message) =>
        filter.endsWith("#") && message.topic.endsWith(readingSuffix)
          ? receive(message)
          : this.#receive(topic, subscriber, message),
      settled: (refusal) => {
        subscriber.isInEffect = true;
        subscriber.refusal = refusal;
        // Without their own subscription, the states get the member's share, and snapshots.
        if (refusal === undefined) return;
        if (!isForStates) {
          this.#subscriptions.denied(target);
          this.#parts.refused(target, refusal);
        } else if (!this.#deniedStates.has(target)) {
          this.#deniedStates.add(target);
          this.want(target);
        }
      },
    };
    if (group !== undefined) {
      if (this.#hasLeft) return subscriber;
      this.#grouped.add(subscriber);
    }
    link.subscriptions.add(subscriber);
    if (filter.endsWith("#")) return subscriber;
    subscriber.readings = {
      kind: "plexo",
      filter: filter + readingSuffix,
      group,
      needsIdentifier: isForStates,
      receive,
    };
    link.subscriptions.add(subscriber.readings);
    return subscriber;
  }

  /** @param topic Undefined if the subscription is a pattern. */
  #receive(
    topic: string | undefined,
    subscriber: TopicSubscriber,
    message: MqttMessage,
    isReading = false,
  ): void {
    const parts = this.#parts;
    if (topic === undefined && parts.topics.isInternal(message.topic)) return;
    if (parts.hasDevices && this.#isOfDevice(message)) return;
    const synapse = parts.synapseFor(topic ?? parts.topics.topicOf(message.topic));
    if (synapse === undefined || !this.#accepts(synapse, subscriber)) return;
    if (subscriber.group !== undefined && this.#isEcho(message, synapse)) return;
    try {
      const arrival = arrivalOf(message, synapse.wire.hashText);
      if (subscriber.isForStates) {
        if (!isReading || parts.admitsReading(synapse.topic))
          synapse.backlog.take(stateCopyOf(arrival));
        return;
      }
      const hasId = arrival.label !== undefined;
      // `>` also matches the topics of devices, and a second bridge would publish them again.
      if (!hasId && !parts.takesWithoutId(synapse.topic)) {
        this.#reportIgnored(synapse.topic, arrival.notes?.isRequest === true);
        return;
      }
      if (this.#overlapFilter.isDuplicate(synapse.topic, arrival.label, subscriber)) return;
      const isSkip = propertyIn(message, skipPropertyName) !== undefined;
      const lostCount = parts.member === undefined ? synapse.wire.gapBefore(arrival.label) : 0;
      if (lostCount > 0 && !isSkip)
        synapse.dropped("lost", lostCount, new TransportError(gapReason));
      // Behind a bridge it would be a plain message, which every responder executes.
      const stays = !hasId && arrival.notes?.isRequest === true;
      const notes = stays ? { ...arrival.notes, staysInProcess: true } : undefined;
      if (isReading && !parts.admitsReading(synapse.topic)) return;
      this.#deliver(synapse, subscriber, notes ? { ...arrival, notes } : arrival);
    } catch (cause) {
      if (!(cause instanceof PeerError)) throw cause;
      synapse.dropped("malformed", 1, cause);
    }
  }

  /** @throws {PeerError} if the call mark is malformed. */
  #deliver({ topic, backlog }: MqttSynapse, subscriber: TopicSubscriber, arrival: Arrival): void {
    const { member } = this.#parts;
    const { bytes, notes } = arrival;
    if (notes?.call !== undefined) this.#parts.called(topic, bytes, notes);
    if (member === undefined || subscriber.group === undefined) backlog.take(arrival);
    else backlog.take(member.jobOf(arrival, this.#hasStateCopy(topic)));
  }

  #hasStateCopy(topic: string): boolean {
    const forStates = this.#forStates.get(topic)?.subscriber;
    return forStates !== undefined && forStates.refusal === undefined && !this.isUngrouped(topic);
  }

  /** Reports each topic once, if it is probably meant for plexo programs. */
  #reportIgnored(topic: string, isRequest: boolean): void {
    const reported = this.#reportedTopics;
    if (reported.size >= reportedMax || reported.has(topic) || !typeTopic.test(topic)) return;
    reported.add(topic);
    const cause = isRequest
      ? unproxiedError(topic)
      : new UsageError(
          "a bridge for all topics does not forward the messages of plain MQTT clients; name the topic " +
            `with --topic "${topic}" or adapt, beside the others that it is to forward`,
        );
    this.#parts.report({ topic, ...dropIncident("unclaimed", 1, cause) });
  }

  #isOfDevice(message: MqttMessage): boolean {
    const { subscriptions } = this.#parts.link;
    return (
      propertyIn(message, idHeaderName) === undefined && subscriptions.isOfDevice(message.topic)
    );
  }

  #isEcho(message: MqttMessage, { wire: { hashText } }: MqttSynapse): boolean {
    const isOwn = propertyIn(message, clientHeaderName) === this.#parts.link.clientId;
    return isOwn && !isCopied(message, hashText);
  }

  /** Whether to accept a message from this subscription. Others may deliver it too. */
  #accepts(synapse: MqttSynapse, subscriber: TopicSubscriber): boolean {
    if (subscriber.isForStates) return this.#hasStateCopy(synapse.topic);
    const ungrouped = this.#ungrouped.get(synapse.topic)?.subscriber;
    if (ungrouped === subscriber) return true;
    if (ungrouped?.isInEffect === true) return false;
    return subscriber.isEnding || this.#subscriptions.isFirst(subscriber, synapse);
  }
}

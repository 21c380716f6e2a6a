/**
 * The data plane for core NATS: messages go to the current subscribers, and the server stores none.
 */

import type { NatsConnection } from "@nats-io/transport-node";
import type { Impulse } from "../../core/impulse.ts";
import type { DropReason } from "../../core/incident.ts";
import { isPattern, type TopicPattern } from "../../core/topic.ts";
import { bareIdBlockByteCount, idBlockByteCount } from "../../protocol/nats-headers.ts";
import { callRoles } from "../../protocol/requests/call-mark.ts";
import { PeerError } from "../../util/errors.ts";
import { type Marks } from "../brokered/marks.ts";
import { MinimalSubscriptions } from "../brokered/minimal-subscriptions.ts";
import { OverlapFilter } from "../brokered/overlap-filter.ts";
import type { DataPlane, DataPlaneOwner, NatsSynapse } from "./data-plane.ts";
import {
  arrivalOf,
  HeaderWriter,
  marksByteCount,
  publishOptionsOf,
  type ReceivedMessage,
} from "./headers.ts";
import { interceptParser } from "./library-internals.ts";
import type { NatsLink, NatsSubscription } from "./link.ts";
import { ShortMessageParser } from "./short-message-parser.ts";
import type { Subjects } from "./subjects.ts";

/** The approximate protocol overhead on top of subject, headers and payload. */
const frameBytes = 32;

/** A subscription outside the queue group, which receives every message of a topic. */
interface UngroupedSubscription {
  readonly subscription: NatsSubscription;
  userCount: number;
  /** False until the server has the subscription; some messages then arrive only via the group. */
  isInEffect: boolean;
}

export class CoreDataPlane implements DataPlane {
  readonly #link: NatsLink;
  readonly #subjects: Subjects;
  readonly #group: string | undefined;
  readonly #owner: DataPlaneOwner;
  readonly #subscriptions: MinimalSubscriptions<NatsSubscription>;
  #overlapFilter = new OverlapFilter();
  readonly #writer = new HeaderWriter();
  /**
   * The topics that are received in full, including messages for other members of the queue group.
   */
  readonly #ungrouped = new Map<string, UngroupedSubscription>();

  /** @param group The queue group. */
  constructor(
    link: NatsLink,
    subjects: Subjects,
    group: string | undefined,
    owner: DataPlaneOwner,
  ) {
    this.#link = link;
    this.#subjects = subjects;
    this.#group = group;
    this.#owner = owner;
    this.#subscriptions = new MinimalSubscriptions(
      (target) => this.#subscribe(target, group),
      (subscription, isReplaced) => {
        subscription.isEnding = true;
        if (isReplaced) void this.#overlapFilter.during(this.#replace(subscription));
        else void link.unsubscribe(subscription);
      },
    );
  }

  /** The link renews the subscriptions itself. */
  connected(connection: NatsConnection): Promise<void> {
    interceptParser(connection, (library) => new ShortMessageParser(library));
    // Subscription changes that began on the previous connection may never settle.
    this.#overlapFilter = new OverlapFilter();
    return Promise.resolve();
  }

  get isWritable(): boolean {
    return this.#link.isWritable;
  }

  headerByteCount(): number {
    return bareIdBlockByteCount;
  }

  publish(
    synapse: NatsSynapse,
    { bytes, label }: Impulse,
    marks: Marks | undefined,
    reply: string | undefined,
  ): void {
    const hasRoom =
      bytes.length + idBlockByteCount + marksByteCount(marks) <= this.#link.messageBytesMax;
    const isPlain = label !== undefined && marks === undefined && reply === undefined;
    if (isPlain && hasRoom && this.#link.publishShort(synapse, label, bytes)) return;
    const { subject, topicHash } = synapse;
    const headers = this.#writer.write({
      label,
      topicHash: hasRoom ? topicHash : undefined,
      marks,
    });
    const byteCount = frameBytes + subject.length + headers.length + bytes.length;
    this.#link.publish(subject, bytes, publishOptionsOf(headers, reply), byteCount);
  }

  /** Always false: core NATS does not track sent messages. */
  refused(): boolean {
    return false;
  }

  want(target: TopicPattern): void {
    this.#subscriptions.want(target);
  }

  unwant(target: TopicPattern): void {
    this.#subscriptions.unwant(target);
  }

  /** See `Requests`. */
  hearAll(topic: string): () => void {
    if (this.#group === undefined) return () => {};
    const ungrouped = this.#ungrouped.get(topic) ?? this.#subscribeUngrouped(topic);
    ungrouped.userCount += 1;
    return () => {
      ungrouped.userCount -= 1;
      if (ungrouped.userCount > 0) return;
      this.#ungrouped.delete(topic);
      void this.#link.unsubscribe(ungrouped.subscription);
    };
  }

  #subscribeUngrouped(topic: string): UngroupedSubscription {
    const subscription = this.#subscribe(topic, undefined);
    const ungrouped = { subscription, userCount: 0, isInEffect: false };
    this.#ungrouped.set(topic, ungrouped);
    void this.#overlapFilter.during(this.#awaitEffect(ungrouped));
    return ungrouped;
  }

  async #awaitEffect(ungrouped: UngroupedSubscription): Promise<void> {
    // If the connection breaks, the next connection starts by sending all subscriptions.
    await this.#link.flushed().catch(() => {});
    ungrouped.isInEffect = true;
  }

  #subscribe(target: TopicPattern, queue: string | undefined): NatsSubscription {
    const subject = this.#subjects.of(target);
    const synapseOf = this.#synapsesOf(target);
    const subscription: NatsSubscription = {
      subject,
      queue,
      callback: (error, message) => {
        // The link reports errors.
        if (error !== null) return;
        const synapse = synapseOf(message);
        if (typeof synapse === "object") this.#receive(synapse, subscription, message);
      },
    };
    this.#link.subscribe(subscription);
    return subscription;
  }

  async #replace(subscription: NatsSubscription): Promise<void> {
    // The server may have routed a message before it had the new subscriptions. Ending the old
    // subscription immediately would lose that message.
    await this.#link.flushed().catch(() => {});
    await this.#link.unsubscribe(subscription);
  }

  /**
   * Returns a function that finds the synapse of a message. For a plain topic, the function skips
   * reading the subject, which is slow.
   */
  #synapsesOf(
    target: TopicPattern,
  ): (message: ReceivedMessage) => NatsSynapse | DropReason | undefined {
    if (!isPattern(target)) return () => this.#owner.synapseFor(target);
    return ({ subject }) =>
      this.#subjects.isSystemMatch(target, subject)
        ? undefined
        : this.#owner.synapseFor(this.#subjects.topicOf(subject));
  }

  #receive(synapse: NatsSynapse, subscription: NatsSubscription, message: ReceivedMessage): void {
    if (!this.#accepts(synapse, subscription)) return;
    try {
      const arrival = arrivalOf(message, synapse.topicHash, Boolean(message.reply));
      if (this.#overlapFilter.isDuplicate(synapse.topic, arrival.label, subscription)) return;
      const { bytes, notes } = arrival;
      if (notes?.call !== undefined) this.#owner.called?.(synapse.topic, bytes, notes);
      // Behind a bridge it would be a plain message, which every responder executes.
      const isNative = notes?.isRequest === true && (arrival.label ?? notes.call) === undefined;
      const call = isNative ? Uint8Array.of(callRoles.native) : undefined;
      synapse.backlog.take(call ? { ...arrival, notes: { ...notes, call } } : arrival);
    } catch (cause) {
      if (!(cause instanceof PeerError)) throw cause;
      synapse.dropped("malformed", 1, cause);
    }
  }

  /** Whether to accept a message from this subscription. Other subscriptions may deliver it too. */
  #accepts(synapse: NatsSynapse, subscription: NatsSubscription): boolean {
    if (this.#group === undefined) {
      return subscription.isEnding === true || this.#subscriptions.isFirst(subscription, synapse);
    }
    // The server gives a message to only one subscription of a queue group.
    const ungrouped = this.#ungrouped.size > 0 ? this.#ungrouped.get(synapse.topic) : undefined;
    return ungrouped?.isInEffect !== true || ungrouped.subscription === subscription;
  }

  inEffect(): Promise<void> {
    return this.#link.flushed();
  }

  refusalOf(target: TopicPattern): Error | undefined {
    return this.#subscriptions.firstFor(target)?.refusal;
  }

  /**
   * Does not report messages that were in flight when a connection broke: they were counted as
   * `unconfirmed`. Resolves immediately while disconnected.
   */
  async flushed(): Promise<void> {
    if (this.#link.isConnected) await this.#link.flushed();
  }

  /** Does nothing: core NATS cannot redeliver, so all received messages are processed here. */
  drain(): undefined {
    return undefined;
  }

  /** Does nothing: the link waits for messages in flight. */
  close(): Promise<number> {
    return Promise.resolve(0);
  }
}

/**
 * The data plane for core NATS: messages go to the current subscribers, and the server stores none.
 */

import type { NatsConnection } from "@nats-io/transport-node";
import type { SubscribeState } from "../../core/ganglion.ts";
import type { Impulse } from "../../core/impulse.ts";
import { Origin } from "../../core/impulse-id.ts";
import type { DropReason } from "../../core/incident.ts";
import type { Patience } from "../../core/queue.ts";
import { Registration, type Subscription } from "../../core/subscription.ts";
import { isPattern, type TopicPattern } from "../../core/topic.ts";
import { afterMicrotasks } from "../../io/after-microtasks.ts";
import { bareIdBlockByteCount, idBlockByteCount } from "../../protocol/nats-headers.ts";
import { callRoles, isCopy } from "../../protocol/requests/call-mark.ts";
import { PeerError } from "../../util/errors.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import { GroupMember, stateCopyOf } from "../shared/group-member.ts";
import { type Arrival, clientHeaderName, firstOf, type Marks } from "../shared/marks.ts";
import { MinimalSubscriptions } from "../shared/minimal-subscriptions.ts";
import { OverlapFilter } from "../shared/overlap-filter.ts";
import type { CaptureLimits } from "./capturing-streams.ts";
import type { DataPlane, DataPlaneOwner, NatsSynapse } from "./data-plane.ts";
import {
  arrivalOf,
  fieldsIn,
  HeaderWriter,
  hasCopiedFields,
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
  /** In a group, the name by which the ganglion recognises its echoes. */
  readonly client: string | undefined;
  readonly subscribeState: SubscribeState | undefined;
  readonly #link: NatsLink;
  readonly #subjects: Subjects;
  readonly #member: GroupMember | undefined;
  readonly #owner: DataPlaneOwner;
  readonly #limits: CaptureLimits;
  readonly #subscriptions: MinimalSubscriptions<NatsSubscription>;
  #overlapFilter = new OverlapFilter();
  readonly #writer = new HeaderWriter();
  /**
   * The topics that are received in full, including messages for other members of the queue group.
   */
  readonly #ungrouped = new Map<string, UngroupedSubscription>();
  /** By topic, the subscriptions outside the queue group that feed only the states. */
  readonly #forStates = new Map<string, UngroupedSubscription>();
  /** The subscriptions in the queue group. */
  readonly #grouped = new Set<NatsSubscription>();
  /** The topics whose states have joined the group, because the server permits nothing else. */
  readonly #deniedStates = new Set<string>();
  #hasLeft = false;

  /** @param group The queue group. */
  constructor(
    link: NatsLink,
    subjects: Subjects,
    group: string | undefined,
    owner: DataPlaneOwner,
    limits: CaptureLimits,
  ) {
    this.#link = link;
    this.#subjects = subjects;
    if (group !== undefined) {
      this.#member = new GroupMember(group);
      this.client = new Origin().text;
      this.subscribeState = (topic) => this.#subscribeState(topic);
    }
    this.#owner = owner;
    this.#limits = limits;
    this.#subscriptions = new MinimalSubscriptions(
      (target) => this.#subscribe(target, group),
      (subscription, isReplaced) => {
        subscription.isEnding = true;
        this.#grouped.delete(subscription);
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

  /** Called before a message is queued. */
  offered(synapse: NatsSynapse, impulse: Impulse, patience: Patience | undefined): Wait {
    // The handlers of each member get all messages of an ungrouped topic.
    if (this.#member === undefined || this.#ungrouped.has(impulse.topic)) return undefined;
    return this.#member.offered(synapse, impulse, patience);
  }

  publish(
    synapse: NatsSynapse,
    impulse: Impulse,
    givenMarks: Marks | undefined,
    reply: string | undefined,
  ): void {
    const { bytes, label } = impulse;
    const isDelivered = this.#member?.isOwnJob(impulse) === false;
    const marks = isDelivered ? this.#withClient(givenMarks, bytes.length) : givenMarks;
    // A stream does not store requests and replies.
    if (marks?.schemaRecord !== undefined && !isCopy(marks.call) && this.#limits.canFind) {
      this.#publishWithinLimit(synapse, impulse, marks, reply);
      return;
    }
    const hasRoom =
      bytes.length + idBlockByteCount + marksByteCount(marks) <= this.#link.messageBytesMax;
    const mayBeShort = hasRoom && label !== undefined && reply === undefined;
    if (mayBeShort && this.#link.publishShort(synapse, label, bytes, marks)) return;
    const { subject, topicHash } = synapse;
    const headers = this.#writer.write({
      label,
      topicHash: hasRoom ? topicHash : undefined,
      marks,
    });
    const byteCount = frameBytes + subject.length + headers.length + bytes.length;
    this.#link.publish(subject, bytes, publishOptionsOf(headers, reply), byteCount);
  }

  /** Omits the schema if a stream that captures the subject would drop the message with it. */
  #publishWithinLimit(
    { subject, topicHash }: NatsSynapse,
    { bytes, label }: Impulse,
    marks: Marks,
    reply: string | undefined,
  ): void {
    const all = this.#writer.write({ label, topicHash, marks });
    const fewer = this.#writer.write({
      label,
      topicHash,
      marks: { ...marks, schemaRecord: undefined },
    });
    const byteCount = all.length + bytes.length;
    const sentByteCount = frameBytes + subject.length + byteCount;
    const recent = this.#limits.recent(subject, marks.schemaId);
    if (recent !== undefined) {
      const options = publishOptionsOf(byteCount <= recent ? all : fewer, reply);
      this.#link.publish(subject, bytes, options, sentByteCount);
      return;
    }
    const options = publishOptionsOf(fewer, reply);
    const release = this.#link.publishHeld(subject, bytes, options, sentByteCount);
    this.#limits.find(subject, marks.schemaId, (bytesMax) =>
      release(byteCount <= bytesMax ? publishOptionsOf(all, reply) : undefined),
    );
  }

  #withClient(marks: Marks | undefined, byteCount: number): Marks | undefined {
    const all = { ...marks, client: this.client };
    const roomBytes = this.#link.messageBytesMax - bareIdBlockByteCount - byteCount;
    return marksByteCount(all) <= roomBytes ? all : marks;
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
    return this.#member === undefined ? () => {} : this.#useUngrouped(this.#ungrouped, topic);
  }

  #subscribeState(topic: string): Subscription {
    const end = this.#useUngrouped(this.#forStates, topic);
    return new Registration(end, () => this.inEffect().catch(() => {}));
  }

  /** @returns A function that ends the use. */
  #useUngrouped(byTopic: Map<string, UngroupedSubscription>, topic: string): () => void {
    const ungrouped =
      byTopic.get(topic) ?? this.#subscribeUngrouped(topic, byTopic === this.#forStates);
    byTopic.set(topic, ungrouped);
    ungrouped.userCount += 1;
    return () => {
      ungrouped.userCount -= 1;
      if (ungrouped.userCount > 0) return;
      byTopic.delete(topic);
      if (byTopic === this.#forStates && this.#deniedStates.delete(topic)) this.unwant(topic);
      void this.#link.unsubscribe(ungrouped.subscription);
    };
  }

  /** @param isOptional True for the states, which otherwise get the member's share, and snapshots. */
  #subscribeUngrouped(topic: string, isOptional: boolean): UngroupedSubscription {
    const subscription = this.#subscribe(topic, undefined, isOptional);
    const ungrouped = { subscription, userCount: 0, isInEffect: false };
    void this.#overlapFilter.during(this.#awaitEffect(ungrouped));
    return ungrouped;
  }

  async #awaitEffect(ungrouped: UngroupedSubscription): Promise<void> {
    // If the connection breaks, the next connection starts by sending all subscriptions.
    await this.#link.flushed().catch(() => {});
    ungrouped.isInEffect = true;
  }

  #subscribe(
    target: TopicPattern,
    queue: string | undefined,
    isOptional = false,
  ): NatsSubscription {
    const subject = this.#subjects.of(target);
    const synapseOf = this.#synapsesOf(target);
    const subscription: NatsSubscription = {
      subject,
      queue,
      isOptional,
      takesShortMessages: true,
      denied: () => {
        if (isOptional && !this.#deniedStates.has(target)) {
          this.#deniedStates.add(target);
          this.want(target);
        }
        this.#subscriptions.denied(target);
        if (isPattern(target)) this.#owner.patternRefused();
      },
      callback: (error, message) => {
        // The link reports errors.
        if (error !== null) return;
        const synapse = synapseOf(message);
        if (typeof synapse === "object") this.#receive(synapse, subscription, message);
      },
    };
    if (queue !== undefined) {
      if (this.#hasLeft) return subscription;
      this.#grouped.add(subscription);
    }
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
    const member = this.#member;
    if (member === undefined && !this.#isFirst(synapse, subscription)) return;
    try {
      if (member === undefined) {
        const arrival = this.#admit(synapse, subscription, read(synapse, message));
        if (arrival !== undefined) synapse.backlog.take(arrival);
      } else if (!this.#isEcho(synapse, message)) {
        this.#receiveAsMember(member, synapse, subscription, read(synapse, message));
      }
    } catch (cause) {
      if (!(cause instanceof PeerError)) throw cause;
      synapse.dropped("malformed", 1, cause);
    }
  }

  /** Whether to accept a message from this subscription. Other subscriptions may deliver it too. */
  #isFirst(synapse: NatsSynapse, subscription: NatsSubscription): boolean {
    return subscription.isEnding === true || this.#subscriptions.isFirst(subscription, synapse);
  }

  #isEcho({ topicHash }: NatsSynapse, message: ReceivedMessage): boolean {
    const fields = fieldsIn(message);
    return (
      firstOf(fields[clientHeaderName]) === this.client &&
      !hasCopiedFields(message, fields, topicHash)
    );
  }

  /** The server gives a message to one subscription of the group, and to each one outside it. */
  #receiveAsMember(
    member: GroupMember,
    synapse: NatsSynapse,
    subscription: NatsSubscription,
    arrival: Arrival,
  ): void {
    const { topic, backlog } = synapse;
    const [ungrouped, forStates] = [this.#ungrouped.get(topic), this.#forStates.get(topic)];
    const isOwn = member.hasPublished(arrival.label);
    if (subscription.queue !== undefined) {
      if (ungrouped?.isInEffect === true && !isOwn) return;
      const hasStateCopy =
        ungrouped === undefined && forStates !== undefined && !forStates.subscription.refusal;
      const job = this.#admit(synapse, subscription, arrival);
      if (job !== undefined) backlog.take(member.jobOf(job, hasStateCopy));
      return;
    }
    if (isOwn) return;
    if (subscription === ungrouped?.subscription) {
      const admitted = this.#admit(synapse, subscription, arrival);
      if (admitted !== undefined) backlog.take(admitted);
    } else if (subscription === forStates?.subscription && ungrouped === undefined) {
      backlog.take(stateCopyOf(arrival));
    }
  }

  /**
   * Passes on the call frames of a message.
   * @returns What the subscribers get; undefined for a duplicate.
   * @throws {PeerError} if the call mark is malformed.
   */
  #admit(
    { topic }: NatsSynapse,
    subscription: NatsSubscription,
    arrival: Arrival,
  ): Arrival | undefined {
    const { bytes, label, notes } = arrival;
    if (this.#overlapFilter.isDuplicate(topic, label, subscription)) return undefined;
    if (notes?.call !== undefined) this.#owner.called?.(topic, bytes, notes);
    // Behind a bridge it would be a plain message, which every responder executes.
    const isNative = notes?.isRequest === true && (label ?? notes.call) === undefined;
    return isNative
      ? { ...arrival, notes: { ...notes, call: Uint8Array.of(callRoles.native) } }
      : arrival;
  }

  /** Each of these denials starts further subscriptions. */
  get #deniedCount(): number {
    return this.#subscriptions.deniedCount + this.#deniedStates.size;
  }

  async inEffect(): Promise<void> {
    let deniedCount: number;
    do {
      deniedCount = this.#deniedCount;
      await this.#link.flushed();
      // The library reports each denial that preceded the PONG in a later microtask.
      await afterMicrotasks();
    } while (deniedCount !== this.#deniedCount);
  }

  refusalOf(target: TopicPattern): Error | undefined {
    return this.#subscriptions.firstFor(target)?.refusal;
  }

  /** Resolves immediately while disconnected. The `BrokerGuard` reports what a broken connection has cost. */
  async flushed(): Promise<void> {
    if (!this.#link.isConnected) return;
    await this.#link.flushed();
    // The library reports each denial that preceded the PONG in a later microtask.
    await afterMicrotasks();
  }

  /** Core NATS cannot redeliver, so a member of a group processes all jobs that it has received. */
  drain(endsMs: number, sent: () => Promise<void>): Wait {
    return this.#member?.drain(endsMs, sent, () => this.#leave());
  }

  async #leave(): Promise<void> {
    this.#hasLeft = true;
    if (this.#grouped.size === 0) return;
    // A job that is still buffered must precede the UNSUB.
    const held = this.#link.writeBuffered();
    if (held !== undefined) await held;
    // Unlike the link's flush, the library's drain does not settle if the connection breaks.
    for (const subscription of this.#grouped) void this.#link.unsubscribe(subscription);
    await this.#link.flushed().catch(() => {});
  }

  /** Does nothing: the link waits for messages in flight. */
  close(): Promise<number> {
    return Promise.resolve(0);
  }
}

/** @throws {PeerError} if the id is invalid. */
function read({ topicHash }: NatsSynapse, message: ReceivedMessage): Arrival {
  return arrivalOf(message, topicHash, Boolean(message.reply));
}

/**
 * The data plane for core NATS: messages go to the current subscribers, and the server stores none.
 */
import type { NatsConnection } from "@nats-io/transport-node";
import { PeerError } from "../../errors.ts";
import type { Impulse } from "../../impulse.ts";
import type { DropReason } from "../../incident.ts";
import { bareIdBlockByteCount, idBlockByteCount } from "../../protocol/nats-headers.ts";
import { isPattern, type TopicPattern } from "../../topic.ts";
import { Copies } from "./copies.ts";
import { Coverage } from "./coverage.ts";
import {
  arrivalOf,
  HeaderWriter,
  type Marks,
  marksByteCount,
  publishOptionsOf,
  type Received,
} from "./headers.ts";
import { readBefore } from "./library-internals.ts";
import type { NatsLink, Standing } from "./link.ts";
import { ShortArrivals } from "./short-arrivals.ts";
import type { Subjects } from "./subjects.ts";
import type { NatsSynapse } from "./synapse.ts";
import type { Traffic, TrafficOwner } from "./traffic.ts";

/** The approximate protocol overhead on top of subject, headers and payload. */
const frameBytes = 32;

/** A subscription outside the queue group, which receives every message of a topic. */
interface Whole {
  readonly standing: Standing;
  userCount: number;
  /** False until the server has the subscription; some messages then arrive only via the group. */
  isInEffect: boolean;
}

export class CoreTraffic implements Traffic {
  readonly #link: NatsLink;
  readonly #subjects: Subjects;
  readonly #group: string | undefined;
  readonly #owner: TrafficOwner;
  readonly #coverage: Coverage<Standing>;
  #copies = new Copies();
  readonly #writer = new HeaderWriter();
  /**
   * The topics that are received in full, including messages for other members of the queue group.
   */
  readonly #heardByAll = new Map<string, Whole>();

  /** @param group The queue group. */
  constructor(link: NatsLink, subjects: Subjects, group: string | undefined, owner: TrafficOwner) {
    this.#link = link;
    this.#subjects = subjects;
    this.#group = group;
    this.#owner = owner;
    this.#coverage = new Coverage(
      (target) => this.#subscribe(target, group),
      (standing, isReplaced) => {
        standing.isEnding = true;
        if (isReplaced) void this.#copies.during(this.#replace(standing));
        else void link.unsubscribe(standing);
      },
    );
  }

  /** The link renews the subscriptions itself. */
  connected(connection: NatsConnection): Promise<void> {
    readBefore(connection, (library) => new ShortArrivals(library));
    // Subscription changes that began on the previous connection may never settle.
    this.#copies = new Copies();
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
    this.#coverage.want(target);
  }

  unwant(target: TopicPattern): void {
    this.#coverage.unwant(target);
  }

  /** See `Requests`. */
  hearAll(topic: string): () => void {
    if (this.#group === undefined) return () => {};
    const whole = this.#heardByAll.get(topic) ?? this.#hearWhole(topic);
    whole.userCount += 1;
    return () => {
      whole.userCount -= 1;
      if (whole.userCount > 0) return;
      this.#heardByAll.delete(topic);
      void this.#link.unsubscribe(whole.standing);
    };
  }

  #hearWhole(topic: string): Whole {
    const standing = this.#subscribe(topic, undefined);
    const whole = { standing, userCount: 0, isInEffect: false };
    this.#heardByAll.set(topic, whole);
    void this.#copies.during(this.#awaitEffect(whole));
    return whole;
  }

  async #awaitEffect(whole: Whole): Promise<void> {
    // If the connection breaks, the next connection starts by sending all subscriptions.
    await this.#link.flushed().catch(() => {});
    whole.isInEffect = true;
  }

  #subscribe(target: TopicPattern, queue: string | undefined): Standing {
    const subject = this.#subjects.of(target);
    const synapseOf = this.#synapsesOf(target);
    const standing: Standing = {
      subject,
      queue,
      callback: (error, message) => {
        // The link reports errors.
        if (error !== null) return;
        const synapse = synapseOf(message);
        if (typeof synapse === "object") this.#receive(synapse, standing, message);
      },
    };
    this.#link.subscribe(standing);
    return standing;
  }

  async #replace(standing: Standing): Promise<void> {
    // The server may have routed a message before it had the new subscriptions. Ending the old
    // subscription immediately would lose that message.
    await this.#link.flushed().catch(() => {});
    await this.#link.unsubscribe(standing);
  }

  /**
   * Returns a function that finds the synapse of a message. For a plain topic, the function skips
   * reading the subject, which is slow.
   */
  #synapsesOf(target: TopicPattern): (message: Received) => NatsSynapse | DropReason | undefined {
    if (!isPattern(target)) return () => this.#owner.synapseFor(target);
    return ({ subject }) =>
      this.#subjects.isTalkOfServer(target, subject)
        ? undefined
        : this.#owner.synapseFor(this.#subjects.topicOf(subject));
  }

  #receive(synapse: NatsSynapse, standing: Standing, message: Received): void {
    if (!this.#isTaken(synapse, standing)) return;
    try {
      const arrival = arrivalOf(message, synapse.topicHash, Boolean(message.reply));
      if (this.#copies.noteArrival(synapse.topic, arrival.label, standing)) return;
      const { bytes, notes } = arrival;
      if (notes?.call !== undefined) this.#owner.called?.(synapse.topic, bytes, notes);
      synapse.backlog.take(arrival);
    } catch (cause) {
      if (!(cause instanceof PeerError)) throw cause;
      synapse.dropped("malformed", 1, cause);
    }
  }

  /** Whether to accept a message from this subscription. Other subscriptions may deliver it too. */
  #isTaken(synapse: NatsSynapse, standing: Standing): boolean {
    if (this.#group === undefined) {
      return standing.isEnding === true || this.#coverage.isFirst(standing, synapse);
    }
    // The server gives a message to only one subscription of a queue group.
    const whole = this.#heardByAll.size > 0 ? this.#heardByAll.get(synapse.topic) : undefined;
    return whole?.isInEffect !== true || whole.standing === standing;
  }

  inEffect(): Promise<void> {
    return this.#link.flushed();
  }

  refusalOf(target: TopicPattern): Error | undefined {
    return this.#coverage.firstFor(target)?.refusal;
  }

  /**
   * Does not report messages that were in flight when a connection broke: they were counted as
   * `unconfirmed`. Resolves immediately while disconnected.
   */
  async flushed(): Promise<void> {
    if (this.#link.isConnected) await this.#link.flushed();
  }

  /** Does nothing: core NATS cannot redeliver, so all received messages are processed here. */
  recall(): void {}

  /** Does nothing: the link waits for messages in flight. */
  close(): Promise<number> {
    return Promise.resolve(0);
  }
}

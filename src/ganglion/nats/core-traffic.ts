/** CoreTraffic: messages go to all current subscribers. The server stores none. */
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

/** About what the protocol adds to subject, headers and payload. */
const frameBytes = 32;

/** A subscription outside the group. */
interface Whole {
  readonly standing: Standing;
  userCount: number;
  /** Until then some messages arrive only through the group. */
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
  /** Topics of which all messages arrive here, even those that others in the group would get. */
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
    // Changes that began on the last connection may never be settled.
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

  /** Sent messages are not remembered here. */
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
    // If the connection breaks, all subscriptions are sent at the start of the next one.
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
    // The server may already have chosen the subscriptions for a message before the new ones were
    // there. If this one ended at once, nobody would get that message.
    await this.#link.flushed().catch(() => {});
    await this.#link.unsubscribe(standing);
  }

  /**
   * Returns a function that finds the synapse of a message. For a topic it does not read the
   * subject, which takes time.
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

  /** Whether to accept a message from this subscription. It may arrive through others as well. */
  #isTaken(synapse: NatsSynapse, standing: Standing): boolean {
    if (this.#group === undefined) {
      return standing.isEnding === true || this.#coverage.isFirst(standing, synapse);
    }
    // The server gives a message to only one subscription of a group.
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
   * Messages under way when a connection broke have been counted as `unconfirmed`, and are not
   * reported here. Without a connection there is nothing to wait for.
   */
  async flushed(): Promise<void> {
    if (this.#link.isConnected) await this.#link.flushed();
  }

  /** The server does not keep what it has sent, so all of it is processed here. */
  recall(): void {}

  /** The link waits for messages under way. */
  close(): Promise<number> {
    return Promise.resolve(0);
  }
}

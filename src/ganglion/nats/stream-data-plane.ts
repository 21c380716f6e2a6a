/**
 * The data plane for JetStream: messages go through a stream, which stores them.
 *
 * A sent message is safe once the stream has acknowledged it. A received message is acknowledged
 * once all its reactants have finished.
 */

import type { JetStreamManager, JsMsg } from "@nats-io/jetstream";
import type { NatsConnection } from "@nats-io/transport-node";
import { noRoomError } from "../../core/delivery.ts";
import type { Impulse } from "../../core/impulse.ts";
import { type Label, Origin } from "../../core/impulse-id.ts";
import { matches, type TopicPattern } from "../../core/topic.ts";
import { BackOff } from "../../io/back-off.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { ClosedError, PeerError, type PlexoError, TransportError } from "../../util/errors.ts";
import { type Marks } from "../brokered/marks.ts";
import { MinimalSubscriptions } from "../brokered/minimal-subscriptions.ts";
import type { DataPlane, DataPlaneOwner, NatsSynapse } from "./data-plane.ts";
import { arrivalOf, deliveryOf, HeaderWriter, idHeadersByteCount, messageIdOf } from "./headers.ts";
import type { NatsLink } from "./link.ts";
import { loadJetStream } from "./load-library.ts";
import { classifyError, explain } from "./server-errors.ts";
import { type ConsumerOwner, type JetStream, StreamConsumer } from "./stream/consumer.ts";
import { consumerNameOf } from "./stream/consumer-name.ts";
import { InFlight } from "./stream/in-flight.ts";
import type { CompleteStreamOptions } from "./stream/options.ts";
import { StreamProvisioner } from "./stream/provisioner.ts";
import { StreamPublisher } from "./stream/publisher.ts";
import { inboxPrefixDefault, type Subjects } from "./subjects.ts";

export interface StreamDataPlaneOwner extends DataPlaneOwner {
  /**
   * True if a plexus delivers locally transmitted messages to local reactants, so that the stream's
   * copy is not needed.
   */
  readonly deliversLocally: boolean;
}

export interface StreamParts {
  readonly options: CompleteStreamOptions;
  readonly subjects: Subjects;
  /** The prefix of reply subjects, without the trailing dot. */
  readonly inbox?: string | undefined;
  readonly link: NatsLink;
  /** Maximum number of bytes in flight to the stream. */
  readonly bytesMax: number;
  readonly owner: StreamDataPlaneOwner;
}

/**
 * How many ids of messages forwarded from other networks are remembered, to skip them when the
 * stream delivers them back.
 */
const forwardedMax = 8_192;
/**
 * The bytes that all consumers together may pull at once. Each may have four pull requests open,
 * and a server disconnects a client with 64 MB pending.
 */
const pullBytesMax = 8 * 1024 * 1024;
/** What the server adds to the length of a message: its subject and its ack subject. */
const subjectsByteCountMax = 2_048;
/** The maximum delay between attempts to start a consumer. */
const startRetryMsMax = 1_000;
const nsPerMs = 1_000_000;

export class StreamDataPlane implements DataPlane, ConsumerOwner {
  readonly #options: CompleteStreamOptions;
  readonly #subjects: Subjects;
  readonly #link: NatsLink;
  readonly #owner: StreamDataPlaneOwner;
  /** The name of this ganglion, used if it has no service. */
  readonly #id: string = new Origin().text;
  readonly #provisioner: StreamProvisioner;
  readonly #publisher: StreamPublisher;
  readonly #inFlight: InFlight;
  readonly #subscriptions: MinimalSubscriptions<StreamConsumer>;
  readonly #consumers = new Set<StreamConsumer>();
  readonly #starting = new Set<Promise<void>>();
  /** The consumers that the server has refused, with the errors. */
  readonly #refused = new Map<StreamConsumer, TransportError>();
  readonly #writer = new HeaderWriter();
  /** The origins of locally transmitted messages: one for each plexus. */
  readonly #ownOrigins = new Set<string>();
  readonly #forwarded = new Set<string>();
  #consumerCount = 0;
  /** Whether `#warnIfNoConsumers` has run on this connection. */
  #hasCheckedConsumers = false;
  #connection: NatsConnection | undefined;
  #jetStream: JetStream | undefined;

  constructor({
    options,
    subjects,
    inbox = inboxPrefixDefault,
    link,
    bytesMax,
    owner,
  }: StreamParts) {
    this.#options = options;
    this.#subjects = subjects;
    this.#link = link;
    this.#owner = owner;
    this.#provisioner = new StreamProvisioner(options, subjects, () => {
      const cause = new TransportError("all messages in it are lost");
      owner.failed(`the stream ${options.name} was missing and has been created again`, cause);
    });
    this.#publisher = new StreamPublisher({
      link,
      provisioner: this.#provisioner,
      inbox: `${inbox}.${this.#id}`,
      bytesMax,
      order: options.order,
      writable: () => owner.writable(),
      failed: (what, cause) => owner.failed(what, cause),
    });
    this.#inFlight = new InFlight({
      options,
      subjects,
      provisioner: this.#provisioner,
      publisher: this.#publisher,
      id: this.#id,
      messageBytesMax: (subject) => this.#messageBytesMax(subject),
      gaveUp: (topic, cause) => {
        const synapse = owner.synapseFor(topic);
        if (typeof synapse === "object") synapse.dropped("dead-letter", 1, cause);
      },
      failed: (what, cause) => owner.failed(what, cause),
    });
    // Each consumer keeps its own position in the stream, so none can replace another.
    this.#subscriptions = new MinimalSubscriptions(
      (target) => this.#addConsumer(target),
      (consumer) => this.#removeConsumer(consumer),
      () => false,
    );
  }

  async connected(connection: NatsConnection): Promise<void> {
    if (connection !== this.#connection) {
      const { domain } = this.#options;
      const where = domain === undefined ? {} : { domain };
      const options = { checkAPI: false, ...where };
      const manager = await loadJetStream().jetstreamManager(connection, options);
      await this.#provisioner.open(manager);
      // If the connection broke meanwhile, a later call may have finished first.
      if (connection !== this.#connection) this.#adopt(connection, manager);
    }
    this.#retryRefused();
    this.#publisher.reconnected();
  }

  #adopt(connection: NatsConnection, manager: JetStream["manager"]): void {
    this.#connection = connection;
    this.#jetStream = { manager, client: manager.jetstream() };
    this.#refused.clear();
    this.#hasCheckedConsumers = false;
    for (const consumer of this.#consumers) this.#start(consumer);
  }

  /** Undefined before the first connection. */
  get manager(): JetStreamManager | undefined {
    return this.#jetStream?.manager;
  }

  /** Retries the refused consumers, because the server may allow them now. */
  #retryRefused(): void {
    const refused = [...this.#refused.keys()];
    this.#refused.clear();
    for (const consumer of refused) this.#start(consumer);
  }

  // Sending.

  get isWritable(): boolean {
    return this.#jetStream !== undefined && this.#link.isWritable && this.#publisher.hasRoom;
  }

  headerByteCount({ topic }: NatsSynapse): number {
    return idHeadersByteCount(topic);
  }

  /** @throws {UsageError} if the stream can never store the message. */
  checkSize(synapse: NatsSynapse, byteCount: number): void {
    this.#provisioner.checkSize(synapse.subject, byteCount + this.headerByteCount(synapse));
  }

  publish(synapse: NatsSynapse, { bytes, label, source }: Impulse, marks: Marks | undefined): void {
    const id = label && messageIdOf(synapse.topic, label);
    if (source === undefined) {
      if (label !== undefined) this.#ownOrigins.add(originOf(label));
    } else if (id !== undefined) {
      this.#remember(id);
    }
    if (!this.#hasCheckedConsumers) void this.#warnIfNoConsumers();
    const { subject, topicHash } = synapse;
    const roomBytes = this.#messageBytesMax(subject) - bytes.length;
    const headers = this.#writer.writeWithin(roomBytes, { label, topicHash, marks, messageId: id });
    this.#publisher.send({
      subject,
      payload: bytes,
      headers,
      settled: (cause) => {
        if (cause !== undefined) synapse.dropped("refused", 1, cause);
      },
    });
  }

  #messageBytesMax(subject: string): number {
    return Math.min(this.#link.messageBytesMax, this.#provisioner.sizeLimit.for(subject));
  }

  /**
   * Warns if a stream with interest retention has no consumer: it acks and discards all messages.
   */
  async #warnIfNoConsumers(): Promise<void> {
    this.#hasCheckedConsumers = true;
    if (!(await this.#provisioner.discardsAll().catch(() => false))) return;
    const cause = new TransportError(
      "it keeps only messages that a service waits for, and no service has subscribed yet; start the services " +
        "before the senders",
    );
    this.#owner.failed(`the stream ${this.#options.name} discards all messages`, cause);
  }

  #remember(id: string): void {
    this.#forwarded.add(id);
    evictOldest(this.#forwarded, forwardedMax);
  }

  refused(subject: string, cause: unknown): boolean {
    return this.#publisher.refused(subject, cause);
  }

  flushed(signal?: AbortSignal): Promise<void> {
    return this.#publisher.flushed(signal);
  }

  // Receiving.

  want(target: TopicPattern): void {
    this.#subscriptions.want(target);
  }

  unwant(target: TopicPattern): void {
    this.#subscriptions.unwant(target);
  }

  #addConsumer(target: TopicPattern): StreamConsumer {
    const { service } = this.#options;
    const subject = this.#subjects.of(target);
    this.#consumerCount += 1;
    // Without a service, each consumer gets a new name, because the server may still be deleting
    // the previous one.
    const owner = service ?? `plexo-${this.#id}-${this.#consumerCount}`;
    const consumer = new StreamConsumer({
      target,
      subject,
      name: consumerNameOf(owner, subject),
      legacyName: subject === target ? undefined : consumerNameOf(owner, target),
      options: this.#options,
      owner: this,
    });
    this.#consumers.add(consumer);
    this.#start(consumer);
    return consumer;
  }

  #removeConsumer(consumer: StreamConsumer): void {
    this.#consumers.delete(consumer);
    this.#refused.delete(consumer);
    void consumer.close();
  }

  /** Does nothing before the first connection, which starts all consumers. */
  #start(consumer: StreamConsumer): void {
    const jetStream = this.#jetStream;
    if (jetStream === undefined) return;
    const starting = this.#startWithRetries(consumer, jetStream).finally(() =>
      this.#starting.delete(starting),
    );
    this.#starting.add(starting);
  }

  /** Retries until the consumer starts, or the server refuses it permanently. */
  async #startWithRetries(consumer: StreamConsumer, jetStream: JetStream): Promise<void> {
    const backOff = new BackOff({ retryMaxMs: startRetryMsMax });
    // Stop if the connection was replaced: the new connection restarts the consumer.
    while (!consumer.isEnding && jetStream === this.#jetStream) {
      try {
        if (this.#link.isConnected) {
          const filter = await this.#filterOf(consumer.subject);
          await consumer.start(jetStream, filter, this.#provisioner.state);
          return;
        }
      } catch (cause) {
        const what = `${consumer.target} cannot be consumed from the stream ${this.#options.name}`;
        if (!consumer.isEnding) this.#owner.failed(what, cause);
        if (!classifyError(cause).isTransient) {
          this.#refused.set(consumer, new TransportError(explain(what, cause), { cause }));
          return;
        }
      }
      await consumer.pause(backOff.next());
    }
  }

  /**
   * Returns the consumer's filter subject. nats-server 2.9 refuses a filter that begins with a
   * wildcard, unless the stream captures every matching subject. In that case the consumer receives
   * the whole stream, and `arrived` checks the topics.
   * @throws {UsageError} (rejects) if the stream stores these messages under other subjects.
   */
  async #filterOf(subject: string): Promise<string> {
    const isCaptured = await this.#provisioner.ensureCaptured(subject);
    this.#provisioner.checkStoredAs(subject);
    return isCaptured || this.#subjects.namespaceOf(subject) !== undefined ? subject : ">";
  }

  async inEffect(): Promise<void> {
    while (this.#starting.size > 0) await Promise.all(this.#starting);
  }

  refusalOf(target: TopicPattern): Error | undefined {
    const consumer = this.#subscriptions.firstFor(target);
    return consumer && this.#refused.get(consumer);
  }

  /** For its consumers. */
  vanished(consumer: StreamConsumer): void {
    const cause = new TransportError(`the NATS server has lost the position of ${consumer.name}`);
    this.#owner.failed(`the consumer of ${consumer.target} is restarted`, cause);
    this.#start(consumer);
  }

  /** For its consumers. */
  get isConnected(): boolean {
    return this.#link.isConnected;
  }

  /** For its consumers, which share the server's limit on pending bytes for one client. */
  get requestBytesMax(): number {
    const longest = this.#link.messageBytesMax + subjectsByteCountMax;
    return Math.max(longest, Math.floor(pullBytesMax / this.#consumers.size));
  }

  /** For its consumers. */
  arrived(consumer: StreamConsumer, message: JsMsg): void {
    if (!this.#consumers.has(consumer)) {
      // The message was in flight when the last reactant ended.
      this.#nak(message, new ClosedError(`nobody reacts to ${consumer.target} any more`));
      return;
    }
    const { subject } = message;
    const synapse = matches(consumer.subject, subject)
      ? this.#owner.synapseFor(this.#subjects.topicOf(subject))
      : "unclaimed";
    if (synapse === "topic-limit") {
      this.#nak(message, noRoomError(synapse));
      return;
    }
    if (typeof synapse === "string" || this.#prefersOtherConsumer(consumer, synapse, message)) {
      message.ack();
      return;
    }
    try {
      this.#enqueue(synapse, message, consumer);
    } catch (cause) {
      if (!(cause instanceof PeerError)) throw cause;
      synapse.dropped("malformed", 1, cause);
      message.ack();
    }
  }

  /** Asks the server to redeliver a message that cannot be processed here. */
  #nak(message: JsMsg, cause: PlexoError): void {
    const receipt = this.#inFlight.begin(message);
    receipt?.failed(cause);
    receipt?.release();
  }

  /** Whether another consumer also receives the message, and takes precedence. */
  #prefersOtherConsumer(consumer: StreamConsumer, synapse: NatsSynapse, message: JsMsg): boolean {
    if (this.#subscriptions.isFirst(consumer, synapse)) return false;
    return this.#subscriptions.firstFor(synapse.topic)?.alsoReceives(message) === true;
  }

  /** @throws {PeerError} if the id is invalid. */
  #enqueue(synapse: NatsSynapse, message: JsMsg, consumer: StreamConsumer): void {
    const { bytes, label, notes } = arrivalOf(message, synapse.topicHash);
    const { headers, info } = message;
    const storedAt = new Date(info.timestampNanos / nsPerMs);
    const { messageId, ...delivery } = deliveryOf(headers, info, storedAt, synapse.topicHash);
    const isOwn = label !== undefined && this.#ownOrigins.has(originOf(label));
    // A stream also delivers this ganglion's own messages. With a service, this ganglion may be the
    // one that has to process them.
    const isForOthers = this.#owner.deliversLocally || this.#options.service === undefined;
    if ((isOwn && isForOthers) || this.#forwarded.has(messageId)) {
      message.ack();
      return;
    }
    const receipt = this.#inFlight.begin(message);
    if (receipt === undefined) {
      synapse.backlog.pauseUntil(this.#flushed());
      return;
    }
    // After a redelivery, the previous program may have crashed on this message or on the next one.
    // To tell which, the server gets the ack or NAK of this message before the next starts.
    const confirmed = message.redelivered ? receipt.ended().then(() => this.#flushed()) : undefined;
    synapse.backlog.take({
      confirmed,
      bytes,
      // With its id, an own message would be dropped as a duplicate.
      label: isOwn ? undefined : label,
      notes: {
        ...notes,
        delivery: { ...delivery, messageId, attempt: receipt.attempt },
        receipt,
        isReplayed: consumer.isReplay(message),
        isBacklog: consumer.isBacklog(message),
      },
    });
  }

  /** Resolves when the server has received all acks, or cannot be reached. */
  #flushed(): Promise<void> {
    return this.#link.flushed().catch(() => {});
  }

  recall(): void {
    this.#inFlight.recall();
  }

  async close(lingerOver: Promise<void>): Promise<number> {
    const ended = Promise.all([...this.#consumers].map((consumer) => consumer.drain()));
    await Promise.race([ended, lingerOver]);
    await Promise.race([this.#inFlight.idle(), lingerOver]);
    this.#inFlight.close();
    await Promise.race([this.#publisher.flushed(), lingerOver]);
    const over = Promise.all([...this.#consumers].map((consumer) => consumer.close()));
    await Promise.race([over, lingerOver]);
    return this.#publisher.close();
  }
}

function originOf({ originHigh, originLow }: Label): string {
  return `${originHigh}:${originLow}`;
}

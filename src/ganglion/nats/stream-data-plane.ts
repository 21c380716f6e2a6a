/**
 * The data plane for JetStream: messages go through a stream, which stores them.
 *
 * A sent message is safe once the stream has acknowledged it. A received message is acknowledged
 * once all its reactants have finished.
 */

import type { JetStreamManager } from "@nats-io/jetstream";
import type { NatsConnection } from "@nats-io/transport-node";
import { audiences, type Delivery, describeDelivery, noRoomError } from "../../core/delivery.ts";
import type { SubscribeState } from "../../core/ganglion.ts";
import type { Impulse } from "../../core/impulse.ts";
import { type Label, Origin } from "../../core/impulse-id.ts";
import { dropIncident } from "../../core/incident.ts";
import type { Patience } from "../../core/queue.ts";
import { Registration, type Subscription } from "../../core/subscription.ts";
import { matches, type TopicPattern } from "../../core/topic.ts";
import { BackOff } from "../../io/back-off.ts";
import { topicHashOf } from "../../protocol/nats-headers.ts";
import { isCopy } from "../../protocol/requests/call-mark.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { ClosedError, PeerError, type PlexoError, TransportError } from "../../util/errors.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import { type Marks } from "../brokered/marks.ts";
import { MinimalSubscriptions } from "../brokered/minimal-subscriptions.ts";
import { closeWithin } from "../linger.ts";
import type { DataPlane, DataPlaneOwner, NatsSynapse } from "./data-plane.ts";
import {
  arrivalOf,
  deliveryOf,
  HeaderWriter,
  idHeadersByteCount,
  messageIdOf,
  messageIdOfKey,
  publishOptionsOf,
} from "./headers.ts";
import type { NatsLink } from "./link.ts";
import { loadJetStream } from "./load-library.ts";
import { classifyError, explain } from "./server-errors.ts";
import { CallCopies } from "./stream/call-copies.ts";
import { Confirmations } from "./stream/confirmations.ts";
import { type ConsumerOwner, StreamConsumer } from "./stream/consumer.ts";
import { consumerNameOf } from "./stream/consumer-name.ts";
import { InFlight } from "./stream/in-flight.ts";
import type { RunningJob } from "./stream/job-queue.ts";
import type { CompleteStreamOptions } from "./stream/options.ts";
import { PendingAck } from "./stream/pending-ack.ts";
import { deadLetterPart, StreamProvisioner } from "./stream/provisioner.ts";
import { StreamPublisher } from "./stream/publisher.ts";
import type { StoredMessage } from "./stream/stored-message.ts";
import { inboxPrefixDefault, type Subjects } from "./subjects.ts";

export interface StreamParts {
  readonly options: CompleteStreamOptions;
  readonly subjects: Subjects;
  /** The prefix of reply subjects, without the trailing dot. */
  readonly inbox?: string | undefined;
  readonly link: NatsLink;
  /** Maximum number of bytes in flight to the stream. */
  readonly bytesMax: number;
  readonly owner: DataPlaneOwner;
}

/**
 * How many ids of messages forwarded from other networks are remembered, to skip them when the
 * stream delivers them back.
 */
const forwardedMax = 8_192;
/**
 * The bytes of one pull request of each consumer, together. Each may have two of them open,
 * and a server disconnects a client with 64 MB pending.
 */
const pullBytesMax = 4 * 1024 * 1024;
/** What the server adds to the length of a message: its subject and its ack subject. */
const subjectsByteCountMax = 2_048;
/** The maximum delay between attempts to start a consumer. */
const startRetryMsMax = 1_000;

export class StreamDataPlane implements DataPlane, ConsumerOwner {
  readonly #options: CompleteStreamOptions;
  readonly #subjects: Subjects;
  readonly #link: NatsLink;
  readonly #owner: DataPlaneOwner;
  /** The name of this ganglion, used if it has no service. */
  readonly #id: string = new Origin().text;
  readonly #provisioner: StreamProvisioner;
  readonly #publisher: StreamPublisher;
  readonly #inFlight: InFlight;
  readonly #subscriptions: MinimalSubscriptions<StreamConsumer>;
  readonly #consumers = new Set<StreamConsumer>();
  /** Those of the consumers that belong to this program alone, and feed its states. */
  readonly #stateConsumers = new Set<StreamConsumer>();
  readonly #copies: CallCopies;
  readonly confirmations: Confirmations = new Confirmations();
  readonly subscribeState: SubscribeState | undefined;
  readonly #inbox: string;
  #inboxCount = 0;
  #drained: Promise<void> | undefined;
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
  /** Undefined before the first connection. */
  manager: JetStreamManager | undefined;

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
    this.#inbox = `${inbox}.${this.#id}`;
    this.#copies = new CallCopies(link, subjects, options.service, owner);
    if (options.service !== undefined) this.subscribeState = (topic) => this.#subscribeState(topic);
    this.#provisioner = new StreamProvisioner(options, subjects, () => {
      const cause = new TransportError("all messages in it are lost");
      owner.failed(`the stream ${options.name} was missing and has been created again`, cause);
    });
    this.#publisher = new StreamPublisher({
      link,
      provisioner: this.#provisioner,
      inbox: this.#inbox,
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
      gaveUp: (pending, cause) => this.#reportDeadLetter(pending, cause),
      slow: (pending) => this.#reportSlow(pending),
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
    } else {
      for (const consumer of this.#consumers) consumer.reconnected();
    }
    this.#retryRefused();
    this.#publisher.reconnected();
  }

  #adopt(connection: NatsConnection, manager: JetStreamManager): void {
    this.#connection = connection;
    this.manager = manager;
    this.#refused.clear();
    this.#hasCheckedConsumers = false;
    for (const consumer of this.#consumers) this.#start(consumer);
  }

  /** Retries the refused consumers, because the server may allow them now. */
  #retryRefused(): void {
    const refused = [...this.#refused.keys()];
    this.#refused.clear();
    for (const consumer of refused) this.#start(consumer);
  }

  // Sending.

  get isWritable(): boolean {
    // A new service would miss a job of its own that is stored before its consumer exists.
    if (this.#starting.size > 0 && this.#options.service !== undefined) return false;
    return this.manager !== undefined && this.#link.isWritable && this.#publisher.hasRoom;
  }

  /** How many jobs of the service are running in this program. */
  get jobCount(): number {
    return this.#options.service === undefined ? 0 : this.#inFlight.count;
  }

  /**
   * Called before a message is queued.
   * @param jobCount How many jobs are running in the plexus.
   * @returns A promise if the sender waits until the stream has stored the message.
   */
  offered(impulse: Impulse, patience: Patience | undefined, jobCount: number): Wait {
    if (isCopy(impulse.call)) return undefined;
    const { label, source, topic, audience } = impulse;
    const isJob = this.#options.service !== undefined && source === undefined && audience === 0;
    // The handlers of a service get their own program's jobs from the stream too.
    if (isJob) impulse.limitTo(audiences.sent);
    if (label !== undefined) {
      if (source === undefined) this.#ownOrigins.add(originOf(label));
      if (source !== undefined || audience !== 0) this.#remember(messageIdOf(topic, label));
    }
    return this.confirmations.expect(impulse, patience, jobCount);
  }

  headerByteCount({ topic }: NatsSynapse): number {
    return idHeadersByteCount(topic);
  }

  /** @throws {UsageError} if the stream can never store the message. */
  checkSize(synapse: NatsSynapse, byteCount: number): void {
    this.#provisioner.checkSize(synapse.subject, byteCount + this.headerByteCount(synapse));
  }

  publish(synapse: NatsSynapse, impulse: Impulse, marks: Marks | undefined): void {
    const { bytes, label } = impulse;
    const { subject, topic, topicHash } = synapse;
    if (isCopy(marks?.call)) {
      const headers = this.#writer.writeWithin(this.#link.messageBytesMax - bytes.length, {
        label,
        topicHash,
        marks,
      });
      this.#link.publish(subject, bytes, publishOptionsOf(headers), headers.length + bytes.length);
      return;
    }
    if (!this.#hasCheckedConsumers) void this.#warnIfNoConsumers();
    const { idempotencyKey, isIndependent } = this.confirmations.of(impulse) ?? {};
    const messageId =
      idempotencyKey === undefined
        ? label && messageIdOf(topic, label)
        : messageIdOfKey(subject, idempotencyKey);
    const roomBytes = this.#messageBytesMax(subject) - bytes.length;
    this.#publisher.send({
      subject,
      payload: bytes,
      headers: this.#writer.writeWithin(roomBytes, { label, topicHash, marks, messageId }),
      isIndependent,
      settled: (cause) => {
        if (cause !== undefined) this.#owner.refused(synapse, cause);
        this.confirmations.settle(impulse, cause);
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
    this.#copies.subscriptions.want(target);
    this.#subscriptions.want(target);
  }

  unwant(target: TopicPattern): void {
    this.#copies.subscriptions.unwant(target);
    this.#subscriptions.unwant(target);
  }

  #subscribeState(topic: string): Subscription {
    const start = { deliver_policy: "new" } as const;
    const consumer = this.#addConsumer(topic, { ...this.#options, service: undefined, start });
    this.#stateConsumers.add(consumer);
    const end = (): void => {
      this.#stateConsumers.delete(consumer);
      this.#removeConsumer(consumer);
    };
    return new Registration(end, () => this.inEffect());
  }

  #addConsumer(target: TopicPattern, options = this.#options): StreamConsumer {
    const { service } = options;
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
      options,
      link: this.#link,
      owner: this,
    });
    this.#consumers.add(consumer);
    // A closing worker takes no further job.
    if (service !== undefined && this.#drained !== undefined) void consumer.drain();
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
    const { manager } = this;
    if (manager === undefined) return;
    const starting = this.#startWithRetries(consumer, manager).finally(() => {
      this.#starting.delete(starting);
      this.#owner.writable();
    });
    this.#starting.add(starting);
  }

  /** Retries until the consumer starts, or the server refuses it permanently. */
  async #startWithRetries(consumer: StreamConsumer, manager: JetStreamManager): Promise<void> {
    const backOff = new BackOff({ retryMaxMs: startRetryMsMax });
    // Stop if the connection was replaced: the new connection restarts the consumer.
    while (!consumer.isEnding && manager === this.manager) {
      try {
        if (this.#link.isConnected) {
          const filter = await this.#filterOf(consumer.subject);
          await consumer.start(manager, filter, this.#provisioner.state);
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
   * the whole stream, and `start` checks the topics.
   * @throws {UsageError} (rejects) if the stream stores these messages under other subjects.
   */
  async #filterOf(subject: string): Promise<string> {
    const isCaptured = await this.#provisioner.ensureCaptured(subject);
    this.#provisioner.checkStoredAs(subject);
    this.#provisioner.checkDeadLetters(subject);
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
  failed(what: string, cause: unknown): void {
    this.#owner.failed(what, cause);
  }

  /** For its consumers. */
  newInbox(): string {
    this.#inboxCount += 1;
    return `${this.#inbox}.pull-${this.#inboxCount}`;
  }

  /** For its consumers, which share the server's limit on pending bytes for one client. */
  get requestBytesMax(): number {
    const longest = this.#link.messageBytesMax + subjectsByteCountMax;
    return Math.max(longest, Math.floor(pullBytesMax / this.#consumers.size));
  }

  /** For its consumers. */
  start(
    consumer: StreamConsumer,
    message: StoredMessage,
    unstartedCount: number,
  ): RunningJob | undefined {
    if (!this.#consumers.has(consumer)) {
      // The message was in flight when the last reactant ended.
      message.nak();
      return undefined;
    }
    const { subject } = message;
    const isWanted = subject === consumer.subject || matches(consumer.subject, subject);
    const synapse = isWanted
      ? this.#owner.synapseFor(this.#subjects.topicOf(subject))
      : "unclaimed";
    if (synapse === "topic-limit") {
      this.#nak(message, noRoomError(synapse));
      return undefined;
    }
    try {
      if (typeof synapse === "object") {
        if (this.#stateConsumers.has(consumer)) return this.#startForStates(synapse, message);
        if (!this.#prefersOtherConsumer(consumer, synapse, message)) {
          return this.#startJob(synapse, message, consumer, unstartedCount);
        }
      }
    } catch (cause) {
      if (!(cause instanceof PeerError) || typeof synapse === "string") throw cause;
      synapse.dropped("malformed", 1, cause);
    }
    message.ack();
    return undefined;
  }

  /** Asks the server to redeliver a message that cannot be processed here. */
  #nak(message: StoredMessage, cause: PlexoError): void {
    const receipt = this.#inFlight.begin(message);
    receipt?.failed(cause);
    receipt?.release();
  }

  /** Whether another consumer also receives the message, and takes precedence. */
  #prefersOtherConsumer(
    consumer: StreamConsumer,
    synapse: NatsSynapse,
    message: StoredMessage,
  ): boolean {
    if (this.#subscriptions.isFirst(consumer, synapse)) return false;
    return this.#subscriptions.firstFor(synapse.topic)?.alsoReceives(message) === true;
  }

  /** @throws {PeerError} if the id is invalid. */
  #startForStates(synapse: NatsSynapse, message: StoredMessage): undefined {
    const { bytes, label, notes } = arrivalOf(message, synapse.topicHash);
    const delivery = this.#deliveryOf(message, 1, synapse.topicHash);
    if (this.#isOwn(label) || this.#forwarded.has(delivery.messageId)) {
      message.ack();
      return undefined;
    }
    // A state takes each message once, but the ack waits for its queue, which limits the backlog.
    const receipt = new PendingAck(message, 1, () => message.ack());
    const audience = audiences.broadcast;
    synapse.backlog.take({
      bytes,
      label,
      notes: { delivery, receipt, audience, staysInProcess: true, ...notes },
    });
    return undefined;
  }

  /** @throws {PeerError} if the id is invalid. */
  #startJob(
    synapse: NatsSynapse,
    message: StoredMessage,
    consumer: StreamConsumer,
    unstartedCount: number,
  ): RunningJob | undefined {
    const { topic, topicHash } = synapse;
    const { bytes, label, notes } = arrivalOf(message, topicHash);
    const { service, attemptsMax } = this.#options;
    // The dead letters of plexo 0.4 and earlier have the id of their original.
    const id = topic.startsWith(`${deadLetterPart}.`) ? undefined : label;
    const isOwn = this.#isOwn(id);
    const isForwarded =
      id !== undefined && this.#forwarded.size > 0 && this.#forwarded.has(messageIdOf(topic, id));
    // The subscribers here have already got these.
    if (isForwarded || (isOwn && service === undefined)) {
      message.ack();
      return undefined;
    }
    const receipt = this.#inFlight.begin(message, unstartedCount);
    if (receipt === undefined) {
      synapse.backlog.pauseUntil(this.#flushed());
      return undefined;
    }
    // After a redelivery, the previous program may have crashed on this message or on the next one.
    // To tell which, the server gets the ack or NAK of this message before another takes its slot.
    const isRedelivered = service !== undefined && message.info.deliveryCount - unstartedCount > 1;
    const confirmed = isRedelivered ? receipt.ended().then(() => this.#flushed()) : undefined;
    const [isReplayed, isBacklog] = [consumer.isReplay(message), consumer.isBacklog(message)];
    // The states' own consumer has only what came later.
    const isShare = service !== undefined && !isReplayed && !isBacklog;
    synapse.backlog.take({
      // Only crashes get a message beyond its last attempt. It then runs alone.
      confirmed: receipt.attempt > attemptsMax ? confirmed : undefined,
      bytes,
      label: id,
      notes: {
        delivery: this.#deliveryOf(message, receipt.attempt, topicHash),
        receipt,
        isReplayed,
        isBacklog,
        audience: isOwn ? audiences.returned : isShare ? audiences.share : undefined,
        staysInProcess: isOwn,
        ...notes,
      },
    });
    if (service === undefined || (receipt.hasEnded && confirmed === undefined)) return undefined;
    return { concurrency: receipt.concurrency, ended: confirmed ?? receipt.ended() };
  }

  #isOwn(label: Label | undefined): boolean {
    return (
      label !== undefined && this.#ownOrigins.size > 0 && this.#ownOrigins.has(originOf(label))
    );
  }

  #deliveryOf(message: StoredMessage, attempt: number, topicHash: number): Delivery {
    const { stream, streamSequence } = message.info;
    const info = { stream, streamSequence, deliveryCount: attempt };
    return deliveryOf(message.headers, info, new Date(message.storedAtMs), topicHash);
  }

  #describe({ message, attempt }: PendingAck): { topic: string; delivery: Delivery } {
    const topic = this.#subjects.topicOf(message.subject);
    return { topic, delivery: this.#deliveryOf(message, attempt, topicHashOf(topic)) };
  }

  #reportDeadLetter(pending: PendingAck, cause: unknown): void {
    const { topic, delivery } = this.#describe(pending);
    const synapse = this.#owner.synapseFor(topic);
    if (typeof synapse === "object") synapse.countDropped("dead-letter", 1);
    const incident = dropIncident("dead-letter", 1, cause);
    const message = `${incident.message} (${describeDelivery(delivery)})`;
    this.#owner.report({ ...incident, message, topic, delivery });
  }

  #reportSlow(pending: PendingAck): void {
    const { topic, delivery } = this.#describe(pending);
    const message =
      `a job has been running for more than ${this.#options.ackWaitMs} ms (${describeDelivery(delivery)}); ` +
      "if its handler hangs, no other worker gets the job until this one ends";
    this.#owner.report({ kind: "slow-handler", message, topic, delivery });
  }

  /** Resolves when the server has received all acks, or cannot be reached. */
  #flushed(): Promise<void> {
    return this.#link.flushed().catch(() => {});
  }

  drain(endsMs: number): Wait {
    const consumers = [...this.#consumers].filter((each) => !this.#stateConsumers.has(each));
    const hasWork = consumers.length > 0 || this.#inFlight.count > 0;
    if (this.#options.service === undefined || !hasWork) return this.#drained;
    this.#drained ??= closeWithin(endsMs, (lingerOver) =>
      this.#finishMessages(consumers, lingerOver),
    );
    return this.#drained;
  }

  async #finishMessages(
    consumers: readonly StreamConsumer[],
    lingerOver: Promise<void>,
  ): Promise<void> {
    this.#inFlight.recall();
    await Promise.race([Promise.all(consumers.map((consumer) => consumer.drain())), lingerOver]);
    await Promise.race([this.#inFlight.idle(), lingerOver]);
    this.#inFlight.close();
  }

  async close(lingerOver: Promise<void>): Promise<number> {
    await (this.#drained ?? this.#finishMessages([...this.#consumers], lingerOver));
    await Promise.race([this.#publisher.flushed(), lingerOver]);
    const over = Promise.all([...this.#consumers].map((consumer) => consumer.close()));
    await Promise.race([over, lingerOver]);
    this.confirmations.failAll(
      new ClosedError("the ganglion was closed before the stream confirmed the message"),
    );
    return this.#publisher.close();
  }
}

function originOf({ originHigh, originLow }: Label): string {
  return `${originHigh}:${originLow}`;
}

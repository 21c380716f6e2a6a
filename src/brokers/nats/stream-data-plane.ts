/**
 * The data plane for JetStream: messages go through a stream, which stores them.
 *
 * A sent message is safe once the stream has acknowledged it. A received message is acknowledged
 * once all its reactants have finished.
 */

import type { JetStreamManager } from "@nats-io/jetstream";
import type { NatsConnection } from "@nats-io/transport-node";
import { noRoomError } from "../../core/delivery.ts";
import type { SubscribeState } from "../../core/ganglion.ts";
import type { Impulse } from "../../core/impulse.ts";
import { Origin } from "../../core/impulse-id.ts";
import type { Incident } from "../../core/incident.ts";
import { failureIncident } from "../../core/incident.ts";
import { closeWithin } from "../../core/linger.ts";
import type { Patience } from "../../core/queue.ts";
import type { BacklogStats } from "../../core/stats.ts";
import { Registration, type Subscription } from "../../core/subscription.ts";
import { matches, type TopicPattern } from "../../core/topic.ts";
import { BackOff } from "../../io/back-off.ts";
import { systemClock } from "../../io/clock.ts";
import { isCopy } from "../../protocol/requests/call-mark.ts";
import { obtain } from "../../util/collections/obtain.ts";
import { ClosedError, PeerError, TransportError } from "../../util/errors.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import { type Marks } from "../shared/marks.ts";
import { MinimalSubscriptions } from "../shared/minimal-subscriptions.ts";
import type { DataPlane, DataPlaneOwner, NatsSynapse } from "./data-plane.ts";
import {
  HeaderWriter,
  idHeadersByteCount,
  messageIdOf,
  messageIdOfKey,
  publishOptionsOf,
} from "./headers.ts";
import type { NatsLink } from "./link.ts";
import { loadJetStream } from "./load-library.ts";
import { classifyError, consumerLimitReached, explain, isServerError } from "./server-errors.ts";
import { CallCopies } from "./stream/call-copies.ts";
import { Confirmations } from "./stream/confirmations.ts";
import { type ConsumerOwner, StreamConsumer } from "./stream/consumer.ts";
import { consumerNameOf } from "./stream/consumer-name.ts";
import { ConsumerPairing } from "./stream/consumer-pairing.ts";
import { shortWindowError } from "./stream/duplicate-window.ts";
import type { StartedJob } from "./stream/job-queue.ts";
import type { CompleteStreamOptions } from "./stream/options.ts";
import { StreamProvisioner } from "./stream/provisioner.ts";
import { StreamPublisher } from "./stream/publisher.ts";
import { StreamReceiver } from "./stream/receiver.ts";
import { RequestTopics } from "./stream/request-topics.ts";
import { type Job, RetriedLetter } from "./stream/retried-letter.ts";
import { ServiceRecord } from "./stream/service-record.ts";
import { StateFeed } from "./stream/state-feed.ts";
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
  /** See `Junction.reactantCount`. */
  readonly reactantCount: (topic: string) => number;
}

/**
 * The bytes of one pull request of each consumer, together. Each may have two of them open,
 * and a server disconnects a client with 64 MB pending.
 */
const pullBytesMax = 4 * 1024 * 1024;
/** What the server adds to the length of a message: its subject and its ack subject. */
const subjectsByteCountMax = 2_048;
/** The maximum delay between attempts to start a consumer. */
const startRetryMsMax = 1_000;
/** The wait for the last pull requests leaves this much of the time for closing to the later steps. */
const reservedMsMax = 500;
/** A worker has made the subscriptions of a deploy this long after its first one took effect. */
const startUpMs = 60_000;

export class StreamDataPlane implements DataPlane, ConsumerOwner {
  readonly #options: CompleteStreamOptions;
  readonly #subjects: Subjects;
  readonly #link: NatsLink;
  readonly #owner: DataPlaneOwner;
  /** The name of this ganglion, used if it has no service. */
  readonly #id: string = new Origin().text;
  readonly #provisioner: StreamProvisioner;
  readonly #publisher: StreamPublisher;
  readonly #receiver: StreamReceiver;
  readonly #subscriptions: MinimalSubscriptions<StreamConsumer>;
  readonly #consumers = new Set<StreamConsumer>();
  /** The consumers of ended subscriptions, while they return their jobs. */
  readonly #leaving = new Set<StreamConsumer>();
  readonly #stateFeeds = new Map<string, StateFeed>();
  /** The consumers of the service before the end of their first attempt to start. */
  readonly #untried = new Set<StreamConsumer>();
  readonly #pairing = new ConsumerPairing();
  readonly #copies: CallCopies;
  readonly requestTopics: RequestTopics;
  readonly record: ServiceRecord | undefined;
  readonly confirmations: Confirmations = new Confirmations(() => this.#publisher.obstacle);
  readonly subscribeState: SubscribeState | undefined;
  readonly #inbox: string;
  #inboxCount = 0;
  #drained: Promise<void> | undefined;
  readonly #starting = new Set<Promise<void>>();
  /** The consumers that the server has refused, with the errors. */
  readonly #refused = new Map<StreamConsumer, TransportError>();
  readonly #writer = new HeaderWriter();
  #consumerCount = 0;
  #startUpEndMs: number | undefined;
  /** Whether `#warnIfNoConsumers` has run on this connection. */
  #hasCheckedConsumers = false;
  #hasCheckedWindow = false;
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
    reactantCount,
  }: StreamParts) {
    this.#options = options;
    this.#subjects = subjects;
    this.#link = link;
    this.#owner = owner;
    this.#inbox = `${inbox}.${this.#id}`;
    const { name: stream, service } = options;
    if (service !== undefined) {
      this.subscribeState = (topic) => this.#subscribeState(topic);
      const failed = (what: string, cause: unknown): void => owner.failed(what, cause);
      this.record = new ServiceRecord({ stream, service, subjects, failed });
    }
    this.#provisioner = new StreamProvisioner(options, subjects, {
      recreated: () => {
        const cause = new TransportError("all messages in it are lost");
        owner.failed(`the stream ${options.name} was missing and has been created again`, cause);
      },
    });
    this.requestTopics = new RequestTopics({
      provisioner: this.#provisioner,
      reactantCount,
      restart: (consumer) => this.#start(consumer),
    });
    this.#copies = new CallCopies(link, subjects, service, owner, this.requestTopics);
    this.#publisher = new StreamPublisher({
      link,
      provisioner: this.#provisioner,
      inbox: this.#inbox,
      bytesMax,
      order: options.order,
      writable: () => owner.writable(),
      failed: (what, cause) => owner.failed(what, cause),
    });
    this.#receiver = new StreamReceiver(link, owner, {
      options,
      subjects,
      provisioner: this.#provisioner,
      publisher: this.#publisher,
      id: this.#id,
      messageBytesMax: (subject) => this.#messageBytesMax(subject),
    });
    // Each consumer keeps its own position in the stream, so none can replace another.
    this.#subscriptions = new MinimalSubscriptions(
      (target) => this.#addConsumer(target),
      (consumer) => {
        this.#pairing.delete(consumer.target);
        this.requestTopics.delete(consumer.target);
        this.#removeConsumer(consumer);
      },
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
    if (this.#untried.size > 0) return false;
    return this.manager !== undefined && this.#link.isWritable && this.#publisher.hasRoom;
  }

  /** One for each subscription of the service. */
  get backlogs(): BacklogStats[] {
    return [...this.#consumers].flatMap(({ backlog }) => backlog ?? []);
  }

  /** See `StreamPublisher`. */
  overdueCounts(): Map<string, number> {
    return this.#publisher.overdueCounts();
  }

  /** See `StreamPublisher`. */
  get problem(): string | undefined {
    return this.#publisher.problem;
  }

  /** Those that have started. */
  get serviceConsumers(): StreamConsumer[] {
    return [...this.#consumers].filter(({ backlog }) => backlog !== undefined);
  }

  /** True once a worker takes no further job. */
  get isDraining(): boolean {
    return this.#drained !== undefined;
  }

  /** How many jobs of the service are running in this program. */
  get jobCount(): number {
    return this.#options.service === undefined ? 0 : this.#receiver.inFlight.count;
  }

  /**
   * Called before a message is queued.
   * @param jobCount How many jobs are running in the plexus.
   * @returns A promise if the sender waits until the stream has stored the message.
   */
  offered(impulse: Impulse, patience: Patience | undefined, jobCount: number): Wait {
    if (isCopy(impulse.call)) return undefined;
    this.#receiver.sending(impulse);
    if (jobCount > 0 && patience?.idempotencyKey !== undefined) this.#warnIfWindowIsShort();
    return this.confirmations.expect(impulse, patience, jobCount);
  }

  #warnIfWindowIsShort(): void {
    if (this.#hasCheckedWindow || this.manager === undefined) return;
    this.#hasCheckedWindow = true;
    const cause = shortWindowError(this.#provisioner.duplicateWindowMs, this.#options);
    if (cause !== undefined) this.#owner.failed("a retried job may store its result twice", cause);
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
    const { idempotencyKey, isIndependent, mustBeKept, isHeldBySender } =
      this.confirmations.of(impulse) ?? {};
    const messageId =
      idempotencyKey === undefined
        ? label && messageIdOf(topic, label)
        : messageIdOfKey(subject, idempotencyKey);
    const roomBytes = this.#messageBytesMax(subject) - bytes.length;
    this.#publisher.send({
      topic,
      subject,
      payload: bytes,
      headers: this.#writer.writeWithin(roomBytes, { label, topicHash, marks, messageId }),
      isIndependent,
      mustBeKept,
      isHeldBySender,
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

  refused(subject: string, cause: unknown): boolean {
    // The consumer that has asked reports this, if it matters.
    if (
      /^\$JS\..*\.(CONSUMER\.LIST|STREAM\.MSG\.GET)\./.test(subject) &&
      subject.endsWith(`.${this.#options.name}`)
    )
      return true;
    return this.#isLastUpdate(subject) || this.#publisher.refused(subject, cause);
  }

  /** A consumer that ends saves its position if it may, and works without that. */
  #isLastUpdate(subject: string): boolean {
    const [, name] =
      /^\$JS\..*?\bCONSUMER\.(?:DURABLE\.)?CREATE\.[^.]+\.([^.]+)/.exec(subject) ?? [];
    if (name === undefined) return false;
    return [...this.#consumers, ...this.#leaving].some(
      (each) => each.isEnding && each.name === name,
    );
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

  /** Only `answer` and `ask` call it. A closing responder undoes it before it unsubscribes. */
  hearAll(topic: string): () => void {
    this.requestTopics.add(topic);
    return () => {
      if (this.#subscriptions.firstFor(topic)?.target !== topic) this.requestTopics.delete(topic);
    };
  }

  #subscribeState(topic: string): Subscription {
    const options = {
      ...this.#options,
      service: undefined,
      ackPendingMax: this.#options.inFlightMax,
      start: { deliver_policy: "new" },
    } as const;
    const isInService = (): boolean => this.#subscriptions.firstFor(topic) !== undefined;
    const feed = obtain(this.#stateFeeds, topic, () => {
      return new StateFeed(this.#addConsumer(topic, options), this.#link, (lacksConsumer) =>
        this.#copies.subscribeState(topic, lacksConsumer, isInService),
      );
    });
    feed.userCount += 1;
    const end = (): void => {
      feed.userCount -= 1;
      if (feed.userCount > 0) return;
      this.#stateFeeds.delete(topic);
      this.#removeConsumer(feed.consumer);
      feed.unsubscribe();
    };
    return new Registration(end, () => this.inEffect());
  }

  /** A work queue has one copy of each job, and allows only one consumer for each subject. */
  get #isWorkQueue(): boolean {
    return this.#provisioner.state.retention === "workqueue";
  }

  /** Undefined unless the consumer is one for states. */
  #feedOf(consumer: StreamConsumer): StateFeed | undefined {
    const feed = this.#stateFeeds.get(consumer.target);
    return feed?.consumer === consumer ? feed : undefined;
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
      isLate: this.#startUpEndMs !== undefined && systemClock.nowMs() > this.#startUpEndMs,
      options,
      subjects: this.#subjects,
      link: this.#link,
      owner: this,
    });
    this.#consumers.add(consumer);
    // A closing worker takes no further job.
    if (service !== undefined && this.#drained !== undefined) void consumer.drain();
    else if (service !== undefined) this.#untried.add(consumer);
    this.#start(consumer);
    return consumer;
  }

  #removeConsumer(consumer: StreamConsumer): void {
    this.#consumers.delete(consumer);
    this.#refused.delete(consumer);
    this.#leaving.add(consumer);
    void consumer.close().finally(() => this.#leaving.delete(consumer));
    this.#tried(consumer);
  }

  #tried(consumer: StreamConsumer): void {
    if (this.#untried.delete(consumer)) this.#owner.writable();
  }

  /** Does nothing before the first connection, which starts all consumers. */
  #start(consumer: StreamConsumer): void {
    if (consumer.isShared) this.#pairing.add(consumer.target);
    const { manager } = this;
    if (manager === undefined) return;
    const starting = this.#startWithRetries(consumer, manager).finally(() => {
      this.#starting.delete(starting);
      this.#tried(consumer);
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
          const startUncaptured = (): Promise<void> =>
            consumer.start(manager, consumer.subject, this.#provisioner.state);
          if (await this.requestTopics.tryToStart(consumer, startUncaptured)) return;
          const filter = await this.#filterOf(consumer.subject);
          const feed = this.#feedOf(consumer);
          if (feed === undefined || !this.#isWorkQueue)
            await consumer.start(manager, filter, this.#provisioner.state);
          if (consumer.isShared) this.#startUpEndMs ??= systemClock.nowMs() + startUpMs;
          if (feed !== undefined) await feed.update();
          return;
        }
      } catch (cause) {
        this.#tried(consumer);
        const feed = this.#feedOf(consumer);
        if (feed !== undefined) await feed.update();
        const what = `${consumer.target} cannot be consumed from the stream ${this.#options.name}`;
        if (!consumer.isEnding) {
          const incident = failureIncident("connection-failed", what, cause, "stream-problem");
          const isAtLimit = isServerError(cause, consumerLimitReached);
          this.#owner.report(isAtLimit ? { ...incident, message: explain(what, cause) } : incident);
        }
        if (!classifyError(cause).isTransient) {
          if (consumer.isShared && !consumer.isEnding) this.#pairing.delete(consumer.target);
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
    return consumer ? this.#refused.get(consumer) : this.#stateFeeds.get(target)?.refusal;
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
  report(incident: Incident): void {
    this.#owner.report(incident);
  }

  /** For its consumers. */
  isSubscribed(target: TopicPattern): boolean {
    return this.#pairing.has(target);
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
  start(consumer: StreamConsumer, message: Job): StartedJob | undefined {
    if (!this.#consumers.has(consumer)) {
      // The message was in flight when the last reactant ended.
      message.nak();
      return undefined;
    }
    if (message instanceof RetriedLetter) return this.#receiver.retry(message);
    const { subject } = message;
    const isWanted = subject === consumer.subject || matches(consumer.subject, subject);
    const synapse = isWanted
      ? this.#owner.synapseFor(this.#subjects.topicOf(subject))
      : "unclaimed";
    if (synapse === "topic-limit") {
      this.#receiver.refuse(message, consumer.target, noRoomError(synapse));
      return undefined;
    }
    try {
      if (typeof synapse === "object") {
        const feed = this.#stateFeeds.get(synapse.topic);
        if (feed?.consumer === consumer) return this.#receiver.toStates(synapse, message, consumer);
        const isPreferred = !this.#prefersOtherConsumer(consumer, synapse, message);
        const isPaired = consumer.isShared && !this.#isWorkQueue;
        if (isPaired ? !consumer.isDone(message) : isPreferred) {
          const pairing = isPaired
            ? this.#pairing.of(consumer.target, synapse, isPreferred)
            : undefined;
          const hasStateCopy = feed?.consumer.isRunning === true;
          return this.#receiver.toHandlers(synapse, message, consumer, hasStateCopy, pairing);
        }
      }
    } catch (cause) {
      if (!(cause instanceof PeerError) || typeof synapse === "string") throw cause;
      synapse.dropped("malformed", 1, cause);
    }
    message.ack();
    return undefined;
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

  drain(endsMs: number): Wait {
    const consumers = [...this.#consumers].filter((each) => this.#feedOf(each) === undefined);
    const hasWork = consumers.length + this.#leaving.size > 0 || this.#receiver.inFlight.count > 0;
    if (this.#options.service === undefined || !hasWork) return this.#drained;
    const pullsEndMs = endsMs - Math.min(reservedMsMax, (endsMs - systemClock.nowMs()) / 2);
    this.#drained ??= closeWithin(endsMs, (lingerOver) =>
      closeWithin(pullsEndMs, (pullsOver) =>
        this.#finishMessages(consumers, lingerOver, pullsOver),
      ),
    );
    return this.#drained;
  }

  async #finishMessages(
    consumers: readonly StreamConsumer[],
    lingerOver: Promise<void>,
    pullsOver = lingerOver,
  ): Promise<void> {
    this.#receiver.inFlight.beginClosing();
    const all = [...consumers, ...this.#leaving];
    await Promise.race([Promise.all(all.map((consumer) => consumer.drain())), pullsOver]);
    await Promise.race([this.#receiver.inFlight.idle(), lingerOver]);
    const unfinishedCount = this.#receiver.inFlight.close();
    for (const consumer of all) consumer.abandon();
    if (unfinishedCount === 0 || this.#options.service === undefined) return;
    const message =
      `close has returned unfinished jobs (${unfinishedCount}), which another worker will repeat; ` +
      "set lingerMs above the duration of the longest job";
    this.#owner.report({ kind: "slow-handler", code: "unfinished-jobs", message });
  }

  async close(lingerOver: Promise<void>): Promise<number> {
    await (this.#drained ?? this.#finishMessages([...this.#consumers], lingerOver));
    await Promise.race([this.#publisher.flushed(), lingerOver]);
    const over = Promise.all([...this.#consumers].map((consumer) => consumer.close()));
    await Promise.race([Promise.all([over, this.record?.written]), lingerOver]);
    this.confirmations.failAll(
      new ClosedError("the ganglion was closed before the stream confirmed the message"),
    );
    return this.#publisher.close();
  }
}

/**
 * "plexo/nats": NatsGanglion, which connects any number of processes on any number of networks
 * through a NATS server or cluster.
 *
 * A topic is a subject, a pattern is a subject with wildcards, and a message is the bare payload,
 * so the peer can be any NATS client. Headers carry the message id, the trace context and the send
 * time. The ganglion subscribes only to the topics that this process wants. With a JetStream
 * stream, the server stores messages until they are processed, and a bucket beside the
 * stream stores kept values.
 */

import type { SubscribeState } from "../../core/ganglion.ts";
import type { Impulse } from "../../core/impulse.ts";
import {
  type DropReason,
  dropIncident,
  failureIncident,
  type IncidentCode,
} from "../../core/incident.ts";
import { handlersEndMs } from "../../core/linger.ts";
import type { Requests } from "../../core/native-requests.ts";
import type { Neuron } from "../../core/neuron.ts";
import type { Patience } from "../../core/queue.ts";
import { identityOf } from "../../core/schema-identity.ts";
import { type Counts, countsOf, type Stats } from "../../core/stats.ts";
import type { Talk } from "../../core/talk.ts";
import { checkTopicPart, type TopicPattern } from "../../core/topic.ts";
import { waitAtMost } from "../../core/wait-at-most.ts";
import { BrokerGuard } from "../../ganglion/pauses/broker-guard.ts";
import { TransportGanglion } from "../../ganglion/transport.ts";
import { Outbox } from "../../ganglion/wire/outbox.ts";
import { isCopy } from "../../protocol/requests/call-mark.ts";
import { checkOptions } from "../../util/checks/options.ts";
import { checkCount, checkRange } from "../../util/checks/ranges.ts";
import { ClosedError, TransportError, UsageError } from "../../util/errors.ts";
import { because } from "../../util/text/failure-reason.ts";
import { joinWaits, type Wait } from "../../util/waiting/wait.ts";
import { BrokeredControl } from "../shared/control-carrier.ts";
import type { DirectOwner, Membership } from "../shared/direct/direct-requests.ts";
import { BrokerInterest } from "../shared/interest.ts";
import {
  type Arrival,
  schemaBytesMaxOf,
  withoutKeptMarks,
  withSchemaMark,
} from "../shared/marks.ts";
import { OutgoingTraces } from "../shared/outgoing-traces.ts";
import { Refusals } from "../shared/refusals.ts";
import { BrokeredSynapse } from "../shared/synapse.ts";
import { BucketStore } from "./bucket/store.ts";
import { NatsCallCarrier } from "./call-carrier.ts";
import { CaptureLimits } from "./capturing-streams.ts";
import { linkOptionsOf } from "./client-options.ts";
import { ConnectionSetup } from "./connection-setup.ts";
import { controlMediumOf } from "./control-medium.ts";
import { CoreDataPlane } from "./core-data-plane.ts";
import { hasLogin } from "./credentials.ts";
import type { DataPlane, DataPlaneOwner, NatsSynapse } from "./data-plane.ts";
import { marksByteCount } from "./headers.ts";
import { NatsLink } from "./link.ts";
import { type NatsOptions, natsOptionTable } from "./options.ts";
import { ReplyInbox } from "./reply-inbox.ts";
import { NatsService } from "./service.ts";
import { headOf } from "./short-message-writer.ts";
import { DeadLetterRetries } from "./stream/dead-letter-retries.ts";
import { completeStreamOptions } from "./stream/options.ts";
import { isOfLock } from "./stream/update-lock.ts";
import { StreamDataPlane } from "./stream-data-plane.ts";
import {
  inboxPrefixDefault,
  isControlSubject,
  isDiscoverySubject,
  Subjects,
  streamListSubject,
} from "./subjects.ts";

export type { Delivery } from "../../core/delivery.ts";
export type { TraceContext } from "../../core/trace-context.ts";
export type {
  NatsCredentials,
  NatsOptions,
  NatsStart,
  NatsStreamOptions,
  NatsTlsOptions,
} from "./options.ts";

const queueBytesMaxDefault = 64 * 1024 * 1024;
const deniedSubjectsMax = 1_000;

/**
 * The NATS transport: a client of a NATS server. It connects automatically. `opened` resolves when
 * it is connected, and rejects if the server refuses the credentials, or if no server can be
 * reached and `waitForServer` is not set.
 */
export class NatsGanglion extends TransportGanglion<NatsSynapse> {
  /** @internal For its synapses. */
  readonly backlogBytesMax: number | undefined;
  readonly #subjects: Subjects;
  readonly #link: NatsLink;
  readonly #dataPlane: DataPlane;
  readonly #outbox: Outbox<NatsSynapse>;
  /** @internal */
  readonly interest: BrokerInterest;
  readonly #traces: OutgoingTraces;
  readonly #control: BrokeredControl;
  readonly #calls: NatsCallCarrier;
  readonly #replies: ReplyInbox;
  readonly #captureLimits: CaptureLimits;
  readonly #schemaBytesMax: number;
  /** The data plane, if it has a stream. */
  readonly #stream: StreamDataPlane | undefined;
  /** The data plane, if it has no stream. */
  readonly #core: CoreDataPlane | undefined;
  readonly #refusals = new Refusals();
  readonly #pauses: BrokerGuard;
  readonly #store: BucketStore | undefined;
  /** Undefined without a service. */
  readonly #retries: DeadLetterRetries | undefined;
  readonly #setup: ConnectionSetup;
  /** True after the first connection, or the first failed attempt. */
  #hasAttempted = false;
  /** The wait for subscriptions to take effect, shared by callers in the same microtask. */
  #inEffect: Promise<void> | undefined;
  /** The subjects whose permission violations were already reported on this connection. */
  readonly #deniedSubjects = new Set<string>();

  /** @throws {UsageError} if an option is invalid. */
  constructor(options: NatsOptions = {}) {
    checkOptions("NatsGanglion", options, natsOptionTable);
    const linkOptions = linkOptionsOf(options, options.name ?? "plexo");
    super(options, `nats://${linkOptions.servers.join()}`);
    const { prefix, inboxPrefix, queueBytesMax = queueBytesMaxDefault } = options;
    this.#subjects = new Subjects(prefix, inboxPrefix);
    checkCount("queueBytesMax", queueBytesMax);
    this.#schemaBytesMax = schemaBytesMaxOf(options);
    this.backlogBytesMax = options.stream === undefined ? queueBytesMax : undefined;
    this.#traces = new OutgoingTraces(options.traceContext, (what, cause) =>
      this.#failed(what, cause),
    );
    this.#outbox = new Outbox(
      `send queue of ${this.name}`,
      options.queue,
      queueBytesMax,
      (impulse, reason, cause) => this.#droppedFromQueue(impulse, reason, cause),
    );
    this.#link = new NatsLink(linkOptions, {
      connected: () => void this.#setup.connected(),
      disconnected: (server, unconfirmedCount) => this.#disconnected(server, unconfirmedCount),
      writable: () => this.#outbox.flush(),
      refused: (subject, cause) => this.#publishDenied(subject, cause),
      failed: (what, cause, subject, code) => {
        this.#failed(what, cause, code, subject);
        this.#attemptFinished();
      },
    });
    this.#pauses = new BrokerGuard(this.#link, options.heartbeatMs, () => this.readinessChanged());
    this.#replies = new ReplyInbox(
      this.#link,
      (what, cause) => this.#failed(what, cause),
      () => this.#captureLimits.denied(),
      inboxPrefix,
    );
    this.#captureLimits = new CaptureLimits(this.#link, this.#replies);
    this.#dataPlane = this.#makeDataPlane(options, linkOptions.sendHighWaterBytes);
    this.#stream = this.#dataPlane instanceof StreamDataPlane ? this.#dataPlane : undefined;
    this.#core = this.#dataPlane instanceof CoreDataPlane ? this.#dataPlane : undefined;
    this.#setup = new ConnectionSetup(linkOptions, this.#link, this.#dataPlane, {
      isClosing: () => this.isClosing,
      usable: () => this.#connected(),
      failed: (what, cause) => this.#failed(what, cause),
    });
    this.#store = this.#makeStore(options, queueBytesMax);
    this.#retries = this.#makeRetries(options);
    this.#control = this.#makeControl(options);
    this.interest = new BrokerInterest({
      // A service's consumers are named after its patterns.
      relevant: this.#stream === undefined ? this.relevantTopics : undefined,
      subscribe: (target, wanted) => this.#subscribe(target, wanted),
      subscribeAnnounced: (topic) => {
        this.#control.bridged.reads(topic);
        this.#core?.want(topic);
      },
      refusalOf: (target) => this.#dataPlane.refusalOf?.(target),
    });
    this.#calls = new NatsCallCarrier({
      host: this.carrierHost,
      link: this.#link,
      control: this.#control,
      outbox: this.#outbox,
      subjects: this.#subjects,
      traces: this.#traces,
      schemaBytesMax: this.#schemaBytesMax,
      replies: this.#replies,
      hasStream: this.#stream !== undefined,
      hasGroup: options.group !== undefined,
      directOwner: this.#makeDirectOwner(options),
      client: this.#core?.client,
      subscribersChanged: (topic) => this.#stream?.requestTopics.subscribersChanged(topic),
      frameReceived: (frame, peer, topic) => this.junction?.heard?.(frame, this, peer, topic),
    });
    this.#control.calls = this.#calls;
    this.opening.begin(this.#open());
  }

  #makeDataPlane({ group, stream, inboxPrefix }: NatsOptions, bytesMax: number): DataPlane {
    const owner: DataPlaneOwner = {
      synapseFor: (topic) => this.#synapseFor(topic),
      called: (topic, payload, notes) => this.#calls.receive(topic, payload, notes),
      writable: () => this.#outbox.flush(),
      patternRefused: () => this.interest.notePatternRefused(),
      failed: (what, cause) => this.#failed(what, cause, "stream-problem"),
      report: (incident) => this.report(incident),
      refused: (synapse, cause) => this.#refused(synapse, "refused", cause),
    };
    if (stream === undefined) {
      if (group !== undefined) checkTopicPart(group, "group");
      return new CoreDataPlane(this.#link, this.#subjects, group, owner, this.#captureLimits);
    }
    if (group !== undefined) {
      throw new UsageError("with a stream, work is shared by its service; leave out the group");
    }
    return new StreamDataPlane({
      options: completeStreamOptions(stream),
      link: this.#link,
      subjects: this.#subjects,
      inbox: inboxPrefix,
      bytesMax,
      owner,
      reactantCount: (topic) => this.junction?.reactantCount?.(topic) ?? 0,
    });
  }

  #makeDirectOwner(options: NatsOptions): DirectOwner | undefined {
    // A user who is denied a topic may be allowed its direct subjects, so a login must ask for them.
    if (hasLogin(options) && options.protectedState !== true) return undefined;
    // With a stream, responders have no queue group.
    if (options.stream !== undefined) return undefined;
    return {
      plexusId: () => this.junction?.nodeId,
      synapseOf: (topic) => this.synapses.find(topic),
      canUnsubscribe: (topic) =>
        options.group === undefined &&
        this.isNamedAround(topic) &&
        this.junction?.hasOneReactant?.(topic) === true,
      setSubscribed: (topic, isSubscribed) => this.interestChanged(topic, isSubscribed),
      malformed: (topic, cause) => this.droppedElsewhere("malformed", topic, cause),
    };
  }

  #makeStore({ stream, inboxPrefix }: NatsOptions, bytesMax: number): BucketStore | undefined {
    const dataPlane = this.#stream;
    if (stream === undefined || dataPlane === undefined) return undefined;
    return new BucketStore({
      stream: { name: stream.name, domain: stream.domain },
      subjects: this.#subjects,
      link: this.#link,
      inboxPrefix: inboxPrefix ?? inboxPrefixDefault,
      bytesMax,
      timeoutMs: this.sendTimeoutMs,
      manager: () => dataPlane.manager,
      marksOf: (impulse) => this.#traces.marksOf(impulse),
      schemas: {
        find: (impulse) => {
          if (this.junction !== undefined) return this.junction.schemaToStore?.(impulse);
          return impulse.sentNeuron && identityOf(impulse.sentNeuron.codec).schema;
        },
        released: () => this.#outbox.flush(),
      },
      report: (cause, topic) => {
        const { message } = cause;
        const incident = { kind: "store-failed", message, cause } as const;
        this.report(topic === undefined ? incident : { topic, ...incident });
      },
    });
  }

  #makeRetries({ stream }: NatsOptions): DeadLetterRetries | undefined {
    const dataPlane = this.#stream;
    if (stream?.service === undefined || dataPlane === undefined) return undefined;
    return new DeadLetterRetries({
      stream: stream.name,
      service: stream.service,
      subjects: this.#subjects,
      manager: () => this.#untilSubscribedOrClosing().then(() => dataPlane.manager),
      consumers: () => dataPlane.serviceConsumers,
      isClosing: () => this.isClosing || dataPlane.isDraining,
    });
  }

  #makeControl(options: NatsOptions): BrokeredControl {
    return new BrokeredControl(controlMediumOf(this.#link, this.#subjects), {
      isOpening: () => !this.#hasAttempted,
      plexusId: () => this.junction?.nodeId,
      // Pass the topic: permission to publish on one topic does not extend to others.
      received: (message, peer, topic) => {
        if (this.#calls.direct?.takesControl(message, peer, topic) === true) return;
        this.junction?.heard?.(message, this, peer, topic);
      },
      malformed: (topic, cause) => this.droppedElsewhere("malformed", topic, cause),
      tooLong: (topic, cause) => this.report({ topic, ...dropIncident("unsendable", 1, cause) }),
      report: (incident) => this.report(incident),
      sent: () => this.#sent(undefined),
      publishDenied: (topic, what) => this.junction?.senderFor?.(this).publishDenied(topic, what),
      patternRefused: () => this.interest.notePatternRefused(),
      hasLogin: hasLogin(options),
      store: this.#store,
    });
  }

  /** `HOST:PORT` of the connected server; undefined while disconnected. */
  get server(): string | undefined {
    return this.#link.isConnected ? this.#link.connection?.getServer() : undefined;
  }

  /** @internal Why the last attempt to connect has failed; undefined while connected. */
  get connectError(): Error | undefined {
    return this.#link.connectError;
  }

  /** @internal Why the stream stores no message now; undefined while it does, or nothing is sent. */
  get streamProblem(): string | undefined {
    return this.#stream?.problem;
  }

  /**
   * Runs the dead letters of this service again, in the job queues of this worker. No
   * other service or subscriber gets the jobs. Call it in one worker, after it has subscribed.
   * @param sequence The `delivery.sequence` of a single letter. Default: all letters.
   * @returns How many letters are `done`, and deleted from the stream, and how many stay there
   *   because their job has `failed` again or has no handler here.
   * @throws {UsageError} (rejects) without a service, or if the letter is another service's.
   * @throws {TransportError} (rejects) if a letter cannot be read or deleted.
   * @throws {ClosedError} (rejects) if the ganglion is closed first.
   */
  async retryDeadLetters(sequence?: number): Promise<{ done: number; failed: number }> {
    if (sequence !== undefined) checkRange("sequence", sequence, 1, Number.MAX_SAFE_INTEGER);
    if (this.#retries === undefined) {
      throw new UsageError("retryDeadLetters needs a stream and a service; call it in a worker");
    }
    return await this.#retries.retry(sequence);
  }

  override stats(): Stats {
    const isCurrent = this.#link.isConnected && !this.isClosing;
    const backlogs = this.#stream?.backlogs ?? [];
    const stats = super.stats();
    const topics = { ...stats.topics };
    let { queueDepth } = stats;
    for (const [topic, count] of this.#stream?.overdueCounts() ?? []) {
      topics[topic] = withQueued(countsOf(topic, stats), count);
      queueDepth += count;
    }
    return { ...stats, topics, queueDepth, ...(isCurrent && backlogs.length > 0 && { backlogs }) };
  }

  override statsOf(target: Neuron | string): Counts {
    const counts = super.statsOf(target);
    const topic = typeof target === "string" ? target : target.name;
    return withQueued(counts, this.#stream?.overdueCounts().get(topic) ?? 0);
  }

  /**
   * Resolves when the server has received all earlier messages, and the stream and its bucket, if
   * any, have stored them. This does not mean that a subscriber received them.
   * @throws {TransportError} (rejects) if a message has been refused or lost since the last flush, or the
   *   connection breaks meanwhile, or cannot be made.
   * @throws {ClosedError} (rejects) if the ganglion is closed first.
   */
  protected override flushed(signal: AbortSignal | undefined, since?: number): Promise<void> {
    return this.#pauses.flush(() => this.#refusals.check(() => this.#sent(signal), since), since);
  }

  async #sent(signal: AbortSignal | undefined): Promise<void> {
    this.opening.check();
    await this.#outbox.passed(signal);
    try {
      await Promise.all([this.#dataPlane.flushed(signal), this.#store?.flushed(signal)]);
    } catch (cause) {
      if (cause instanceof ClosedError) throw cause;
      throw new TransportError(because(`the connection of ${this.name} broke`, cause), { cause });
    }
  }

  async #open(): Promise<void> {
    try {
      await this.#setup.open();
    } catch (cause) {
      // Close an unusable connection, which would keep the process alive.
      await this.#link.close(Promise.resolve());
      // Close the outbox last: it accepts messages until then. "as": only errors are thrown here.
      this.#outbox.close(cause as Error);
      this.#stream?.confirmations.failAll(cause as Error);
      await this.#store?.close(Promise.resolve());
      this.#attemptFinished();
      throw cause;
    }
  }

  // The connection.

  #connected(): void {
    this.#pauses.connected();
    this.#control.connected();
    this.#outbox.connect(this);
    this.#store?.connectionChanged(true);
    this.readinessChanged();
    this.#hasAttempted = true;
    this.junction?.talkersChanged?.(this);
  }

  /** Records that a connection attempt has finished. */
  #attemptFinished(): void {
    if (this.#hasAttempted) return;
    this.#hasAttempted = true;
    this.junction?.talkersChanged?.(this);
  }

  #disconnected(server: string, unconfirmedCount: number): void {
    this.#pauses.disconnected(server, unconfirmedCount);
    this.#outbox.connect(undefined);
    this.#deniedSubjects.clear();
    this.#control.disconnected();
    this.#calls.direct?.channel.disconnected();
    this.#replies.disconnected();
    this.#captureLimits.disconnected();
    this.#store?.connectionChanged(false);
    this.readinessChanged();
    const lost = `the connection to the NATS server at ${server} was lost`;
    if (!(this.isClosing || this.#link.isClosing)) {
      this.report({ kind: "connection-lost", message: lost, remote: server });
      this.junction?.talkersChanged?.(this);
    }
    this.#countUnconfirmed(unconfirmedCount, lost);
  }

  #countUnconfirmed(count: number, why: string): void {
    if (count === 0) return;
    this.otherCounters.countDropped("unconfirmed", count);
    const cause = new TransportError(`${why}; messages sent before may not have arrived`);
    this.report(dropIncident("unconfirmed", count, cause));
  }

  #failed(what: string, cause: unknown, code?: IncidentCode, subject?: string): void {
    const topic = subject === undefined ? undefined : this.#subjects.topicIn(subject);
    const incident = failureIncident("connection-failed", what, cause, code);
    this.report(topic === undefined ? incident : { topic, ...incident });
  }

  // Sending.

  protected override makeWireSynapse(topic: string, neuron: Neuron | undefined): NatsSynapse {
    const subject = this.#subjects.of(topic);
    return new BrokeredSynapse(topic, neuron, this, subject, headOf(subject));
  }

  protected override checkSize(synapse: NatsSynapse, byteCount: number): void {
    const bytesMax = this.#link.messageBytesMax - this.#dataPlane.headerByteCount(synapse);
    if (byteCount <= bytesMax) {
      this.#dataPlane.checkSize?.(synapse, byteCount);
      return;
    }
    const { topic } = synapse;
    throw new UsageError(
      `a message of ${byteCount} bytes of ${topic} is too long: the NATS server takes ${bytesMax} at most; ` +
        "raise max_payload there, or send it in parts",
      { details: { topic, byteCount, bytesMax } },
    );
  }

  /** @internal */
  protected override hasBufferedBytes(): boolean {
    return this.#link.hasBufferedBytes;
  }

  protected override offer(
    synapse: NatsSynapse,
    impulse: Impulse,
    patience: Patience | undefined,
  ): Wait {
    this.#traces.capture(impulse);
    this.#refusals.transmittedCount += 1;
    if (synapse.neuron?.isKept !== true) this.#pauses.offered(impulse, this.#stream !== undefined);
    this.#control.messageOffered(synapse.topic, impulse);
    const paced = this.#core?.offered(synapse, impulse, patience);
    // A stream does not store requests and replies.
    if (!isCopy(impulse.call)) this.#store?.schemas.note(impulse);
    const confirmed = this.#stream?.offered(impulse, patience, this.runningJobCount);
    const holder = patience?.holder;
    const queued = this.#outbox.offer(synapse, impulse, holder ? { holder } : patience);
    if (confirmed === undefined) return joinWaits(queued, paced);
    holder?.(confirmed);
    // If the queue drops the message, the confirmation fails too.
    const room = queued?.catch(() => {});
    if (holder === undefined || patience?.confirm === true) return confirmed;
    // The message stays in the queue, so that an outage neither drops it nor stops its sender.
    return room && waitAtMost(patience?.timeoutMs ?? this.sendTimeoutMs, room);
  }

  #droppedFromQueue(impulse: Impulse, reason: DropReason, cause: unknown): void {
    if (this.#stream === undefined) return;
    const error = cause ?? new TransportError(`the send queue has dropped it as ${reason}`);
    // With the policies that drop, `transmit` has resolved.
    if (reason === "queue-full") this.#refusals.add(impulse.topic, error);
    this.#stream.confirmations.settle(impulse, error);
  }

  #refused(synapse: NatsSynapse, reason: DropReason, cause: unknown): void {
    this.#refusals.add(synapse.topic, cause);
    synapse.dropped(reason, 1, cause);
  }

  /** @internal */
  protected override jobCount(): number {
    return this.#stream?.jobCount ?? 0;
  }

  /** @internal */
  protected override confirms(topic: string): boolean {
    return this.#stream !== undefined && this.capable(topic);
  }

  /** @internal For its outbox. */
  get isWritable(): boolean {
    return this.#dataPlane.isWritable && this.#store?.schemas.isHolding !== true;
  }

  /** @internal For its outbox. */
  carry(synapse: NatsSynapse, impulse: Impulse): void {
    const { length } = impulse.bytes;
    try {
      // The message was checked before it was queued, perhaps for a server with a higher limit.
      this.checkSize(synapse, length);
    } catch (cause) {
      this.#refused(synapse, "unsendable", cause);
      this.#stream?.confirmations.settle(impulse, cause);
      return;
    }
    const roomBytes =
      this.#link.messageBytesMax - length - this.#dataPlane.headerByteCount(synapse);
    // Omit optional headers that do not fit, so that the message can still be sent.
    let marks = withSchemaMark(
      impulse,
      this.#traces.marksOf(impulse),
      roomBytes,
      this.#schemaBytesMax,
    );
    let hasRoom = marksByteCount(marks) <= roomBytes;
    if (!hasRoom && marks !== undefined) {
      marks = withoutKeptMarks(marks);
      hasRoom = marksByteCount(marks) <= roomBytes;
    }
    // Without its call mark, every responder would execute the copy of a request.
    if (!hasRoom && marks?.call !== undefined) {
      synapse.dropped("unsendable");
      this.#stream?.confirmations.settle(impulse, new TransportError("it is too long"));
      return;
    }
    const reply = this.#replies.subjectFor(synapse.topic, impulse.label);
    this.#dataPlane.publish(synapse, impulse, hasRoom ? marks : undefined, reply);
  }

  /** Handles a permission violation for publishing to the subject. */
  #publishDenied(subject: string, cause: Error): void {
    const topic = this.#subjects.topicIn(subject);
    const synapse = topic === undefined ? undefined : this.synapses.find(topic);
    if (synapse !== undefined) this.#control.messageRefused(synapse.topic);
    if (this.#dataPlane.refused(subject, cause)) return;
    if (subject === streamListSubject) this.#captureLimits.denied();
    if (isDiscoverySubject(subject) || subject === streamListSubject || isOfLock(subject)) return;
    if (this.#store?.denied(subject, cause) === true) return;
    if (isControlSubject(subject)) {
      const denied = this.#subjects.topicOfControl(subject);
      if (this.#calls.direct?.channel.denied(denied) !== true) this.#control.denied(denied, cause);
      return;
    }
    if (synapse === undefined) this.#reportDenied(subject, cause);
    else this.#refused(synapse, "refused", cause);
  }

  /**
   * Reports a permission violation for an internal JetStream message, such as an ack, for which no
   * caller awaits a reply.
   */
  #reportDenied(subject: string, cause: Error): void {
    // Each ack has its own subject, so report only the first.
    const [target = subject] = /^\$JS\.ACK\./.exec(subject) ?? [];
    if (this.#deniedSubjects.has(target)) return;
    if (this.#deniedSubjects.size === deniedSubjectsMax) this.#deniedSubjects.clear();
    this.#deniedSubjects.add(target);
    const what = `the NATS server does not let this client publish to ${subject}`;
    this.#failed(what, cause, "broker-refused");
  }

  // Control messages.

  protected override get plexusTalk(): Talk {
    return this.#control;
  }

  protected override get requests(): Requests | undefined {
    const parts = { link: this.#link, subjects: this.#subjects, replies: this.#replies };
    return requestsOf({
      ...parts,
      dataPlane: this.#dataPlane,
      join: (topic) => this.#calls.join(topic),
      hasStream: this.#stream !== undefined,
    });
  }

  protected override junctionChanged(): void {
    super.junctionChanged();
    if (this.junction === undefined) this.#control.leave();
  }

  // Subscriptions.

  /** @internal */
  protected override get subscribeState(): SubscribeState | undefined {
    return this.#dataPlane.subscribeState;
  }

  protected override junctionWants(target: TopicPattern, wanted: boolean, forStates = false): void {
    // Subscriptions are reference-counted, so a suspended one must be resumed before it ends.
    this.#calls.direct?.replicaOf(target)?.subscribe();
    if (forStates) this.#control.bridged.reads(target);
    super.junctionWants(target, wanted, forStates);
  }

  protected override interestChanged(target: TopicPattern, wanted: boolean): void {
    this.interest.change(target, wanted);
  }

  #subscribe(target: TopicPattern, wanted: boolean): void {
    if (wanted) this.#control.bridged.reads(target);
    if (wanted) this.#dataPlane.want(target);
    else this.#dataPlane.unwant(target);
  }

  /** @throws {TransportError} (rejects) if the server does not permit the subscription. */
  protected override async inEffect(target: TopicPattern): Promise<void> {
    this.#inEffect ??= Promise.resolve().then(() => {
      this.#inEffect = undefined;
      return this.#untilSubscribedOrClosing();
    });
    await this.#inEffect;
    const refusal = this.interest.refusalOf(target);
    if (refusal !== undefined) throw refusal;
  }

  async #untilSubscribedOrClosing(): Promise<void> {
    const done = new AbortController();
    // Once the client library is closed, it never settles promises that wait for the server.
    const closing = this.untilReady(() => this.isClosing, done.signal);
    try {
      await Promise.race([this.#untilSubscribed(), closing]);
    } finally {
      done.abort();
    }
  }

  /** Resolves when the server knows all subscriptions. */
  async #untilSubscribed(): Promise<void> {
    while (!this.isClosing) {
      await this.untilReady(() => {
        this.opening.check();
        return this.isClosing || (this.#setup.isOpen && this.#link.isConnected);
      });
      if (this.isClosing) return;
      try {
        await this.#dataPlane.inEffect();
        return;
      } catch {
        // The connection broke. The next connection sends all subscriptions again.
      }
    }
  }

  #synapseFor(topic: string): NatsSynapse | DropReason {
    const synapse = this.synapseForArrival(topic);
    if (typeof synapse === "string") this.droppedElsewhere(synapse, topic);
    return synapse;
  }

  /** @internal For its synapses. */
  deliver(synapse: NatsSynapse, arrival: Arrival): Wait {
    if (this.#calls.direct?.admits(synapse.topic, arrival) === false) return undefined;
    return this.arrivedAt(synapse, arrival.bytes, arrival.label, arrival.notes);
  }

  // Readiness and lifecycle.

  /** A NATS server does not report its subscribers. */
  protected override receivers(): undefined {
    return undefined;
  }

  protected override isReady(topic: string, receivers: number | undefined): boolean {
    this.checkSends();
    if (receivers === undefined) return !this.#pauses.isProbing && this.#link.isConnected;
    throw new UsageError(`${this.name} cannot know how many receive ${topic}; NATS does not tell`, {
      details: { topic, receivers },
    });
  }

  /** @internal */
  protected override drain(endsMs: number): Wait {
    return this.#dataPlane.drain(handlersEndMs(endsMs), () => this.#outbox.passed());
  }

  protected override async shut(endsMs: number): Promise<void> {
    await this.linger(endsMs, async (lingerOver) => {
      // A ganglion that never had a connection waits for one only if it has messages to send.
      if (this.#setup.isOpen || !this.#outbox.isEmpty || this.#store?.hasPending === true) {
        await Promise.race([this.opening.settled(), lingerOver]);
        await Promise.race([this.#outbox.empty(), lingerOver]);
      }
      this.#outbox.close(
        new ClosedError("the ganglion was closed while the message waited"),
        false,
        (impulse) => this.#stream?.confirmations.of(impulse)?.isHeldBySender !== true,
      );
      const storeClosed = this.#store?.close(lingerOver);
      this.#countUnconfirmed(await this.#dataPlane.close(lingerOver), "the ganglion was closed");
      await storeClosed;
      this.#setup.abort(new ClosedError("closed before it was open"));
      await this.#link.close(lingerOver);
      await Promise.all([...this.synapses.values()].map((synapse) => synapse.close(lingerOver)));
    });
  }

  override ref(): void {
    this.#outbox.ref();
    this.#link.hold(true);
  }

  /**
   * Lets the process exit while the ganglion is open, except during a reconnect: between attempts,
   * the client library waits on a timer that it does not expose. `close` ends that wait.
   */
  override unref(): void {
    this.#outbox.unref();
    this.#link.hold(false);
  }
}

function withQueued(counts: Counts, count: number): Counts {
  return { ...counts, queueDepth: counts.queueDepth + count };
}

interface RequestsParts {
  readonly link: NatsLink;
  readonly subjects: Subjects;
  readonly dataPlane: DataPlane;
  readonly replies: ReplyInbox;
  readonly join: (topic: string) => Membership | undefined;
  readonly hasStream: boolean;
}

/**
 * Implements `Requests`, request/reply with non-plexo clients, with a NATS service and an inbox.
 */
function requestsOf({
  link,
  subjects,
  dataPlane,
  replies,
  join,
  hasStream,
}: RequestsParts): Requests {
  // A stream acknowledges each request, and the client would mistake that ack for the reply.
  const service = hasStream ? undefined : new NatsService(link, subjects, replies);
  const hearAll = (topic: string): (() => void) => dataPlane.hearAll?.(topic) ?? ((): void => {});
  return {
    repliesToMessages: !hasStream,
    hearAll,
    take: (topic, endpoint) => {
      const unsubscribe = hearAll(topic);
      const membership = join(topic);
      const stopServing = service?.addEndpoint(topic, endpoint, membership);
      return async () => {
        unsubscribe();
        await stopServing?.();
        membership?.leave();
      };
    },
    openInbox: () => replies.open(),
    expect: (topic, number, handler) => replies.expect(topic, number, handler),
    request: (subject, payload, marks, handler) =>
      replies.request(subject, payload, marks, handler),
  };
}

/**
 * A JetStream pull consumer, which receives the messages of one topic or pattern from a stream.
 *
 * The server stores the consumer's position under its name. All programs of a service share a name,
 * made of the service and the topic. Without a service, each ganglion has its own.
 */
import type { ConsumerConfig, ConsumerInfo, JetStreamManager } from "@nats-io/jetstream";
import { failureIncident, type Incident } from "../../../core/incident.ts";
import type { BacklogStats } from "../../../core/stats.ts";
import type { TopicPattern } from "../../../core/topic.ts";
import { Alarm } from "../../../io/alarm.ts";
import { systemClock } from "../../../io/clock.ts";
import { TransportError, UsageError } from "../../../util/errors.ts";
import type { NatsLink } from "../link.ts";
import {
  classifyError,
  consumerNotFound,
  isServerError,
  streamNotFound,
} from "../server-errors.ts";
import type { Subjects } from "../subjects.ts";
import { addConsumer } from "./add-consumer.ts";
import { isAtLimit, withLimits } from "./consumer-limits.ts";
import { ConsumerPosition } from "./consumer-position.ts";
import { Intake } from "./intake.ts";
import type { StartedJob } from "./job-queue.ts";
import { lastDueDeliveryOf, MissedMessages } from "./missed-messages.ts";
import type { CompleteStreamOptions, StartPolicy } from "./options.ts";
import { RetentionWatch } from "./retention-watch.ts";
import type { Job, RetriedLetter } from "./retried-letter.ts";
import { hasJobs, ServiceHistory } from "./service-history.ts";
import { descriptionOf, type ServiceRecord } from "./service-record.ts";
import type { StoredMessage } from "./stored-message.ts";
import { isConsumerOf, type StreamState } from "./validation.ts";

const nsPerMs = 1_000_000;
/** How long the server keeps the consumer of a vanished ganglion that has no service. */
const inactiveMsMax = 300_000;
/**
 * How often the consumer's position is polled while messages arrive. If the server loses the
 * consumer, messages processed since the last poll may be delivered again to another program.
 */
const pollMs = 10_000;
/** The time for a starting worker to make an overlapping subscription, before its lack is reported. */
const overlapWaitMs = 1_000;

export interface ConsumerOwner {
  /** How many bytes a consumer may request at once. */
  readonly requestBytesMax: number;
  /** Undefined without a service. */
  readonly record: ServiceRecord | undefined;
  /** Returns a prefix of reply subjects that has not been used. */
  newInbox(): string;
  /** Passes a message to its subscribers. */
  start(consumer: StreamConsumer, message: Job): StartedJob | undefined;
  /** Whether this worker has a consumer of its service for a topic or pattern. */
  isSubscribed(target: TopicPattern): boolean;
  /** Reports a failure that no caller can catch. */
  failed(what: string, cause: unknown): void;
  report(incident: Incident): void;
  /** The server has lost the consumer, or even its stream, so the consumer has to restart. */
  vanished(consumer: StreamConsumer): void;
}

/** What a consumer receives, and the name under which the server stores its position. */
export interface ConsumerParts {
  readonly target: TopicPattern;
  /** The subject of `target`. */
  readonly subject: string;
  /** The name on the server. */
  readonly name: string;
  /** Its name without the prefix, if different. An existing consumer with that name stays in use. */
  readonly legacyName: string | undefined;
  /** See `ServiceHistory`. */
  readonly isLate: boolean;
  readonly options: CompleteStreamOptions;
  readonly subjects: Subjects;
  readonly link: NatsLink;
  readonly owner: ConsumerOwner;
}

export class StreamConsumer {
  readonly target: TopicPattern;
  readonly subject: string;
  readonly missed: MissedMessages = new MissedMessages();
  readonly #ownName: string;
  #name: string;
  readonly #legacyName: string | undefined;
  readonly #isLate: boolean;
  #filter = "";
  readonly #options: CompleteStreamOptions;
  readonly #owner: ConsumerOwner;
  readonly #subjects: Subjects;
  readonly #link: NatsLink;
  readonly #intake: Intake;
  #manager: JetStreamManager | undefined;
  /** False while it starts, also again after the server has lost it. */
  #isRunning = false;
  #drained: Promise<void> | undefined;
  #isEnding = false;
  #endPause = (): void => {};
  /** The server's description of the consumer. */
  #info: ConsumerInfo | undefined;
  readonly #position = new ConsumerPosition();
  /** The stream that the consumer last received from. */
  #stream: StreamState | undefined;
  readonly #pollAlarm = new Alarm(systemClock, () => void this.#pollPosition());
  #isPollDue = false;
  #history: ServiceHistory | undefined;
  #retention: RetentionWatch | undefined;
  #hasReportedLimit = false;

  constructor({
    target,
    subject,
    name,
    legacyName,
    isLate,
    options,
    subjects,
    link,
    owner,
  }: ConsumerParts) {
    this.target = target;
    this.subject = subject;
    this.#ownName = name;
    this.#name = name;
    this.#legacyName = legacyName;
    this.#isLate = isLate;
    this.#options = options;
    this.#owner = owner;
    this.#subjects = subjects;
    this.#link = link;
    this.#intake = new Intake(link, options, {
      bytesMax: () => owner.requestBytesMax,
      newInbox: () => owner.newInbox(),
      start: (message) => {
        this.#schedulePoll();
        return owner.start(this, message);
      },
      info: () => this.#check(),
      failed: (what, cause) => owner.failed(`${target}: ${what}`, cause),
      slow: (advice) =>
        owner.report({
          kind: "slow-handler",
          code: "round-trips",
          message: `${target}: ${advice}`,
        }),
    });
    // The connection decides whether the process stays alive.
    this.#pollAlarm.unref();
  }

  /** The consumer's name on the server. */
  get name(): string {
    return this.#name;
  }

  /** True if it belongs to a service. */
  get isShared(): boolean {
    return this.#options.service !== undefined;
  }

  get isRunning(): boolean {
    return this.#isRunning;
  }

  /** As the server last reported it; undefined without a service. */
  get backlog(): BacklogStats | undefined {
    const { name: stream, service } = this.#options;
    const { info } = this.#position;
    if (service === undefined || info === undefined) return undefined;
    const { num_pending: waiting, num_ack_pending: unacked } = info;
    return { stream, service, subject: this.subject, waiting, unacked };
  }

  get isEnding(): boolean {
    return this.#isEnding;
  }

  /** Resolves after `delayMs`, or when the consumer ends. Does not keep the process alive. */
  pause(delayMs: number): Promise<void> {
    if (this.#isEnding) return Promise.resolve();
    return new Promise((resolve) => {
      const timer = systemClock.startTimer(delayMs, resolve);
      timer.unref();
      this.#endPause = () => {
        timer.cancel();
        resolve();
      };
    });
  }

  /**
   * Starts consuming. Every message that the stream stores after this resolves will arrive.
   * @param filter The subject for a new consumer to filter by. It may match more than is wanted.
   */
  async start(manager: JetStreamManager, filter: string, stream: StreamState): Promise<void> {
    this.#manager = manager;
    this.#filter = filter;
    const isRecreated = this.#stream !== undefined && this.#stream.created !== stream.created;
    if (isRecreated) this.#position.restart();
    this.#stream = stream;
    this.#retention?.stop();
    const { info, isNew } = await this.#ensure(manager);
    this.#retention = this.#watchRetention(manager, info);
    if (!isNew) await this.#retention?.polled(info);
    if (this.#isEnding) {
      await this.#deleteIfUnshared();
      return;
    }
    this.#isRunning = true;
    this.#schedulePoll();
    const warnings = (): string[] => this.#history?.warnings(info, isNew) ?? [];
    if (isNew || warnings().length === 0) this.#beginPulling(warnings());
    else void this.pause(overlapWaitMs).then(() => this.#beginPulling(warnings()));
  }

  #beginPulling(warnings: readonly string[]): void {
    if (this.#isEnding) return;
    this.#reportOverlaps(warnings);
    const { domain, name: streamName } = this.#options;
    const api = domain === undefined ? "$JS.API" : `$JS.${domain}.API`;
    this.#intake.start(`${api}.CONSUMER.MSG.NEXT.${streamName}.${this.#name}`, this.#retention);
  }

  /** See `Intake`. */
  async retry(letter: RetriedLetter): Promise<void> {
    if (this.#isEnding) letter.nak();
    else await this.#intake.retry(letter);
  }

  reconnected(): void {
    this.missed.reconnected();
    this.#retention?.reconnected();
    this.#intake.reconnected();
    // The server may have lost its store.
    void this.#check();
  }

  /**
   * Creates the consumer on the server. An existing consumer keeps its position, and its limits are
   * updated from the options.
   */
  async #ensure(manager: JetStreamManager): Promise<{ info: ConsumerInfo; isNew: boolean }> {
    const known = await this.#find(manager);
    const isNew = known === undefined && this.#position.start === undefined;
    const needsHistory = known === undefined || hasJobs(known);
    this.#history = needsHistory ? await this.#readHistory(manager, isNew) : undefined;
    const info = await (known === undefined ? this.#create(manager) : this.#update(manager, known));
    this.#info = info;
    this.missed.started(info);
    this.#position.update(info);
    const risk = isNew ? await this.#history?.riskOfStart(info) : undefined;
    if (risk !== undefined)
      this.#owner.failed(`${this.target} ${risk.what}`, new TransportError(risk.why));
    if (this.isShared && this.#stream?.retention !== "workqueue")
      this.#owner.record?.update(manager, isNew && this.#history !== undefined);
    return { info, isNew };
  }

  #reportOverlaps(warnings: readonly string[]): void {
    const what = `${this.target} overlaps another subscription of its service`;
    for (const warning of warnings) this.#owner.failed(what, new TransportError(warning));
  }

  async #readHistory(
    manager: JetStreamManager,
    isNew: boolean,
  ): Promise<ServiceHistory | undefined> {
    const { service } = this.#options;
    // A work queue holds exactly the unfinished jobs.
    if (service === undefined || this.#stream?.retention === "workqueue") return undefined;
    try {
      return await ServiceHistory.read({
        manager,
        options: this.#options,
        service,
        subjects: this.#subjects,
        target: this.target,
        isLate: this.#isLate,
        isSubscribed: (target) => this.#owner.isSubscribed(target),
      });
    } catch (cause) {
      if (classifyError(cause).isTransient) throw cause;
      const what = `${this.target} may skip or repeat earlier jobs, because the consumers of its service cannot be listed`;
      if (isNew) this.#owner.failed(what, cause);
      return undefined;
    }
  }

  async #create(manager: JetStreamManager): Promise<ConsumerInfo> {
    const { name: stream, service } = this.#options;
    const config = { ...this.#config(), ...(await this.#startPolicy()) };
    try {
      return await withLimits(this.#options, (limits) =>
        addConsumer(manager, stream, { ...config, ...limits }),
      );
    } catch (cause) {
      // Another worker may have created it meanwhile, with another start.
      const known = service === undefined ? undefined : await this.#find(manager);
      if (known === undefined) throw cause;
      return this.#update(manager, known);
    }
  }

  #update(manager: JetStreamManager, known: ConsumerInfo): Promise<ConsumerInfo> {
    const { name: stream, inFlightMax } = this.#options;
    const { ack_wait: ackWait, max_ack_pending: ackPendingMax } = known.config;
    return withLimits(this.#options, async (limits) => {
      const hasAckWait = ackWait === limits.ack_wait;
      if (hasAckWait && ackPendingMax === limits.max_ack_pending) return known;
      const change = (): Promise<ConsumerInfo> =>
        manager.consumers.update(stream, this.#name, limits);
      const changed = this.#owner.record?.betweenUpdates(change) ?? change();
      return changed.catch((cause: unknown) => {
        // A user who may not change consumers can still use one that has the lower limit.
        const isUsable = hasAckWait && ackPendingMax === inFlightMax;
        if (!isUsable || classifyError(cause).isTransient) throw cause;
        return known;
      });
    });
  }

  /** @throws {UsageError} (rejects) if another consumer has the name. */
  async #find(manager: JetStreamManager): Promise<ConsumerInfo | undefined> {
    this.#name = this.#ownName;
    const known = await this.#infoOf(manager, this.#name);
    if (known !== undefined) {
      if (isConsumerOf(known.config, this.subject)) return known;
      const { filter_subject: filter } = known.config;
      throw new UsageError(
        `the consumer ${this.#name} already exists for ${filter}, not ${this.subject}; ` +
          "give this service another name, or remove the consumer",
        { details: { consumer: this.#name, subject: this.subject } },
      );
    }
    if (this.#legacyName === undefined) return undefined;
    const legacy = await this.#infoOf(manager, this.#legacyName);
    // If the legacy name is free, a new consumer takes it, unless another prefix may need it.
    const usesLegacyName =
      legacy === undefined
        ? this.#stream?.isForOnePrefix === true
        : isConsumerOf(legacy.config, this.subject);
    if (!usesLegacyName) return undefined;
    this.#name = this.#legacyName;
    return legacy;
  }

  #infoOf(manager: JetStreamManager, name: string): Promise<ConsumerInfo | undefined> {
    return manager.consumers.info(this.#options.name, name).catch((cause: unknown) => {
      if (isServerError(cause, consumerNotFound)) return undefined;
      throw cause;
    });
  }

  #schedulePoll(): void {
    if (this.#isPollDue || this.#isEnding) return;
    this.#isPollDue = true;
    this.#pollAlarm.set(systemClock.nowMs() + Math.min(pollMs, this.#options.ackWaitMs));
  }

  async #pollPosition(): Promise<void> {
    this.#isPollDue = false;
    // A service's backlog also grows while no job arrives here.
    if (this.isShared) this.#schedulePoll();
    const info = this.#isEnding ? undefined : await this.#check();
    if (info === undefined || !this.isShared) return;
    void this.#retention?.polled(info);
    if (info.num_pending === 0) this.#hasReportedLimit = false;
    if (!isAtLimit(info)) return;
    // The limit delays nothing while all workers are busy.
    if (info.num_waiting > 0 && !this.#hasReportedLimit) this.#reportLimit(info);
  }

  #watchRetention(manager: JetStreamManager, info: ConsumerInfo): RetentionWatch | undefined {
    // The other policies also remove what is acked or unwanted, so a gap says nothing.
    if (!this.isShared || this.#isEnding || this.#stream?.retention !== "limits") return undefined;
    const { name } = this.#options;
    // A failed request must not stop the worker.
    const ask = async <T>(request: () => Promise<T>): Promise<T | undefined> =>
      this.#link.isConnected ? await request().catch(() => undefined) : undefined;
    return new RetentionWatch(info, {
      streamState: () => ask(async () => (await manager.streams.info(name)).state),
      info: () => ask(() => manager.consumers.info(name, this.#name)),
      setMetadata: (metadata) =>
        ask(() => manager.consumers.update(name, this.#name, { metadata })),
      isPulling: () => this.#intake.isPulling,
      resume: () => this.#intake.pull(),
      removed: (what) => {
        const cause = new TransportError(
          `the retention of the stream ${name} has removed ${what}; ` +
            "give jobs their own stream, or raise its limits",
        );
        const lost = `jobs of ${this.target} may be lost`;
        this.#owner.report(failureIncident("connection-failed", lost, cause, "jobs-removed"));
      },
    });
  }

  #reportLimit({ config, num_pending: waitingCount }: ConsumerInfo): void {
    this.#hasReportedLimit = true;
    const cause = new TransportError(
      `the service has reached its limit of ${config.max_ack_pending} jobs that run or wait for a ` +
        "retry; raise inFlightMax (max_ack_pending)",
    );
    this.#owner.failed(`jobs of ${this.target} cannot start (${waitingCount})`, cause);
  }

  /**
   * Reads the consumer's position, and detects that the server has lost the consumer: it was deleted,
   * or the server lost its store.
   */
  async #check(): Promise<ConsumerInfo | undefined> {
    // While disconnected, no reply would come.
    if (!this.#link.isConnected || !this.#isRunning) return undefined;
    try {
      const info = await this.#manager?.consumers.info(this.#options.name, this.#name);
      if (info === undefined) return undefined;
      this.#position.update(info);
      this.missed.polled(info);
      return info;
    } catch (cause) {
      const isLost = isServerError(cause, consumerNotFound) || isServerError(cause, streamNotFound);
      if (isLost && this.#isRunning && !this.#isEnding) {
        this.#isRunning = false;
        this.#owner.vanished(this);
      }
      return undefined;
    }
  }

  /** Whether this consumer also receives a message that arrived through another consumer. */
  alsoReceives({ seq, storedAtMs }: StoredMessage): boolean {
    if (this.#info === undefined) return false;
    const { created, config } = this.#info;
    switch (config.deliver_policy) {
      case "all":
        return true;
      case "by_start_sequence":
        return seq >= (config.opt_start_seq ?? 0);
      case "by_start_time":
        return storedAtMs >= Date.parse(config.opt_start_time ?? "");
      default:
        return storedAtMs > Date.parse(created);
    }
  }

  /** True if the stream had stored the message before this consumer was created. */
  isReplay({ storedAtMs }: StoredMessage): boolean {
    return this.#info !== undefined && storedAtMs < Date.parse(this.#info.created);
  }

  /** True if the message was waiting in the stream when this program began to read. */
  isBacklog({ info }: StoredMessage): boolean {
    return this.#info !== undefined && info.deliverySequence <= lastDueDeliveryOf(this.#info);
  }

  /** True if the service has finished the job under a subscription that this one replaces. */
  isDone(message: StoredMessage): boolean {
    return this.#info !== undefined && this.#history?.isDone(message, this.#info) === true;
  }

  #config(): Partial<ConsumerConfig> {
    const { service } = this.#options;
    return {
      durable_name: this.#name,
      description: descriptionOf(this.target, this.#history?.siblings ?? []),
      ack_policy: "explicit",
      filter_subject: this.#filter,
      ...(service === undefined ? { inactive_threshold: inactiveMsMax * nsPerMs } : {}),
    };
  }

  async #startPolicy(): Promise<StartPolicy> {
    if (this.#stream?.retention === "workqueue") return { deliver_policy: "all" };
    return this.#position.start ?? (await this.#history?.start()) ?? this.#options.start;
  }

  /**
   * Stops pulling. Resolves when the messages in flight have arrived.
   * Messages being processed can still be acknowledged.
   */
  drain(): Promise<void> {
    this.#isEnding = true;
    this.#endPause();
    this.#pollAlarm.set(undefined);
    this.#retention?.stop();
    this.#drained ??= this.#intake.stop();
    return this.#drained;
  }

  /** See `Intake`. */
  abandon(): void {
    this.#intake.abandon();
  }

  /** Deletes the consumer if it belongs to this ganglion alone. */
  async #deleteIfUnshared(): Promise<void> {
    if (this.isShared) return;
    await this.#manager?.consumers.delete(this.#options.name, this.#name).catch(() => {});
  }

  /** Ends the consumer permanently. Call it after the last ack. */
  async close(): Promise<void> {
    this.#intake.pause();
    await this.drain();
    if (this.#isRunning && this.#retention !== undefined) {
      // Each update writes the consumer's whole configuration, so two must not overlap.
      await this.#owner.record?.written;
      await this.#retention.savePosition();
    }
    await this.#deleteIfUnshared();
  }
}

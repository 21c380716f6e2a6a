/**
 * A JetStream pull consumer, which receives the messages of one topic or pattern from a stream.
 *
 * The server stores the consumer's position under its name. All programs of a service share a name,
 * made of the service and the topic. Without a service, each ganglion has its own.
 */
import type {
  ConsumerConfig,
  ConsumerInfo,
  ConsumerMessages,
  JetStreamClient,
  JetStreamManager,
  JsMsg,
} from "@nats-io/jetstream";
import type { TopicPattern } from "../../../core/topic.ts";
import { Alarm } from "../../../io/alarm.ts";
import { systemClock } from "../../../io/clock.ts";
import { UsageError } from "../../../util/errors.ts";
import { drain, unrefConsumerTimer } from "../library-internals.ts";
import { consumerNotFound, isServerError } from "../server-errors.ts";
import { ConsumerPosition } from "./consumer-position.ts";
import type { CompleteStreamOptions, StartPolicy } from "./options.ts";
import { type Discard, firstPull, limitPulls } from "./pull-limits.ts";
import { isConsumerOf, type StreamState } from "./validation.ts";

const nsPerMs = 1_000_000;
/** How long the server keeps the consumer of a vanished ganglion that has no service. */
const inactiveMsMax = 300_000;
/**
 * A pull request expires after this time, in which the delivering server sends two heartbeats. That
 * may be another server of the cluster than the connected one, and only missing heartbeats show
 * that it is gone.
 */
const pullMs = 5_000;
/**
 * How often the consumer's position is polled while messages arrive. If the server loses the
 * consumer, messages processed since the last poll may be delivered again to another program.
 */
const pollMs = 10_000;
/** The client library's statuses for a consumer that the server no longer has. */
const lostStatuses: ReadonlySet<string> = new Set([
  "consumer_deleted",
  "consumer_not_found",
  "stream_not_found",
]);

export interface ConsumerOwner {
  readonly isConnected: boolean;
  /** How many bytes a consumer may request at once. */
  readonly requestBytesMax: number;
  arrived(consumer: StreamConsumer, message: JsMsg): void;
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
  /** Its name in plexo 0.1, if different. An existing consumer with that name stays in use. */
  readonly legacyName: string | undefined;
  readonly options: CompleteStreamOptions;
  readonly owner: ConsumerOwner;
}

/** The client library's access to JetStream on one connection. */
export interface JetStream {
  readonly client: JetStreamClient;
  readonly manager: JetStreamManager;
}

export class StreamConsumer {
  readonly target: TopicPattern;
  readonly subject: string;
  readonly #ownName: string;
  #name: string;
  readonly #legacyName: string | undefined;
  #filter = "";
  readonly #options: CompleteStreamOptions;
  readonly #owner: ConsumerOwner;
  #messages: ConsumerMessages | undefined;
  #jetStream: JetStream | undefined;
  #isEnding = false;
  #endPause = (): void => {};
  /** The server's description of the consumer. */
  #info: ConsumerInfo | undefined;
  readonly #position = new ConsumerPosition();
  /** The stream that the consumer last received from. */
  #stream: StreamState | undefined;
  readonly #pollAlarm = new Alarm(systemClock, () => void this.#pollPosition());
  #isPollDue = false;

  constructor({ target, subject, name, legacyName, options, owner }: ConsumerParts) {
    this.target = target;
    this.subject = subject;
    this.#ownName = name;
    this.#name = name;
    this.#legacyName = legacyName;
    this.#options = options;
    this.#owner = owner;
    // The connection decides whether the process stays alive.
    this.#pollAlarm.unref();
  }

  /** The consumer's name on the server. */
  get name(): string {
    return this.#name;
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
  async start(jetStream: JetStream, filter: string, stream: StreamState): Promise<void> {
    this.#jetStream = jetStream;
    this.#filter = filter;
    const isRecreated = this.#stream !== undefined && this.#stream.created !== stream.created;
    if (isRecreated) this.#position.restart();
    this.#stream = stream;
    await this.#ensure(jetStream);
    const consumer = await jetStream.client.consumers.get(this.#options.name, this.#name);
    if (this.#isEnding) {
      await this.#deleteIfUnshared();
      return;
    }
    const { inFlightMax: count } = this.#options;
    const messages = await consumer.consume({
      ...firstPull(count),
      expires: pullMs,
      callback: (message) => {
        this.#schedulePoll();
        this.#owner.arrived(this, message);
      },
    });
    this.#messages = messages;
    const bytesMax = (): number => this.#owner.requestBytesMax;
    void this.#watch(messages, limitPulls(messages, { count, bytesMax }));
    // The consumer may have been ended during `consume`.
    if (this.#isEnding) await this.close();
  }

  /**
   * Creates the consumer on the server. An existing consumer keeps its position, and its limits are
   * updated from the options.
   */
  async #ensure({ manager }: JetStream): Promise<void> {
    const { name: stream } = this.#options;
    const known = await this.#find(manager);
    if (known === undefined) {
      this.#info = await manager.consumers.add(stream, this.#config());
    } else {
      const limits = this.#limits();
      const isSame =
        known.config.ack_wait === limits.ack_wait &&
        known.config.max_ack_pending === limits.max_ack_pending;
      this.#info = isSame ? known : await manager.consumers.update(stream, this.#name, limits);
    }
    this.#position.update(this.#info);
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
    // If the legacy name is free, a new consumer takes it so that plexo 0.1 finds the consumer,
    // unless another prefix may need that name.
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
    this.#pollAlarm.set(systemClock.nowMs() + pollMs);
  }

  async #pollPosition(): Promise<void> {
    this.#isPollDue = false;
    if (this.#isEnding || !this.#owner.isConnected || this.#jetStream === undefined) return;
    const info = await this.#infoOf(this.#jetStream.manager, this.#name).catch(() => undefined);
    if (info !== undefined) this.#position.update(info);
  }

  /** Whether this consumer also receives a message that arrived through another consumer. */
  alsoReceives({ seq, time }: JsMsg): boolean {
    if (this.#info === undefined) return false;
    const { created, config } = this.#info;
    switch (config.deliver_policy) {
      case "all":
        return true;
      case "by_start_sequence":
        return seq >= (config.opt_start_seq ?? 0);
      case "by_start_time":
        return time.getTime() >= Date.parse(config.opt_start_time ?? "");
      default:
        return time.getTime() > Date.parse(created);
    }
  }

  /** True if the stream had stored the message before this consumer was created. */
  isReplay({ time }: JsMsg): boolean {
    return this.#info !== undefined && time.getTime() < Date.parse(this.#info.created);
  }

  /** True if the message was waiting in the stream when this program began to read. */
  isBacklog({ info }: JsMsg): boolean {
    if (this.#info === undefined) return false;
    const { delivered, num_pending: waiting, num_ack_pending: unacknowledged } = this.#info;
    return info.deliverySequence <= delivered.consumer_seq + waiting + unacknowledged;
  }

  #limits(): Pick<ConsumerConfig, "ack_wait" | "max_ack_pending"> {
    const { ackWaitMs, inFlightMax } = this.#options;
    return { ack_wait: ackWaitMs * nsPerMs, max_ack_pending: inFlightMax };
  }

  #config(): Partial<ConsumerConfig> {
    const { service } = this.#options;
    return {
      durable_name: this.#name,
      description: `plexo: ${this.target}`,
      ack_policy: "explicit",
      ...this.#limits(),
      ...this.#startPolicy(),
      filter_subject: this.#filter,
      ...(service === undefined ? { inactive_threshold: inactiveMsMax * nsPerMs } : {}),
    };
  }

  #startPolicy(): StartPolicy {
    if (this.#stream?.retention === "workqueue") return { deliver_policy: "all" };
    return this.#position.start ?? this.#options.start;
  }

  /**
   * Detects that the server has lost the consumer: it was deleted, or the server lost its store.
   */
  async #watch(messages: ConsumerMessages, discarded: (discard: Discard) => void): Promise<void> {
    unrefConsumerTimer(messages);
    for await (const status of messages.status()) {
      // After a lost connection there is a new timer.
      unrefConsumerTimer(messages);
      if (status.type === "discard") discarded(status);
      if (!lostStatuses.has(status.type)) continue;
      if (this.#isEnding || this.#messages !== messages) return;
      this.#messages = undefined;
      await messages.close();
      this.#owner.vanished(this);
      return;
    }
  }

  /**
   * Stops pulling. Resolves when the messages in flight have arrived, so that it is safe to NAK
   * messages. Messages being processed can still be acknowledged.
   */
  async drain(): Promise<void> {
    const messages = this.#stop();
    if (messages === undefined) return;
    drain(messages);
    // The messages in flight arrive before the server's reply.
    await this.#dropPullRequests();
    await messages.close();
    // Their arrival may have made the client library send another pull request.
    await this.#dropPullRequests();
  }

  #stop(): ConsumerMessages | undefined {
    this.#isEnding = true;
    this.#endPause();
    this.#pollAlarm.set(undefined);
    const messages = this.#messages;
    this.#messages = undefined;
    return messages;
  }

  /**
   * Makes the server drop this client's open pull requests, which it does on a consumer info
   * request. Otherwise nats-server before 2.10.14 assigns a NAKed message to such a request, finds
   * no subscriber, and does not redeliver the message until `ackWaitMs` has passed.
   */
  async #dropPullRequests(): Promise<void> {
    // While disconnected, no reply would come.
    if (!this.#owner.isConnected) return;
    await this.#jetStream?.manager.consumers.info(this.#options.name, this.#name).catch(() => {});
  }

  /** Deletes the consumer if it belongs to this ganglion alone. */
  async #deleteIfUnshared(): Promise<void> {
    if (this.#options.service !== undefined) return;
    await this.#jetStream?.manager.consumers.delete(this.#options.name, this.#name).catch(() => {});
  }

  /** Ends the consumer permanently. Call it after the last ack. */
  async close(): Promise<void> {
    // Without a service, no other program resumes the consumer, so skip the drain.
    if (this.#options.service === undefined) await this.#stop()?.close();
    else await this.drain();
    await this.#deleteIfUnshared();
  }
}

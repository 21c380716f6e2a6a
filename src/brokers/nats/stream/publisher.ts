/**
 * Publishes messages to a stream, and retransmits them until the stream acknowledges them.
 *
 * The stream deduplicates by message id, so the publisher simply resends every unacknowledged
 * message: after a reconnect, when an ack is late, or after a temporary refusal. Each topic's
 * `OrderedQueue` decides which messages may be sent, to preserve their order.
 */

import { Alarm } from "../../../io/alarm.ts";
import { systemClock } from "../../../io/clock.ts";
import { ClosedError, TransportError } from "../../../util/errors.ts";
import { because } from "../../../util/text/failure-reason.ts";
import { CountWaiters } from "../../../util/waiting/count-waiters.ts";
import { publishOptionsOf, type ReceivedMessage } from "../headers.ts";
import type { NatsLink } from "../link.ts";
import { BlockedQueues } from "./blocked-queues.ts";
import { FullStream } from "./full-stream.ts";
import type { CompleteStreamOptions } from "./options.ts";
import { OrderedQueue, type Queued } from "./ordered-queue.ts";
import type { StreamProvisioner } from "./provisioner.ts";
import { parsePublishAck } from "./publish-ack.ts";

/** A message for the stream. */
export interface StreamMessage extends Queued {
  readonly topic: string;
  readonly subject: string;
  readonly payload: Uint8Array;
  /** The whole header block, including the id by which the stream deduplicates the message. */
  readonly headers: Uint8Array;
  /** True if the message must be refused where the stream would ack it and discard it. */
  readonly mustBeKept?: boolean | undefined;
  /** See `Patience.holder`. */
  readonly isHeldBySender?: boolean | undefined;
  /** Called when the stream has stored the message, or with a cause if it never will. */
  readonly settled: (cause?: Error) => void;
}

interface UnackedMessage extends StreamMessage {
  readonly number: number;
  readonly sinceMs: number;
  readonly queue: OrderedQueue<UnackedMessage>;
}

export interface PublisherParts {
  readonly link: NatsLink;
  readonly provisioner: StreamProvisioner;
  /** The prefix of the reply subjects for acks, unique to this client. */
  readonly inbox: string;
  readonly bytesMax: number;
  readonly order: CompleteStreamOptions["order"];
  /** Called when there is room again. */
  readonly writable: () => void;
  /** Reports a failure that no caller can catch. */
  readonly failed: (what: string, cause: unknown) => void;
}

const unackedMax = 4_096;
/** The interval between checks for late acks. */
const ackCheckMs = 3_000;
/** A healthy stream always has younger messages in flight, and programs take a queue for congestion. */
const overdueMsMin = 1_000;

export class StreamPublisher {
  readonly #parts: PublisherParts;
  /** Unacknowledged messages by number. The reply subject contains the number. */
  readonly #unacked = new Map<number, UnackedMessage>();
  #bytes = 0;
  #count = 0;
  /** The non-empty queues, by subject. */
  readonly #queues = new Map<string, OrderedQueue<UnackedMessage>>();
  readonly #blocked: BlockedQueues<UnackedMessage>;
  readonly #full: FullStream;
  /** The subjects that send nothing until the server has said whether a consumer waits for them. */
  readonly #inDoubt = new Set<string>();
  /** True if the stream has unexpectedly refused a message on this connection. */
  #isForcedStrict = false;
  readonly #ackCheck = new Alarm(systemClock, () => this.#checkLateAcks());
  /** The number of the oldest message when the present interval of `#ackCheck` began. */
  #awaitedNumber = 0;
  /** The number of the last message that has been the oldest for a whole interval. */
  #stalledNumber = 0;
  /** Callers of `flushed`, by the number of the last message they wait for. */
  readonly #flushing = new CountWaiters();

  constructor(parts: PublisherParts) {
    this.#parts = parts;
    this.#full = new FullStream(parts.provisioner, parts.failed);
    this.#blocked = new BlockedQueues<UnackedMessage>({
      link: parts.link,
      provisioner: parts.provisioner,
      retry: (queue) => {
        queue.retry();
        this.#resume(queue);
      },
      giveUp: (queue, cause) => {
        for (const message of [...queue.messages]) this.#settle(message, cause);
        parts.writable();
      },
    });
    // The connection decides whether the process stays alive.
    this.#ackCheck.unref();
    parts.link.subscribe({
      subject: `${parts.inbox}.*`,
      queue: undefined,
      callback: (error, message) => {
        if (error === null) this.#handleReply(message);
      },
    });
  }

  /** False while the stream refuses a message of any topic. */
  get hasRoom(): boolean {
    const isBelowLimits = this.#unacked.size < unackedMax && this.#bytes < this.#parts.bytesMax;
    return isBelowLimits && this.#blocked.isEmpty;
  }

  /** Why the stream confirms no message now, if that is known. */
  get obstacle(): Error | undefined {
    return this.#full.error;
  }

  /** Set while the stream makes no progress. A long queue that advances is no problem. */
  get problem(): string | undefined {
    const stalled = this.#unacked.get(this.#stalledNumber);
    if (stalled === undefined) return undefined;
    const what = `the stream has not confirmed a message of ${stalled.topic} for ${ackCheckMs} ms or more`;
    const { obstacle } = this;
    return obstacle ? because(what, obstacle) : `${what}; check the NATS servers and their disks`;
  }

  /** The messages whose confirmation is overdue, counted by topic. */
  overdueCounts(): Map<string, number> {
    const counts = new Map<string, number>();
    const lastMs = systemClock.nowMs() - overdueMsMin;
    for (const { topic, sinceMs } of this.#unacked.values()) {
      if (sinceMs > lastMs) break;
      counts.set(topic, (counts.get(topic) ?? 0) + 1);
    }
    return counts;
  }

  /** Whether only one message per topic may be in flight. */
  get #isStrict(): boolean {
    const { order, provisioner, link } = this.#parts;
    if (order !== undefined) return order === "strict";
    return this.#isForcedStrict || provisioner.mayRefuse || !link.hasJetStream;
  }

  /** Sends a message as soon as the earlier ones of its topic allow. */
  send(message: StreamMessage): void {
    const { subject } = message;
    const known = this.#queues.get(subject);
    const queue = known ?? new OrderedQueue<UnackedMessage>(subject);
    this.#queues.set(subject, queue);
    this.#count += 1;
    const { topic, payload, headers, mustBeKept, isHeldBySender, settled } = message;
    const isIndependent = message.isIndependent === true && this.#parts.order !== "strict";
    const number = this.#count;
    const sinceMs = systemClock.nowMs();
    const sent = {
      topic,
      subject,
      payload,
      headers,
      mustBeKept,
      isHeldBySender,
      settled,
      isIndependent,
      number,
      sinceMs,
      queue,
    };
    this.#unacked.set(sent.number, sent);
    this.#bytes += byteCountOf(message);
    if (this.#unacked.size === 1) this.#scheduleAckCheck();
    queue.add(sent);
    if (mustBeKept === true && !this.#parts.provisioner.isKnownToKeep(subject)) {
      void this.#checkInterest(subject);
    }
    if (known === undefined && !this.#parts.provisioner.captures(subject)) {
      queue.hold();
      this.#blocked.addUnknown(queue);
    } else {
      this.#sendQueued(queue);
    }
    if (number === 1) this.#warnIfShared();
  }

  #warnIfShared(): void {
    const { identity, subjectsOfOtherPrefixes: subjects } = this.#parts.provisioner;
    if (subjects.length === 0) return;
    const cause = new TransportError(
      `it captures ${subjects.join(", ")} within the same limits, so the messages of one prefix can ` +
        "evict or block those of another; give each prefix its own stream name",
      { details: { stream: identity.name, subjects } },
    );
    this.#parts.failed(`programs with different prefixes share the stream ${identity.name}`, cause);
  }

  /**
   * Handles a permission violation for publishing to the subject, after which no ack will come.
   * @returns Whether a message was in flight. The oldest one is abandoned.
   */
  refused(subject: string, cause: unknown): boolean {
    const first = this.#queues.get(subject)?.messages[0];
    if (first === undefined) return false;
    const what = `the NATS server does not let this client publish to ${subject}`;
    this.#finish(first, new TransportError(because(what, cause), { cause }));
    return true;
  }

  /** Resends all unacknowledged messages after a reconnect, because they may be lost. */
  reconnected(): void {
    this.#isForcedStrict = false;
    for (const queue of this.#queues.values()) this.#resend(queue);
    void this.#blocked.retryAll();
  }

  /**
   * Resolves when the stream has stored, or permanently refused, all earlier messages.
   * @throws {ClosedError} (rejects) if `close` comes first.
   */
  flushed(signal?: AbortSignal): Promise<void> {
    if (this.#unacked.size === 0) return Promise.resolve();
    return this.#flushing.wait(this.#count, signal);
  }

  /** Stops waiting for acks. @returns How many messages may be lost. */
  close(): number {
    this.#blocked.close();
    this.#ackCheck.set(undefined);
    const lost = [...this.#unacked.values()].filter(({ isHeldBySender }) => !isHeldBySender);
    this.#unacked.clear();
    this.#queues.clear();
    this.#flushing.rejectAll(
      new ClosedError("the ganglion was closed before the stream had confirmed all messages"),
    );
    return lost.length;
  }

  /** Checks before sending, because the stream would also remember the id of a discarded message. */
  async #checkInterest(subject: string): Promise<void> {
    if (this.#inDoubt.has(subject)) return;
    this.#inDoubt.add(subject);
    const hasInterest = await this.#parts.provisioner.findInterest(subject);
    this.#inDoubt.delete(subject);
    const queue = this.#queues.get(subject);
    if (queue === undefined) return;
    if (!hasInterest) {
      const cause = new TransportError(
        `the stream keeps only messages that a service waits for, and none has subscribed to ${subject}; ` +
          "start the service once",
        { details: { subject } },
      );
      const refused = queue.messages.filter(({ mustBeKept }) => mustBeKept === true);
      for (const message of refused) this.#settle(message, cause);
    }
    this.#resume(queue);
  }

  /** Sends as many messages as the queue allows now. */
  #sendQueued(queue: OrderedQueue<UnackedMessage>): void {
    if (this.#inDoubt.has(queue.subject)) return;
    for (;;) {
      const next = queue.next(this.#isStrict);
      if (next === undefined) return;
      const { subject, payload, headers, number } = next;
      const options = publishOptionsOf(headers, `${this.#parts.inbox}.${number}`);
      try {
        this.#parts.provisioner.checkSize(subject, headers.length + payload.length);
        this.#parts.link.publishUncounted(subject, payload, options);
      } catch (cause) {
        // For example, the message is too long for the stream or this server.
        this.#settle(next, cause as Error);
      }
    }
  }

  /** Resends the unacknowledged messages of a queue. */
  #resend(queue: OrderedQueue<UnackedMessage>): void {
    queue.rewind();
    this.#sendQueued(queue);
  }

  #handleReply(message: ReceivedMessage): void {
    const sent = this.#unacked.get(Number(message.subject.slice(this.#parts.inbox.length + 1)));
    // An earlier copy was already acknowledged or refused.
    if (sent === undefined) return;
    const result = parsePublishAck(message, this.#parts.provisioner.identity);
    if (result === undefined) return;
    switch (result.kind) {
      case "taken":
        this.#finish(sent);
        return;
      case "never":
        this.#finish(sent, result.cause);
        return;
      case "not-now":
        if (result.isFull) void this.#full.refused(result.why);
        if (sent.queue.hold() && sent.isIndependent !== true) this.#forceStrict(result.why);
        this.#blocked.add(sent.queue);
        return;
      default:
        result satisfies never;
    }
  }

  /**
   * Sends one message per topic at a time from now on, because the stream may have stored later
   * messages before the one that it refused.
   */
  #forceStrict(why: string): void {
    if (this.#isForcedStrict || this.#parts.order !== undefined) return;
    this.#isForcedStrict = true;
    this.#parts.failed(
      "the stream has temporarily refused a message, and may have stored later ones before it; " +
        "this connection now sends one message per topic at a time",
      new TransportError(why),
    );
  }

  #finish(sent: UnackedMessage, cause?: Error): void {
    this.#settle(sent, cause);
    this.#resume(sent.queue);
  }

  /** Sends the next messages of a queue, and notifies the owner that there may be room. */
  #resume(queue: OrderedQueue<UnackedMessage>): void {
    this.#sendQueued(queue);
    this.#parts.writable();
  }

  #settle(sent: UnackedMessage, cause?: Error): void {
    const { queue } = sent;
    this.#unacked.delete(sent.number);
    this.#bytes -= byteCountOf(sent);
    queue.remove(sent, cause === undefined);
    if (queue.isEmpty) this.#queues.delete(queue.subject);
    this.#blocked.settled(queue);
    this.#full.settled();
    sent.settled(cause);
    if (this.#flushing.hasWaiters) this.#notifyFlushed();
  }

  /** Resends messages whose ack is late: either the message or its ack was lost. */
  #checkLateAcks(): void {
    const late = [...this.#queues.values()].filter((queue) => queue.markAwaited());
    if (this.#parts.link.isConnected) void this.#resendLate(late);
    this.#stalledNumber = this.#awaitedNumber;
    this.#scheduleAckCheck();
  }

  #scheduleAckCheck(): void {
    const [oldest] = this.#unacked.keys();
    if (oldest === undefined) return;
    this.#awaitedNumber = oldest;
    this.#ackCheck.set(systemClock.nowMs() + ackCheckMs);
  }

  async #resendLate(queues: readonly OrderedQueue<UnackedMessage>[]): Promise<void> {
    const { provisioner } = this.#parts;
    const [first] = queues;
    if (first === undefined) return;
    // If another stream captures the subject, the server does not report that our stream is gone or
    // lacks the subject. So check.
    await provisioner.ensureCaptured(first.subject).catch(() => {});
    for (const queue of queues) {
      if (this.#queues.get(queue.subject) !== queue) continue;
      if (provisioner.captures(queue.subject)) {
        this.#resend(queue);
      } else {
        queue.hold();
        this.#blocked.addUnknown(queue);
      }
    }
  }

  #notifyFlushed(): void {
    const [oldest = Number.POSITIVE_INFINITY] = this.#unacked.keys();
    this.#flushing.reached(oldest - 1);
  }
}

/** Never 0, even for an empty payload: with a limit of 1, each message waits for the one before. */
function byteCountOf({ subject, payload }: StreamMessage): number {
  return subject.length + payload.length;
}

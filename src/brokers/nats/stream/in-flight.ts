/**
 * Tracks the stream messages that are being processed, and acks or NAKs them.
 *
 * While a message is processed, the server gets in-progress signals. Then it gets an ack, or a NAK
 * with a growing redelivery delay. A message that has failed too often goes to a dead-letter topic,
 * with the cause.
 */
import { Alarm } from "../../../io/alarm.ts";
import { systemClock, wallClockNs } from "../../../io/clock.ts";
import { evictOldest } from "../../../util/collections/evict-oldest.ts";
import { reasonOf } from "../../../util/text/failure-reason.ts";
import { type Latch, makeLatch } from "../../../util/waiting/latch.ts";
import type { Subjects } from "../subjects.ts";
import { deadLetterHeaders } from "./dead-letter.ts";
import type { CompleteStreamOptions } from "./options.ts";
import { type Outcome, PendingAck } from "./pending-ack.ts";
import { deadLetterPart, type StreamProvisioner } from "./provisioner.ts";
import type { StreamPublisher } from "./publisher.ts";
import { type Job, RetriedLetter } from "./retried-letter.ts";
import type { StoredMessage } from "./stored-message.ts";

/**
 * How many processed messages, and how many messages awaiting redelivery, are remembered. The
 * server redelivers a processed message if its ack was lost, and it must not be processed twice.
 */
const rememberedMax = 4_096;
/** How many in-progress signals are sent per `ackWaitMs`. */
export const signalsPerAckWait = 3;
const nsPerMs = 1_000_000;
/** Time before a message without a reactant is delivered again. */
const returnDelayMs = 1_000;
/** The same for a job that `close` has no time for. An open pull request could get it again. */
export const abandonedDelayMs = 100;

/**
 * After this many deliveries, a message is abandoned, because it seems to crash the programs that
 * get it. The limit is higher than `attemptsMax` because a crash or a hung handler also counts for
 * the other messages of the program.
 */
export function deliveriesMaxOf(attemptsMax: number): number {
  return Math.max(4, 2 * attemptsMax);
}

export interface InFlightParts {
  readonly options: CompleteStreamOptions;
  readonly subjects: Subjects;
  readonly provisioner: StreamProvisioner;
  readonly publisher: StreamPublisher;
  /** The name of this ganglion, used if it has no service. */
  readonly id: string;
  /** The longest message to a subject, headers included. */
  readonly messageBytesMax: (subject: string) => number;
  /** Called when a message is abandoned, because its reactants have failed too often. */
  readonly gaveUp: (pending: PendingAck, cause: unknown) => void;
  /** Called once for a job that has been running for `ackWaitMs`. */
  readonly slow: (pending: PendingAck) => void;
  readonly failed: (what: string, cause: unknown) => void;
}

export class InFlight {
  readonly #parts: InFlightParts;
  /** Messages being processed, by `keyOf`. After an outage, the server redelivers them. */
  readonly #pending = new Map<string, PendingAck>();
  /** The processed messages, by `keyOf`. */
  readonly #processed = new Set<string>();
  /**
   * The local attempts for each unprocessed message, by `keyOf`. The server's count restarts at 1
   * if it loses the consumer.
   */
  readonly #attempts = new Map<string, number>();
  /** The consumers for which a message was already abandoned because programs crashed on it. */
  readonly #blamed = new Set<string>();
  readonly #progressAlarm = new Alarm(systemClock, () => this.#signalProgress());
  #isClosing = false;
  /** How many messages in flight only wait for `close` to NAK them. */
  #returnedCount = 0;
  #idle: Latch | undefined;

  constructor(parts: InFlightParts) {
    this.#parts = parts;
    // The connection decides whether the process stays alive.
    this.#progressAlarm.unref();
  }

  /** How many messages are being processed. */
  get count(): number {
    return this.#pending.size;
  }

  /**
   * Starts tracking a message.
   * @param target The topic or pattern of its consumer.
   * @returns Its receipt; undefined if it must not be processed.
   */
  begin(message: StoredMessage, target: string): PendingAck | undefined {
    const key = this.#keyOf(message);
    if (this.#processed.has(key)) {
      message.ack();
      return undefined;
    }
    if (this.#pending.has(key)) return undefined;
    const { consumer, deliveryCount } = message.info;
    const attempt = this.#countAttempt(key, deliveryCount);
    const pending = new PendingAck(message, attempt, (ended, outcome) =>
      this.#end(ended, outcome, target),
    );
    pending.isShared = this.#isShared;
    this.#track(key, pending);
    // The server stops delivering at the limit, and counts the messages of a crashed program too.
    const isDue = attempt > 1 || this.#pending.size >= this.#parts.options.inFlightMax / 4;
    if (this.#isShared) pending.deferral = isDue || this.#isClosing ? "due" : "allowed";
    if (!this.#seemsToCrash(message, deliveryCount)) return pending;
    // The programs that had this message have crashed. They also had the following messages, which
    // have as many deliveries without being tried. So abandon only the first message, and try the
    // others. If one of those causes the crashes, it will be the first next time.
    if (this.#blamed.has(consumer)) return pending;
    this.#blamed.add(consumer);
    pending.failed(new Error(`none of ${deliveryCount - 1} attempts has come to an end`));
    pending.release();
    return undefined;
  }

  /** Starts tracking a dead letter, which has one attempt. It is in flight until it is deleted. */
  beginRetry(letter: RetriedLetter): PendingAck {
    const pending = new PendingAck(letter, letter.delivery.attempt, (_, { kind }) => {
      if (kind === "taken") letter.ack();
      else letter.nak();
    });
    pending.pairing = letter.pairing;
    pending.isShared = true;
    this.#track(this.#keyOf(letter), pending);
    const done = (): void => this.#done(pending);
    letter.outcome.then(done, done);
    return pending;
  }

  #track(key: string, pending: PendingAck): void {
    this.#pending.set(key, pending);
    if (this.#pending.size === 1) this.#scheduleProgress();
  }

  /**
   * Whether the message was delivered so often without an outcome that it seems to crash programs.
   */
  #seemsToCrash({ info }: StoredMessage, deliveryCount: number): boolean {
    // Without a service, no other program has had the message.
    if (!this.#isShared || deliveryCount === 1) return false;
    const { attemptsMax, ackWaitMs } = this.#parts.options;
    // The server notices a crash after `ackWaitMs`. Version 2.9 also counts deliveries that it
    // never sent, many in quick succession.
    const ageMs = (Number(wallClockNs()) - info.timestampNanos) / nsPerMs;
    const crashCountMax = Math.min(deliveryCount - 1, Math.floor(ageMs / ackWaitMs));
    return crashCountMax >= deliveriesMaxOf(attemptsMax);
  }

  #countAttempt(key: string, deliveryCount: number): number {
    const count = (this.#attempts.get(key) ?? 0) + 1;
    this.#attempts.delete(key);
    this.#attempts.set(key, count);
    evictOldest(this.#attempts, rememberedMax);
    // Only the server's count covers other programs, but it includes deliveries that never arrived.
    return this.#isShared ? Math.max(count, deliveryCount) : count;
  }

  /** True if other programs of the service can process the messages that this program returns. */
  get #isShared(): boolean {
    return this.#parts.options.service !== undefined;
  }

  /** From now on, no ack is deferred, and a message without a reactant waits for `close`. */
  beginClosing(): void {
    this.#isClosing = true;
    for (const each of this.#pending.values()) each.hurry?.();
  }

  /** Resolves when no message is being processed. Call it after the last one has begun. */
  idle(): Promise<void> {
    this.#idle ??= makeLatch();
    this.#checkIdle();
    return this.#idle.opened;
  }

  #checkIdle(): void {
    if (this.#pending.size === this.#returnedCount) this.#idle?.open();
  }

  /**
   * NAKs all unfinished messages in order of arrival, so that other programs get them.
   * @returns How many of them were still being processed.
   */
  close(): number {
    const runningCount = Math.max(0, this.#pending.size - this.#returnedCount);
    for (const pending of this.#pending.values()) {
      pending.isRecalled = this.#isShared;
      pending.message.nak(pending.hasEnded ? undefined : abandonedDelayMs);
    }
    this.#pending.clear();
    this.#progressAlarm.set(undefined);
    return runningCount;
  }

  #end(pending: PendingAck, outcome: Outcome, target: string): void {
    const { message } = pending;
    switch (outcome.kind) {
      case "taken":
        this.#ack(pending);
        return;
      case "returned":
        if (this.#isClosing) {
          this.#returnedCount += 1;
          this.#checkIdle();
          return;
        }
        message.nak(returnDelayMs);
        break;
      case "failed":
        if (outcome.isPermanent || pending.attempt >= this.#parts.options.attemptsMax) {
          void this.#deadLetter(pending, outcome.cause, target);
          return;
        }
        message.nak(this.#retryDelayMs(pending));
        break;
    }
    this.#done(pending);
  }

  #retryDelayMs({ attempt }: PendingAck): number {
    const { retryDelaysMs } = this.#parts.options;
    return retryDelaysMs[attempt - 1] ?? retryDelaysMs.at(-1) ?? 0;
  }

  #ack(pending: PendingAck): void {
    const { message } = pending;
    message.ack();
    this.#done(pending);
    const key = this.#keyOf(message);
    this.#attempts.delete(key);
    evictOldest(this.#processed.add(key), rememberedMax);
  }

  /** Publishes the dead letter of a message, and acks the message once the letter is stored. */
  async #deadLetter(pending: PendingAck, cause: unknown, target: string): Promise<void> {
    const { options, subjects, provisioner, publisher, id, gaveUp, failed } = this.#parts;
    const { message, attempt } = pending;
    const topic = subjects.topicOf(message.subject);
    gaveUp(pending, cause);
    if (topic.startsWith(`${deadLetterPart}.`)) {
      this.#finishWithoutDeadLetter(pending);
      return;
    }
    const notStored = (refusal: unknown): void => {
      failed(`no stream stores the dead letter of ${topic}`, refusal);
      this.#finishWithoutDeadLetter(pending);
    };
    try {
      await provisioner.retainDeadLetters();
    } catch (refusal) {
      notStored(refusal);
      return;
    }
    // After `close`, another program gets the message.
    if (!this.#pending.has(this.#keyOf(message))) return;
    const { name, service = id } = options;
    const letterTopic = `${deadLetterPart}.${name}.${topic}`;
    const subject = subjects.of(letterTopic);
    const owner = this.#isShared && target !== topic ? `${service}.${target}` : service;
    const info = {
      topic,
      letterTopic,
      cause: reasonOf(cause),
      attempts: attempt,
      id: `${deadLetterPart}.${name}.${message.seq}.${owner}`,
    };
    const room = this.#parts.messageBytesMax(subject) - message.data.length;
    publisher.send({
      topic,
      subject,
      payload: message.data,
      headers: deadLetterHeaders(message, info, room),
      settled: (refusal) => {
        if (refusal === undefined) this.#ack(pending);
        else notStored(refusal);
      },
    });
  }

  /** Finishes an abandoned message for which no dead letter is stored. */
  #finishWithoutDeadLetter(pending: PendingAck): void {
    if (this.#parts.provisioner.state.retention === "limits") {
      // The stream keeps the message after the ack.
      this.#ack(pending);
      return;
    }
    // After an ack, the stream would discard the only copy.
    pending.message.nak(Math.max(returnDelayMs, ...this.#parts.options.retryDelaysMs));
    this.#done(pending);
  }

  #done(pending: PendingAck): void {
    this.#pending.delete(this.#keyOf(pending.message));
    this.#checkIdle();
  }

  #scheduleProgress(): void {
    this.#progressAlarm.set(
      systemClock.nowMs() + this.#parts.options.ackWaitMs / signalsPerAckWait,
    );
  }

  /** Sends in-progress signals, without which the server would redeliver the messages. */
  #signalProgress(): void {
    if (this.#pending.size === 0) return;
    for (const pending of [...this.#pending.values()]) {
      pending.message.working();
      pending.hurry?.();
      pending.signalCount += 1;
      // The first signal may come at once.
      if (this.#isShared && pending.signalCount === signalsPerAckWait + 1)
        this.#parts.slow(pending);
    }
    this.#scheduleProgress();
  }

  /**
   * The key includes the timestamp, because a recreated stream restarts at sequence number 1. In a
   * service, each consumer's copy is a job of its own.
   */
  #keyOf(job: Job): string {
    if (job instanceof RetriedLetter) return `letter ${job.seq}`;
    const { seq, info } = job;
    return `${seq} ${info.timestampNanos} ${this.#isShared ? info.consumer : ""}`;
  }
}

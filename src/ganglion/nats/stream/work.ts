/**
 * Tracks the stream messages that are being processed, and acks or NAKs them.
 *
 * While a message is processed, the server gets in-progress signals. Then it gets an ack, or a NAK
 * with a growing redelivery delay. A message that has failed too often goes to a dead-letter topic,
 * with the cause.
 */
import type { JsMsg } from "@nats-io/jetstream";
import { forgetOldest } from "../../../forget-oldest.ts";
import { Alarm } from "../../../io/alarm.ts";
import { systemClock, wallClockNs } from "../../../io/clock.ts";
import { reasonOf } from "../../../text/cause.ts";
import { makeGate } from "../../../waiting/gate.ts";
import type { Subjects } from "../subjects.ts";
import { Acknowledgement, type Verdict } from "./acknowledgement.ts";
import { deadLetterHeaders } from "./dead-letter.ts";
import { deadLetterPart, type StreamKeeper } from "./keeper.ts";
import type { CompleteStreamOptions } from "./options.ts";
import type { StreamPublisher } from "./publisher.ts";

/**
 * How many processed messages, and how many messages awaiting redelivery, are remembered. The
 * server redelivers a processed message if its ack was lost, and it must not be processed twice.
 */
const rememberedMax = 4_096;
/** How many in-progress signals are sent per `ackWaitMs`. */
const signsPerWait = 3;
/**
 * After `attemptsMax` times this many deliveries, a message is abandoned, because it seems to crash
 * the programs that get it. The limit is higher than `attemptsMax` because the server also counts
 * messages that closing programs return untried.
 */
const deliveriesPerAttempt = 2;
const nsPerMs = 1_000_000;
/** Time before a message without a reactant is delivered again. */
const returnDelayMs = 1_000;

export interface WorkParts {
  readonly options: CompleteStreamOptions;
  readonly subjects: Subjects;
  readonly keeper: StreamKeeper;
  readonly publisher: StreamPublisher;
  /** The name of this ganglion, used if it has no service. */
  readonly id: string;
  /** The longest message to a subject, headers included. */
  readonly messageBytesMax: (subject: string) => number;
  /** Called when a message is abandoned, because its reactants have failed too often. */
  readonly gaveUp: (topic: string, cause: unknown) => void;
  readonly failed: (what: string, cause: unknown) => void;
}

export class StreamWork {
  readonly #parts: WorkParts;
  /** Messages being processed, by `keyOf`. After an outage, the server redelivers them. */
  readonly #underWay = new Map<string, Acknowledgement>();
  /**
   * The timestamp of each processed message, by sequence number. A recreated stream reuses the
   * numbers, with other timestamps.
   */
  readonly #taken = new Map<number, number>();
  /**
   * The local attempts for each unprocessed message, by `keyOf`. The server's count restarts at 1
   * if it loses the consumer.
   */
  readonly #attempts = new Map<string, number>();
  /** The consumers for which a message was already abandoned because programs crashed on it. */
  readonly #blamed = new Set<string>();
  readonly #sign = new Alarm(systemClock, () => this.#giveSigns());
  #isClosing = false;
  /** How many messages in flight only wait for `close` to NAK them. */
  #leftCount = 0;
  readonly #idle = makeGate();

  constructor(parts: WorkParts) {
    this.#parts = parts;
    // The connection decides whether the process stays alive.
    this.#sign.unref();
  }

  /** Starts tracking a message. @returns Its receipt; undefined if it must not be processed. */
  begin(message: JsMsg): Acknowledgement | undefined {
    if (this.#taken.get(message.seq) === message.info.timestampNanos) {
      message.ack();
      return undefined;
    }
    const key = keyOf(message);
    if (this.#underWay.has(key)) return undefined;
    const acknowledgement = new Acknowledgement(
      message,
      this.#countAttempt(message),
      (of, verdict) => this.#end(of, verdict),
    );
    acknowledgement.isRecalled = this.#isClosing && this.#isShared;
    this.#underWay.set(key, acknowledgement);
    if (this.#underWay.size === 1) this.#setSign();
    const { deliveryCount, consumer } = message.info;
    if (!this.#seemsToCrash(message)) return acknowledgement;
    // The programs that had this message have crashed. They also had the following messages, which
    // have as many deliveries without being tried. So abandon only the first message, and try the
    // others. If one of those causes the crashes, it will be the first next time.
    if (this.#blamed.has(consumer)) return acknowledgement;
    this.#blamed.add(consumer);
    acknowledgement.failed(new Error(`none of ${deliveryCount - 1} attempts has come to an end`));
    acknowledgement.release();
    return undefined;
  }

  /**
   * Whether the message was delivered so often without an outcome that it seems to crash programs.
   */
  #seemsToCrash({ info }: JsMsg): boolean {
    // Without a service, no other program has had the message.
    if (!this.#isShared) return false;
    const { attemptsMax, ackWaitMs } = this.#parts.options;
    // The server notices a crash after `ackWaitMs`. Version 2.9 also counts deliveries that it
    // never sent, many in quick succession.
    const ageMs = (Number(wallClockNs()) - info.timestampNanos) / nsPerMs;
    const crashCountMax = Math.min(info.deliveryCount - 1, Math.floor(ageMs / ackWaitMs));
    return crashCountMax >= attemptsMax * deliveriesPerAttempt;
  }

  #countAttempt(message: JsMsg): number {
    const key = keyOf(message);
    const count = (this.#attempts.get(key) ?? 0) + 1;
    this.#attempts.delete(key);
    this.#attempts.set(key, count);
    forgetOldest(this.#attempts, rememberedMax);
    // Only the server's count covers other programs, but it includes deliveries that never arrived.
    return this.#isShared ? Math.max(count, message.info.deliveryCount) : count;
  }

  /** True if other programs of the service can process the messages that this program returns. */
  get #isShared(): boolean {
    return this.#parts.options.service !== undefined;
  }

  /** Starts no further message that another program can process. */
  recall(): void {
    this.#isClosing = true;
    for (const each of this.#underWay.values()) each.isRecalled = this.#isShared;
  }

  /** Resolves when no message is being processed. Call it after `recall`. */
  idle(): Promise<void> {
    this.#checkIdle();
    return this.#idle.opened;
  }

  #checkIdle(): void {
    if (this.#isClosing && this.#underWay.size === this.#leftCount) this.#idle.open();
  }

  /** NAKs all unfinished messages in order of arrival, so that other programs get them. */
  close(): void {
    for (const { message } of this.#underWay.values()) message.nak();
    this.#underWay.clear();
    this.#sign.set(undefined);
  }

  #end(acknowledgement: Acknowledgement, verdict: Verdict): void {
    const { message } = acknowledgement;
    switch (verdict.kind) {
      case "taken":
        this.#confirm(acknowledgement);
        return;
      case "returned":
        if (this.#isClosing) {
          this.#leftCount += 1;
          this.#checkIdle();
          return;
        }
        message.nak(returnDelayMs);
        break;
      case "failed":
        if (acknowledgement.attempt >= this.#parts.options.attemptsMax) {
          void this.#giveUp(acknowledgement, verdict.cause);
          return;
        }
        message.nak(this.#retryDelayMs(acknowledgement));
        break;
    }
    this.#done(acknowledgement);
  }

  #retryDelayMs({ attempt }: Acknowledgement): number {
    const { retryDelaysMs } = this.#parts.options;
    return retryDelaysMs[attempt - 1] ?? retryDelaysMs.at(-1) ?? 0;
  }

  #confirm(acknowledgement: Acknowledgement): void {
    const { message } = acknowledgement;
    message.ack();
    this.#done(acknowledgement);
    this.#attempts.delete(keyOf(message));
    this.#taken.set(message.seq, message.info.timestampNanos);
    forgetOldest(this.#taken, rememberedMax);
  }

  /** Publishes the dead letter of a message, and acks the message once the letter is stored. */
  async #giveUp(acknowledgement: Acknowledgement, cause: unknown): Promise<void> {
    const { options, subjects, keeper, publisher, id, gaveUp, failed } = this.#parts;
    const { message, attempt } = acknowledgement;
    const topic = subjects.topicOf(message.subject);
    gaveUp(topic, cause);
    if (topic.startsWith(`${deadLetterPart}.`)) {
      this.#letGo(acknowledgement);
      return;
    }
    const isKeptNowhere = (refusal: unknown): void => {
      failed(`no stream stores the dead letter of ${topic}`, refusal);
      this.#letGo(acknowledgement);
    };
    try {
      await keeper.holdDeadLetters();
    } catch (refusal) {
      isKeptNowhere(refusal);
      return;
    }
    // After `close`, another program gets the message.
    if (!this.#underWay.has(keyOf(message))) return;
    const { name, service = id } = options;
    const letterTopic = `${deadLetterPart}.${name}.${topic}`;
    const subject = subjects.of(letterTopic);
    const notes = {
      topic,
      letterTopic,
      cause: reasonOf(cause),
      attempts: attempt,
      id: `${deadLetterPart}.${name}.${message.seq}.${service}`,
    };
    const room = this.#parts.messageBytesMax(subject) - message.data.length;
    publisher.send({
      subject,
      payload: message.data,
      headers: deadLetterHeaders(message, notes, room),
      settled: (refusal) => {
        if (refusal === undefined) this.#confirm(acknowledgement);
        else isKeptNowhere(refusal);
      },
    });
  }

  /** Finishes an abandoned message for which no dead letter is stored. */
  #letGo(acknowledgement: Acknowledgement): void {
    if (this.#parts.keeper.state.retention === "limits") {
      // The stream keeps the message after the ack.
      this.#confirm(acknowledgement);
      return;
    }
    // After an ack, the stream would discard the only copy.
    acknowledgement.message.nak(Math.max(returnDelayMs, ...this.#parts.options.retryDelaysMs));
    this.#done(acknowledgement);
  }

  #done(acknowledgement: Acknowledgement): void {
    this.#underWay.delete(keyOf(acknowledgement.message));
    this.#checkIdle();
  }

  #setSign(): void {
    this.#sign.set(systemClock.nowMs() + this.#parts.options.ackWaitMs / signsPerWait);
  }

  /** Sends in-progress signals, without which the server would redeliver the messages. */
  #giveSigns(): void {
    if (this.#underWay.size === 0) return;
    for (const { message } of this.#underWay.values()) message.working();
    this.#setSign();
  }
}

/** The key includes the timestamp, because a recreated stream restarts at sequence number 1. */
function keyOf({ seq, info }: JsMsg): string {
  return `${seq} ${info.timestampNanos}`;
}

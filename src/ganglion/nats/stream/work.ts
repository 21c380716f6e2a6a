/**
 * StreamWork: messages from a stream that are being processed.
 *
 * The server gets signs that the work continues, and at the end the outcome: the message is
 * processed, or has to be delivered again, at growing intervals. A message that has failed too
 * often goes to a dead-letter topic, with the cause.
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
 * How many messages are remembered that were processed, or have to be delivered again. The former
 * are delivered again if their confirmation was lost, and must not be processed twice.
 */
const rememberedMax = 4_096;
/** How many signs the server gets in the time it waits for one. */
const signsPerWait = 3;
/**
 * After `attemptsMax` times this number of deliveries, a message is given up, because the programs
 * that get it seem to crash. The limit is higher than `attemptsMax` because the server also counts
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
  /** Called when a message is given up, because its reactants have failed too often. */
  readonly gaveUp: (topic: string, cause: unknown) => void;
  readonly failed: (what: string, cause: unknown) => void;
}

export class StreamWork {
  readonly #parts: WorkParts;
  /** Messages being processed, by `keyOf`: after an outage the server delivers them again. */
  readonly #underWay = new Map<string, Acknowledgement>();
  /**
   * The time of each processed message by its number. A stream that was created again begins with
   * 1, at another time.
   */
  readonly #taken = new Map<number, number>();
  /**
   * How often work on a message has begun here, by `keyOf`, until it is processed. The server
   * counts from 1 again if it has lost the consumer.
   */
  readonly #attempts = new Map<string, number>();
  /** Consumers with a message that was given up because programs crashed on it. */
  readonly #blamed = new Set<string>();
  readonly #sign = new Alarm(systemClock, () => this.#giveSigns());
  #isClosing = false;
  /** How many of the messages under way only wait for `close`, which returns them. */
  #leftCount = 0;
  readonly #idle = makeGate();

  constructor(parts: WorkParts) {
    this.#parts = parts;
    // The connection decides whether the process stays alive.
    this.#sign.unref();
  }

  /** Begins the work on a message. @returns Its receipt; undefined if there is nothing to do. */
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
    // The programs that had this message before have crashed. They also had the messages after it,
    // which have as many deliveries without being tried. So only the first message is given up, and
    // these are tried. If one of them is at fault, it is the first next time.
    if (this.#blamed.has(consumer)) return acknowledgement;
    this.#blamed.add(consumer);
    acknowledgement.failed(new Error(`none of ${deliveryCount - 1} attempts has come to an end`));
    acknowledgement.release();
    return undefined;
  }

  /** Whether programs have had the message this often, and never finished it. */
  #seemsToCrash({ info }: JsMsg): boolean {
    // Without a service, no other program has had it.
    if (!this.#isShared) return false;
    const { attemptsMax, ackWaitMs } = this.#parts.options;
    // The server notices a crash after `ackWaitMs`. Version 2.9 also counts deliveries that never
    // left it, many of them in a moment.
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
    // Only the server knows of other programs. But it also counts deliveries that never arrived.
    return this.#isShared ? Math.max(count, message.info.deliveryCount) : count;
  }

  /** True if other programs process what this one returns. */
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

  /** Returns all unfinished messages to the server, for other programs, in order of arrival. */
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

  /** Sends the dead letter of a message, which is confirmed when a stream has the letter. */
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

  /** Ends the work on a message that exists nowhere else. */
  #letGo(acknowledgement: Acknowledgement): void {
    if (this.#parts.keeper.state.retention === "limits") {
      // It stays in the stream.
      this.#confirm(acknowledgement);
      return;
    }
    // The stream would forget it.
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

  /** Without these signs the server would give the messages to another program. */
  #giveSigns(): void {
    if (this.#underWay.size === 0) return;
    for (const { message } of this.#underWay.values()) message.working();
    this.#setSign();
  }
}

/** The key includes the time, because a stream that was created again begins with number 1. */
function keyOf({ seq, info }: JsMsg): string {
  return `${seq} ${info.timestampNanos}`;
}

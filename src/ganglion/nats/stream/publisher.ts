/**
 * Publishes messages to a stream, and retransmits them until the stream acknowledges them.
 *
 * The stream deduplicates by message id, so the publisher simply resends every unacknowledged
 * message: after a reconnect, when an ack is late, or after a temporary refusal. Each topic's
 * `OrderedQueue` decides which messages may be sent, to preserve their order.
 */
import { ClosedError, TransportError } from "../../../errors.ts";
import { Alarm } from "../../../io/alarm.ts";
import { systemClock } from "../../../io/clock.ts";
import { because } from "../../../text/cause.ts";
import { Milestones } from "../../../waiting/milestones.ts";
import { publishOptionsOf, type Received } from "../headers.ts";
import type { NatsLink } from "../link.ts";
import { answerOf } from "./answer.ts";
import { HeldLanes } from "./held-lanes.ts";
import type { StreamKeeper } from "./keeper.ts";
import { Lane } from "./lane.ts";
import type { CompleteStreamOptions } from "./options.ts";

/** A message for the stream. */
export interface Letter {
  readonly subject: string;
  readonly payload: Uint8Array;
  /** The whole header block, including the id by which the stream deduplicates the message. */
  readonly headers: Uint8Array;
  /** Called when the stream has stored the message, or with a cause if it never will. */
  readonly settled: (cause?: Error) => void;
}

interface UnderWay extends Letter {
  readonly number: number;
  readonly lane: Lane<UnderWay>;
}

export interface PublisherParts {
  readonly link: NatsLink;
  readonly keeper: StreamKeeper;
  /** The prefix of the reply subjects for acks, unique to this client. */
  readonly inbox: string;
  readonly bytesMax: number;
  readonly order: CompleteStreamOptions["order"];
  /** Called when there is room again. */
  readonly writable: () => void;
  /** Reports a failure that no caller can catch. */
  readonly failed: (what: string, cause: unknown) => void;
}

const underWayMax = 4_096;
/** The interval between checks for late acks. */
const lookMs = 3_000;

export class StreamPublisher {
  readonly #parts: PublisherParts;
  /** Unacknowledged messages by number. The reply subject contains the number. */
  readonly #underWay = new Map<number, UnderWay>();
  #bytes = 0;
  #count = 0;
  /** The non-empty queues, by subject. */
  readonly #lanes = new Map<string, Lane<UnderWay>>();
  readonly #held: HeldLanes<UnderWay>;
  /** True if the stream has unexpectedly refused a message on this connection. */
  #isWary = false;
  readonly #look = new Alarm(systemClock, () => this.#lookForLate());
  /** Callers of `flushed`, by the number of the last message they wait for. */
  readonly #flushing = new Milestones();

  constructor(parts: PublisherParts) {
    this.#parts = parts;
    this.#held = new HeldLanes<UnderWay>({
      link: parts.link,
      keeper: parts.keeper,
      retry: (lane) => {
        lane.retry();
        this.#goOn(lane);
      },
      giveUp: (lane, cause) => {
        for (const letter of [...lane.letters]) this.#settle(letter, cause);
        parts.writable();
      },
    });
    // The connection decides whether the process stays alive.
    this.#look.unref();
    parts.link.subscribe({
      subject: `${parts.inbox}.*`,
      queue: undefined,
      callback: (error, message) => {
        if (error === null) this.#answered(message);
      },
    });
  }

  /** False while the stream refuses a message of any topic. */
  get hasRoom(): boolean {
    const isShort = this.#underWay.size < underWayMax && this.#bytes < this.#parts.bytesMax;
    return isShort && this.#held.isEmpty;
  }

  /** Whether only one message per topic may be in flight. */
  get #isStrict(): boolean {
    const { order, keeper, link } = this.#parts;
    if (order !== undefined) return order === "strict";
    return this.#isWary || keeper.mayRefuse || !link.hasJetStream;
  }

  /** Sends a message as soon as the earlier ones of its topic allow. */
  send(letter: Letter): void {
    const { subject } = letter;
    const known = this.#lanes.get(subject);
    const lane = known ?? new Lane<UnderWay>(subject);
    this.#lanes.set(subject, lane);
    this.#count += 1;
    const sent: UnderWay = { ...letter, number: this.#count, lane };
    this.#underWay.set(sent.number, sent);
    this.#bytes += byteCountOf(letter);
    if (this.#underWay.size === 1) this.#look.set(systemClock.nowMs() + lookMs);
    lane.add(sent);
    if (known === undefined && !this.#parts.keeper.takes(subject)) {
      lane.hold();
      this.#held.addUnknown(lane);
    } else {
      this.#go(lane);
    }
  }

  /**
   * Handles a permission violation for publishing to the subject, after which no ack will come.
   * @returns Whether a message was in flight. The oldest one is abandoned.
   */
  refused(subject: string, cause: unknown): boolean {
    const first = this.#lanes.get(subject)?.letters[0];
    if (first === undefined) return false;
    const what = `the NATS server does not let this end publish to ${subject}`;
    this.#over(first, new TransportError(because(what, cause), { cause }));
    return true;
  }

  /** Resends all unacknowledged messages after a reconnect, because they may be lost. */
  reconnected(): void {
    this.#isWary = false;
    for (const lane of this.#lanes.values()) this.#repeat(lane);
    void this.#held.tryAll();
  }

  /**
   * Resolves when the stream has stored, or permanently refused, all earlier messages.
   * @throws {ClosedError} (rejects) if `close` comes first.
   */
  flushed(signal?: AbortSignal): Promise<void> {
    if (this.#underWay.size === 0) return Promise.resolve();
    return this.#flushing.wait(this.#count, signal);
  }

  /** Stops waiting for acks. @returns How many messages the stream may not have. */
  close(): number {
    this.#held.close();
    this.#look.set(undefined);
    const { size } = this.#underWay;
    this.#underWay.clear();
    this.#lanes.clear();
    this.#flushing.giveUp(
      new ClosedError("the ganglion was closed before the stream had confirmed all"),
    );
    return size;
  }

  /** Sends as many messages as the queue allows now. */
  #go(lane: Lane<UnderWay>): void {
    for (;;) {
      const next = lane.next(this.#isStrict);
      if (next === undefined) return;
      const { subject, payload, headers, number } = next;
      const options = { ...publishOptionsOf(headers), reply: `${this.#parts.inbox}.${number}` };
      try {
        this.#parts.keeper.checkSize(subject, headers.length + payload.length);
        this.#parts.link.publishUncounted(subject, payload, options);
      } catch (cause) {
        // For example, the message is too long for the stream or this server.
        this.#settle(next, cause as Error);
      }
    }
  }

  /** Resends the unacknowledged messages of a queue. */
  #repeat(lane: Lane<UnderWay>): void {
    lane.doubt();
    this.#go(lane);
  }

  #answered(message: Received): void {
    const sent = this.#underWay.get(Number(message.subject.slice(this.#parts.inbox.length + 1)));
    // An earlier copy was already acknowledged or refused.
    if (sent === undefined) return;
    const answer = answerOf(message, this.#parts.keeper.identity);
    if (answer === undefined) return;
    switch (answer.kind) {
      case "taken":
        this.#over(sent);
        return;
      case "never":
        this.#over(sent, answer.cause);
        return;
      case "not-now":
        if (sent.lane.hold()) this.#beWary(answer.why);
        this.#held.add(sent.lane);
        return;
      default:
        answer satisfies never;
    }
  }

  /**
   * Sends one message per topic at a time from now on, because the stream may have stored later
   * messages before the one that it refused.
   */
  #beWary(why: string): void {
    if (this.#isWary || this.#parts.order !== undefined) return;
    this.#isWary = true;
    this.#parts.failed(
      "the stream has refused a message for now, and may have taken later ones before it; " +
        "on this connection one of a topic goes at a time from now on",
      new TransportError(why),
    );
  }

  #over(sent: UnderWay, cause?: Error): void {
    this.#settle(sent, cause);
    this.#goOn(sent.lane);
  }

  /** Sends the next messages of a queue, and notifies the owner that there may be room. */
  #goOn(lane: Lane<UnderWay>): void {
    this.#go(lane);
    this.#parts.writable();
  }

  #settle(sent: UnderWay, cause?: Error): void {
    const { lane } = sent;
    this.#underWay.delete(sent.number);
    this.#bytes -= byteCountOf(sent);
    lane.remove(sent, cause === undefined);
    if (lane.isEmpty) this.#lanes.delete(lane.subject);
    this.#held.wentOn(lane);
    sent.settled(cause);
    if (this.#flushing.isAwaited) this.#tellFlushed();
  }

  /** Resends messages whose ack is late: either the message or its ack was lost. */
  #lookForLate(): void {
    const late = [...this.#lanes.values()].filter((lane) => lane.markAwaited());
    if (this.#parts.link.isConnected) void this.#repeatLate(late);
    if (this.#underWay.size > 0) this.#look.set(systemClock.nowMs() + lookMs);
  }

  async #repeatLate(lanes: readonly Lane<UnderWay>[]): Promise<void> {
    const { keeper } = this.#parts;
    const [first] = lanes;
    if (first === undefined) return;
    // If another stream captures the subject, the server does not report that our stream is gone or
    // lacks the subject. So check.
    await keeper.cover(first.subject).catch(() => {});
    for (const lane of lanes) {
      if (this.#lanes.get(lane.subject) !== lane) continue;
      if (keeper.takes(lane.subject)) {
        this.#repeat(lane);
      } else {
        lane.hold();
        this.#held.addUnknown(lane);
      }
    }
  }

  #tellFlushed(): void {
    const [oldest = Number.POSITIVE_INFINITY] = this.#underWay.keys();
    this.#flushing.reached(oldest - 1);
  }
}

/** Never 0, even for an empty payload: with a limit of 1, each message waits for the one before. */
function byteCountOf({ subject, payload }: Letter): number {
  return subject.length + payload.length;
}

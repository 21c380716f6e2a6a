/**
 * Requests the messages of a JetStream pull consumer, as many as its owner has room for.
 *
 * The client library can only keep a fixed number of messages requested, and can limit either their
 * number or their bytes. A server disconnects a client with too many pending bytes (64 MB by default).
 *
 * Source: NATS ADR-13, "Pull Subscribe internals".
 */
import { Alarm } from "../../../io/alarm.ts";
import { systemClock } from "../../../io/clock.ts";
import { makeLatch } from "../../../util/waiting/latch.ts";
import { headerIn, type ReceivedMessage } from "../headers.ts";
import type { NatsLink, NatsSubscription } from "../link.ts";
import { StoredMessage } from "./stored-message.ts";

const nsPerMs = 1_000_000;
/** The server ends a pull request after this time, and says so. */
const pullMs = 3_000;
/** The same for an owner that calls `finish`, which may wait that long. */
const shortPullMs = 1_000;
/**
 * A request that has not ended this long after its time was lost. The delivering server may be
 * another one of the cluster than the connected one, and then only silence shows that it is gone.
 * nats-server 2.9 can also end a request silently.
 */
const graceMs = 1_000;
/** The pause after a request that the server could not serve. */
const retryMs = 250;
const utf8 = new TextEncoder();

export interface PullerOwner {
  /** How many more messages it can take, including those that are requested. */
  room(): number;
  /** Called before each request. If it returns false, the owner calls `pull` later. */
  admitPull(): boolean;
  /** True if it will call `finish` before `stop`. */
  finishes(): boolean;
  /** How many bytes one request may bring. */
  bytesMax(): number;
  arrived(message: StoredMessage): void;
  /** A request was not served. The consumer may be gone. */
  unserved(): void;
  /** The server refuses the requests because of the consumer's limits. */
  refused(reason: string): void;
}

/**
 * A subscription with at most one open request. A message does not name its request, so only its
 * subscription can tell.
 */
interface Lane {
  readonly inbox: string;
  readonly subscription: NatsSubscription;
  readonly alarm: Alarm;
  /** The reply subject of the open request, or of the last one. */
  reply: string;
  batch: number;
  /** How many messages the open request may still bring; 0 if there is none. */
  remaining: number;
  isPausing: boolean;
}

export class Puller {
  readonly #link: NatsLink;
  readonly #subject: string;
  readonly #owner: PullerOwner;
  /** Two, so that one request travels while the messages of the other are processed. */
  readonly #lanes: readonly Lane[];
  #pullCount = 0;
  #isStopped = false;
  /** Opens when the last request has ended. */
  readonly #finished = makeLatch();
  /** True if the next message exceeds the bytes of any request, as after `max_payload` was lowered. */
  #isNextTooLong = false;

  /**
   * Subscribes. Call `pull` next.
   * @param subject That of the consumer's pull requests.
   * @param inbox A prefix of reply subjects that no other puller has used.
   */
  constructor(link: NatsLink, subject: string, inbox: string, owner: PullerOwner) {
    this.#link = link;
    this.#subject = subject;
    this.#owner = owner;
    this.#lanes = ["a", "b"].map((name) => this.#openLane(`${inbox}.${name}`));
  }

  /** How many requests are open. */
  get openCount(): number {
    return this.#lanes.filter(({ remaining }) => remaining > 0).length;
  }

  get isPulling(): boolean {
    return this.#lanes.some(({ remaining }) => remaining > 0);
  }

  /** Requests as many messages as the owner has room for. */
  pull(): void {
    if (this.#isStopped && this.openCount === 0) this.#finished.open();
    if (this.#isStopped || !this.#link.isConnected) return;
    for (const lane of this.#lanes) {
      if (!isFree(lane)) continue;
      const requested = this.#lanes.reduce((sum, { remaining }) => sum + remaining, 0);
      const missing = this.#owner.room() - requested;
      if (missing <= 0 || !this.#owner.admitPull()) return;
      this.#request(lane, Math.ceil(missing / this.#lanes.filter(isFree).length));
    }
  }

  /** The requests of an earlier connection may be lost. */
  reconnected(): void {
    for (const lane of this.#lanes) lane.remaining = 0;
    this.pull();
  }

  /** Makes no further request. Resolves when the open ones are served or have expired. */
  finish(): Promise<void> {
    this.#isStopped = true;
    if (this.openCount === 0 || !this.#link.isConnected) return Promise.resolve();
    return this.#finished.opened;
  }

  /**
   * Ends all requests. Resolves when the messages that the connected server has sent have arrived.
   * Those on their way from another server are lost, and come again after `ackWaitMs`.
   */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#finished.open();
    for (const { alarm } of this.#lanes) alarm.set(undefined);
    const ends = this.#lanes.map(({ subscription }) => this.#link.unsubscribe(subscription));
    // While disconnected, no reply would come.
    if (this.#link.isConnected)
      await Promise.race([Promise.all(ends), this.#link.flushed().catch(() => {})]);
  }

  #openLane(inbox: string): Lane {
    const lane: Lane = {
      inbox,
      subscription: {
        subject: `${inbox}.*`,
        queue: undefined,
        callback: (error, message) => {
          if (error === null) this.#receive(lane, message);
        },
      },
      alarm: new Alarm(systemClock, () => this.#wake(lane)),
      reply: "",
      batch: 0,
      remaining: 0,
      isPausing: false,
    };
    // The connection decides whether the process stays alive.
    lane.alarm.unref();
    this.#link.subscribe(lane.subscription);
    return lane;
  }

  #request(lane: Lane, count: number): void {
    const [batch, bytesMax] = this.#isNextTooLong ? [1, 0] : [count, this.#owner.bytesMax()];
    this.#isNextTooLong = false;
    this.#pullCount += 1;
    lane.reply = `${lane.inbox}.${this.#pullCount}`;
    lane.batch = batch;
    lane.remaining = batch;
    const durationMs = this.#owner.finishes() ? shortPullMs : pullMs;
    lane.alarm.set(systemClock.nowMs() + durationMs + graceMs);
    const request = `{"batch":${batch},"max_bytes":${bytesMax},"expires":${durationMs * nsPerMs}}`;
    this.#link.publishUncounted(this.#subject, utf8.encode(request), { reply: lane.reply });
  }

  #receive(lane: Lane, message: ReceivedMessage): void {
    const { reply } = message;
    if (reply) {
      lane.remaining = Math.max(0, lane.remaining - 1);
      this.#owner.arrived(new StoredMessage(message, reply, this.#link));
    } else if (lane.remaining > 0 && message.subject === lane.reply) {
      this.#requestEnded(lane, message);
    }
    this.pull();
  }

  #requestEnded(lane: Lane, { headers }: ReceivedMessage): void {
    const [status, description] = [headers?.code, headers?.description ?? ""];
    // A cluster sends a message only after it has replicated the delivery, so this status may have
    // overtaken messages. It says how many will not come.
    const unsentCount = Number(headerIn(headers, "Nats-Pending-Messages") || lane.remaining);
    const isEmpty = unsentCount === lane.batch;
    lane.remaining = unsentCount < lane.remaining ? lane.remaining - unsentCount : 0;
    if (status === 408 || /batch completed/i.test(description)) return;
    if (/exceeds maxbytes/i.test(description)) {
      this.#isNextTooLong = isEmpty;
      return;
    }
    if (this.#isStopped) return;
    lane.isPausing = true;
    lane.alarm.set(systemClock.nowMs() + retryMs);
    if (/^exceeded max|push based/i.test(description)) this.#owner.refused(description);
    else this.#owner.unserved();
  }

  #wake(lane: Lane): void {
    if (lane.remaining > 0 && this.#link.isConnected) this.#owner.unserved();
    lane.remaining = 0;
    lane.isPausing = false;
    this.pull();
  }
}

function isFree({ remaining, isPausing }: Lane): boolean {
  return remaining === 0 && !isPausing;
}

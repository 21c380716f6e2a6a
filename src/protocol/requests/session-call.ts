/**
 * An incoming call in a session. It buffers the frames that it has sent until the requester has
 * them, so that it can retransmit them.
 */
import type { PlexusId } from "../kept/control-messages.ts";
import {
  type CallAddress,
  type CallChannel,
  type CallMessage,
  type CallProgress,
  costOf,
  type Fail,
  type Failure,
  type Refusal,
  type Refuse,
  type Reply,
  type ResponderFrame,
  windowCost,
} from "./call-frame.ts";
import { Call } from "./call-queue.ts";

/** What a call needs from its session. */
export interface CallSession<M extends CallMessage> {
  readonly address: CallAddress;
  readonly channel: CallChannel<ResponderFrame<M>>;
  /** The number of the last `welcome` that was sent. */
  readonly beat: number;
  readonly readUntilMs: number;
  /** All cancellations that the requester sent before this time have been read. */
  readonly confirmedMs: number;
  /** True while the requester's heartbeats are overdue. */
  readonly isSilent: boolean;
  /** The delay that every frame may have had; see `SteadyDelay`. */
  readonly steadyDelayMs: number;
  /** The smallest difference so far between a frame's arrival time and its `sentMs`. */
  readonly offsetMs: number;
  /** The call has sent its last frame. */
  completed(call: SessionCall<M>): void;
}

interface SentFrame<M> {
  readonly frame: Reply<M> | Fail | Refuse;
  readonly cost: number;
  /** The session's `beat` when the frame was last sent. */
  beat: number;
}

export class SessionCall<M extends CallMessage> extends Call<M> {
  readonly id: number;
  readonly canHandBack = true;
  /** The total cost of the buffered frames. */
  cost = 0;
  /** This call's share of the responder's memory limit for finished calls. */
  reservedCost = 0;
  /** When the link returned after a stall. The cancellation may still be on its way then. */
  resumedMs: number = Number.NEGATIVE_INFINITY;
  /** True if it has had to wait for a confirmation before. */
  wasHeld = false;
  #leftMs = Number.POSITIVE_INFINITY;
  /** The session's `offsetMs` at its arrival. */
  readonly #offsetMs: number;
  readonly #session: CallSession<M>;
  /** The frames that were sent but not consumed, starting with part `#consumed`. */
  #sent: SentFrame<M>[] = [];
  #consumed = 0;

  constructor(session: CallSession<M>, id: number, message: M, startByMs: number, endsMs: number) {
    super(message, startByMs, endsMs);
    this.#session = session;
    this.#offsetMs = session.offsetMs;
    this.id = id;
  }

  get sender(): PlexusId {
    return this.#session.address.to;
  }

  get channel(): CallChannel<ResponderFrame<M>> {
    return this.#session.channel;
  }

  get readUntilMs(): number {
    return this.#session.readUntilMs;
  }

  /** The part of its delay that only a later and faster frame has revealed. */
  get #revealedDelayMs(): number {
    return Math.max(0, this.#offsetMs - this.#session.offsetMs);
  }

  /** The time that was left at its arrival, if the link has no steady delay. */
  get leftMs(): number {
    return this.#leftMs - this.#revealedDelayMs;
  }

  set leftMs(ms: number) {
    this.#leftMs = ms;
  }

  /** True if the steady delay may have used up the timeout. The call then awaits a measurement. */
  get isInDoubt(): boolean {
    return this.leftMs > 0 && this.#session.steadyDelayMs >= this.leftMs;
  }

  /** The measurement and the call take a round trip each, so each has half of the time. */
  override get startByMs(): number {
    const doubtMs = this.isInDoubt ? this.leftMs / 2 : this.#session.steadyDelayMs;
    return super.startByMs - this.#revealedDelayMs - doubtMs;
  }

  get isBlocked(): boolean {
    const { channel, isSilent, confirmedMs } = this.#session;
    return channel.isBlocked || isSilent || confirmedMs < this.resumedMs || this.isInDoubt;
  }

  get hasCredit(): boolean {
    return this.cost < windowCost && !this.#session.channel.isBlocked;
  }

  reply(message: M | undefined, isLast: boolean): Error | undefined {
    const { address } = this.#session;
    const part = this.#consumed + this.#sent.length;
    const frame: Reply<M> = { kind: "reply", address, id: this.id, part, isLast, message };
    return this.#send(frame, costOf(message), isLast);
  }

  fail(failure: Failure): void {
    const part = this.#consumed + this.#sent.length;
    const head = { kind: "fail", address: this.#session.address, id: this.id, part } as const;
    const error = this.#send({ ...head, failure }, costOf({ bytes: failure.data }), true);
    if (error === undefined) return;
    const short = { name: error.name, message: error.message, data: new Uint8Array(0) };
    this.#send({ ...head, failure: short }, costOf(undefined), true);
  }

  refuse(reason: Refusal): void {
    const { address } = this.#session;
    this.#send({ kind: "refuse", address, id: this.id, reason }, costOf(undefined), true);
  }

  /** Releases the first `consumed` parts, which the reader has consumed. */
  credit(consumed: number): void {
    const released = this.#sent.splice(0, Math.max(0, consumed - this.#consumed));
    this.#consumed += released.length;
    for (const { cost } of released) this.cost -= cost;
    if (released.length > 0) this.onChange?.();
  }

  /**
   * Retransmits the frames that the requester lacks. A frame is lost, rather than in flight, if a
   * `welcome` that was sent after it has arrived.
   */
  check({ received, consumed }: CallProgress, seenBeat: number): void {
    this.credit(consumed);
    const missing = this.#sent.slice(Math.max(0, received - this.#consumed));
    if (missing[0] === undefined || missing[0].beat >= seenBeat) return;
    for (const each of missing) {
      each.beat = this.#session.beat;
      this.#session.channel.send(each.frame);
    }
  }

  #send(frame: SentFrame<M>["frame"], cost: number, isLast: boolean): Error | undefined {
    const session = this.#session;
    const error = session.channel.send(frame);
    // If a refusal cannot be sent now, the next `check` retransmits it.
    if (error !== undefined && frame.kind !== "refuse") return error;
    const sent = { frame, cost, beat: session.beat };
    // An array literal has no spare capacity, and most calls send only one frame.
    if (this.#sent.length === 0) this.#sent = [sent];
    else this.#sent.push(sent);
    this.cost += cost;
    if (isLast) session.completed(this);
    return undefined;
  }
}

/**
 * The requester's side of a session. Each call ends exactly once, and its outcome says whether the
 * request can be retried safely.
 */

import {
  type CallAddress,
  type CallChannel,
  type CallMessage,
  type CallProgress,
  costOf,
  type Failure,
  type Refusal,
  type Reply,
  type RequesterFrame,
  type Reset,
  type ResponderFrame,
  sessionMemoryMs,
  tickMs,
  type Welcome,
  windowCost,
} from "./call-frame.ts";
import { wholeMsOf } from "./call-mark.ts";
import { IdTable } from "./id-table.ts";

/**
 * Why a call ends without a reply, besides the refusals of the responder:
 * - `unsent`: the session did not open.
 * - `gone`: the responder has been silent for too long.
 */
export type CallEnd = Refusal | "unsent" | "gone";

/** True if the handler has not started, and never will. */
export function isSafeToRepeat(end: CallEnd): boolean {
  return end !== "aborted" && end !== "lost" && end !== "gone";
}

/** Receives the outcome of a call. Every method except `part` ends the call. */
export interface CallSink<M> {
  part(message: M): void;
  /** @param message Undefined for the end of a stream. */
  completed(message: M | undefined): void;
  failed(failure: Failure): void;
  unanswered(end: CallEnd): void;
  /** The transport refused the request. */
  unsendable(error: Error): void;
}

export class OutgoingCall<M> {
  /** -1 until the request is sent. */
  id = -1;
  sentMs = 0;
  received = 0;
  consumed = 0;
  /** The cost of the parts that were consumed since the last `credit`, and of those that wait. */
  unreportedCost = 0;
  bufferedCost = 0;
  /** For the owner: the async context in which to send a request that waits for the session. */
  context: { runInAsyncScope(act: () => void): void } | undefined = undefined;
  readonly message: M;
  readonly endsMs: number;
  readonly sink: CallSink<M>;

  constructor(message: M, endsMs: number, sink: CallSink<M>) {
    this.message = message;
    this.endsMs = endsMs;
    this.sink = sink;
  }
}

/** What a session needs from its owner, besides sending. */
export interface RequesterChannel<M> extends CallChannel<RequesterFrame<M>> {
  /** How long the responder may be silent now. Infinite while it is known to be alive. */
  readonly silenceMsMax: number;
}

/**
 * `retired`: finishes its calls, but accepts no new ones. `refused`: the responder rejected the
 * session.
 */
export type SessionState = "opening" | "open" | "retired" | "refused" | "closed";

/** A session without calls is closed after this time, so that an idle program sends nothing. */
const idleMsMax = sessionMemoryMs / 3;
/** Keeps a `check` within the 16 KiB that every transport allows besides a payload. */
const checkedCallsMax = 500;

export class RequesterSession<M extends CallMessage> {
  readonly address: CallAddress;
  readonly channel: RequesterChannel<M>;
  state: SessionState = "opening";
  /** Calls that wait for the session to open. */
  readonly #unsent = new Set<OutgoingCall<M>>();
  readonly #calls = new IdTable<OutgoingCall<M>>();
  #token = 0;
  #beat = 0;
  #nextId = 0;
  #endedBelow = 0;
  /** The last `endedBelow` that was sent. */
  #reportedBelow = 0;
  /** Calls below this id were sent before the last tick. */
  #oldBelow = 0;
  /** True if the next `welcome` is to be followed by a `check`. */
  #isCheckDue = false;
  /** The time since the last frame, advanced by each timer tick while calls are open. */
  #silentMs = 0;
  #usedMs: number;

  constructor(address: CallAddress, channel: RequesterChannel<M>, nowMs: number) {
    this.address = address;
    this.channel = channel;
    this.#usedMs = nowMs;
  }

  get callCount(): number {
    return this.#calls.size + this.#unsent.size;
  }

  /** True if calls are open and the responder has been silent for two ticks. */
  get isSuspect(): boolean {
    return this.#silentMs >= 2 * tickMs;
  }

  /** Sends `hello`: to open the session, or to find out what was lost with a connection. */
  sendHello(nowMs: number): void {
    if (this.state === "closed" || this.state === "refused") return;
    this.#isCheckDue = this.#calls.size > 0;
    this.#reportedBelow = this.#endedBelow;
    this.channel.send({
      kind: "hello",
      address: this.address,
      token: this.#token,
      sentMs: Math.floor(nowMs),
      endedBelow: this.#endedBelow,
    });
  }

  /** Call this only while the session is opening or open. */
  start(call: OutgoingCall<M>, nowMs: number): void {
    this.#usedMs = nowMs;
    if (this.state !== "open") {
      this.#unsent.add(call);
      return;
    }
    // After a pause, the `welcome` may be read before the timeout's timer has fired.
    if (nowMs >= call.endsMs) return call.sink.unanswered("expired");
    call.id = this.#nextId++;
    call.sentMs = nowMs;
    this.#calls.add(call.id, call);
    this.#reportedBelow = this.#endedBelow;
    const error = this.channel.send({
      kind: "request",
      address: this.address,
      id: call.id,
      token: this.#token,
      sentMs: Math.floor(nowMs),
      endedBelow: this.#endedBelow,
      timeoutMs: wholeMsOf(call.endsMs - nowMs),
      message: call.message,
    });
    if (error !== undefined && this.#remove(call)) call.sink.unsendable(error);
  }

  /** Cancels a call. Its sink is not called again. */
  cancel(call: OutgoingCall<M>): void {
    if (call.id < 0) this.#unsent.delete(call);
    if (!this.#remove(call)) return;
    this.channel.send({ kind: "cancel", address: this.address, id: call.id });
  }

  /** Records that the reader has consumed a part with this `costOf`. */
  consume(call: OutgoingCall<M>, cost: number): void {
    call.consumed += 1;
    call.bufferedCost -= cost;
    call.unreportedCost += cost;
    if (call.unreportedCost < windowCost / 4 || !this.#calls.has(call.id)) return;
    call.unreportedCost = 0;
    const { id, consumed } = call;
    this.channel.send({ kind: "credit", address: this.address, id, consumed });
  }

  receive(frame: ResponderFrame<M>, nowMs: number): void {
    if (this.state === "closed") return;
    this.#silentMs = 0;
    if (frame.kind === "reply") this.#reply(frame);
    else if (frame.kind === "welcome") this.#welcome(frame, nowMs);
    else if (frame.kind === "drain") this.#drain(frame.fromId);
    else if (frame.kind === "reset") this.#reset(frame, nowMs);
    else {
      const call = this.#calls.get(frame.id);
      if (call === undefined) return;
      if (frame.kind === "refuse") {
        // The responder's estimate is wrong if the local clock has stopped, as in a suspended
        // laptop.
        if (frame.reason === "expired" && call.endsMs - nowMs > tickMs) this.state = "retired";
        this.#end(call, frame.reason);
      } else if (frame.part === call.received) {
        // The error may come from a bridge, in which case the handler is still running.
        this.cancel(call);
        call.sink.failed(frame.failure);
      }
    }
  }

  tick(nowMs: number): void {
    if (this.state === "closed") return;
    this.#endUnsent();
    this.#calls.trim();
    if (this.#calls.size > 0) {
      this.#usedMs = nowMs;
      this.#silentMs += tickMs;
      if (this.#silentMs > this.channel.silenceMsMax) this.close("gone");
      else if (this.#endedBelow < this.#oldBelow) this.sendHello(nowMs);
      this.#oldBelow = this.#nextId;
      return;
    }
    this.#silentMs = 0;
    const isUsable = this.state === "open" || this.state === "opening";
    if (!isUsable || nowMs - this.#usedMs > idleMsMax) this.close("gone");
    else if (this.state === "opening" || this.#reportedBelow < this.#endedBelow)
      this.sendHello(nowMs);
  }

  /**
   * Ends the session.
   * @param end The outcome of the calls that were already sent.
   */
  close(end: CallEnd): void {
    if (this.state === "closed") return;
    this.state = "closed";
    this.channel.send({ kind: "bye", address: this.address });
    this.#endUnsent();
    for (const call of this.#calls.values()) this.#end(call, end);
  }

  #welcome({ token, beat }: Welcome, nowMs: number): void {
    // A responder that holds calls after a stall sends a `welcome` to get a `check`.
    if (token === this.#token && beat > this.#beat) this.#isCheckDue = this.#calls.size > 0;
    if (this.state === "opening") {
      this.state = "open";
      this.#token = token;
      for (const call of [...this.#unsent]) {
        if (!this.#unsent.delete(call)) continue;
        if (call.context === undefined) this.start(call, nowMs);
        else call.context.runInAsyncScope(() => this.start(call, nowMs));
      }
      // The first frame with the token shows the round trip to the responder.
      if (this.#nextId === 0) this.sendHello(nowMs);
    }
    if (token !== this.#token) return;
    this.#beat = Math.max(this.#beat, beat);
    if (this.#isCheckDue && !this.channel.isBlocked) this.#check(Math.floor(nowMs));
  }

  #check(sentMs: number): void {
    this.#isCheckDue = false;
    const all = this.#calls.values();
    const head = { kind: "check", address: this.address, token: this.#token, sentMs } as const;
    for (let at = 0, fromId = 0; at < all.length; at += checkedCallsMax) {
      const calls = all.slice(at, at + checkedCallsMax).map(progressOf);
      const belowId = all[at + checkedCallsMax]?.id ?? this.#nextId;
      this.channel.send({ ...head, beat: this.#beat, fromId, belowId, calls });
      fromId = belowId;
    }
  }

  #reply({ id, part, isLast, message }: Reply<M>): void {
    const call = this.#calls.get(id);
    // After a gap, the next `check` makes the responder send the rest again.
    if (call === undefined || part !== call.received) return;
    if (isLast) {
      this.#remove(call);
      call.sink.completed(message);
    } else if (call.bufferedCost >= windowCost || message === undefined) {
      // The responder has violated the protocol.
      this.cancel(call);
      call.sink.unanswered("lost");
    } else {
      call.received += 1;
      call.bufferedCost += costOf(message);
      call.sink.part(message);
    }
  }

  #drain(fromId: number): void {
    this.state = "retired";
    this.#endUnsent();
    for (const call of this.#calls.values()) {
      if (call.id >= fromId) this.#end(call, "handed-back");
    }
  }

  #reset({ token, sentMs }: Reset, nowMs: number): void {
    if (token !== this.#token) return;
    this.state = this.state === "opening" ? "refused" : "retired";
    this.#endUnsent();
    // A responder forgets a session only after a long silence. So it cannot have received a recent
    // request before that, and it rejects the token afterwards. An earlier request may only seem
    // recent: this clock stops while the machine is suspended.
    for (const call of this.#calls.values()) {
      const isUnseen = call.sentMs >= sentMs && nowMs - call.sentMs < sessionMemoryMs / 2;
      this.#end(call, isUnseen ? "unseen" : "lost");
    }
  }

  #endUnsent(): void {
    for (const call of [...this.#unsent]) {
      if (this.#unsent.delete(call)) call.sink.unanswered("unsent");
    }
  }

  #end(call: OutgoingCall<M>, end: CallEnd): void {
    if (this.#remove(call)) call.sink.unanswered(end);
  }

  /** @returns False if the call had ended already. */
  #remove({ id }: OutgoingCall<M>): boolean {
    if (id < 0 || !this.#calls.delete(id)) return false;
    while (this.#endedBelow < this.#nextId && !this.#calls.has(this.#endedBelow)) {
      this.#endedBelow += 1;
    }
    return true;
  }
}

function progressOf({ id, received, consumed }: OutgoingCall<unknown>): CallProgress {
  return { id, received, consumed };
}

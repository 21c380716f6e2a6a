/**
 * Schedules the incoming requests of one type. The queue applies the limits of `answer` to calls
 * from all sources, and never starts a call that was cancelled or has expired.
 */

import type { PlexusId } from "../kept/control-messages.ts";
import type { Failure, Refusal } from "./call-frame.ts";
import { IdTable } from "./id-table.ts";

export interface CallLimits {
  /** How many handlers may run at once. */
  readonly concurrency: number;
  /** How many further calls may wait. */
  readonly waitingMax: number;
}

/** How a call has ended at the responder. */
export type CallOutcome = "ok" | "error" | "busy" | "cancelled" | "expired" | "handed-back";

/** Why a running call has to stop. */
export type AbortReason = "cancelled" | "expired" | "closing";

/**
 * A request at its responder. Subclasses know how to reach the requester.
 * @typeParam M The message of a request or a reply.
 */
export abstract class Call<M> {
  readonly message: M;
  readonly #startByMs: number;
  /** The handler is aborted after this time, in case the cancellation is lost. */
  readonly abortAtMs: number;
  /** Undefined while the requester waits for the outcome. */
  abortReason: AbortReason | undefined = undefined;
  /** Called when the running call is aborted, or may send again. */
  onChange: (() => void) | undefined = undefined;
  /** For the owner: the async context in which the request arrived. */
  context: { runInAsyncScope(act: () => void): void } | undefined = undefined;
  /** Set by the owner. While it returns true, the call takes no slot, and later calls pass it. */
  isHeld: (() => boolean) | undefined = undefined;
  // The remaining fields belong to the queue, which is a linked list.
  state: "new" | "waiting" | "running" | "ended" = "new";
  startNumber = -1;
  previous: Call<M> | undefined = undefined;
  next: Call<M> | undefined = undefined;

  constructor(message: M, startByMs: number, abortAtMs: number) {
    this.message = message;
    this.#startByMs = startByMs;
    this.abortAtMs = abortAtMs;
  }

  /** The call must not start after this time. */
  get startByMs(): number {
    return this.#startByMs;
  }

  /** The same for a handler in another process, which can no longer hand the call back. */
  get expiresMs(): number {
    return this.startByMs;
  }

  /** Undefined for a requester without an id. */
  abstract readonly sender: PlexusId | undefined;
  /** Any cancellation that arrived before this time has been read. */
  abstract readonly readUntilMs: number;
  /** False if the requester cannot pass the request to another responder. */
  abstract readonly canHandBack: boolean;
  /** True while the transport has no room for replies, or a cancellation may be held up. */
  abstract readonly isBlocked: boolean;
  /** True if the next part of a stream may be sent. */
  abstract readonly hasCredit: boolean;

  /**
   * @param message Undefined for the end of a stream.
   * @returns The error if the reply cannot be sent.
   */
  abstract reply(message: M | undefined, isLast: boolean): Error | undefined;
  abstract fail(failure: Failure): void;
  abstract refuse(reason: Refusal): void;
}

/** What a queue needs from its owner. */
export interface CallQueueOwner<M> {
  /** A call may be able to start. Call `next` once the received frames have been processed. */
  changed(): void;
  /** A call has entered or left the queue. */
  waiting(call: Call<M>, change: 1 | -1): void;
  ended(outcome: CallOutcome): void;
}

/** A call starts only if the input was read this recently, because it may hold a cancellation. */
const unreadMsMax = 25;

export class CallQueue<M> {
  readonly #owner: CallQueueOwner<M>;
  readonly #limits: CallLimits;
  #first: Call<M> | undefined;
  #last: Call<M> | undefined;
  #waitingCount = 0;
  readonly #running = new IdTable<Call<M>>();
  #startCount = 0;
  /** Running calls whose outcome no requester waits for. */
  #abortedCount = 0;
  #isDraining = false;

  constructor(limits: CallLimits, owner: CallQueueOwner<M>) {
    this.#limits = limits;
    this.#owner = owner;
  }

  get waitingCount(): number {
    return this.#waitingCount;
  }

  get runningCount(): number {
    return this.#running.size;
  }

  get isDraining(): boolean {
    return this.#isDraining;
  }

  add(call: Call<M>): void {
    if (this.#isDraining && call.canHandBack) {
      this.#refuse(call, "handed-back");
      return;
    }
    call.state = "waiting";
    call.previous = this.#last;
    if (this.#last === undefined) this.#first = call;
    else this.#last.next = call;
    this.#last = call;
    this.#waitingCount += 1;
    this.#owner.waiting(call, 1);
    this.#owner.changed();
  }

  /**
   * Returns the call to start now. Call `finish` when its handler has ended, and call this method
   * again until it returns no call: the limit on waiting calls is applied then.
   * @param polledMs When all sockets were last read.
   * @returns "poll" if the owner has to read its sockets first.
   */
  next(nowMs: number, polledMs: number): Call<M> | "poll" | undefined {
    const { concurrency, waitingMax } = this.#limits;
    let call = this.#first;
    while (call !== undefined && this.#running.size < concurrency) {
      const candidate: Call<M> = call;
      call = call.next;
      if (nowMs >= candidate.startByMs) this.#refuse(candidate, "expired");
      else if (candidate.isBlocked || candidate.isHeld?.()) continue;
      else if (nowMs - Math.max(candidate.readUntilMs, polledMs) > unreadMsMax) {
        this.#trim(waitingMax + concurrency - this.#running.size, nowMs);
        return "poll";
      } else {
        this.#unlink(candidate);
        candidate.state = "running";
        candidate.startNumber = this.#startCount++;
        this.#running.add(candidate.startNumber, candidate);
        return candidate;
      }
    }
    if (this.#waitingCount > waitingMax) {
      this.#trim(waitingMax + Math.max(0, concurrency - this.#running.size), nowMs);
    }
    return undefined;
  }

  /** Records that a call's handler has ended. An aborted call keeps its slot until then. */
  finish(call: Call<M>, outcome: "ok" | "error" | "handed-back"): void {
    if (call.state !== "running") return;
    this.#running.delete(call.startNumber);
    call.state = "ended";
    if (call.abortReason === undefined) this.#owner.ended(outcome);
    else this.#abortedCount -= 1;
    if (this.#first !== undefined || this.#isDraining) this.#owner.changed();
  }

  /** Cancels a call for which the requester no longer waits. */
  cancel(call: Call<M>): void {
    if (call.state === "running") this.#abort(call, "cancelled");
    if (call.state !== "waiting") return;
    this.#unlink(call);
    call.state = "ended";
    this.#owner.ended("cancelled");
    if (this.#isDraining) this.#owner.changed();
  }

  /** Called when a call may no longer be blocked or held. */
  unblocked(): void {
    if (this.#first !== undefined) this.#owner.changed();
  }

  tick(nowMs: number): void {
    this.#running.trim();
    for (const call of this.#waiting()) if (nowMs >= call.startByMs) this.#refuse(call, "expired");
    for (const call of this.#running.values()) {
      if (nowMs >= call.abortAtMs) this.#abort(call, "expired");
    }
    if (this.#isDraining) this.#owner.changed();
  }

  /** For a call that has left the queue, but whose handler has not started. */
  refuseIfExpired(call: Call<M>, nowMs: number): void {
    if (nowMs < call.startByMs || call.abortReason !== undefined || call.state !== "running")
      return;
    call.refuse("expired");
    this.#abort(call, "expired");
  }

  /** Hands back waiting and future calls. Those that cannot be handed back are still started. */
  drain(): void {
    this.#isDraining = true;
    for (const call of this.#waiting()) if (call.canHandBack) this.#refuse(call, "handed-back");
  }

  /** Refuses all waiting calls. */
  clear(): void {
    for (const call of this.#waiting()) this.#refuse(call, "handed-back");
  }

  /** Ends all calls now, and notifies their requesters. */
  close(): void {
    this.#isDraining = true;
    this.clear();
    for (const call of this.#running.values()) {
      if (call.abortReason === undefined) call.refuse("aborted");
      this.#abort(call, "closing");
    }
  }

  /** True if a requester waits for the outcome of a call. */
  get hasWork(): boolean {
    return this.#first !== undefined || this.#running.size > this.#abortedCount;
  }

  #abort(call: Call<M>, reason: AbortReason): void {
    if (call.abortReason !== undefined || call.state !== "running") return;
    call.abortReason = reason;
    this.#abortedCount += 1;
    this.#owner.ended(reason === "expired" ? reason : "cancelled");
    call.onChange?.();
    if (this.#isDraining) this.#owner.changed();
  }

  /** Refuses the newest calls beyond `countMax`. Calls that have expired make room first. */
  #trim(countMax: number, nowMs: number): void {
    while (this.#waitingCount > countMax && this.#first && this.#last) {
      if (nowMs >= this.#first.startByMs) this.#refuse(this.#first, "expired");
      else this.#refuse(this.#last, "busy");
    }
  }

  #refuse(call: Call<M>, reason: Refusal & CallOutcome): void {
    if (call.state === "waiting") this.#unlink(call);
    call.state = "ended";
    this.#owner.ended(reason);
    call.refuse(reason);
  }

  #waiting(): Call<M>[] {
    const calls: Call<M>[] = [];
    for (let call = this.#first; call !== undefined; call = call.next) calls.push(call);
    return calls;
  }

  #unlink(call: Call<M>): void {
    const { previous, next } = call;
    if (previous === undefined) this.#first = next;
    else previous.next = next;
    if (next === undefined) this.#last = previous;
    else next.previous = previous;
    call.previous = undefined;
    call.next = undefined;
    this.#waitingCount -= 1;
    this.#owner.waiting(call, -1);
  }
}

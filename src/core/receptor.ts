/**
 * Receptor: one handler (reactant) with its queue. A slow handler blocks no sender until the queue
 * is full.
 */

import { type AsyncContext, captureContext } from "../io/async-context.ts";
import { checkCount } from "../util/checks/ranges.ts";
import { ClosedError } from "../util/errors.ts";
import type { HeldActions } from "../util/waiting/held-actions.ts";
import { checkStackRoom } from "../util/waiting/stack-room.ts";
import { isThenable } from "../util/waiting/thenable.ts";
import type { Wait } from "../util/waiting/wait.ts";
import { noRoomError, type Role, roles } from "./delivery.ts";
import type { Impulse } from "./impulse.ts";
import type { DropReason } from "./incident.ts";
import type { Neuron } from "./neuron.ts";
import { noteObstacle } from "./obstacle.ts";
import {
  BoundedQueue,
  type CompleteQueueOptions,
  completeQueueOptions,
  type Patience,
} from "./queue.ts";
import type { ReactOptions } from "./reactant.ts";
import { type Counters, countBy } from "./stats.ts";

/** Records the outcome of deliveries. Implemented by the synapse that the message came through. */
export interface DeliveryRecorder extends Counters {
  reactantFailed(cause: unknown, impulse?: Impulse): void;
  dropped(reason: DropReason, count?: number, cause?: unknown): void;
  /** A message could not be decoded, or could not be encoded for a raw reactant. */
  unreadable(impulse: Impulse, cause: unknown): void;
}

/** A queued message. */
interface Pending {
  readonly input: unknown;
  readonly impulse: Impulse;
  readonly recorder: DeliveryRecorder;
  /** Recorded on entry, because the value may get encoded while it is queued. */
  readonly byteCount: number;
  readonly context: AsyncContext;
}

/**
 * A reactant resolves with this symbol if it did not take the message because its consumer has
 * stopped.
 */
export const untaken: unique symbol = Symbol("untaken");

// Effectively unlimited, but finite so that it can be counted down, and a small integer for speed.
const concurrencyMax = 2 ** 30 - 1;

const queueBytesMaxDefault = 64 * 2 ** 20;

export class Receptor {
  /** The neuron whose values the reactant takes; undefined if it takes bytes. */
  readonly neuron: Neuron | undefined;
  // `private` instead of `#` for speed; CONTRIBUTING.md says why.
  // A Reactant if `neuron` is set, otherwise a RawReactant. That determines the type of the input.
  private readonly call: (input: never, impulse: Impulse<never>) => unknown;
  /** Called with each message that the reactant misses because it cannot be decoded. */
  readonly missed: ((impulse: Impulse, cause: unknown) => void) | undefined;
  readonly #concurrency: number;
  readonly #queueOptions: CompleteQueueOptions;
  readonly #queueBytesMax: number;
  /** How many more calls may start now; 0 or less once the receptor is closed. */
  private freeSlots: number;
  /** True once there is work to do after each call: for a queue, a caller of `idle`, or `close`. */
  private needsAfterCall = false;
  // Created on first use, because most reactants never have two messages at once.
  #queue: BoundedQueue<Pending> | undefined;
  #idle: (() => void)[] | undefined;
  #draining = false;
  #closed = false;
  /** How many of the promises that the reactant returned have settled. */
  settledCount = 0;
  role: Role = roles.handler;
  /** Undefined if it has subscribed to one topic. */
  pattern: string | undefined;
  /** The messages that wait for the comparison of a schema, before they are decoded. */
  held: HeldActions | undefined;
  /** Called with each message that its queue drops. */
  onDropped: ((impulse: Impulse) => void) | undefined;

  constructor(
    neuron: Neuron | undefined,
    call: (input: never, impulse: Impulse<never>) => unknown,
    options: ReactOptions,
    missed?: (impulse: Impulse, cause: unknown) => void,
  ) {
    this.neuron = neuron;
    this.call = call;
    this.missed = missed;
    const concurrency = checkCount("concurrency", options.concurrency ?? 1);
    this.#concurrency = Math.min(concurrency, concurrencyMax);
    this.freeSlots = this.#concurrency;
    this.#queueOptions = completeQueueOptions(options.queue);
    this.#queueBytesMax = checkCount(
      "queueBytesMax",
      options.queueBytesMax ?? queueBytesMaxDefault,
    );
  }

  /**
   * Calls the reactant, or queues the message if it is busy. Returns a promise if the sender must
   * wait.
   */
  take(input: unknown, impulse: Impulse, recorder: DeliveryRecorder, patience?: Patience): Wait {
    if (this.freeSlots <= 0) return this.enqueue(input, impulse, recorder, patience);
    // Counted before the call, so that a reactant that transmits to itself finds itself busy.
    this.freeSlots -= 1;
    recorder.delivered += 1;
    try {
      const outcome = this.call(input as never, impulse as Impulse<never>);
      if (outcome !== undefined && this.trackPromise(outcome, recorder, impulse)) return undefined;
    } catch (cause) {
      // Free the slot first, because the report also throws if the stack is exhausted.
      this.freeSlots += 1;
      this.callFailed(cause, impulse, recorder);
      return undefined;
    }
    this.freeSlots += 1;
    if (this.needsAfterCall) this.afterCall();
    return undefined;
  }

  private callFailed(cause: unknown, impulse: Impulse, recorder: DeliveryRecorder): void {
    // Leave a stack overflow to a caller with more stack: V8 aborts if it has none to compile a
    // RegExp.
    if (cause instanceof RangeError) checkStackRoom();
    // Stay busy during the report, so that messages sent by its listeners do not overtake queued
    // ones.
    this.freeSlots -= 1;
    try {
      recorder.reactantFailed(cause, impulse);
      impulse.receipt?.failed(cause);
    } finally {
      this.freeSlots += 1;
    }
    if (this.needsAfterCall) this.afterCall();
  }

  private enqueue(
    input: unknown,
    impulse: Impulse,
    recorder: DeliveryRecorder,
    patience?: Patience,
  ): Wait {
    if (this.#closed) {
      recorder.dropped("closed");
      impulse.receipt?.failed(endedError());
      return undefined;
    }
    this.needsAfterCall = true;
    this.#queue ??= new BoundedQueue<Pending>({
      what: `queue of a reactant to ${impulse.topic}`,
      details: { queue: "reactant" },
      ...this.#queueOptions,
      bytes: {
        max: this.#queueBytesMax,
        // A waiting connection stops reading, so its backlog is bounded. Rejecting the backlog
        // would lose it.
        waitingMax: Number.POSITIVE_INFINITY,
        countOf: ({ byteCount }) => byteCount,
      },
      dropped: ({ recorder: queuedBy, impulse: dropped }, reason, cause) => {
        const { receipt } = dropped;
        queuedBy.queueDepth -= 1;
        this.onDropped?.(dropped);
        queuedBy.dropped(reason, 1, cause);
        // The subscriber chose a dropping policy, so the server need not redeliver the message.
        if (reason !== "queue-full") receipt?.failed(noRoomError(reason));
        receipt?.release();
      },
    });
    recorder.queueDepth += 1;
    impulse.receipt?.hold(this.#concurrency);
    const byteCount = impulse.heldByteCount;
    const context = captureContext();
    const wait = this.#queue.offer({ input, impulse, recorder, byteCount, context }, patience);
    // The handler of a pattern must get its topics in order, so none of them may pass.
    if (wait !== undefined && this.pattern === undefined) noteObstacle(impulse, "handler");
    return wait;
  }

  /** True once the receptor accepts no more messages. */
  get isClosed(): boolean {
    return this.#closed;
  }

  /** True while a call has not settled. */
  get isBusy(): boolean {
    return !this.#closed && this.freeSlots < this.#concurrency;
  }

  /** How many calls have not settled. */
  get runningCount(): number {
    return this.#closed ? 0 : this.#concurrency - this.freeSlots;
  }

  /** Resolves when no call is running and no message is queued. */
  idle(): Promise<void> {
    if (!this.#closed && this.held?.isEmpty === false)
      return this.held.idle().then(() => this.idle());
    return this.callsEnded();
  }

  /** Like `idle`, but ignores the messages that wait for a schema. */
  callsEnded(): Promise<void> {
    if (this.#isIdle) return Promise.resolve();
    return new Promise((resolve) => {
      this.needsAfterCall = true;
      this.#idle ??= [];
      this.#idle.push(resolve);
    });
  }

  /**
   * Stops accepting messages, and drops and counts the queued ones. Running calls continue.
   * @param why Rejects the promises of waiting senders. Without it they resolve, because
   *   unsubscribing is not a failure.
   */
  close(why?: Error): void {
    if (this.#closed) return;
    this.#closed = true;
    this.needsAfterCall = true;
    // Keeps `freeSlots` at 0 or less, even after the running calls finish.
    this.freeSlots -= this.#concurrency;
    const left = this.#queue?.clear(why) ?? [];
    for (const { impulse, recorder } of left) {
      recorder.queueDepth -= 1;
      impulse.receipt?.failed(endedError());
      impulse.receipt?.release();
    }
    const lost = left.filter(({ impulse }) => impulse.receipt?.isRecalled !== true);
    for (const [recorder, count] of countBy(lost, (pending) => pending.recorder)) {
      recorder.dropped("closed", count);
    }
    this.#notifyIdle();
  }

  /** Tracks the promise that the reactant returned. Returns false if the result is not thenable. */
  private trackPromise(outcome: unknown, recorder: DeliveryRecorder, impulse: Impulse): boolean {
    if (!isThenable(outcome)) return false;
    const { receipt } = impulse;
    receipt?.hold(this.#concurrency);
    // A foreign thenable might settle twice, or throw in `then`. A native promise does neither.
    new Promise((resolve) => resolve(outcome)).then(
      (result) => {
        if (result === untaken) {
          recorder.delivered -= 1;
          recorder.dropped("closed");
          receipt?.failed(endedError());
        }
        receipt?.release();
        this.#settled();
      },
      (cause: unknown) => {
        recorder.reactantFailed(cause, impulse);
        receipt?.failed(cause);
        receipt?.release();
        this.#settled();
      },
    );
    return true;
  }

  #settled(): void {
    this.settledCount += 1;
    this.freeSlots += 1;
    this.afterCall();
  }

  /** After a call: starts the next one, or resolves the promises of `idle`. */
  private afterCall(): void {
    if (this.#queue !== undefined) this.#drain(this.#queue);
    else if (this.#isIdle) this.#notifyIdle();
  }

  // A loop, so that a reactant that keeps transmitting to itself does not grow the stack.
  #drain(queue: BoundedQueue<Pending>): void {
    if (this.#draining) return;
    this.#draining = true;
    try {
      while (this.freeSlots > 0) {
        const next = queue.shift();
        if (next === undefined) break;
        const { input, impulse, recorder, context } = next;
        const { receipt } = impulse;
        recorder.queueDepth -= 1;
        if (receipt?.isRecalled === true) receipt.failed(endedError());
        // A slot is free, so the reactant is called immediately.
        else void context.runInAsyncScope(() => this.take(input, impulse, recorder));
        receipt?.release();
      }
    } finally {
      this.#draining = false;
    }
    if (this.#isIdle) this.#notifyIdle();
  }

  get #isIdle(): boolean {
    return this.#closed || this.freeSlots === this.#concurrency;
  }

  #notifyIdle(): void {
    const waiting = this.#idle;
    this.#idle = undefined;
    for (const resolve of waiting ?? []) resolve();
  }
}

function endedError(): ClosedError {
  return new ClosedError("the subscription ended while a message was queued");
}

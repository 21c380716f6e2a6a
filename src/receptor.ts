/** Receptor: one reactant with its queue, so that a slow reactant delays nobody until it is full. */

import { checkCount } from "./checks/ranges.ts";
import { noPlaceError, type Receipt } from "./delivery.ts";
import { ClosedError } from "./errors.ts";
import type { Impulse } from "./impulse.ts";
import type { DropReason } from "./incident.ts";
import { type AsyncContext, captureContext } from "./io/async-context.ts";
import type { Neuron } from "./neuron.ts";
import {
  BoundedQueue,
  type CompleteQueueOptions,
  completeQueueOptions,
  type Patience,
} from "./queue.ts";
import type { ReactOptions } from "./reactant.ts";
import { type Counters, countBy } from "./stats.ts";
import { checkStackRoom } from "./waiting/stack-room.ts";
import { isThenable } from "./waiting/thenable.ts";
import type { Wait } from "./waiting/wait.ts";

/** Records deliveries: the synapse through which the message came. */
export interface Ledger extends Counters {
  reactantFailed(cause: unknown): void;
  dropped(reason: DropReason, count?: number, cause?: unknown): void;
  /** A message could not be decoded, or not be encoded for a reactant that takes bytes. */
  unreadable(impulse: Impulse, cause: unknown): void;
}

/** A message that waits for a call. */
interface Pending {
  readonly input: unknown;
  readonly impulse: Impulse;
  readonly ledger: Ledger;
  /** Noted at the start: a value can be encoded while it waits. */
  readonly byteCount: number;
  readonly context: AsyncContext;
}

/** A reactant resolves with this if it did not take the message, because nobody asks for it any more. */
export const untaken: unique symbol = Symbol("untaken");

// As good as no limit, but finite, so that it can be counted down, and a small integer, which is fast.
const concurrencyMax = 2 ** 30 - 1;

const queueBytesMaxDefault = 64 * 2 ** 20;

export class Receptor {
  /** The neuron whose values the reactant takes; undefined if it takes bytes. */
  readonly neuron: Neuron | undefined;
  // `private` instead of `#` for speed; CONTRIBUTING.md says why.
  // A Reactant or a RawReactant: `neuron` tells which, and with it what the input is.
  private readonly call: (input: never, impulse: Impulse<never>) => unknown;
  /** Called with each message that the reactant does not get, because its value cannot be read. */
  readonly missed: ((impulse: Impulse, cause: unknown) => void) | undefined;
  readonly #concurrency: number;
  readonly #queueOptions: CompleteQueueOptions;
  readonly #queueBytesMax: number;
  /** How many further calls may be unsettled; none, or less than none, once it is closed. */
  private room: number;
  /** True once the end of a call needs more work, because of a queue, a caller of `idle`, or `close`. */
  private isWatched = false;
  // Made when it is first needed: most reactants never have two messages at once.
  #queue: BoundedQueue<Pending> | undefined;
  #idle: (() => void)[] | undefined;
  #draining = false;
  #closed = false;
  /** How many of the promises that the reactant returned have settled. */
  settledCount = 0;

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
    this.room = this.#concurrency;
    this.#queueOptions = completeQueueOptions(options.queue);
    this.#queueBytesMax = checkCount(
      "queueBytesMax",
      options.queueBytesMax ?? queueBytesMaxDefault,
    );
  }

  /** Calls the reactant, or queues the message while it is busy; a promise when the sender must wait. */
  take(input: unknown, impulse: Impulse, ledger: Ledger, patience?: Patience): Wait {
    if (this.room <= 0) return this.takeLater(input, impulse, ledger, patience);
    // Counted before the call, so that a reactant that transmits to itself finds itself busy.
    this.room -= 1;
    ledger.delivered += 1;
    try {
      const outcome = this.call(input as never, impulse as Impulse<never>);
      if (outcome !== undefined && this.follow(outcome, ledger, impulse.receipt)) return undefined;
    } catch (cause) {
      // Before the report, which fails as well if the stack is used up. The call is over all the same.
      this.room += 1;
      this.callFailed(cause, impulse, ledger);
      return undefined;
    }
    this.room += 1;
    if (this.isWatched) this.goOn();
    return undefined;
  }

  private callFailed(cause: unknown, impulse: Impulse, ledger: Ledger): void {
    // A caller with more stack reports an overflow: V8 aborts if it has none to compile a RegExp.
    if (cause instanceof RangeError) checkStackRoom();
    // Busy during the report, so that what its listeners transmit does not overtake waiting messages.
    this.room -= 1;
    try {
      ledger.reactantFailed(cause);
      impulse.receipt?.failed(cause);
    } finally {
      this.room += 1;
    }
    if (this.isWatched) this.goOn();
  }

  private takeLater(input: unknown, impulse: Impulse, ledger: Ledger, patience?: Patience): Wait {
    if (this.#closed) {
      ledger.dropped("closed");
      impulse.receipt?.failed(endedError());
      return undefined;
    }
    this.isWatched = true;
    this.#queue ??= new BoundedQueue<Pending>({
      what: `queue of a reactant to ${impulse.topic}`,
      details: { queue: "reactant" },
      ...this.#queueOptions,
      bytes: {
        max: this.#queueBytesMax,
        // Each connection waits with what it has read, so nothing more comes in. Refusing that would lose it.
        waitingMax: Number.POSITIVE_INFINITY,
        countOf: ({ byteCount }) => byteCount,
      },
      dropped: ({ ledger: of, impulse: { receipt } }, reason, cause) => {
        of.queueDepth -= 1;
        of.dropped(reason, 1, cause);
        // A policy that drops is its owner's choice, so the message need not come again.
        if (reason !== "queue-full") receipt?.failed(noPlaceError(reason));
        receipt?.release();
      },
    });
    ledger.queueDepth += 1;
    impulse.receipt?.hold();
    const byteCount = impulse.heldByteCount;
    const context = captureContext();
    return this.#queue.offer({ input, impulse, ledger, byteCount, context }, patience);
  }

  /** True once it accepts nothing more. */
  get isClosed(): boolean {
    return this.#closed;
  }

  /** True while a call has not settled. */
  get isBusy(): boolean {
    return !this.#closed && this.room < this.#concurrency;
  }

  /** How many calls have not settled. */
  get runningCount(): number {
    return this.#closed ? 0 : this.#concurrency - this.room;
  }

  /** Resolves when nothing runs and nothing waits. */
  idle(): Promise<void> {
    if (this.#isIdle) return Promise.resolve();
    return new Promise((resolve) => {
      this.isWatched = true;
      this.#idle ??= [];
      this.#idle.push(resolve);
    });
  }

  /**
   * Accepts nothing more, and drops and counts what waits. A call under way goes on.
   * @param why Rejects the promises of waiting senders. Without it they resolve: nobody wants their
   *   messages any more, which is no failure.
   */
  close(why?: Error): void {
    if (this.#closed) return;
    this.#closed = true;
    this.isWatched = true;
    // Keeps `room` at 0 or less, also when the calls under way are over.
    this.room -= this.#concurrency;
    const left = this.#queue?.clear(why) ?? [];
    for (const { impulse, ledger } of left) {
      ledger.queueDepth -= 1;
      impulse.receipt?.failed(endedError());
      impulse.receipt?.release();
    }
    const lost = left.filter(({ impulse }) => impulse.receipt?.isRecalled !== true);
    for (const [ledger, count] of countBy(lost, (pending) => pending.ledger)) {
      ledger.dropped("closed", count);
    }
    this.#tellIdle();
  }

  /** Waits for what the reactant returned. False if that cannot be waited for. */
  private follow(outcome: unknown, ledger: Ledger, receipt: Receipt | undefined): boolean {
    if (!isThenable(outcome)) return false;
    receipt?.hold();
    // A promise made elsewhere might settle twice, or throw in `then`; ours does neither.
    new Promise((resolve) => resolve(outcome)).then(
      (result) => {
        if (result === untaken) {
          ledger.delivered -= 1;
          ledger.dropped("closed");
          receipt?.failed(endedError());
        }
        receipt?.release();
        this.#settled();
      },
      (cause: unknown) => {
        ledger.reactantFailed(cause);
        receipt?.failed(cause);
        receipt?.release();
        this.#settled();
      },
    );
    return true;
  }

  #settled(): void {
    this.settledCount += 1;
    this.room += 1;
    this.goOn();
  }

  /** After a call: starts the next one, or tells callers of `idle` that all are over. */
  private goOn(): void {
    if (this.#queue !== undefined) this.#drain(this.#queue);
    else if (this.#isIdle) this.#tellIdle();
  }

  // A loop, so that a reactant that transmits to itself without end does not grow the stack.
  #drain(queue: BoundedQueue<Pending>): void {
    if (this.#draining) return;
    this.#draining = true;
    try {
      while (this.room > 0) {
        const next = queue.shift();
        if (next === undefined) break;
        const { input, impulse, ledger, context } = next;
        const { receipt } = impulse;
        ledger.queueDepth -= 1;
        if (receipt?.isRecalled === true) receipt.failed(endedError());
        // There is room, so it is called at once.
        else void context.runInAsyncScope(() => this.take(input, impulse, ledger));
        receipt?.release();
      }
    } finally {
      this.#draining = false;
    }
    if (this.#isIdle) this.#tellIdle();
  }

  get #isIdle(): boolean {
    return this.#closed || this.room === this.#concurrency;
  }

  #tellIdle(): void {
    const waiting = this.#idle;
    this.#idle = undefined;
    for (const tell of waiting ?? []) tell();
  }
}

function endedError(): ClosedError {
  return new ClosedError("the subscription ended while a message waited");
}

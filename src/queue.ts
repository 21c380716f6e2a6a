/** BoundedQueue: first in, first out, with limits and a policy at the limit. */

import { checkChoice } from "./checks/choice.ts";
import type { OptionTable } from "./checks/options.ts";
import { checkCount } from "./checks/ranges.ts";
import type { ErrorDetails } from "./errors.ts";
import { TransportError } from "./errors.ts";
import type { DropReason } from "./incident.ts";
import { type ClockTimer, systemClock } from "./io/clock.ts";
import { onAbort } from "./waiting/abort.ts";
import { Departures } from "./waiting/departures.ts";
import type { Wait } from "./waiting/wait.ts";

/** What happens to a message when the queue is full. */
export type QueuePolicy =
  /** The sender waits for a place. */
  | "block"
  /** The message is dropped. */
  | "drop-newest"
  /** The oldest message in the queue is dropped to make room. */
  | "drop-oldest"
  /** The message is dropped, and `transmit` rejects. */
  | "error";

/** The size of a queue, and what happens when it is full. */
export interface QueueOptions {
  /** Maximum number of messages, and with `block` also of waiting senders. Default: 1000. */
  readonly limit?: number | undefined;
  readonly policy?: QueuePolicy | undefined;
}

/** The options of a queue, with defaults for those not given. */
export interface CompleteQueueOptions {
  readonly limit: number;
  readonly policy: QueuePolicy;
}

export const queueOptionTable: OptionTable<QueueOptions> = {
  limit: "a number",
  policy: "a string",
};

/** How long a sender is willing to wait. Without limits it waits forever. */
export interface Patience {
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

interface Waiter<T> {
  readonly item: T;
  /** Ends its patience; undefined if that is unlimited. */
  timer: ClockTimer | undefined;
  settle(): void;
  fail(error: unknown): void;
}

const limitDefault = 1_000;
// Shared by all queues made without options.
const queueOptionsDefault: CompleteQueueOptions = { limit: limitDefault, policy: "block" };
const policies: readonly QueuePolicy[] = ["block", "drop-newest", "drop-oldest", "error"];

/** @throws {UsageError} if the limit is not a count, or there is no such policy. */
export function completeQueueOptions(options?: QueueOptions): CompleteQueueOptions {
  if (options === undefined) return queueOptionsDefault;
  return {
    limit: checkCount("queue.limit", options.limit ?? limitDefault),
    policy: checkChoice("queue.policy", options.policy ?? "block", policies),
  };
}

export class BoundedQueue<T> {
  readonly limit: number;
  readonly policy: QueuePolicy;
  readonly #what: string;
  readonly #details: ErrorDetails | undefined;
  readonly #dropped: (item: T, reason: DropReason, cause?: Error) => void;
  readonly #bytesMax: number;
  readonly #waitingBytesMax: number;
  readonly #byteCountOf: ((item: T) => number) | undefined;
  // A ring: `#items[(#head + i) % capacity]`; it grows by doubling up to `limit`.
  #items: (T | undefined)[] = [];
  #head = 0;
  #depth = 0;
  /** The sum of `countOf` over the items in the queue. */
  #bytes = 0;
  readonly #waiters = new Set<Waiter<T>>();
  /** The same sum over the items of the waiting senders. */
  #waitingBytes = 0;
  #isReferenced = true;
  readonly #departures = new Departures();
  #fullnessError: Error | undefined;

  /**
   * @param options `what` and `details` name the queue in errors. `dropped` is called with each message that is
   *   given up, and why. `bytes` limits the bytes in the queue to `max`, and those of waiting senders to
   *   `waitingMax`, by default the same; a single message is accepted whatever its length.
   */
  constructor(options: {
    readonly what: string;
    readonly details?: ErrorDetails;
    readonly limit: number;
    readonly policy: QueuePolicy;
    readonly dropped: (item: T, reason: DropReason, cause?: Error) => void;
    readonly bytes?: {
      readonly max: number;
      readonly waitingMax?: number;
      readonly countOf: (item: T) => number;
    };
  }) {
    this.limit = options.limit;
    this.policy = options.policy;
    this.#what = options.what;
    this.#details = options.details;
    this.#dropped = options.dropped;
    this.#bytesMax = options.bytes?.max ?? Number.POSITIVE_INFINITY;
    this.#waitingBytesMax = options.bytes?.waitingMax ?? this.#bytesMax;
    this.#byteCountOf = options.bytes?.countOf;
  }

  /** Messages in the queue, those of waiting senders not counted. */
  get depth(): number {
    return this.#depth;
  }

  /** Bytes of the messages in the queue, as `countOf` counts them. */
  get bytes(): number {
    return this.#bytes;
  }

  /** The messages in it, oldest first. */
  items(): T[] {
    // "as": all of these places are taken.
    const capacity = this.#items.length;
    return Array.from(
      { length: this.#depth },
      (_, index) => this.#items[(this.#head + index) % capacity] as T,
    );
  }

  /**
   * Puts `item` at the end, or does as the policy says.
   * @returns undefined when that is done. With `block`, a promise when the sender has to wait: it
   *   rejects, and the message is dropped, when its patience or the room for waiting is over.
   */
  offer(item: T, patience?: Patience): Wait {
    if (this.#waiters.size === 0 && this.#hasRoomFor(item)) {
      this.#push(item);
      return undefined;
    }
    switch (this.policy) {
      case "drop-newest":
        this.#dropped(item, "queue-full", this.#fullness);
        return undefined;
      case "drop-oldest": {
        const oldest = this.#makeRoomFor(item);
        this.#push(item);
        for (const each of oldest) this.#dropped(each, "queue-full", this.#fullness);
        return undefined;
      }
      case "error":
        this.#dropped(item, "queue-full", this.#fullness);
        return Promise.reject(this.#fullError("its policy is to refuse"));
      case "block":
        return this.#wait(item, patience);
    }
  }

  /** The oldest message, which stays in the queue. */
  peek(): T | undefined {
    return this.#depth === 0 ? undefined : this.#items[this.#head];
  }

  /** Removes and returns the oldest; the first waiting senders get its place. */
  shift(): T | undefined {
    if (this.#depth === 0) return undefined;
    // "as": it is among the first `#depth`.
    const item = this.#items[this.#head] as T;
    this.#items[this.#head] = undefined;
    this.#head = (this.#head + 1) % this.#items.length;
    this.#depth -= 1;
    this.#bytes -= this.#byteCountOf?.(item) ?? 0;
    this.#admit();
    this.#departures.left(1, this.#depth);
    return item;
  }

  /**
   * Resolves when all that is in the queue now has left it, waiting senders included. For each of these
   * senders that gives up, one more message may have to leave.
   * @throws (rejects) the error given to `clear`, or the reason of `signal` when that is aborted.
   */
  passed(signal?: AbortSignal): Promise<void> {
    if (this.#depth === 0) return Promise.resolve();
    return this.#departures.wait(this.#depth + this.#waiters.size, signal);
  }

  /**
   * Empties the queue and ends the waiting of senders.
   * @param error Rejects the promises of waiting senders and of `passed`. Without it they resolve.
   * @returns The messages, oldest first, for the caller to count.
   */
  clear(error?: Error): T[] {
    if (error !== undefined) this.#departures.giveUp(error);
    const waiting = [...this.#waiters];
    this.#waiters.clear();
    this.#waitingBytes = 0;
    const items: T[] = [];
    for (let item = this.shift(); item !== undefined; item = this.shift()) items.push(item);
    for (const waiter of waiting) {
      items.push(waiter.item);
      if (error === undefined) waiter.settle();
      else waiter.fail(error);
    }
    return items;
  }

  /** Lets waiting senders keep the process alive until their patience is over; the default. */
  ref(): void {
    this.#isReferenced = true;
    for (const { timer } of this.#waiters) timer?.ref();
  }

  unref(): void {
    this.#isReferenced = false;
    for (const { timer } of this.#waiters) timer?.unref();
  }

  /** Gives the waiting senders places in order, as far as there is room. */
  #admit(): void {
    for (const waiter of this.#waiters) {
      if (!this.#hasRoomFor(waiter.item)) break;
      this.#removeWaiter(waiter);
      this.#push(waiter.item);
      waiter.settle();
    }
  }

  /** An empty queue has room for any message, however long. */
  #hasRoomFor(item: T): boolean {
    if (this.#depth >= this.limit) return false;
    if (this.#byteCountOf === undefined || this.#depth === 0) return true;
    return this.#bytes + this.#byteCountOf(item) <= this.#bytesMax;
  }

  /** Removes and returns the oldest messages until there is room for `item`. */
  #makeRoomFor(item: T): T[] {
    const removed: T[] = [];
    while (!this.#hasRoomFor(item)) {
      const oldest = this.shift();
      if (oldest !== undefined) removed.push(oldest);
    }
    return removed;
  }

  #push(item: T): void {
    if (this.#depth === this.#items.length) this.#grow();
    this.#items[(this.#head + this.#depth) % this.#items.length] = item;
    this.#depth += 1;
    this.#bytes += this.#byteCountOf?.(item) ?? 0;
  }

  #grow(): void {
    const inOrder = [...this.#items.slice(this.#head), ...this.#items.slice(0, this.#head)];
    inOrder.length = Math.min(this.limit, Math.max(16, inOrder.length * 2));
    this.#items = inOrder.fill(undefined, this.#depth);
    this.#head = 0;
  }

  #wait(item: T, patience: Patience = {}): Promise<void> {
    if (!this.#mayWait(item)) {
      this.#dropped(item, "timed-out", this.#fullness);
      const bytes = this.#byteCountOf === undefined ? "" : ` with ${this.#waitingBytes} bytes`;
      return Promise.reject(this.#fullError(`${this.#waiters.size} senders${bytes} wait already`));
    }
    const { timeoutMs, signal } = patience;
    if (signal?.aborted) {
      this.#dropped(item, "aborted");
      return Promise.reject(signal.reason);
    }
    return new Promise((resolve, reject) => {
      let forgetSignal: (() => void) | undefined;
      const stopWaiting = (): void => {
        waiter.timer?.cancel();
        forgetSignal?.();
      };
      const waiter: Waiter<T> = {
        item,
        timer: undefined,
        settle: () => {
          stopWaiting();
          resolve();
        },
        fail: (error) => {
          stopWaiting();
          reject(error);
        },
      };
      const giveUp = (reason: DropReason, error: unknown): void => {
        this.#removeWaiter(waiter);
        this.#dropped(item, reason, reason === "timed-out" ? this.#fullness : undefined);
        waiter.fail(error);
        // Senders behind it may have shorter messages, which fit.
        this.#admit();
      };
      if (timeoutMs !== undefined && timeoutMs !== Number.POSITIVE_INFINITY) {
        waiter.timer = systemClock.startTimer(timeoutMs, () =>
          giveUp("timed-out", this.#fullError(`no place came free within ${timeoutMs} ms`)),
        );
        if (!this.#isReferenced) waiter.timer.unref();
      }
      if (signal !== undefined) {
        forgetSignal = onAbort(signal, () => giveUp("aborted", signal.reason));
      }
      this.#waiters.add(waiter);
      this.#waitingBytes += this.#byteCountOf?.(item) ?? 0;
    });
  }

  /** Waiting senders have the same limits as the queue. */
  #mayWait(item: T): boolean {
    if (this.#waiters.size >= this.limit) return false;
    if (this.#byteCountOf === undefined || this.#waiters.size === 0) return true;
    return this.#waitingBytes + this.#byteCountOf(item) <= this.#waitingBytesMax;
  }

  #removeWaiter(waiter: Waiter<T>): void {
    this.#waiters.delete(waiter);
    this.#waitingBytes -= this.#byteCountOf?.(waiter.item) ?? 0;
  }

  /** Says which queue was full. One for all messages, as many may be dropped. */
  get #fullness(): Error {
    this.#fullnessError ??= new TransportError(`the ${this.#what} is full`, {
      details: this.#details,
    });
    return this.#fullnessError;
  }

  #fullError(why: string): TransportError {
    const isFullOfBytes = this.#depth < this.limit;
    const bytes = isFullOfBytes ? ` of ${this.#bytes} bytes` : "";
    return new TransportError(
      `the ${this.#what} is full at ${this.#depth} messages${bytes} and ${why}; ` +
        "send more slowly, raise the limit, or choose a policy that drops",
      {
        details: {
          ...this.#details,
          limit: this.limit,
          policy: this.policy,
          ...(this.#byteCountOf === undefined ? {} : { bytesMax: this.#bytesMax }),
        },
      },
    );
  }
}

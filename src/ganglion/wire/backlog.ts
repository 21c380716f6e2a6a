/**
 * Buffers the incoming messages of one topic while a reactant's queue is full. For transports that
 * have no backpressure.
 */
import { BoundedQueue } from "../../core/queue.ts";
import { type Latch, makeLatch } from "../../util/waiting/latch.ts";
import type { Wait } from "../../util/waiting/wait.ts";

const limitDefault = 1_000;

export interface BacklogOptions<Message> {
  readonly deliver: (message: Message) => Wait;
  /** Called with a message that did not fit. */
  readonly overflowed: (message: Message) => void;
  /** Maximum number of buffered messages. Default: 1,000. */
  readonly limit?: number;
  /** Selects the messages that `limit` does not count, because their sender awaits `ownDelivered`. */
  readonly isOwn?: (message: Message) => boolean;
  /**
   * Maximum number of buffered bytes. A single message of any length is accepted. Default: no
   * limit.
   */
  readonly bytes?: { readonly max: number; readonly countOf: (message: Message) => number };
}

export class Backlog<Message> {
  readonly #deliver: (message: Message) => Wait;
  readonly #waiting: BoundedQueue<Message>;
  readonly #overflowed: (message: Message) => void;
  readonly #limit: number;
  readonly #isOwn: ((message: Message) => boolean) | undefined;
  #ownCount = 0;
  #ownDelivered: Latch | undefined;
  #isBlocked = false;
  #isClosed = false;
  #emptyWaiters: (() => void)[] = [];

  constructor({
    deliver,
    overflowed,
    limit = limitDefault,
    isOwn,
    bytes,
  }: BacklogOptions<Message>) {
    this.#deliver = deliver;
    this.#overflowed = overflowed;
    this.#limit = limit;
    this.#isOwn = isOwn;
    this.#waiting = new BoundedQueue({
      what: "messages that wait for a reactant",
      limit: Number.POSITIVE_INFINITY,
      policy: "drop-newest",
      dropped: (message) => {
        this.#removed(message);
        overflowed(message);
      },
      ...(bytes && { bytes }),
    });
  }

  /** The number of buffered messages. */
  get depth(): number {
    return this.#waiting.depth;
  }

  /** Delivers a message now, or buffers it behind earlier ones. */
  take(message: Message): void {
    if (!this.#isBlocked) {
      this.#deliverNow(message);
      return;
    }
    const isOwn = this.#isOwn?.(message) === true;
    if (isOwn) this.#ownCount += 1;
    if (isOwn || this.depth - this.#ownCount < this.#limit) void this.#waiting.offer(message);
    else this.#overflowed(message);
  }

  /** Resolves when no message that `isOwn` selects is buffered. */
  ownDelivered(): Wait {
    if (this.#ownCount === 0) return undefined;
    this.#ownDelivered ??= makeLatch();
    return this.#ownDelivered.opened;
  }

  #removed(message: Message): void {
    if (this.#ownCount === 0 || this.#isOwn?.(message) !== true) return;
    this.#ownCount -= 1;
    if (this.#ownCount > 0) return;
    this.#ownDelivered?.open();
    this.#ownDelivered = undefined;
  }

  /** Pauses delivery until `until` settles. Does nothing if delivery is already blocked. */
  pauseUntil(until: Promise<void>): void {
    if (!this.#isBlocked) this.#block(until);
  }

  /** Resolves when the backlog is empty and delivery is not blocked. */
  empty(): Promise<void> {
    if (!this.#isBlocked) return Promise.resolve();
    return new Promise((resolve) => this.#emptyWaiters.push(resolve));
  }

  /** Drops all buffered messages. @returns The dropped messages, oldest first. */
  close(): Message[] {
    this.#isBlocked = true;
    this.#isClosed = true;
    this.#notifyEmpty();
    const dropped = this.#waiting.clear();
    for (const message of dropped) this.#removed(message);
    return dropped;
  }

  #deliverNow(message: Message): void {
    const wait = this.#deliver(message);
    if (wait !== undefined) this.#block(wait);
  }

  #block(wait: Promise<void>): void {
    this.#isBlocked = true;
    void wait.finally(() => this.#resume());
  }

  #resume(): void {
    if (this.#isClosed) return;
    this.#isBlocked = false;
    while (!this.#isBlocked) {
      const message = this.#waiting.shift();
      if (message === undefined) {
        this.#notifyEmpty();
        return;
      }
      this.#removed(message);
      this.#deliverNow(message);
    }
  }

  #notifyEmpty(): void {
    const waiting = this.#emptyWaiters;
    this.#emptyWaiters = [];
    for (const resolve of waiting) resolve();
  }
}

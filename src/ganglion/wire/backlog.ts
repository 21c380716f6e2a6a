/**
 * Buffers the incoming messages of one topic while a reactant's queue is full. For transports that
 * have no backpressure.
 */
import { BoundedQueue } from "../../core/queue.ts";
import type { Wait } from "../../util/waiting/wait.ts";

const limitDefault = 1_000;

export interface BacklogOptions<Message> {
  readonly deliver: (message: Message) => Wait;
  /** Called with a message that did not fit. */
  readonly overflowed: (message: Message) => void;
  /** Maximum number of buffered messages. Default: 1,000. */
  readonly limit?: number;
  /**
   * Maximum number of buffered bytes. A single message of any length is accepted. Default: no
   * limit.
   */
  readonly bytes?: { readonly max: number; readonly countOf: (message: Message) => number };
}

export class Backlog<Message> {
  readonly #deliver: (message: Message) => Wait;
  readonly #waiting: BoundedQueue<Message>;
  #isBlocked = false;
  #isClosed = false;
  #emptyWaiters: (() => void)[] = [];

  constructor({ deliver, overflowed, limit = limitDefault, bytes }: BacklogOptions<Message>) {
    this.#deliver = deliver;
    this.#waiting = new BoundedQueue({
      what: "messages that wait for a reactant",
      limit,
      policy: "drop-newest",
      dropped: overflowed,
      ...(bytes && { bytes }),
    });
  }

  /** The number of buffered messages. */
  get depth(): number {
    return this.#waiting.depth;
  }

  /** Delivers a message now, or buffers it behind earlier ones. */
  take(message: Message): void {
    if (this.#isBlocked) void this.#waiting.offer(message);
    else this.#deliverNow(message);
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
    return this.#waiting.clear();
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
      this.#deliverNow(message);
    }
  }

  #notifyEmpty(): void {
    const waiting = this.#emptyWaiters;
    this.#emptyWaiters = [];
    for (const resolve of waiting) resolve();
  }
}

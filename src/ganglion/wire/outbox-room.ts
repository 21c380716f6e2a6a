/** Counts the messages of a send queue against its limits, and words its errors. */

import {
  completeQueueOptions,
  fullQueueError,
  type QueueOptions,
  type QueuePolicy,
} from "../../core/queue.ts";
import { TransportError } from "../../util/errors.ts";

/** An estimate of the room that a message takes in a connection's buffers, besides its payload. */
const headBytes = 64;
/** About the memory of a waiting sender, besides its payload. */
const waiterBytes = 1_024;

export class OutboxRoom {
  readonly policy: QueuePolicy;
  readonly #what: string;
  readonly #limit: number;
  readonly #bytesMax: number;
  readonly #used = {
    accepted: { count: 0, bytes: 0 },
    waiting: { count: 0, bytes: 0 },
    slack: { count: 0, bytes: 0 },
  };
  #dropCause: Error | undefined;

  /** @throws {UsageError} if an option is invalid. */
  constructor(what: string, options: QueueOptions | undefined, bytesMax: number) {
    ({ limit: this.#limit, policy: this.policy } = completeQueueOptions(options));
    this.#what = what;
    this.#bytesMax = bytesMax;
  }

  /** The bytes of the payloads, except those whose senders wait for room. */
  get bytes(): number {
    return this.#used.accepted.bytes + this.#used.slack.bytes;
  }

  count(part: "accepted" | "waiting" | "slack", byteCount: number, sign: 1 | -1): void {
    const used = this.#used[part];
    used.count += sign;
    used.bytes += sign * byteCount;
  }

  hasSlack(byteCount: number, slackBytes: number): boolean {
    const { count, bytes } = this.#used.slack;
    return bytes + byteCount + (count + 1) * headBytes <= slackBytes;
  }

  /** An empty queue has room for any message, however long. */
  canAccept(byteCount: number): boolean {
    const { count, bytes } = this.#used.accepted;
    return count < this.#limit && (count === 0 || bytes + byteCount <= this.#bytesMax);
  }

  /**
   * Waiting senders have the same limits as the queue.
   * @param isPaced True if they also have the room of the queue, because it accepts nothing.
   * @param awaitsStream True if only the limit of bytes applies to the sender.
   */
  canWait(byteCount: number, isPaced: boolean, awaitsStream: boolean): boolean {
    const { count, bytes } = this.#used.waiting;
    const factor = isPaced ? 2 : 1;
    const extraCount = Math.max(0, count + 1 - factor * this.#limit);
    if (extraCount > 0 && !awaitsStream) return false;
    return count === 0 || bytes + byteCount + extraCount * waiterBytes <= factor * this.#bytesMax;
  }

  /** The cause of a drop, naming the full queue. Shared, because many messages may be dropped. */
  get dropCause(): Error {
    this.#dropCause ??= new TransportError(`the ${this.#what} is full`);
    return this.#dropCause;
  }

  crowdedError(): TransportError {
    const { count, bytes } = this.#used.waiting;
    return this.fullError(`${count} senders with ${bytes} bytes are already waiting`);
  }

  fullError(why: string): TransportError {
    const { accepted, waiting } = this.#used;
    const { count: depth, bytes } = accepted.count > 0 ? accepted : waiting;
    const limits = { limit: this.#limit, policy: this.policy, bytesMax: this.#bytesMax };
    return fullQueueError({ what: this.#what, depth, bytes }, why, limits);
  }
}

/**
 * Tracks the topic queues whose messages the stream temporarily refuses. Retries them with backoff,
 * after repairing the stream if necessary.
 *
 * A single server does so only if it is out of storage or overloaded, or the stream is deleted.
 * With `order: "loose"`, plexo then sends one message per topic at a time until the next
 * connection.
 */

import { Alarm } from "../../../io/alarm.ts";
import { BackOff } from "../../../io/back-off.ts";
import { systemClock } from "../../../io/clock.ts";
import { TransportError } from "../../../util/errors.ts";
import type { NatsLink } from "../link.ts";
import { classifyError, explain } from "../server-errors.ts";
import type { OrderedQueue, Queued } from "./ordered-queue.ts";
import type { StreamProvisioner } from "./provisioner.ts";

export interface BlockedQueuesParts<Message extends Queued> {
  readonly link: NatsLink;
  readonly provisioner: StreamProvisioner;
  /** Resends the first message of a queue. */
  readonly retry: (queue: OrderedQueue<Message>) => void;
  /** The stream will never accept the messages of a queue. */
  readonly giveUp: (queue: OrderedQueue<Message>, cause: Error) => void;
}

export class BlockedQueues<Message extends Queued> {
  readonly #parts: BlockedQueuesParts<Message>;
  /** A queue stays here until the stream has accepted all its messages. */
  readonly #queues = new Set<OrderedQueue<Message>>();
  readonly #backOff = new BackOff({ retryMinMs: 20, retryMaxMs: 1_000 });
  readonly #pause = new Alarm(systemClock, () => this.#endPause());
  #isPausing = false;

  constructor(parts: BlockedQueuesParts<Message>) {
    this.#parts = parts;
    // The connection decides whether the process stays alive.
    this.#pause.unref();
  }

  get isEmpty(): boolean {
    return this.#queues.size === 0;
  }

  /** Adds a queue, because the stream has refused one of its messages. */
  add(queue: OrderedQueue<Message>): void {
    this.#queues.add(queue);
    this.#startPause();
  }

  /** Adds a queue whose subject the stream may not capture, and checks that immediately. */
  addUnknown(queue: OrderedQueue<Message>): void {
    this.#queues.add(queue);
    void this.retryAll();
  }

  /** Called when a message of any queue, blocked or not, has settled. */
  settled(queue: OrderedQueue<Message>): void {
    if (!this.#queues.has(queue)) return;
    this.#backOff.worked(Number.POSITIVE_INFINITY);
    if (queue.isEmpty) this.#queues.delete(queue);
  }

  close(): void {
    this.#pause.set(undefined);
    this.#queues.clear();
  }

  #startPause(): void {
    if (this.#isPausing) return;
    this.#isPausing = true;
    this.#pause.set(systemClock.nowMs() + this.#backOff.next());
  }

  #endPause(): void {
    this.#isPausing = false;
    void this.retryAll();
  }

  /** Retries the queues one by one: a stream update for one queue may also unblock later ones. */
  async retryAll(): Promise<void> {
    const { provisioner, link, retry, giveUp } = this.#parts;
    let hasChecked = false;
    for (const queue of [...this.#queues]) {
      // The next connection retries all queues.
      if (!link.isConnected) return;
      const isKnown = hasChecked && provisioner.captures(queue.subject);
      const result = isKnown ? "taken" : await this.#checkSubject(queue.subject);
      hasChecked = true;
      // The queue may have recovered, or been closed, meanwhile.
      if (!this.#queues.has(queue)) continue;
      if (result === "taken") retry(queue);
      else if (result === "unknown") this.#startPause();
      else giveUp(queue, result);
    }
  }

  /**
   * Checks whether the stream captures a subject, and adds the subject if allowed. Returns an error
   * if the stream will never capture it.
   */
  async #checkSubject(subject: string): Promise<"taken" | "unknown" | Error> {
    try {
      if (await this.#parts.provisioner.ensureCaptured(subject)) return "taken";
      return new TransportError(
        `no stream captures ${subject}; add it to the subjects of the stream, which plexo does not change`,
        { details: { subject } },
      );
    } catch (cause) {
      // The server could not reply; retry later.
      if (classifyError(cause).isTransient) return "unknown";
      return new TransportError(explain(`the stream cannot capture ${subject}`, cause), { cause });
    }
  }
}

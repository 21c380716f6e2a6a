/** Finds the senders whose deadlines have passed, without visiting the others. */
import { EventQueue } from "../../util/collections/event-queue.ts";
import type { SenderLiveness } from "./sender-liveness.ts";

/** Beyond this many obsolete events, and one for each sender, the queue is rebuilt. */
const obsoleteEventsMax = 64;

export class SenderDeadlines<Sender extends { readonly liveness: SenderLiveness }> {
  #queue = new EventQueue<Sender, undefined>();
  /**
   * The time of the valid event of each sender that is not stale. Every message postpones a deadline,
   * so an event is moved only when it reaches the front of the queue.
   */
  readonly #queuedMs = new Map<Sender, number>();
  /** In the order of their deadlines, because all are remembered equally long. */
  readonly #stale = new Set<Sender>();

  /** Call it after each change of a sender's liveness. */
  update(sender: Sender): void {
    const { isStale, state } = sender.liveness;
    if (isStale) {
      this.delete(sender);
      this.#stale.add(sender);
    } else if (state.deadlineMs < (this.#queuedMs.get(sender) ?? Number.POSITIVE_INFINITY)) {
      this.#stale.delete(sender);
      this.#enqueue(sender);
      if (this.#queue.count > 2 * this.#queuedMs.size + obsoleteEventsMax) this.#rebuild();
    }
  }

  delete(sender: Sender): void {
    this.#queuedMs.delete(sender);
    this.#stale.delete(sender);
  }

  /** A stale sender remains due until it is deleted. Any other needs an `update` to be due again. */
  takeDue(nowMs: number): Sender[] {
    const due: Sender[] = [];
    while (this.#queue.nextAtMs <= nowMs) {
      const sender = this.#takeEvent();
      if (sender === undefined) continue;
      this.#queuedMs.set(sender, Number.POSITIVE_INFINITY);
      due.push(sender);
    }
    for (const sender of this.#stale) {
      if (nowMs < sender.liveness.state.deadlineMs) break;
      due.push(sender);
    }
    return due;
  }

  /** The earliest deadline of the senders that are not stale. */
  nextMs(): number {
    while (this.#queue.count > 0) {
      const sender = this.#takeEvent();
      if (sender === undefined) continue;
      this.#enqueue(sender);
      break;
    }
    return this.#queue.nextAtMs;
  }

  /** @returns The sender of the first event, unless that is obsolete or has to be postponed. */
  #takeEvent(): Sender | undefined {
    this.#queue.take();
    const { atMs, target: sender } = this.#queue;
    if (sender === undefined || this.#queuedMs.get(sender) !== atMs) return undefined;
    if (sender.liveness.state.deadlineMs === atMs) return sender;
    this.#enqueue(sender);
    return undefined;
  }

  #enqueue(sender: Sender): void {
    const { deadlineMs } = sender.liveness.state;
    this.#queuedMs.set(sender, deadlineMs);
    this.#queue.push(deadlineMs, sender, undefined);
  }

  #rebuild(): void {
    this.#queue = new EventQueue();
    for (const sender of this.#queuedMs.keys()) this.#enqueue(sender);
  }
}

/** Reports when the whole snapshot of a sender has reached a monitor's consumer. */
import type { EventQueue } from "./event-queue.ts";
import type { KeptSubscriber } from "./kept-subscriber.ts";

interface AwaitedSnapshot {
  readonly topic: string;
  readonly sender: string;
  readonly onEnd: () => void;
}

export class AwaitedSnapshots {
  readonly #subscriber: KeptSubscriber;
  readonly #queue: EventQueue;
  /** By topic and sender. The caller of `add` limits their number. */
  readonly #awaited = new Map<string, AwaitedSnapshot>();
  /** Those that may have ended since the last check. Most of the other senders never return. */
  readonly #due = new Set<AwaitedSnapshot>();

  constructor(subscriber: KeptSubscriber, queue: EventQueue) {
    this.#subscriber = subscriber;
    this.#queue = queue;
  }

  /** Call it once for a topic and sender. The snapshot may have arrived already. */
  add(topic: string, sender: string, onEnd: () => void): void {
    const awaited = { topic, sender, onEnd };
    this.#awaited.set(`${topic} ${sender}`, awaited);
    this.#due.add(awaited);
  }

  /** Call it with each heartbeat, and each part of a snapshot. */
  controlReceived(topic: string, sender: string): void {
    if (this.#awaited.size === 0) return;
    const awaited = this.#awaited.get(`${topic} ${sender}`);
    if (awaited !== undefined) this.#due.add(awaited);
  }

  /** Call it from a timer, because the values of a snapshot enter the queue in a microtask. */
  check(): void {
    for (const { topic, sender, onEnd } of this.#due) {
      if (!this.#subscriber.hasSnapshotOf(topic, sender)) continue;
      this.#awaited.delete(`${topic} ${sender}`);
      void this.#queue.passed().then(onEnd);
    }
    this.#due.clear();
  }
}

/**
 * Limits how many frames of clients one event-loop iteration handles. Without that, an iteration of an
 * overloaded server lasts for seconds, in which it sends no heartbeat and empties no send queue.
 */
import { setImmediate } from "node:timers";

export interface Backlogged {
  handleLines(): void;
}

const framesPerTick = 200;

export class Backlog {
  /** In the order of arrival. A connection stops reading at its second waiting frame. */
  readonly #waiting = new Set<Backlogged>();
  #isScheduled = false;
  #handledCount = 0;

  has(connection: Backlogged): boolean {
    return this.#waiting.has(connection);
  }

  /** Handles the lines of a connection now, or after those that wait. */
  add(connection: Backlogged): void {
    this.#schedule();
    if (this.#waiting.size === 0 && this.#handledCount++ < framesPerTick) connection.handleLines();
    else this.#waiting.add(connection);
  }

  /** Fake timers replace the global `setImmediate`, and one discarded call would stall all clients for good. */
  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => this.#continue());
  }

  #continue(): void {
    this.#isScheduled = false;
    this.#handledCount = 0;
    for (const connection of this.#waiting) {
      this.#schedule();
      if (this.#handledCount++ >= framesPerTick) return;
      this.#waiting.delete(connection);
      connection.handleLines();
    }
  }
}

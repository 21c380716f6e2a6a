/**
 * Limits how many connections one event-loop iteration handles. Without that, an iteration of an
 * overloaded server lasts for seconds, in which it sends no heartbeat and empties no send queue.
 */
import { setImmediate } from "node:timers";

export interface Backlogged {
  handleLines(): void;
}

/**
 * A backlog begins when more connections than this have frames in one tick. The number of frames does not
 * count, because a few clients also send many while the host program blocks the event loop.
 */
const connectionsPerTick = 200;

export class Backlog {
  /** In the order of arrival. A connection stops reading at its second waiting frame. */
  readonly #waiting = new Set<Backlogged>();
  /** The connections that have asked for a turn in this tick. */
  readonly #ofThisTick = new Set<Backlogged>();
  #isScheduled = false;

  has(connection: Backlogged): boolean {
    return this.#waiting.has(connection);
  }

  /** Handles the lines of a connection now, or after those that wait. */
  add(connection: Backlogged): void {
    this.#schedule();
    if (this.#waiting.size === 0 && this.#admit(connection)) connection.handleLines();
    else this.#waiting.add(connection);
  }

  #admit(connection: Backlogged): boolean {
    return this.#ofThisTick.add(connection).size <= connectionsPerTick;
  }

  /** Fake timers replace the global `setImmediate`, and one discarded call would stall all clients for good. */
  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => this.#continue());
  }

  #continue(): void {
    this.#isScheduled = false;
    this.#ofThisTick.clear();
    for (const connection of this.#waiting) {
      this.#schedule();
      if (!this.#admit(connection)) return;
      this.#waiting.delete(connection);
      connection.handleLines();
    }
  }
}

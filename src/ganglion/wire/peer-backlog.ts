/**
 * Lets `flush` wait for the messages that the peer has received, but holds for a full handler. The peer
 * reports that backlog in rounds, and delivers a message in the round after its arrival at the latest.
 */
import { CountWaiters } from "../../util/waiting/count-waiters.ts";

export class PeerBacklog {
  readonly #waiters = new CountWaiters();
  #roundCount = 0;
  #isOpen = false;

  /** True from the first round until the backlog is empty. */
  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** @param isOpen True if a round begins, false if the last one has ended. */
  reported(isOpen: boolean): void {
    this.#isOpen = isOpen;
    this.#waiters.reached(isOpen ? ++this.#roundCount : Number.POSITIVE_INFINITY);
  }

  /** Resolves when the peer has delivered what it has received so far. */
  delivered(signal?: AbortSignal): Promise<void> {
    return this.#isOpen ? this.#waiters.wait(this.#roundCount + 2, signal) : Promise.resolve();
  }
}

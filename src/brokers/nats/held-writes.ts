/**
 * Keeps a connection's writes in order while one of them is not ready. Above the link, that looks like
 * latency: replies and control messages cannot overtake a message, and no queue policy applies.
 */

export class HeldWrites {
  readonly #writes: { readonly write: () => void; isReady: boolean }[] = [];

  get isHolding(): boolean {
    return this.#writes.length > 0;
  }

  /** Holds `write`, and all later writes, until the returned function is called. */
  hold(write: () => void): () => void {
    const held = { write, isReady: false };
    this.#writes.push(held);
    return () => {
      held.isReady = true;
      const readyCount = this.#writes.findIndex(({ isReady }) => !isReady);
      this.release(readyCount < 0 ? undefined : readyCount);
    };
  }

  /** Calls `write` after the held writes; immediately if there are none. */
  after(write: () => void): void {
    if (this.isHolding) this.#writes.push({ write, isReady: true });
    else write();
  }

  /** Makes the oldest writes, ready or not. */
  release(count: number = this.#writes.length): void {
    for (const { write } of this.#writes.splice(0, count)) write();
  }
}

/**
 * The listeners of a replica that want to know only that something has changed.
 *
 * Each of them rebuilds a snapshot of all keys. So they are called once per event-loop tick: a
 * microtask would run after each `await transmit`.
 */
import { captureContext } from "../../io/async-context.ts";
import { CoalescedImmediate } from "../../io/immediate.ts";
import { callSafely } from "../../util/waiting/call-safely.ts";

export class Observers {
  /** The number of changes so far. */
  version = 0;
  /** The state to which each listener belongs. */
  readonly #owners = new Map<() => void, object>();
  readonly #failed: (cause: unknown) => void;
  readonly #notification = new CoalescedImmediate(() => {
    for (const call of [...this.#owners.keys()]) if (this.#owners.has(call)) call();
  });

  constructor(failed: (cause: unknown) => void) {
    this.#failed = failed;
  }

  /** @returns A function that removes the listener. */
  add(owner: object, listener: () => unknown): () => void {
    // A call stands for many messages, so it gets the context of none of them.
    const context = captureContext();
    const call = (): void => context.runInAsyncScope(() => callSafely(listener, this.#failed));
    this.#owners.set(call, owner);
    return () => void this.#owners.delete(call);
  }

  /** Removes the listeners of a state, and reports the last changes to them. */
  removeAllOf(owner: object): void {
    for (const [call, each] of this.#owners) {
      if (each !== owner) continue;
      this.#owners.delete(call);
      call();
    }
  }

  changed(): void {
    this.version += 1;
    if (this.#owners.size > 0) this.#notification.schedule();
  }
}

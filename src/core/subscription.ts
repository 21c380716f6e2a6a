/** Subscription: the result of `react`, `reactRaw` and `on`. */

import { onAbort } from "../util/waiting/abort.ts";
import { type Latch, makeLatch } from "../util/waiting/latch.ts";

/** A handle to a subscription or listener, returned by `react`, `reactRaw` and `on`. */
export interface Subscription extends Disposable {
  /**
   * Resolves once the subscription is in effect: every message sent afterwards will arrive, as far
   * as the transport can tell. The check starts when you first read this property. You need not
   * await the promise, even if it rejects.
   */
  readonly ready: Promise<void>;
  /**
   * Resolves when the subscription has ended: by `unsubscribe`, its `signal`, or `close()` of the
   * ganglion.
   */
  readonly ended: Promise<void>;
  /**
   * Ends the subscription immediately. Queued messages are dropped and counted. Further calls do
   * nothing.
   */
  unsubscribe(): void;
}

/** The implementation of `Subscription`, as its creator sees it. */
export class Registration implements Subscription {
  readonly #undo: () => void;
  readonly #inEffect: () => Promise<void>;
  #ready: Promise<void> | undefined;
  #removeAbortListener: (() => void) | undefined;
  #open = true;
  #ended: Latch | undefined;

  /**
   * @param undo Called once, when the subscription ends.
   * @param inEffect See `ready`.
   */
  constructor(undo: () => void, inEffect: () => Promise<void> = () => Promise.resolve()) {
    this.#undo = undo;
    this.#inEffect = inEffect;
  }

  get ready(): Promise<void> {
    if (this.#ready === undefined) {
      this.#ready = this.#inEffect();
      this.#ready.catch(() => {});
    }
    return this.#ready;
  }

  /** Unsubscribes when `signal` aborts, or immediately if it already has. */
  endBy(signal: AbortSignal): void {
    if (signal.aborted) this.unsubscribe();
    else this.#removeAbortListener = onAbort(signal, this.unsubscribe);
  }

  get ended(): Promise<void> {
    this.#ended ??= makeLatch();
    if (!this.#open) this.#ended.open();
    return this.#ended.opened;
  }

  // A bound function, because it is also the abort listener.
  readonly unsubscribe: () => void = () => {
    if (!this.#open) return;
    this.#open = false;
    this.#removeAbortListener?.();
    this.#undo();
    this.#ended?.open();
  };

  [Symbol.dispose](): void {
    this.unsubscribe();
  }
}

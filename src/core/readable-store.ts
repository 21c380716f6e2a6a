/** The contract by which UI frameworks read a value that changes. */
import { checkFunction } from "../util/checks/arguments.ts";

/**
 * A value that changes over time. Both functions are bound, so you can pass them on: to React's
 * `useSyncExternalStore`, for example. Svelte reads the store as `$store`.
 */
export interface ReadableStore<T> {
  /** The current value. It is the same object until the value changes. */
  readonly getSnapshot: () => T;
  /**
   * Calls `listener` with the current value at once, and again when it has changed. Changes in
   * quick succession may cause only one call.
   * @returns A function that unsubscribes.
   */
  readonly subscribe: (listener: (value: T) => void) => () => void;
}

/**
 * Implements `subscribe` for a store that computes its value on demand.
 * @param source Reports that the value may have changed.
 */
export function subscribeTo<T>(
  source: { observe(changed: () => unknown): () => void },
  getSnapshot: () => T,
  listener: (value: T) => unknown,
): () => void {
  checkFunction("the listener given to subscribe", listener);
  let last: T;
  // This comes first, because a listener can change what a new state shows.
  const unsubscribe = source.observe(() => {
    const value = getSnapshot();
    return value === last ? undefined : listener((last = value));
  });
  try {
    last = getSnapshot();
    listener(last);
  } catch (cause) {
    unsubscribe();
    throw cause;
  }
  return unsubscribe;
}

/** A store whose owner sets the value. */
export class ValueStore<T> implements ReadableStore<T> {
  readonly #listeners = new Set<{ readonly call: (value: T) => void }>();
  readonly #report: (cause: unknown) => void;
  #value: T;

  /** @param report Receives what a listener throws after a change. */
  constructor(value: T, report: (cause: unknown) => void) {
    this.#value = value;
    this.#report = report;
  }

  readonly getSnapshot = (): T => this.#value;

  readonly subscribe = (call: (value: T) => void): (() => void) => {
    const listener = { call };
    call(this.#value);
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  };

  set(value: T): void {
    this.#value = value;
    for (const listener of [...this.#listeners]) {
      try {
        if (this.#listeners.has(listener)) listener.call(this.#value);
      } catch (cause) {
        this.#report(cause);
      }
    }
  }
}

/**
 * Runs a function once at the end of the current event-loop tick (`setImmediate`), however often it
 * is scheduled.
 */
export class CoalescedImmediate {
  readonly #callback: () => void;
  #cancel: (() => void) | undefined;

  constructor(callback: () => void) {
    this.#callback = callback;
  }

  schedule(): void {
    this.#cancel ??= scheduleImmediate(() => {
      this.#cancel = undefined;
      this.#callback();
    });
  }

  cancel(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }
}

/** Resolves at the end of the current event-loop tick. */
export function nextImmediate(): Promise<void> {
  return new Promise((resolve) => void scheduleImmediate(resolve));
}

/** @returns A function that cancels the call. */
function scheduleImmediate(callback: () => void): () => void {
  // Browsers have no `setImmediate`.
  if (typeof setImmediate === "undefined") {
    const timer = setTimeout(callback);
    return () => clearTimeout(timer);
  }
  const immediate = setImmediate(callback);
  return () => clearImmediate(immediate);
}

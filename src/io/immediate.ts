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
export function scheduleImmediate(callback: () => void): () => void {
  if (typeof setImmediate !== "undefined") {
    const immediate = setImmediate(callback);
    return () => clearImmediate(immediate);
  }
  return startTask(callback);
}

/** Calls `callback` in a later task. No fake-timer library replaces `MessageChannel`. */
export function startTask(callback: () => void): () => void {
  // Jest's jsdom environment has no MessageChannel.
  if (typeof MessageChannel === "undefined") {
    const timer = setTimeout(callback);
    return () => clearTimeout(timer);
  }
  // Browsers delay the timers of a hidden tab, but not its messages.
  const { port1, port2 } = new MessageChannel();
  let isCancelled = false;
  port1.addEventListener("message", () => {
    port1.close();
    if (!isCancelled) callback();
  });
  port1.start();
  port2.postMessage(undefined);
  return () => {
    isCancelled = true;
  };
}

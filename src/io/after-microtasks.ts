/** Waits for the microtask queue without a pass through the event loop. */

/** Resolves when the queue is empty. Call it from a microtask, such as after an `await`. */
export function afterMicrotasks(): Promise<void> {
  return new Promise((resolve) => process.nextTick(resolve));
}

/** Calls `callback` when the send buffers of this event-loop tick are written. */
export function atTickEnd(callback: () => void): void {
  process.nextTick(callback);
}

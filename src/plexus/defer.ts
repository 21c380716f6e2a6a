const resolved: Promise<void> = Promise.resolve();

/** Runs an action in a microtask. Not `queueMicrotask`, which Jest's fake timers replace. */
export function defer(action: () => unknown): void {
  void resolved.then(action);
}

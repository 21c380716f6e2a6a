/** Defers the reports of a new store until its program can listen to incidents. */

/** A program that awaits `Plexus.open` continues between the two microtasks. */
export function afterSetUp(action: () => void): void {
  queueMicrotask(() => queueMicrotask(action));
}

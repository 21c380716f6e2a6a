/**
 * Captures the `AsyncLocalStorage` context, so that a queued callback runs in the context of its
 * own message. Otherwise it would inherit the context of the previous callback.
 */
import type { AsyncResource } from "node:async_hooks";

export interface AsyncContext {
  runInAsyncScope<Result>(act: () => Result): Result;
}

/** Browsers have no such context. */
const none: AsyncContext = { runInAsyncScope: (act) => act() };

let Resource: typeof AsyncResource | null | undefined;

/** Returns the current context. */
export function captureContext(): AsyncContext {
  if (Resource === undefined) {
    // Not an import: a browser bundle cannot contain it, and most programs never get here.
    const { process } = globalThis as { readonly process?: NodeJS.Process };
    Resource = process?.getBuiltinModule?.("node:async_hooks").AsyncResource ?? null;
  }
  return Resource === null ? none : new Resource("plexo");
}

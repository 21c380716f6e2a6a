/** AbortSignal helpers. All waiters share one listener per signal, because Node warns above ten. */

const waiting = new WeakMap<AbortSignal, Set<() => void>>();
/** Keeps alive the source signals of each signal made by `AbortSignal.any`; see `sourcesOf`. */
const sources = new WeakMap<AbortSignal, readonly unknown[]>();

/**
 * Calls `callback` when `signal` is aborted; never if it is aborted already.
 * @param callback Must not throw, and must be unique: the same function given twice counts once.
 * @returns A function that removes the callback.
 */
export function onAbort(signal: AbortSignal, callback: () => void): () => void {
  const known = waiting.get(signal);
  const callbacks = known ?? new Set();
  callbacks.add(callback);
  if (known === undefined) {
    if (!sources.has(signal)) sources.set(signal, sourcesOf(signal));
    waiting.set(signal, callbacks);
    signal.addEventListener("abort", runCallbacks);
  }
  return () => {
    callbacks.delete(callback);
    if (callbacks.size > 0 || waiting.get(signal) !== callbacks) return;
    waiting.delete(signal);
    signal.removeEventListener("abort", runCallbacks);
  };
}

/**
 * Settles like `outcome`, or rejects with the reason of `signal` if the signal is aborted first.
 */
export async function unlessAborted<T>(
  outcome: Promise<T>,
  signal: AbortSignal | undefined,
): Promise<T> {
  if (signal === undefined) return await outcome;
  let forgetSignal = (): void => {};
  const aborted = new Promise<never>((_, reject) => {
    if (signal.aborted) reject(signal.reason);
    else forgetSignal = onAbort(signal, () => reject(signal.reason));
  });
  try {
    return await Promise.race([outcome, aborted]);
  } finally {
    forgetSignal();
  }
}

/**
 * A signal made by `AbortSignal.any` references its sources only weakly. Node therefore
 * garbage-collects an `AbortSignal.timeout` that nothing else references, and the wait never ends
 * (seen in 20.20). There is no public API to find the sources.
 */
function sourcesOf(signal: AbortSignal): unknown[] {
  const key = Object.getOwnPropertySymbols(signal).find(
    ({ description }) => description === "kSourceSignals",
  );
  const references: unknown = key && Reflect.get(signal, key);
  if (!isIterable(references)) return [];
  return Array.from(references, (each) => (each as Partial<WeakRef<object>>).deref?.());
}

function isIterable(value: unknown): value is Iterable<unknown> {
  return typeof value === "object" && value !== null && Symbol.iterator in value;
}

function runCallbacks(event: Event): void {
  // "as": this listener is added only to signals. In Node 20, `currentTarget` is null for all but
  // the first listener.
  const signal = event.target as AbortSignal;
  const callbacks = waiting.get(signal) ?? [];
  waiting.delete(signal);
  signal.removeEventListener("abort", runCallbacks);
  for (const callback of callbacks) callback();
}

/** A wait that ends early when the demo is interrupted. */
import { once } from "node:events";
import { setTimeout } from "node:timers/promises";

/** Waits for `ms`, or without limit. Returns false if `interrupted` ended the wait. */
export async function pause(interrupted: AbortSignal, ms?: number): Promise<boolean> {
  if (interrupted.aborted) return false;
  try {
    if (ms === undefined) await once(interrupted, "abort");
    else await setTimeout(ms, undefined, { signal: interrupted });
  } catch (cause) {
    if (!interrupted.aborted) throw cause;
  }
  return !interrupted.aborted;
}

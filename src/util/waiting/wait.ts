import { TrackedRejection } from "./tracked-rejection.ts";

/**
 * Backpressure for a sender: a promise to await, or usually undefined, which saves allocating one.
 */
export type Wait = undefined | Promise<void>;

/**
 * Joins two waits: settles when both have settled, and rejects with the first failure. If one is
 * already rejected, the result does not wait for the other.
 */
export function joinWaits(first: Wait, second: Wait): Wait {
  if (first === undefined) return second;
  if (second === undefined) return first;
  if (first instanceof TrackedRejection) return ignoringOther(first, second);
  if (second instanceof TrackedRejection) return ignoringOther(second, first);
  return bothSettled(first, second);
}

function ignoringOther(rejection: TrackedRejection, other: Promise<void>): TrackedRejection {
  other.catch(() => {});
  return rejection;
}

async function bothSettled(first: Promise<void>, second: Promise<void>): Promise<void> {
  for (const outcome of await Promise.allSettled([first, second])) {
    if (outcome.status === "rejected") throw outcome.reason;
  }
}

/** Waits until all promises have settled. Rejects with the first failure in array order, if any. */
export async function settleAll(promises: readonly Wait[]): Promise<void> {
  for (const outcome of await Promise.allSettled(promises.filter((each) => each !== undefined))) {
    if (outcome.status === "rejected") throw outcome.reason;
  }
}

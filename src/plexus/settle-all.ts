import type { Wait } from "../util/waiting/wait.ts";

/** Waits until all promises have settled. Rejects with the first failure in array order, if any. */
export async function settleAll(promises: readonly Wait[]): Promise<void> {
  for (const outcome of await Promise.allSettled(promises.filter((each) => each !== undefined))) {
    if (outcome.status === "rejected") throw outcome.reason;
  }
}

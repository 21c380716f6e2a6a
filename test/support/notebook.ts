/**
 * Helpers for tests of the core: incidents, the outcome of promises, and gates that hold back
 * reactants.
 */
import type { Ganglion } from "../../src/core/ganglion.ts";
import type { Incident } from "../../src/core/incident.ts";

export { type Latch, makeLatch } from "../../src/util/waiting/latch.ts";

/**
 * Collects the incidents of a ganglion from now on. Without a listener they would become process
 * warnings.
 */
export function incidentsOf(ganglion: Pick<Ganglion, "on">): Incident[] {
  const incidents: Incident[] = [];
  ganglion.on("incident", (incident) => incidents.push(incident));
  return incidents;
}

/** Resolves after all waiting microtasks, and those that follow from them. */
export function microtasks(): Promise<void> {
  return new Promise((resolve) => {
    setImmediate(resolve);
  });
}

/** The outcome of a promise: "resolved", the reason of its rejection, or "pending". */
export async function outcomeOf(promise: Promise<unknown>): Promise<unknown> {
  const pending = microtasks().then(() => "pending");
  return Promise.race([
    promise.then(
      () => "resolved",
      (reason: unknown) => reason,
    ),
    pending,
  ]);
}

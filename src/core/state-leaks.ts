/**
 * Reports a program that keeps creating states without closing them. Only the garbage collector can
 * tell a leaked state from one of many that are in use. A listener keeps its state reachable.
 */

import type { Incident } from "./incident.ts";

/** A few leaked states do no harm, as in a script or a test. */
const reportedCount = 100;

export class StateLeaks {
  readonly #counts = new Map<string, number>();
  /** Undefined in a runtime that lacks it. */
  readonly #registry: FinalizationRegistry<string> | undefined;

  constructor(report: (incident: Incident) => void) {
    const collected = (topic: string): void => {
      const count = (this.#counts.get(topic) ?? 0) + 1;
      this.#counts.set(topic, count);
      if (count !== reportedCount) return;
      const message = `${count} states of ${topic} were never closed, and each slows its messages down; create a state once, or close it`;
      report({ kind: "never-expires", topic, message });
    };
    this.#registry = globalThis.FinalizationRegistry && new FinalizationRegistry(collected);
  }

  watch(state: object, topic: string): void {
    this.#registry?.register(state, topic, state);
  }

  forget(state: object): void {
    this.#registry?.unregister(state);
  }
}

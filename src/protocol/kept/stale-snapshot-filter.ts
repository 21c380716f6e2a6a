/**
 * Filters a `Snapshot` that arrives after a later one from the same sender, because its values may
 * have been withdrawn since.
 */
import type { Snapshot } from "./control-messages.ts";

export class StaleSnapshotFilter {
  /** A `Snapshot` from before this change is out of order. */
  #upTo = -1;
  /** The messages that the sender still kept at that change. Undefined if unknown or not needed. */
  #alive: readonly number[] | undefined;

  /**
   * Returns the part of a `Snapshot` that is still valid, or undefined if that cannot be
   * determined.
   */
  admit(snapshot: Snapshot): Snapshot | undefined {
    if (snapshot.latest >= this.#upTo) {
      if (snapshot.alive !== undefined)
        [this.#upTo, this.#alive] = [snapshot.latest, snapshot.alive];
      return snapshot;
    }
    if (this.#alive === undefined) return undefined;
    const alive = new Set(this.#alive);
    const values = snapshot.values.filter(
      ({ sequence }) => sequence > this.#upTo || alive.has(sequence),
    );
    return { ...snapshot, values, alive: undefined };
  }

  /** All updates through the sequence number `upTo` have arrived. */
  reached(upTo: number): void {
    if (upTo >= this.#upTo) this.#alive = undefined;
  }

  /** From now on, rejects all out-of-order snapshots, and all from before this change. */
  refuse(latest: number = this.#upTo): void {
    this.#upTo = Math.max(this.#upTo, latest);
    this.#alive = undefined;
  }
}

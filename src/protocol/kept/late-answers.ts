/**
 * LateAnswers: guards against a `Told` that arrives after a later one of its sender. Its values may
 * have been withdrawn since.
 */
import type { Told } from "./message.ts";

export class LateAnswers {
  /** A `Told` from before this change is late. */
  #upTo = -1;
  /** What the sender still kept at that change. Undefined if that is not known, or not needed. */
  #alive: readonly number[] | undefined;

  /** What still holds of a `Told`; undefined if that cannot be known. */
  admit(told: Told): Told | undefined {
    if (told.latest >= this.#upTo) {
      if (told.alive !== undefined) [this.#upTo, this.#alive] = [told.latest, told.alive];
      return told;
    }
    if (this.#alive === undefined) return undefined;
    const alive = new Set(this.#alive);
    const values = told.values.filter(
      ({ sequence }) => sequence > this.#upTo || alive.has(sequence),
    );
    return { ...told, values, alive: undefined };
  }

  /** Everything has arrived up to this change. */
  reached(upTo: number): void {
    if (upTo >= this.#upTo) this.#alive = undefined;
  }

  /** Admits no late `Told` any more, and none from before this change. */
  refuse(latest: number = this.#upTo): void {
    this.#upTo = Math.max(this.#upTo, latest);
    this.#alive = undefined;
  }
}

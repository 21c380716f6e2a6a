/** Limits how far a pickle may expand, because a few bytes can repeat a megabyte. */
import { CodecError } from "../../util/errors.ts";

// A value costs one, and text or bytes cost one more for each 16 units. So a pickle without references
// costs at most one per byte, and repeating short values is not penalised.
const unitsPerCost = 16;
const costAlways = 10_000;
const costPerByte = 16;

export class Budget {
  readonly #byteCount: number;
  #left: number;

  constructor(byteCount: number) {
    this.#byteCount = byteCount;
    this.#left = costAlways + byteCount * costPerByte;
  }

  /** @throws {CodecError} if the budget is exhausted. */
  spend(unitCount: number): void {
    this.#left -= 1 + unitCount / unitsPerCost;
    if (this.#left >= 0) return;
    throw new CodecError(
      `pickle refused: its ${this.#byteCount} bytes expand to too much, by references to references, ` +
        "or it contains itself",
      { details: { byteCount: this.#byteCount } },
    );
  }
}

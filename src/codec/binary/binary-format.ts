/** The values that both MessagePack and CBOR can represent: a superset of JSON's. */
import type { DataFormat } from "../data/plain-data-check.ts";
import { isWellFormed } from "../data/well-formed.ts";
import { isSafeBigint, isWideInteger } from "./value-helpers.ts";

interface Integers {
  readonly integerMin: bigint;
  readonly integerMax: bigint;
}

export class BinaryFormat implements DataFormat {
  readonly name: string;
  readonly #integers: Integers;
  readonly #int64: "auto" | "bigint";
  /** True if the last check found an integer of more than 32 bits. */
  hasWideInteger = false;

  /** @param int64 See `BinaryOptions`. */
  constructor(format: Integers & { readonly format: string }, int64: "auto" | "bigint") {
    this.name = format.format;
    this.#integers = format;
    this.#int64 = int64;
  }

  faultInText(text: string): string | undefined {
    return isWellFormed(text) ? undefined : "text with half a surrogate pair";
  }

  faultInKey(key: string): string | undefined {
    return key === "__proto__"
      ? "a key that readers take for the prototype"
      : this.faultInText(key);
  }

  faultInNumber(number: number): undefined {
    if (isWideInteger(number)) this.hasWideInteger = true;
  }

  faultInBigint(bigint: bigint): string | undefined {
    const { integerMin, integerMax } = this.#integers;
    if (bigint < integerMin || bigint > integerMax)
      return `${this.name} has no integers this large`;
    if (this.#int64 === "bigint" || !isSafeBigint(bigint)) return undefined;
    return `${bigint}n would arrive as a number; give a number, or set int64: "bigint"`;
  }

  isValue(object: object): boolean {
    return object instanceof Date || object instanceof Uint8Array;
  }

  faultInValue(object: object): string | undefined {
    const isInvalid = object instanceof Date && Number.isNaN(object.getTime());
    return isInvalid ? "an invalid Date" : undefined;
  }
}

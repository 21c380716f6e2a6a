/**
 * An order-independent 64-bit digest of a set: the XOR of its members' hashes. Nodes with equal
 * digests are assumed to have equal sets. The digest of the empty set is 0.
 */
import { fnv1a, mix } from "../hash.ts";

/** Start values for FNV-1a other than the standard one, so that the two halves are independent. */
const highBasis = 0x2f0b4c47;
const lowBasis = 0x9e3779b9;

/** A digest, or a member's hash, in two halves, because numbers are far faster than bigints. */
export interface Halves {
  readonly high: number;
  readonly low: number;
}

export function halvesOf(bytes: Uint8Array): Halves {
  return { high: mix(fnv1a(bytes, highBasis)), low: mix(fnv1a(bytes, lowBasis)) };
}

export class Digest {
  #high = 0;
  #low = 0;
  #value: bigint | undefined = 0n;

  /** Adds a member that was not in the set, or removes one that was. */
  toggle({ high, low }: Halves): void {
    this.#high = (this.#high ^ high) >>> 0;
    this.#low = (this.#low ^ low) >>> 0;
    this.#value = undefined;
  }

  get value(): bigint {
    this.#value ??= (BigInt(this.#high) << 32n) | BigInt(this.#low);
    return this.#value;
  }
}

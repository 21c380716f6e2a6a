/** Discards a source's out-of-order SPMs, whose content is outdated. */
import { distance } from "./sequence.ts";

/**
 * After this many consecutive SPMs with lower numbers, the filter treats the higher number as
 * forged.
 */
const olderMax = 3;

export class SpmFilter {
  #newest: number | undefined;
  #olderCount = 0;

  /**
   * Whether the SPM is new, by its sequence number. A single number that is far too high must not
   * block all later SPMs.
   */
  accepts(sequence: number): boolean {
    const isOlder = this.#newest !== undefined && distance(this.#newest, sequence) < 0;
    if (isOlder && this.#olderCount < olderMax) {
      this.#olderCount += 1;
      return false;
    }
    this.#newest = sequence;
    this.#olderCount = 0;
    return true;
  }
}

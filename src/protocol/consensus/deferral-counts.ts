/** Counts how often this node has deferred to each rival proposer for one type. */

/** The limit per rival: a rival that never finishes must not block the type forever. */
const deferralsMax = 3;

export class DeferralCounts {
  readonly #counts = new Map<bigint, number>();

  /**
   * Counts a deferral.
   * @param rival Its instance id if it is in view. Otherwise 0, because there may be any number of
   *   unknown rivals.
   * @returns false if this node has deferred to the rival too often.
   */
  tryDefer(rival: bigint): boolean {
    const count = this.#counts.get(rival) ?? 0;
    if (count >= deferralsMax) return false;
    this.#counts.set(rival, count + 1);
    return true;
  }
}

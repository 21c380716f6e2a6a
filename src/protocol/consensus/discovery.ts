/**
 * Decides when a new node knows all other nodes. A short silence proves nothing: a Wi-Fi access point
 * may hold multicast back for a second, and lose some of it.
 */

/** A node that stays silent for this long counts as gone at the default heartbeat interval. */
export const discoveryMs = 3_500;

export class Discovery {
  /** Undefined once all nodes are known. */
  #endsMs: number | undefined = Number.POSITIVE_INFINITY;
  /** The view digests of peers that know all nodes. */
  readonly #confirmed = new Set<bigint>();

  get isOver(): boolean {
    return this.#endsMs === undefined;
  }

  get deadlineMs(): number {
    return this.#endsMs ?? Number.POSITIVE_INFINITY;
  }

  start(nowMs: number): void {
    this.#endsMs = nowMs + discoveryMs;
  }

  /** Records the `viewDigest` of a heartbeat. */
  confirm(viewDigest: bigint | undefined): void {
    if (viewDigest !== undefined && !this.isOver) this.#confirmed.add(viewDigest);
  }

  /**
   * Ends the discovery if its time is up, or a peer that knows all nodes has the same view.
   * @returns True if it has just ended.
   */
  check(viewDigest: bigint, nowMs: number): boolean {
    if (this.isOver || (nowMs < this.deadlineMs && !this.#confirmed.has(viewDigest))) return false;
    this.#endsMs = undefined;
    this.#confirmed.clear();
    return true;
  }
}

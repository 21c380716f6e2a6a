/**
 * Counts the messages that a node has refused, by reason.
 *
 * - `node`: a heartbeat beyond the node limit, or from a node that has left.
 * - `address`: an address that is reserved or skipped.
 * - `proposal-id`: an id of 2^63 or more.
 * - `types`: a ballot for more types than there are addresses, or for too many epochs at once.
 * - `record`: a record with an invalid address or epoch, or for a type beyond the limits.
 * - `buckets`: an assignment with invalid buckets.
 * - `throttled`: a reply that was not sent because of the rate limit.
 */
export type RefusalReason =
  | "node"
  | "address"
  | "proposal-id"
  | "types"
  | "record"
  | "buckets"
  | "throttled";

export class RefusalCounts {
  readonly #counts: Record<RefusalReason, number> = {
    node: 0,
    address: 0,
    "proposal-id": 0,
    types: 0,
    record: 0,
    buckets: 0,
    throttled: 0,
  };

  /** The count of each reason. */
  get counts(): Readonly<Record<RefusalReason, number>> {
    return this.#counts;
  }

  count(reason: RefusalReason): void {
    this.#counts[reason] += 1;
  }
}

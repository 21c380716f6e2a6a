/**
 * The join phase, in which a new node does not vote yet. The node first learns its peers and their
 * decisions, so that it does not contradict them.
 */
import type { Membership } from "./membership.ts";
import type { Assignment } from "./messages/message.ts";
import { bucketCount, type RecordTable } from "./record-table.ts";

/** The phase can end once no new node has appeared for this long. */
const quietMs = 60;

/** The phase ends after this time, even if replies are still outstanding. */
const joiningMsMax = 200;

/** The maximum number of different record sets, by digest, whose arrival is tracked. */
const digestsMax = 16;

export class JoinPhase {
  readonly #membership: Membership;
  readonly #table: RecordTable;
  /** The buckets that have arrived, by the digest of their senders. */
  readonly #arrived = new Map<bigint, Set<number>>();
  #startedMs = Number.NEGATIVE_INFINITY;
  #newNodeMs: number | undefined;
  /** The number of messages with records so far. */
  #arrivedCount = 0;
  #cacheKey = "";
  #hasAll = true;

  constructor(membership: Membership, table: RecordTable) {
    this.#membership = membership;
    this.#table = table;
  }

  start(nowMs: number): void {
    this.#startedMs = nowMs;
  }

  /** Records that a new node has appeared. */
  nodeAppeared(nowMs: number): void {
    this.#newNodeMs = nowMs;
  }

  handleAssignment({ digest, firstBucket, bucketCount: count }: Assignment): void {
    this.#arrivedCount += 1;
    let buckets = this.#arrived.get(digest);
    if (buckets === undefined) {
      if (count === 0 || this.#arrived.size >= digestsMax) return;
      buckets = new Set();
      this.#arrived.set(digest, buckets);
    }
    for (let bucket = firstBucket; bucket < firstBucket + count; bucket += 1) buckets.add(bucket);
  }

  /** The earliest time at which the phase can end. */
  get deadlineMs(): number {
    const endMs = this.#startedMs + joiningMsMax;
    if (this.#newNodeMs === undefined) return endMs;
    const quietAtMs = this.#newNodeMs + quietMs;
    return this.#hasAllRecords() ? Math.min(endMs, quietAtMs) : endMs;
  }

  /** Whether the node may vote. */
  isOver(nowMs: number): boolean {
    return nowMs >= this.deadlineMs;
  }

  /**
   * Runs for every message and has to scan all nodes, so the result is cached until an input
   * changes.
   */
  #hasAllRecords(): boolean {
    const { version, digestVersion } = this.#membership;
    const state = `${version} ${digestVersion} ${this.#arrivedCount} ${this.#table.digest}`;
    if (state !== this.#cacheKey) {
      this.#cacheKey = state;
      this.#hasAll = this.#computeHasAllRecords();
    }
    return this.#hasAll;
  }

  #computeHasAllRecords(): boolean {
    for (const { pyplexo, digest } of this.#membership.nodes) {
      if (pyplexo || digest === 0n || digest === this.#table.digest) continue;
      if (this.#arrived.get(digest)?.size !== bucketCount) return false;
    }
    return true;
  }
}

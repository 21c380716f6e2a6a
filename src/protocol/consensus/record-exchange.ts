/**
 * Anti-entropy for records: makes all nodes converge on the same record table.
 *
 * A heartbeat contains a digest of its sender's records. If digests differ, one of the nodes that
 * notice sends all its records or, if it has many, first a summary with the digests of 256 buckets.
 * Other nodes with the same records suppress their own transmission. A node that receives records
 * replies with those that the sender lacks.
 *
 * For a joining node, three voters with a different digest send all their records at 0, 10 and 20
 * ms, ordered by (own id XOR joiner's id), unless one with the same digest has begun. Other voters
 * are the fallback.
 */
import type { Membership } from "./membership.ts";
import type { Assignment } from "./messages/message.ts";
import { type AddressRecord, isSameRecord } from "./record.ts";
import { bucketCount, type RecordTable } from "./record-table.ts";

/** The maximum number of records in a message, unless a single bucket has more. */
const recordsPerMessage = 128;

/** With more records than this, a summary is sent first if possible. */
const recordsWithoutSummary = 128;

/** How many messages of a full table are sent at a time, with a pause between. */
const burst = { messages: 8, pauseMs: 5 } as const;

/**
 * Three voters are scheduled, one after the other, to send their records to a new node. Each skips
 * that if another has already done so. The remaining voters send only if none of the three has.
 */
const helloResponders = { count: 3, staggerMs: 10 } as const;

/**
 * When many nodes could send the same records, each first waits a random time for another to do so:
 * up to `perNode` for each node in view, and `most` in total.
 */
const suppressionMs = { perNode: 1, most: 200 } as const;

export interface RecordExchangeOptions {
  readonly instanceId: bigint;
  readonly table: RecordTable;
  readonly membership: Membership;
  readonly random: () => number;
  readonly send: (message: Assignment) => void;
  /** Whether this node has failed to join the group of a type that it listens to. */
  readonly cannotReceive: (typeName: string) => boolean;
}

export class RecordExchange {
  readonly #options: RecordExchangeOptions;
  /** Types whose records must be sent individually, each with its due time. */
  readonly #updates = new Map<string, number>();
  /** Buckets that must be sent whole, each with its due time. */
  readonly #buckets = new Map<number, number>();
  /** When to offer all records, or a summary. */
  #offerMs = Number.POSITIVE_INFINITY;
  /** When to send all records to a node that has none. */
  #helloMs = Number.POSITIVE_INFINITY;
  #offeredMs = Number.NEGATIVE_INFINITY;
  #burstMs = Number.NEGATIVE_INFINITY;
  #deadlineMs: number | undefined;

  constructor(options: RecordExchangeOptions) {
    this.#options = options;
  }

  get deadlineMs(): number {
    this.#deadlineMs ??= Math.max(
      this.#burstMs,
      Math.min(this.#offerMs, this.#helloMs, earliest(this.#updates), earliest(this.#buckets)),
    );
    return this.#deadlineMs;
  }

  /** Sends the type's record at once. */
  publish(typeName: string, nowMs: number): void {
    this.#schedule(this.#updates, typeName, nowMs);
  }

  /** Sends the type's record for a node that lacks it, unless another node sends it first. */
  reply(typeName: string, nowMs: number): void {
    this.#schedule(this.#updates, typeName, nowMs + this.#suppressionDelayMs());
  }

  /**
   * Sends all records for a new node, unless another node with the same records sends them first.
   */
  syncNewNode(newcomer: bigint, nowMs: number): void {
    if (this.#options.table.size === 0) return;
    const rank = Math.min(this.#rankFor(newcomer), helloResponders.count);
    const delayMs = rank < helloResponders.count ? 0 : this.#suppressionDelayMs();
    this.#helloMs = Math.min(this.#helloMs, nowMs + rank * helloResponders.staggerMs + delayMs);
    this.#deadlineMs = undefined;
  }

  /**
   * Schedules a full exchange, at most one per `intervalMs`, because a peer has different records.
   */
  digestDiffers(nowMs: number, intervalMs: number): void {
    if (this.#offerMs !== Number.POSITIVE_INFINITY) return;
    const dueMs = Math.max(nowMs, this.#offeredMs + intervalMs);
    this.#offerMs = dueMs + this.#suppressionDelayMs();
    this.#deadlineMs = undefined;
  }

  /**
   * Handles a peer's records after they have been merged. Schedules replies to outdated records,
   * and cancels transmissions that the message has made redundant.
   */
  handleAssignment(assignment: Assignment, nowMs: number): void {
    const { table } = this.#options;
    // All replies to one message get the same due time, so that they are sent together.
    let replyMs: number | undefined;
    const reply = (typeName: string): void => {
      replyMs ??= nowMs + this.#suppressionDelayMs();
      this.#schedule(this.#updates, typeName, replyMs);
    };
    for (const record of assignment.records) {
      const own = table.get(record.typeName);
      if (own === undefined) continue;
      if (isSameRecord(own, record)) this.#updates.delete(record.typeName);
      else reply(record.typeName);
    }
    this.#deadlineMs = undefined;
    if (assignment.bucketDigests.length > 0) this.#handleSummary(assignment, nowMs);
    if (assignment.bucketCount > 0) this.#handleBuckets(assignment, reply);
    if (assignment.digest !== table.digest) return;
    // A peer with the same records is already multicasting what this node would have sent.
    if (assignment.bucketDigests.length > 0) this.#offerMs = Number.POSITIVE_INFINITY;
    if (assignment.bucketCount > 0 && assignment.firstBucket === 0) this.#cancelOffers();
  }

  wake(nowMs: number): void {
    if (nowMs < this.deadlineMs) return;
    this.#deadlineMs = undefined;
    let room: number = burst.messages;
    if (this.#helloMs <= nowMs) this.#offerAll(nowMs);
    if (this.#offerMs <= nowMs) {
      this.#offer(nowMs);
      room -= 1;
    }
    room = this.#sendUpdates(nowMs, room);
    room = this.#sendBuckets(nowMs, room);
    if (room <= 0) this.#burstMs = nowMs + burst.pauseMs;
  }

  #offer(nowMs: number): void {
    this.#offerMs = Number.POSITIVE_INFINITY;
    this.#offeredMs = nowMs;
    const { table } = this.#options;
    if (table.size <= recordsWithoutSummary) {
      this.#offerAll(nowMs);
      return;
    }
    const bucketDigests = Array.from({ length: bucketCount }, (_, bucket) =>
      table.digestOf(bucket),
    );
    this.#send({ bucketDigests });
  }

  #offerAll(nowMs: number): void {
    this.#cancelOffers();
    for (let bucket = 0; bucket < bucketCount; bucket += 1) this.#buckets.set(bucket, nowMs);
  }

  #cancelOffers(): void {
    this.#helloMs = Number.POSITIVE_INFINITY;
    this.#offerMs = Number.POSITIVE_INFINITY;
  }

  #sendUpdates(nowMs: number, room: number): number {
    let left = room;
    let records: AddressRecord[] = [];
    for (const [typeName, dueMs] of this.#updates) {
      if (left <= 0) break;
      if (dueMs > nowMs) continue;
      this.#updates.delete(typeName);
      const record = this.#options.table.get(typeName);
      if (record !== undefined) records.push(record);
      if (records.length < recordsPerMessage) continue;
      this.#send({ records });
      records = [];
      left -= 1;
    }
    if (records.length === 0) return left;
    this.#send({ records });
    return left - 1;
  }

  /** Sends neighbouring buckets in one message, as long as they have few records. */
  #sendBuckets(nowMs: number, room: number): number {
    const { table } = this.#options;
    const due = [...this.#buckets].flatMap(([bucket, dueMs]) => (dueMs <= nowMs ? bucket : []));
    due.sort((left, right) => left - right);
    let left = room;
    for (let index = 0; index < due.length && left > 0; left -= 1) {
      const firstBucket = due[index] ?? 0;
      const records: AddressRecord[] = [];
      let count = 0;
      while (due[index] === firstBucket + count) {
        const bucket = firstBucket + count;
        if (count > 0 && records.length + table.countIn(bucket) > recordsPerMessage) break;
        records.push(...table.recordsIn(bucket));
        this.#buckets.delete(bucket);
        count += 1;
        index += 1;
      }
      this.#send({ firstBucket, bucketCount: count, records });
    }
    return left;
  }

  #handleSummary({ bucketDigests }: Assignment, nowMs: number): void {
    const dueMs = nowMs + this.#suppressionDelayMs();
    for (const [bucket, digest] of bucketDigests.entries()) {
      if (digest === this.#options.table.digestOf(bucket)) continue;
      this.#schedule(this.#buckets, bucket, dueMs);
    }
  }

  /**
   * Replies with the records that are missing from the sender's buckets. If a bucket was complete,
   * this node need not send it.
   */
  #handleBuckets(
    { firstBucket, bucketCount: count, records }: Assignment,
    reply: (typeName: string) => void,
  ): void {
    const { table } = this.#options;
    const sent = new Map(records.map((record) => [record.typeName, record]));
    for (let bucket = firstBucket; bucket < firstBucket + count; bucket += 1) {
      let isSameBucket = true;
      for (const record of table.recordsIn(bucket)) {
        const theirs = sent.get(record.typeName);
        if (theirs !== undefined && isSameRecord(theirs, record)) continue;
        isSameBucket = false;
        reply(record.typeName);
      }
      if (isSameBucket) this.#buckets.delete(bucket);
    }
  }

  #send(parts: Partial<Assignment>): void {
    const { instanceId, table, send, cannotReceive } = this.#options;
    // A record may overtake the heartbeat that reports a failed join. A digest of 0 keeps senders
    // from counting this node as a receiver because of the record.
    const hasFailedJoin = parts.records?.some(({ typeName }) => cannotReceive(typeName)) === true;
    send({
      kind: "assignment",
      instanceId,
      digest: hasFailedJoin ? 0n : table.digest,
      firstBucket: 0,
      bucketCount: 0,
      records: [],
      bucketDigests: [],
      ...parts,
    });
  }

  #schedule<Key>(due: Map<Key, number>, key: Key, dueMs: number): void {
    due.set(key, Math.min(dueMs, due.get(key) ?? dueMs));
    this.#deadlineMs = undefined;
  }

  /**
   * How many voters come before this node in sending records to a new node. The order differs for
   * each new node.
   */
  #rankFor(newcomer: bigint): number {
    const { instanceId, membership } = this.#options;
    const own = instanceId ^ newcomer;
    return membership.voters.filter((voterId) => (voterId ^ newcomer) < own).length;
  }

  #suppressionDelayMs(): number {
    const { membership, random } = this.#options;
    return random() * Math.min(suppressionMs.most, membership.size * suppressionMs.perNode);
  }
}

function earliest(due: ReadonlyMap<unknown, number>): number {
  let earliestMs = Number.POSITIVE_INFINITY;
  for (const dueMs of due.values()) earliestMs = Math.min(earliestMs, dueMs);
  return earliestMs;
}

/** Whether the buckets that a peer's message names exist. */
export function hasValidBuckets({
  firstBucket,
  bucketCount: count,
  bucketDigests,
}: Assignment): boolean {
  const isWithin = firstBucket >= 0 && count >= 0 && firstBucket + count <= bucketCount;
  return isWithin && (bucketDigests.length === 0 || bucketDigests.length === bucketCount);
}

/**
 * Decides the order in which the messages and call frames for one peer leave.
 *
 * They leave in the order of their arrival, with three exceptions:
 * - Everything passes a topic that the peer holds, because its handler is full.
 * - On a congested link, everything passes a bulky topic whose senders are all still waiting. Such
 *   topics take turns. An entry that `follows` another does not pass that one.
 * - A reply passes a topic that keeps overloading a queue whose senders do not wait.
 */
import { LinkedList, type ListNode } from "../../util/collections/linked-list.ts";

/** The lanes of call frames. No topic has such a name. */
export const requestLane = " requests";
export const replyLane = " replies";
/** A hold of this name applies to everything but replies. */
export const allTopics = "";

/** A topic with less in the queue delays the others too little to be passed. */
export const bulkBytes: number = 32 * 1024;
/** A link is congested when everything has had to wait for this long. */
const congestionMs = 1_000;
/** A longer pause counts as this long, so that one stall is not taken for congestion. */
const stepMsMax = 500;
/** While a bulky topic waits, this many bytes of the others pass it between two of its messages. */
const passedBytesMax = 64 * 1024;
const holdsMax = 4_096;

/** The entries of one topic. */
export class Lane<T> {
  readonly name: string;
  readonly entries: LinkedList<Entry<T>> = new LinkedList();
  count = 0;
  bytes = 0;
  acceptedCount = 0;
  /** When it last had its turn, as a count of sent entries. */
  turn = 0;

  constructor(name: string) {
    this.name = name;
  }
}

export class Entry<T> {
  readonly item: T;
  readonly lane: Lane<T>;
  readonly number: number;
  readonly byteCount: number;
  /** See `SendOrder.#busyMs`. */
  readonly sinceMs: number;
  /** True once its sender no longer waits. */
  isAccepted = false;
  /** An earlier entry that this one must not pass on a congested link. */
  follows: Entry<T> | undefined;
  isQueued = true;
  readonly inLane: ListNode<Entry<T>>;
  readonly inOrder: ListNode<Entry<T>>;

  constructor(
    item: T,
    byteCount: number,
    lane: Lane<T>,
    all: LinkedList<Entry<T>>,
    number: number,
    sinceMs: number,
  ) {
    this.item = item;
    this.byteCount = byteCount;
    this.lane = lane;
    this.number = number;
    this.sinceMs = sinceMs;
    this.inLane = lane.entries.push(this);
    this.inOrder = all.push(this);
  }
}

export interface Hold {
  /** When the hold began, or the peer last reported progress. */
  progressMs: number;
  /** For the owner: true if it has stopped waiting for progress. The next report resets it. */
  isStalled: boolean;
  /** True if one entry may leave, to replace a message that the handler has taken. */
  hasCredit: boolean;
}

export class SendOrder<T> {
  readonly entries: LinkedList<Entry<T>> = new LinkedList();
  /** The number of the newest entry. */
  lastNumber = 0;
  /** Only those with entries. */
  readonly #lanes = new Map<string, Lane<T>>();
  readonly #holds = new Map<string, Hold>();
  /** For how long the link has been sending while entries waited. */
  #busyMs = 0;
  #calmMs = 0;
  #steppedMs: number | undefined;
  #sentCount = 0;
  #passedBytes = 0;

  /** True if there is neither an entry nor a hold. */
  get isIdle(): boolean {
    return this.#lanes.size === 0 && this.#holds.size === 0;
  }

  get isCongested(): boolean {
    return this.#busyMs - this.#calmMs >= congestionMs;
  }

  laneOf(name: string): Lane<T> | undefined {
    return this.#lanes.get(name);
  }

  /** The new entry is not accepted yet. */
  add(name: string, item: T, byteCount: number): Entry<T> {
    let lane = this.#lanes.get(name);
    if (lane === undefined) {
      lane = new Lane(name);
      lane.turn = this.#sentCount;
      this.#lanes.set(name, lane);
    }
    lane.count += 1;
    lane.bytes += byteCount;
    return new Entry(item, byteCount, lane, this.entries, ++this.lastNumber, this.#busyMs);
  }

  accept(entry: Entry<T>): void {
    entry.isAccepted = true;
    entry.lane.acceptedCount += 1;
  }

  /** Removes an entry that is not sent. */
  remove(entry: Entry<T>): void {
    const { lane } = entry;
    entry.isQueued = false;
    entry.follows = undefined;
    this.entries.remove(entry.inOrder);
    lane.entries.remove(entry.inLane);
    lane.count -= 1;
    lane.bytes -= entry.byteCount;
    if (entry.isAccepted) lane.acceptedCount -= 1;
    if (lane.count === 0) this.#lanes.delete(lane.name);
  }

  /** Removes the entry that `next` has returned. */
  take(entry: Entry<T>): void {
    const { lane } = entry;
    const isPassing = entry !== this.entries.first && !this.isPassable(lane);
    this.#passedBytes = isPassing ? this.#passedBytes + entry.byteCount : 0;
    lane.turn = ++this.#sentCount;
    this.remove(entry);
    if (this.#holds.size === 0 || lane.name === replyLane) return;
    for (const hold of [this.#holds.get(lane.name), this.#holds.get(allTopics)])
      if (hold !== undefined) hold.hasCredit = false;
  }

  // The link.

  /** Call when the first entry has to wait, and whenever the link has room again. */
  step(nowMs: number): void {
    this.#busyMs += Math.min(stepMsMax, nowMs - (this.#steppedMs ?? nowMs));
    this.#steppedMs = nowMs;
  }

  /** The link has room, and no entry can use it. */
  calm(): void {
    this.#calmMs = this.#busyMs;
    this.#steppedMs = undefined;
  }

  get isCalm(): boolean {
    return this.#steppedMs === undefined;
  }

  // The peer's holds.

  /** A repeat reports progress, and lets one entry pass. So progress travels up a chain of bridges. */
  hold(name: string, nowMs: number): void {
    const isRepeat = this.#holds.has(name);
    if (!isRepeat && this.#holds.size >= holdsMax) return;
    this.#holds.set(name, { progressMs: nowMs, isStalled: false, hasCredit: isRepeat });
  }

  /** Like a repeated `hold`, but no entry may pass, because the peer's backlog keeps growing. */
  noteProgress(name: string, nowMs: number): void {
    const hold = this.#holds.get(name);
    if (hold !== undefined) this.#holds.set(name, { ...hold, progressMs: nowMs, isStalled: false });
  }

  get hasHolds(): boolean {
    return this.#holds.size > 0;
  }

  isHeld(name: string): boolean {
    return this.#holds.size > 0 && this.#holds.has(name);
  }

  release(name: string): void {
    this.#holds.delete(name);
  }

  releaseAll(): void {
    this.#holds.clear();
  }

  holdOf(name: string): Hold | undefined {
    if (this.#holds.size === 0 || name === replyLane) return undefined;
    return this.#holds.get(name) ?? this.#holds.get(allTopics);
  }

  #isStopped({ name }: Lane<T>): boolean {
    if (this.#holds.size === 0 || name === replyLane) return false;
    return (
      this.#holds.get(name)?.hasCredit === false || this.#holds.get(allTopics)?.hasCredit === false
    );
  }

  // The order.

  /**
   * The entry that leaves next; undefined if none may leave.
   * @param isPaced True if senders wait until their message has left.
   */
  next(isPaced: boolean): Entry<T> | undefined {
    const oldest = this.entries.first;
    if (oldest === undefined) return undefined;
    const { lane } = oldest;
    const isPassed = this.#isStopped(lane) || this.isPassable(lane);
    const next = isPassed ? this.#nextAmongLanes() : oldest;
    const reply = this.#lanes.get(replyLane)?.entries.first;
    if (isPaced || next === undefined || reply === undefined) return next;
    return this.keepsOverloading(next.lane, reply, congestionMs) ? reply : next;
  }

  #nextAmongLanes(): Entry<T> | undefined {
    let inOrder: Entry<T> | undefined;
    const bulky: Entry<T>[] = [];
    for (const lane of this.#lanes.values()) {
      const { first } = lane.entries;
      if (first === undefined || this.#isStopped(lane) || this.#waitsForBurst(first)) continue;
      if (this.isPassable(lane)) bulky.push(first);
      else if (inOrder === undefined || first.number < inOrder.number) inOrder = first;
    }
    if (inOrder !== undefined && this.#passedBytes < passedBytesMax) return inOrder;
    let due: Entry<T> | undefined;
    for (const entry of bulky) {
      if (inOrder !== undefined && entry.number > inOrder.number) continue;
      if (due === undefined || entry.lane.turn < due.lane.turn) due = entry;
    }
    return due ?? inOrder;
  }

  /** If its lane has an accepted entry, others must not pass it instead. */
  #waitsForBurst({ follows, lane }: Entry<T>): boolean {
    return follows?.isQueued === true && lane.acceptedCount === 0 && !this.#isStopped(follows.lane);
  }

  isPassable(lane: Lane<T>): boolean {
    return lane.acceptedCount === 0 && lane.bytes >= bulkBytes && this.isCongested;
  }

  /** True if a bulky topic has kept arriving for `spanMs` while another entry waited behind it. */
  keepsOverloading(lane: Lane<T>, other: Entry<T>, spanMs: number): boolean {
    const newestMs = lane.entries.last?.sinceMs ?? 0;
    return lane.bytes >= bulkBytes && newestMs - other.sinceMs >= spanMs;
  }

  /** The oldest entry of another lane that can leave. */
  oldestBeside(lane: Lane<T>): Entry<T> | undefined {
    let oldest: Entry<T> | undefined;
    for (const other of this.#lanes.values()) {
      const { first } = other.entries;
      if (other === lane || first === undefined || this.#isStopped(other)) continue;
      if (oldest === undefined || first.number < oldest.number) oldest = first;
    }
    return oldest;
  }
}

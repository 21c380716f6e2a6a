/** A subscriber's copy of a kept topic: for each key, the value of every sender. */
import type { PlexusId } from "./control-messages.ts";

/** Why all values of a sender are stale. */
export type SenderStaleReason = "closed" | "connection-lost" | "silent";

/** Why a value is stale, and since when, in milliseconds since 1970. */
export interface ViewedStaleness {
  readonly reason: SenderStaleReason | "expired" | "marked";
  readonly sinceMs: number;
}

/** What may be known about a value apart from its message id. */
export interface ValueDetails {
  /** By the sender's clock, in milliseconds since 1970. */
  readonly sentAtMs?: number | undefined;
  /** When it was sent, at the latest, by the clock of `expire`. */
  readonly keptAtMs?: number | undefined;
  /** The age at which it becomes stale. */
  readonly staleAfterMs?: number | undefined;
  /** The time since its sender marked it as stale. */
  readonly markedAgoMs?: number | undefined;
  /** The id of the original message, if a restarted sender has restored the value. */
  readonly durableId?: string | undefined;
  /** True if a broker has replayed the value to its sender. */
  readonly isStored?: boolean | undefined;
}

/** A value as a subscriber stores it. */
export interface ViewedValue<T> {
  readonly key: string;
  readonly value: T;
  /** The plexus that sent it; undefined if its message had no id. */
  readonly sender: PlexusId | undefined;
  /** True if the value may be out of date. */
  readonly isStale: boolean;
  /** The earliest cause that still holds. */
  readonly stale: ViewedStaleness | undefined;
  readonly details?: ValueDetails | undefined;
  /** The sequence number of the value's message. */
  readonly sequence: number;
}

/** A value that has arrived. */
export interface Arrival<T> extends Omit<ViewedValue<T>, "sequence" | "stale"> {
  /** True if its sender is stale. */
  readonly isStale: boolean;
  /** The sequence number of the message; undefined if the message had no id. */
  readonly sequence: number | undefined;
}

export type PutResult = "taken" | "old" | "full";

interface StoredValue<T> extends ViewedValue<T> {
  isStale: boolean;
  stale: ViewedStaleness | undefined;
  details: ValueDetails | undefined;
  /** Increases with each value that arrives. */
  readonly arrival: number;
  /** Set while its sender is stale. Only such a value can be evicted. */
  senderStale: ViewedStaleness | undefined;
  /** Set for good when the value expires or is marked. */
  ownStale: ViewedStaleness | undefined;
}

export class SubscriberView<T> {
  readonly #valuesMax: number;
  readonly #changed: (key: string) => void;
  readonly #byKey = new Map<string, readonly StoredValue<T>[]>();
  readonly #bySender = new Map<PlexusId | undefined, Map<number, StoredValue<T>>>();
  readonly #wallClockMs: () => number;
  readonly #senderNames = new Map<PlexusId | undefined, string>();
  readonly #staleSenders = new Map<PlexusId | undefined, ViewedStaleness>();
  /** The values of stale senders, in the order in which they became stale. */
  readonly #stale = new Set<StoredValue<T>>();
  /** Senders whose stale values were evicted. They may come back and still keep those values. */
  readonly #evicted = new Set<PlexusId | undefined>();
  /**
   * For each sender and key whose value was removed, the number up to which messages are rejected,
   * because an older message may still be in flight.
   */
  readonly #tombstones = new Map<PlexusId, Map<string, number>>();
  /**
   * By sender, the values whose key another sender has since sent and withdrawn. That may have been
   * the successor of a crashed program, so these values go if their sender is not seen again.
   */
  readonly #doubtful = new Map<PlexusId | undefined, WeakSet<StoredValue<T>>>();
  #count = 0;
  #arrivalCount = 0;

  /**
   * @param valuesMax Beyond this limit, the value that has been stale longest is evicted.
   * @param changed Called when a value of the key is added, removed, or becomes stale or fresh.
   * @param wallClockMs Dates the moments at which values become stale.
   */
  constructor(valuesMax: number, changed: (key: string) => void, wallClockMs = (): number => 0) {
    this.#wallClockMs = wallClockMs;
    this.#valuesMax = valuesMax;
    this.#changed = changed;
  }

  /** In the order in which their last values arrived; sorted on demand, as in `TopicCache`. */
  get keys(): Iterable<string> {
    const last = Array.from(this.#byKey.values(), (values) => values.at(-1) ?? []).flat();
    return last.sort((left, right) => left.arrival - right.arrival).map(({ key }) => key);
  }

  get keyCount(): number {
    return this.#byKey.size;
  }

  /** All values of a key, in the order in which they arrived. */
  all(key: string): readonly ViewedValue<T>[] {
    return this.#byKey.get(key) ?? [];
  }

  /** The most recently received value, preferring fresh ones. */
  current(key: string): ViewedValue<T> | undefined {
    const values = this.#byKey.get(key) ?? [];
    return values.findLast(({ isStale }) => !isStale) ?? values.at(-1);
  }

  /**
   * Stores a value, unless a newer one from the same sender is present.
   * @returns "old" if it was ignored, and "full" if there is no room for it.
   */
  put({ key, value, sender, sequence, isStale, details }: Arrival<T>): PutResult {
    const before = this.#byKey.get(key)?.find((each) => each.sender === sender);
    // Without ids, the value that arrives later is newer.
    const number = sequence ?? (before?.sequence ?? -1) + 1;
    if ((before?.sequence ?? this.#tombstoneOf(sender, key)) >= number) return "old";
    if (before !== undefined) this.#unlist(before);
    // A restarted program is a new sender, and its values replace those of its predecessor.
    if (!isStale) this.#evictStale(key);
    // A replaced value has left room.
    if (this.#count >= this.#valuesMax && !this.#makeRoom()) return "full";
    const stored: StoredValue<T> = {
      key,
      value,
      sender,
      sequence: number,
      details,
      arrival: this.#arrivalCount++,
      isStale: false,
      stale: undefined,
      senderStale: isStale
        ? (this.#staleSenders.get(sender) ?? this.#since("silent", 0))
        : undefined,
      ownStale: undefined,
    };
    const agoMs = details?.markedAgoMs;
    if (agoMs !== undefined) stored.ownStale = this.#since("marked", agoMs);
    updateStaleness(stored);
    if (isStale) this.#stale.add(stored);
    this.#count += 1;
    this.#byKey.set(key, [...(this.#byKey.get(key) ?? []), stored]);
    let ofSender = this.#bySender.get(sender);
    if (ofSender === undefined)
      this.#bySender.set(sender, (ofSender = new Map<number, StoredValue<T>>()));
    ofSender.set(number, stored);
    this.#changed(key);
    return "taken";
  }

  setName(sender: PlexusId, name: string | undefined): void {
    if (name !== undefined) this.#senderNames.set(sender, name);
  }

  /** The name of a sender, which is remembered as long as its values. */
  nameOf(sender: PlexusId | undefined): string | undefined {
    return this.#senderNames.get(sender);
  }

  /** Applies a sender's mark to one value. Returns false if the value is not present. */
  mark(sender: PlexusId, sequence: number, agoMs: number): boolean {
    const stored = this.#bySender.get(sender)?.get(sequence);
    if (stored !== undefined) this.#setOwnStale(stored, "marked", agoMs);
    return stored !== undefined;
  }

  /**
   * Corrects when a value was sent, because its message has waited in a queue.
   * @returns Its key, if the value now expires earlier.
   */
  backdate(sender: PlexusId, sequence: number, keptAtMs: number): string | undefined {
    const stored = this.#bySender.get(sender)?.get(sequence);
    const { details } = stored ?? {};
    if (!stored || details?.staleAfterMs === undefined || keptAtMs >= (details.keptAtMs ?? 0)) {
      return undefined;
    }
    stored.details = { ...details, keptAtMs };
    return stored.key;
  }

  /**
   * Marks the values whose time has come as expired.
   * @param key Checks only this key.
   * @returns When the next of the checked values expires.
   */
  expire(nowMs: number, key?: string): number {
    let nextMs = Number.POSITIVE_INFINITY;
    for (const values of key === undefined ? this.#byKey.values() : [this.#byKey.get(key) ?? []]) {
      for (const stored of values) {
        const { keptAtMs = 0, staleAfterMs } = stored.details ?? {};
        if (staleAfterMs === undefined || stored.ownStale !== undefined) continue;
        const atMs = keptAtMs + staleAfterMs;
        if (atMs <= nowMs) this.#setOwnStale(stored, "expired", nowMs - atMs);
        else nextMs = Math.min(nextMs, atMs);
      }
    }
    return nextMs;
  }

  #setOwnStale(stored: StoredValue<T>, reason: "expired" | "marked", agoMs: number): void {
    stored.ownStale ??= this.#since(reason, agoMs);
    if (updateStaleness(stored)) this.#changed(stored.key);
  }

  #since(reason: ViewedStaleness["reason"], agoMs: number): ViewedStaleness {
    return { reason, sinceMs: Math.max(0, this.#wallClockMs() - agoMs) };
  }

  hasValuesOf(sender: PlexusId): boolean {
    return this.#bySender.has(sender);
  }

  /** Removes a value that its sender has withdrawn. Returns false if the value is not present. */
  withdraw(sender: PlexusId, sequence: number): boolean {
    const stored = this.#bySender.get(sender)?.get(sequence);
    if (stored === undefined) return false;
    this.#remove(stored, sequence);
    for (const other of this.#byKey.get(stored.key) ?? []) {
      // A value that has replaced the withdrawn one is not from a predecessor.
      if (other.arrival > stored.arrival) continue;
      if (other.senderStale) this.#evict(other);
      else {
        const doubtful = this.#doubtful.get(other.sender) ?? new WeakSet();
        this.#doubtful.set(other.sender, doubtful.add(other));
      }
    }
    this.#changed(stored.key);
    return true;
  }

  /** A sender has outlived the withdrawals of others, so they were not about its values. */
  heartbeatReceived(sender: PlexusId): void {
    this.#doubtful.delete(sender);
  }

  /**
   * Drops a sender's tombstones up to this number, because no such message is in flight any more.
   */
  settled(sender: PlexusId, upTo: number): void {
    const tombstone = this.#tombstones.get(sender);
    for (const [key, sequence] of tombstone ?? []) if (sequence <= upTo) tombstone?.delete(key);
    if (tombstone?.size === 0) this.#tombstones.delete(sender);
  }

  /**
   * Removes the values that a sender no longer keeps.
   * @param alive The numbers of the messages that it keeps, of those up to `upTo`.
   */
  prune(sender: PlexusId, alive: readonly number[], upTo: number): void {
    const kept = new Set(alive);
    for (const sequence of [...(this.#bySender.get(sender)?.keys() ?? [])]) {
      if (sequence <= upTo && !kept.has(sequence)) this.withdraw(sender, sequence);
    }
  }

  /** Marks all values of a sender as stale or fresh. */
  setStale(sender: PlexusId, isStale: boolean, reason: SenderStaleReason = "silent"): void {
    const stale = isStale ? this.#since(reason, 0) : undefined;
    if (stale === undefined) this.#staleSenders.delete(sender);
    else this.#staleSenders.set(sender, stale);
    for (const stored of [...(this.#bySender.get(sender)?.values() ?? [])]) {
      if ((stored.senderStale !== undefined) === isStale) continue;
      stored.senderStale = stale;
      const isEvicted = isStale && this.#doubtful.get(sender)?.has(stored) === true;
      if (isEvicted) this.#evict(stored);
      else if (isStale) this.#stale.add(stored);
      else this.#stale.delete(stored);
      if (updateStaleness(stored) || isEvicted) this.#changed(stored.key);
    }
  }

  /** Whether values of this sender were evicted since the last call. */
  wasEvicted(sender: PlexusId): boolean {
    return this.#evicted.delete(sender);
  }

  /** Removes all state of a sender that is not expected to return. */
  forget(sender: PlexusId): void {
    for (const stored of [...(this.#bySender.get(sender)?.values() ?? [])]) {
      this.#remove(stored);
      this.#changed(stored.key);
    }
    this.#tombstones.delete(sender);
    this.#evicted.delete(sender);
    this.#doubtful.delete(sender);
    this.#senderNames.delete(sender);
    this.#staleSenders.delete(sender);
  }

  /** Removes the values that stale senders have for a key, because a server has newer data. */
  supersede(key: string): void {
    const count = this.#count;
    this.#evictStale(key);
    if (this.#count < count) this.#changed(key);
  }

  staleSendersWithValues(): PlexusId[] {
    return [...this.#staleSenders.keys()].flatMap((id) => (id && this.hasValuesOf(id) ? id : []));
  }

  /** Removes the values of a stale sender. It sends them again if it comes back. */
  evictSender(sender: PlexusId): void {
    for (const stored of [...(this.#bySender.get(sender)?.values() ?? [])]) {
      this.#evict(stored);
      this.#changed(stored.key);
    }
  }

  #makeRoom(): boolean {
    for (const oldest of this.#stale) {
      this.#evict(oldest);
      this.#changed(oldest.key);
      return true;
    }
    return false;
  }

  #evictStale(key: string): void {
    if (this.#stale.size === 0) return;
    for (const each of this.#byKey.get(key) ?? []) if (each.senderStale) this.#evict(each);
  }

  #evict(stale: StoredValue<T>): void {
    // The sender may send the same message again.
    this.#remove(stale, stale.sequence - 1);
    this.#evicted.add(stale.sender);
  }

  #tombstoneOf(sender: PlexusId | undefined, key: string): number {
    return (sender === undefined ? undefined : this.#tombstones.get(sender)?.get(key)) ?? -1;
  }

  /**
   * @param tombstone The number up to which messages for this key and sender are rejected, if any.
   */
  #remove(stored: StoredValue<T>, tombstone?: number): void {
    if (tombstone !== undefined && stored.sender !== undefined) {
      let ofSender = this.#tombstones.get(stored.sender);
      if (!ofSender) this.#tombstones.set(stored.sender, (ofSender = new Map<string, number>()));
      ofSender.set(stored.key, tombstone);
    }
    this.#unlist(stored);
    if (this.all(stored.key).length === 0) this.#byKey.delete(stored.key);
  }

  /** Removes a value, but not its key. */
  #unlist(stored: StoredValue<T>): void {
    this.#count -= 1;
    this.#stale.delete(stored);
    const others = (this.#byKey.get(stored.key) ?? []).filter((each) => each !== stored);
    this.#byKey.set(stored.key, others);
    const ofSender = this.#bySender.get(stored.sender);
    ofSender?.delete(stored.sequence);
    if (ofSender?.size === 0) this.#bySender.delete(stored.sender);
  }
}

/** Derives `stale` and `isStale` from the two causes. Returns true if they have changed. */
function updateStaleness(stored: StoredValue<unknown>): boolean {
  const { senderStale, ownStale, stale: before } = stored;
  const isSenderFirst = senderStale && (!ownStale || senderStale.sinceMs < ownStale.sinceMs);
  stored.stale = isSenderFirst ? senderStale : ownStale;
  stored.isStale = stored.stale !== undefined;
  return stored.stale !== before;
}

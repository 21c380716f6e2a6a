/** A subscriber's copy of a kept topic: for each key, the value of every sender. */
import type { PlexusId } from "./control-messages.ts";

/** A value as a subscriber stores it. */
export interface ViewedValue<T> {
  readonly key: string;
  readonly value: T;
  /** The plexus that sent it; undefined if its message had no id. */
  readonly sender: PlexusId | undefined;
  /** True if the value may be out of date, because its sender has closed or timed out. */
  readonly isStale: boolean;
  /** The sequence number of the value's message. */
  readonly sequence: number;
}

/** A value that has arrived. */
export interface Arrival<T> extends Omit<ViewedValue<T>, "sequence"> {
  /** The sequence number of the message; undefined if the message had no id. */
  readonly sequence: number | undefined;
}

export type PutResult = "taken" | "old" | "full";

interface StoredValue<T> extends ViewedValue<T> {
  isStale: boolean;
  /**
   * True if another sender has since withdrawn a value of this key. This value stays valid while
   * its sender is alive, but the withdrawal may come from a restarted program that meant this
   * value.
   */
  isDoubtful: boolean;
}

export class SubscriberView<T> {
  readonly #valuesMax: number;
  readonly #changed: (key: string) => void;
  /** In order of arrival. */
  readonly #byKey = new Map<string, readonly StoredValue<T>[]>();
  readonly #bySender = new Map<PlexusId | undefined, Map<number, StoredValue<T>>>();
  /** In the order in which they became stale. */
  readonly #stale = new Set<StoredValue<T>>();
  /** Senders whose stale values were evicted. They may come back and still keep those values. */
  readonly #evicted = new Set<PlexusId | undefined>();
  /**
   * For each sender and key whose value was removed, the number up to which messages are rejected,
   * because an older message may still be in flight.
   */
  readonly #tombstones = new Map<PlexusId, Map<string, number>>();
  #count = 0;

  /**
   * @param valuesMax Beyond this limit, the value that has been stale longest is evicted.
   * @param changed Called when a value of the key is added, removed, or becomes stale or fresh.
   */
  constructor(valuesMax: number, changed: (key: string) => void) {
    this.#valuesMax = valuesMax;
    this.#changed = changed;
  }

  get keys(): Iterable<string> {
    return this.#byKey.keys();
  }

  get keyCount(): number {
    return this.#byKey.size;
  }

  /** All values of a key, in the order in which they arrived. */
  all(key: string): readonly ViewedValue<T>[] {
    return this.#byKey.get(key) ?? [];
  }

  /** The most recently received value, preferring senders that are alive. */
  current(key: string): ViewedValue<T> | undefined {
    const values = this.#byKey.get(key) ?? [];
    return values.findLast(({ isStale }) => !isStale) ?? values.at(-1);
  }

  /**
   * Stores a value, unless a newer one from the same sender is present.
   * @returns "old" if it was ignored, and "full" if there is no room for it.
   */
  put({ key, value, sender, sequence, isStale }: Arrival<T>): PutResult {
    const before = this.#byKey.get(key)?.find((each) => each.sender === sender);
    // Without ids, the value that arrives later is newer.
    const number = sequence ?? (before?.sequence ?? -1) + 1;
    if ((before?.sequence ?? this.#tombstoneOf(sender, key)) >= number) return "old";
    if (before !== undefined) this.#remove(before);
    // A restarted program is a new sender, and its values replace those of its predecessor.
    if (!isStale) this.#evictStale(key);
    if (this.#count >= this.#valuesMax && !this.#makeRoom()) return "full";
    const stored: StoredValue<T> = {
      key,
      value,
      sender,
      sequence: number,
      isStale,
      isDoubtful: false,
    };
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

  hasValuesOf(sender: PlexusId): boolean {
    return this.#bySender.has(sender);
  }

  /** Removes a value that its sender has withdrawn. Returns false if the value is not present. */
  withdraw(sender: PlexusId, sequence: number): boolean {
    const stored = this.#bySender.get(sender)?.get(sequence);
    if (stored === undefined) return false;
    this.#remove(stored, sequence);
    this.#evictStale(stored.key);
    for (const other of this.#byKey.get(stored.key) ?? []) other.isDoubtful = true;
    this.#changed(stored.key);
    return true;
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
  setStale(sender: PlexusId, isStale: boolean): void {
    for (const stored of [...(this.#bySender.get(sender)?.values() ?? [])]) {
      if (stored.isStale === isStale) continue;
      stored.isStale = isStale;
      if (isStale && stored.isDoubtful) this.#evict(stored);
      else if (isStale) this.#stale.add(stored);
      else this.#stale.delete(stored);
      this.#changed(stored.key);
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
    for (const each of this.#byKey.get(key) ?? []) if (each.isStale) this.#evict(each);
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
    this.#count -= 1;
    this.#stale.delete(stored);
    const others = (this.#byKey.get(stored.key) ?? []).filter((each) => each !== stored);
    if (others.length === 0) this.#byKey.delete(stored.key);
    else this.#byKey.set(stored.key, others);
    const ofSender = this.#bySender.get(stored.sender);
    ofSender?.delete(stored.sequence);
    if (ofSender?.size === 0) this.#bySender.delete(stored.sender);
  }
}

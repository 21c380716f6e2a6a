/** A subscriber's copy of a kept topic: for each key, the value of every sender. */
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import type { PlexusId } from "./control-messages.ts";
import { contradicts, isLater, replayedVersion, type Timing } from "./version.ts";

/** Why all values of a sender are stale. */
export type SenderStaleReason = "closed" | "connection-lost" | "silent" | "delayed";

/** Why a value is stale, and since when, in milliseconds since 1970. */
export interface ViewedStaleness {
  readonly reason: SenderStaleReason | "expired" | "marked" | "replaced" | "unreadable" | "missed";
  readonly sinceMs: number;
}

/** What may be known about a value apart from its message id. */
export interface ValueDetails {
  /** By the sender's clock, in milliseconds since 1970. */
  readonly sentAtMs?: number | undefined;
  /** When it was sent, at the latest, by the subscriber's monotonic clock. */
  readonly keptAtMs?: number | undefined;
  /** For a value of a replay: its age in recorded time. */
  readonly recordedAgeMs?: (() => number) | undefined;
  /** `exact` if its sender has measured it just now; `unknown` if it may be of any age. */
  readonly age?: "exact" | "unknown" | undefined;
  /** For an exact age: it was not sent before then, however long its snapshot has waited. */
  readonly provenMs?: number | undefined;
  readonly version?: number | undefined;
  /** The age at which its sender wants it to become stale. */
  readonly staleAfterMs?: number | undefined;
  /** The time since its sender marked it as stale. */
  readonly markedAgoMs?: number | undefined;
  /** The id of the original message, if a restarted sender has restored the value. */
  readonly durableId?: string | undefined;
  /** True if a broker has replayed the value to its sender. */
  readonly isStored?: boolean | undefined;
  /** True if it outlives its sender. Of such values, only the last one of a key can be fresh. */
  readonly isDurable?: boolean | undefined;
  /** True if its sender has marked it because of a newer value. */
  readonly isReplaced?: boolean | undefined;
  /** True if its payload has not arrived. */
  readonly isOmitted?: boolean | undefined;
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
  /** Starts as in `details`, and is corrected by snapshots. */
  readonly keptAtMs: number;
  /** Set if another sender has sent a later durable value, or has a better one than this replay. */
  readonly replacedStale: ViewedStaleness | undefined;
}

/** A value that has arrived. */
export interface Arrival<T> extends Pick<ViewedValue<T>, "key" | "value" | "sender" | "details"> {
  /** True if its sender is stale. */
  readonly isStale: boolean;
  /** The sequence number of the message; undefined if the message had no id. */
  readonly sequence: number | undefined;
}

export type PutResult = "taken" | "old" | "full";

interface StoredValue<T> extends ViewedValue<T>, Timing {
  isStale: boolean;
  stale: ViewedStaleness | undefined;
  sequence: number;
  keptAtMs: number;
  provenMs: number;
  isDurable: boolean;
  /** How many snapshots have given its age. */
  measuredCount: number;
  /** Set while its sender is stale. Only such a value can be evicted. */
  senderStale: ViewedStaleness | undefined;
  /** Set for good when the value is marked, or a later one of its sender cannot be read. */
  ownStale: ViewedStaleness | undefined;
  /** Set while any sender has a later value that cannot be read. */
  unreadableStale: ViewedStaleness | undefined;
  replacedStale: ViewedStaleness | undefined;
  /** True if a later durable value has gone without a withdrawal. */
  isOutdated: boolean;
  /** Set while a later change by its sender does not arrive. */
  missedStale: ViewedStaleness | undefined;
}

/** An age that contradicts a version is requested this often, since a reply may be delayed. */
const measuredCountMax = 3;
/** Of how many senders the unreadable values of one key are remembered. */
const unreadableSendersMax = 8;

export class SubscriberView<T> {
  /** The clock of `keptAtMs`. Unlike that of the protocol, it runs while the process is paused. */
  nowMs: () => number = () => 0;
  /** False for descriptions and offers, of which each sender has its own. */
  valuesCompete = true;
  /** Whether two senders have the same value. */
  isSame: (one: T, other: T) => boolean = Object.is;
  readonly #valuesMax: number;
  readonly #changed: (key: string) => void;
  readonly #byKey = new Map<string, readonly StoredValue<T>[]>();
  readonly #bySender = new Map<PlexusId | undefined, Map<number, StoredValue<T>>>();
  readonly wallClockMs: () => number;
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
  /** When the last heartbeat of each sender arrived. */
  readonly #heardAtMs = new Map<PlexusId | undefined, number>();
  /**
   * By sender, the values whose successor has become stale before this sender was seen again. It may
   * have crashed, so they stay replaced until its next heartbeat.
   */
  readonly #unproven = new Map<PlexusId | undefined, Set<StoredValue<T>>>();
  /** The values that seem later than their versions say, until snapshots have given their ages. */
  readonly #disputed = new Set<StoredValue<T>>();
  /** By key, the values that could not be read, until their senders replace or withdraw them. */
  readonly #unreadable = new Map<string, readonly StoredValue<T>[]>();
  #count = 0;
  #arrivalCount = 0;

  /**
   * @param valuesMax Beyond this limit, the value that has been stale longest is evicted.
   * @param changed Called when a value of the key is added, removed, or becomes stale or fresh.
   * @param wallClockMs Dates the moments at which values become stale.
   */
  constructor(valuesMax: number, changed: (key: string) => void, wallClockMs = (): number => 0) {
    this.wallClockMs = wallClockMs;
    this.#valuesMax = valuesMax;
    this.#changed = changed;
  }

  /** In the order in which their last values arrived; sorted on demand, as in `TopicCache`. */
  get keys(): Iterable<string> {
    const last = Array.from(this.#byKey.values(), (values) => values.at(-1) ?? []).flat();
    return last.sort((left, right) => left.arrival - right.arrival).map(({ key }) => key);
  }

  get byKey(): ReadonlyMap<string, readonly ViewedValue<T>[]> {
    return this.#byKey;
  }

  get keyCount(): number {
    return this.#byKey.size;
  }

  /** All values of a key, in the order in which they were sent. */
  all(key: string): readonly ViewedValue<T>[] {
    return this.#byKey.get(key) ?? [];
  }

  current(key: string): ViewedValue<T> | undefined {
    return currentOf(this.all(key));
  }

  /**
   * Stores a value, unless a newer one from the same sender is present.
   * @returns "old" if it was ignored, and "full" if there is no room for it.
   */
  put(arrival: Arrival<T>): PutResult {
    const { key, sender, sequence, isStale, details } = arrival;
    const before = this.#byKey.get(key)?.find((each) => each.sender === sender);
    // Without ids, the value that arrives later is newer.
    const number = sequence ?? (before?.sequence ?? -1) + 1;
    if ((before?.sequence ?? this.#tombstoneOf(sender, key)) >= number) return "old";
    if (sequence !== undefined && this.#hasLaterUnreadable(key, sender, sequence)) return "old";
    const stored = this.#storedValueOf(arrival, number, before);
    if (before !== undefined) this.#unlist(before);
    this.#evictReplaced(stored);
    // A replaced value has left room.
    if (this.#count >= this.#valuesMax && !this.#makeRoom()) return "full";
    const agoMs = details?.markedAgoMs;
    const mark = details?.isReplaced === true ? "replaced" : "marked";
    if (agoMs !== undefined) stored.ownStale = this.#since(mark, agoMs);
    if (isStale) this.#stale.add(stored);
    this.#count += 1;
    let ofSender = this.#bySender.get(sender);
    if (ofSender === undefined)
      this.#bySender.set(sender, (ofSender = new Map<number, StoredValue<T>>()));
    ofSender.set(number, stored);
    this.#insert(stored);
    this.#dropUnreadable(key, sender, sequence ?? Number.POSITIVE_INFINITY);
    this.#changed(key);
    return "taken";
  }

  /** An overtaken value would be disputed for ever, because its sender no longer has its age. */
  #hasLaterUnreadable(key: string, sender: PlexusId | undefined, sequence: number): boolean {
    const unreadable = this.#unreadable.get(key);
    return unreadable?.some((each) => each.sender === sender && each.sequence > sequence) === true;
  }

  #storedValueOf(arrival: Arrival<T>, sequence: number, before?: StoredValue<T>): StoredValue<T> {
    const { key, value, sender, isStale, details } = arrival;
    const { version, keptAtMs = 0, age, durableId } = details ?? {};
    const origin = durableId?.split(".")[0] ?? sender ?? "";
    // A restored value keeps what was known about it.
    const earlier = before ?? this.#byKey.get(key)?.find((each) => each.origin === origin);
    const isDurable = details?.isDurable === true;
    const provenMs =
      age === "exact" && hasTrueAge(details)
        ? this.#provenMsOf({ key, isDurable, keptAtMs }, details?.provenMs)
        : Number.NEGATIVE_INFINITY;
    return {
      key,
      value,
      sender,
      sequence,
      details,
      // Nobody can ask a sender without an id for an age, so its clock does not count.
      version: sender === undefined ? undefined : version,
      origin,
      keptAtMs,
      provenMs: Math.max(earlier?.provenMs ?? Number.NEGATIVE_INFINITY, provenMs),
      isDurable,
      measuredCount: 0,
      arrival: this.#arrivalCount++,
      isStale: false,
      stale: undefined,
      senderStale: isStale
        ? (this.#staleSenders.get(sender) ?? this.#since("silent", 0))
        : undefined,
      ownStale: undefined,
      unreadableStale: undefined,
      replacedStale: undefined,
      isOutdated: false,
      missedStale: undefined,
    };
  }

  /**
   * A snapshot that has waited makes its values seem younger. Among durable values that mistake would
   * last, so they need proof.
   */
  #provenMsOf(
    { key, isDurable, keptAtMs }: Pick<StoredValue<T>, "key" | "isDurable" | "keptAtMs">,
    provenMs = keptAtMs,
  ): number {
    return isDurable || this.#byKey.get(key)?.some(isDurableValue) ? provenMs : keptAtMs;
  }

  /** A sender has turned out to have a store. */
  setDurable(sender: PlexusId): void {
    for (const stored of this.#bySender.get(sender)?.values() ?? []) {
      stored.isDurable = true;
      if (this.#setValues(stored.key, this.#byKey.get(stored.key) ?? [])) this.#changed(stored.key);
    }
  }

  /** Gives a value its place among those of its key. */
  #insert(stored: StoredValue<T>): void {
    const values = (this.#byKey.get(stored.key) ?? []).filter((each) => each !== stored);
    this.#noteDisputes(stored, values);
    this.#noteDisputes(stored, this.#unreadable.get(stored.key));
    this.#setValues(stored.key, inOrder([...values, stored]));
  }

  /** @returns True if the staleness of a value has changed. */
  #setValues(key: string, values: readonly StoredValue<T>[]): boolean {
    this.#byKey.set(key, values);
    const unreadable = this.#unreadable.get(key);
    let hasChanged = false;
    const isDurable = values.some(isDurableValue);
    for (const each of values) {
      const isOutranked = values.length > 1 && values.some((other) => this.#outranks(other, each));
      const isUnproven = this.#unproven.get(each.sender)?.has(each);
      const hasSuccessor = isDurable && !isSameMessage(each, values.at(-1));
      if (each.isOutdated || isOutranked || isUnproven || hasSuccessor)
        each.replacedStale ??= this.#since("replaced", 0);
      else each.replacedStale = undefined;
      const later = unreadable?.find((other) => isLater(other, each));
      // A sender must learn that its value is replaced, even if that is already stale.
      hasChanged ||= (later === undefined) !== (each.unreadableStale === undefined);
      if (later) each.unreadableStale ??= this.#since(whyUnusable(later.details), 0);
      else each.unreadableStale = undefined;
      hasChanged = updateStaleness(each) || hasChanged;
    }
    return hasChanged;
  }

  /**
   * A replayed value may be older than any live one, and an unknown one says less than a replay. Only
   * the same value takes over from a sender that is gone.
   */
  #outranks(other: StoredValue<T>, replayed: StoredValue<T>): boolean {
    if (replayed.details?.isStored !== true || rankOf(other) <= rankOf(replayed)) return false;
    return other.senderStale === undefined || !this.isSame(other.value, replayed.value);
  }

  #setUnreadable(key: string, unreadable: readonly StoredValue<T>[]): void {
    if (unreadable.length === 0) this.#unreadable.delete(key);
    else this.#unreadable.set(key, unreadable.slice(-unreadableSendersMax));
    evictOldest(this.#unreadable, this.#valuesMax);
    const values = this.#byKey.get(key);
    if (values !== undefined && this.#setValues(key, values)) this.#changed(key);
  }

  #dropUnreadable(key: string, sender: PlexusId | undefined, upTo: number): void {
    const rest = this.#unreadable
      .get(key)
      ?.filter((each) => each.sender !== sender || each.sequence > upTo);
    if (rest !== undefined) this.#setUnreadable(key, rest);
  }

  #noteDisputes(stored: StoredValue<T>, others: readonly StoredValue<T>[] = []): void {
    for (const other of others) {
      if (other.sender === stored.sender) continue;
      this.#noteDispute(stored, other);
      this.#noteDispute(other, stored);
    }
  }

  #noteDispute(low: StoredValue<T>, high: StoredValue<T>): void {
    const canBeMeasured = low.measuredCount < measuredCountMax && hasTrueAge(low.details);
    if (canBeMeasured && contradicts(low, low.keptAtMs, high)) this.#disputed.add(low);
  }

  isDisputed(key: string, sender: PlexusId): boolean {
    const values = this.#disputed.size > 0 ? (this.#byKey.get(key) ?? []) : [];
    return values.some((each) => each.sender === sender && this.#disputed.has(each));
  }

  /** Whether the age of a sender's value needs proof; see `#provenMsOf`. */
  needsProof(sender: PlexusId): boolean {
    return [...this.#disputed].some((each) => each.sender === sender && this.#needsProof(each));
  }

  /** Also for an unreadable value, which counts even when its sender can no longer correct its age. */
  #needsProof(stored: StoredValue<T>): boolean {
    const values = this.#byKey.get(stored.key) ?? [];
    return stored.isDurable || values.some(isDurableValue) || !values.includes(stored);
  }

  /** The numbers of a sender's messages whose ages must be requested. */
  disputedOf(sender: PlexusId): number[] {
    if (this.#disputed.size === 0) return [];
    // An unreadable value may have been replaced or withdrawn since.
    for (const each of this.#disputed) {
      const isHeld =
        this.all(each.key).includes(each) || this.#unreadable.get(each.key)?.includes(each);
      if (!isHeld) this.#disputed.delete(each);
    }
    return [...this.#disputed].flatMap((each) => (each.sender === sender ? each.sequence : []));
  }

  /**
   * A value has arrived that cannot be read. The values that it replaces become stale.
   * @param key Undefined if it is unknown. The value may then replace any other of its sender.
   */
  putUnreadable(key: string | undefined, arrival: Omit<Arrival<T>, "key" | "value">): void {
    const { sender, sequence = Number.POSITIVE_INFINITY } = arrival;
    const ofSender = this.#bySender.get(sender);
    if (key === undefined) {
      for (const each of ofSender?.values() ?? []) {
        if (each.sequence >= sequence || each.ownStale !== undefined) continue;
        this.#setOwnStale(each, whyUnusable(arrival.details), 0);
        // The values that it has replaced must not become current in its place.
        this.#setUnreadable(each.key, [...(this.#unreadable.get(each.key) ?? []), each]);
      }
      return;
    }
    const before = this.#byKey.get(key)?.find((each) => each.sender === sender);
    if ((before?.sequence ?? this.#tombstoneOf(sender, key)) >= sequence) return;
    if (this.#hasLaterUnreadable(key, sender, sequence)) return;
    // "as": only its timing is used.
    const timing = this.#storedValueOf({ ...arrival, key, value: undefined as T }, sequence);
    // It outlives its sender, so an age from a snapshot that has waited might never be corrected.
    timing.provenMs = Math.min(timing.provenMs, arrival.details?.provenMs ?? timing.provenMs);
    const known = this.#unreadable.get(key) ?? [];
    const others = known.filter((each) => each.sender !== sender || each.sequence > sequence);
    if (before !== undefined) this.#setOwnStale(before, whyUnusable(arrival.details), 0);
    this.#noteDisputes(timing, this.#byKey.get(key));
    this.#setUnreadable(key, [...others, timing]);
    if (before === undefined || sender === undefined) return;
    // The old value stands in for the new one, so that it goes when that is withdrawn.
    ofSender?.delete(before.sequence);
    before.sequence = sequence;
    ofSender?.set(sequence, before);
  }

  /** Whether another plexus keeps a later value for the key of this one, readable or not. */
  isReplaced({ key, sender, replacedStale }: ViewedValue<T>): boolean {
    const stored = this.#byKey.get(key)?.find((each) => each.sender === sender);
    const isLaterKept = (other: StoredValue<T>): boolean =>
      stored !== undefined &&
      other.sender !== sender &&
      other.version !== undefined &&
      isLater(other, stored);
    return replacedStale !== undefined || (this.#unreadable.get(key) ?? []).some(isLaterKept);
  }

  /** Makes the values of a key stale, because a server has a later one. The caller reports the change. */
  outdate(key: string): void {
    const values = this.#byKey.get(key);
    for (const each of values ?? []) each.isOutdated = true;
    if (values !== undefined) this.#setValues(key, values);
  }

  /** Makes the values stale that a sender's missing change may have replaced; -1 if none is missing. */
  setMissed(sender: PlexusId, change: number): void {
    for (const stored of this.#bySender.get(sender)?.values() ?? []) {
      if (stored.sequence < change) stored.missedStale ??= this.#since("missed", 0);
      else stored.missedStale = undefined;
      if (updateStaleness(stored)) this.#changed(stored.key);
    }
  }

  setName(sender: PlexusId, name: string | undefined): void {
    if (name !== undefined) this.#senderNames.set(sender, name);
  }

  hasClosed(sender: PlexusId): boolean {
    return this.#staleSenders.get(sender)?.reason === "closed";
  }

  /** The name of a sender, which is remembered as long as its values. */
  nameOf(sender: PlexusId | undefined): string | undefined {
    return this.#senderNames.get(sender);
  }

  /** Applies a sender's mark to one value. Returns false if the value is not present. */
  mark(sender: PlexusId, sequence: number, agoMs: number): boolean {
    const stored = this.#bySender.get(sender)?.get(sequence);
    if (stored) this.#setOwnStale(stored, this.isReplaced(stored) ? "replaced" : "marked", agoMs);
    return stored !== undefined;
  }

  /**
   * Corrects when a value was sent, by its age in a snapshot. Its message may have waited in a queue.
   * @param provenMs See `ValueDetails`.
   * @returns The value, unless it is not present.
   */
  measured(
    { sender, sequence }: { readonly sender: PlexusId; readonly sequence: number },
    keptAtMs: number,
    provenMs: number,
  ): ViewedValue<T> | undefined {
    const stored = this.#bySender.get(sender)?.get(sequence);
    for (const each of this.#unreadable.size > 0 ? [...this.#disputed] : []) {
      if (each === stored || each.sender !== sender || each.sequence !== sequence) continue;
      this.#correctAge(each, keptAtMs, provenMs);
      this.#noteDisputes(each, this.#byKey.get(each.key));
      this.#setUnreadable(each.key, this.#unreadable.get(each.key) ?? []);
    }
    if (stored === undefined) return undefined;
    this.#correctAge(stored, keptAtMs, provenMs);
    const place = this.all(stored.key).indexOf(stored);
    const { stale } = stored;
    this.#insert(stored);
    if (this.all(stored.key)[place] === stored && stored.stale === stale) return stored;
    this.#evictReplaced(stored);
    this.#changed(stored.key);
    return stored;
  }

  #correctAge(stored: StoredValue<T>, keptAtMs: number, provenMs: number): void {
    stored.keptAtMs = Math.min(stored.keptAtMs, keptAtMs);
    if (hasTrueAge(stored.details)) {
      const boundMs = Math.max(
        stored.provenMs,
        this.#needsProof(stored) ? provenMs : stored.keptAtMs,
      );
      stored.provenMs = Math.min(boundMs, stored.keptAtMs);
    }
    stored.measuredCount += 1;
    this.#disputed.delete(stored);
  }

  #setOwnStale(stored: StoredValue<T>, reason: ViewedStaleness["reason"], agoMs: number): void {
    stored.ownStale ??= this.#since(reason, agoMs);
    if (updateStaleness(stored)) this.#changed(stored.key);
  }

  #since(reason: ViewedStaleness["reason"], agoMs: number): ViewedStaleness {
    return { reason, sinceMs: Math.max(0, this.wallClockMs() - agoMs) };
  }

  hasValuesOf(sender: PlexusId): boolean {
    return this.#bySender.has(sender);
  }

  /** Removes a value that its sender has withdrawn. Returns false if the value is not present. */
  withdraw(sender: PlexusId, sequence: number): boolean {
    const stored = this.#bySender.get(sender)?.get(sequence);
    if (stored === undefined) return false;
    const values = this.#byKey.get(stored.key) ?? [];
    this.#remove(stored, sequence);
    this.#dropUnreadable(stored.key, sender, sequence);
    // A value that has replaced the withdrawn one is not from a predecessor.
    const isReplayed = stored.details?.isStored === true;
    for (const other of isReplayed
      ? (this.#byKey.get(stored.key) ?? [])
      : values.slice(0, values.indexOf(stored))) {
      if (other.senderStale) this.#evict(other);
      else {
        const doubtful = this.#doubtful.get(other.sender) ?? new WeakSet();
        this.#doubtful.set(other.sender, doubtful.add(other));
      }
    }
    this.#changed(stored.key);
    return true;
  }

  /** True if a value of this sender depends on its next heartbeat. */
  awaitsHeartbeat(sender: PlexusId): boolean {
    return this.#unproven.has(sender) || this.#doubtful.has(sender);
  }

  /** A sender has outlived the withdrawals of others, so they were not about its values. */
  heartbeatReceived(sender: PlexusId): void {
    this.#doubtful.delete(sender);
    this.#heardAtMs.set(sender, this.nowMs());
    const proven = this.#unproven.get(sender);
    this.#unproven.delete(sender);
    for (const { key } of proven ?? []) {
      const values = this.#byKey.get(key);
      if (values !== undefined && this.#setValues(key, values)) this.#changed(key);
    }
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
    for (const { key, sequence, sender: from } of [...this.#unreadable.values()].flat()) {
      if (from === sender && sequence <= upTo && !kept.has(sequence))
        this.#dropUnreadable(key, sender, sequence);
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
      const values = this.#byKey.get(stored.key) ?? [];
      const hasChanged = updateStaleness(stored) || isEvicted;
      const hasReplays = values.some(({ details }) => details?.isStored);
      const unproven = values
        .slice(0, isStale && this.valuesCompete ? Math.max(0, values.indexOf(stored)) : 0)
        .filter(
          (each) =>
            !each.senderStale &&
            !isSameMessage(each, stored) &&
            (this.#heardAtMs.get(each.sender) ?? Infinity) < stored.keptAtMs,
        );
      for (const each of unproven)
        this.#unproven.set(
          each.sender,
          (this.#unproven.get(each.sender) ?? new Set<StoredValue<T>>()).add(each),
        );
      if (
        ((hasReplays || unproven.length > 0) && this.#setValues(stored.key, values)) ||
        hasChanged
      )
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
    this.#doubtful.delete(sender);
    this.#heardAtMs.delete(sender);
    this.#unproven.delete(sender);
    this.#senderNames.delete(sender);
    this.#staleSenders.delete(sender);
  }

  /** Removes the values that stale senders have for a key, because a server has newer data. */
  supersede(key: string): void {
    const count = this.#count;
    for (const each of this.#byKey.get(key) ?? []) if (each.senderStale) this.#evict(each);
    if (this.#count < count) this.#changed(key);
  }

  staleSendersWithValues(): PlexusId[] {
    return [...this.#staleSenders.keys()].flatMap((id) => (id && this.hasValuesOf(id) ? id : []));
  }

  /**
   * Removes the values of a stale sender that its successor does not have. It sends them again if it
   * comes back. The successor may merely be unable to read one, so the values that it has replaced stay stale.
   */
  evictSender(sender: PlexusId, successor: PlexusId): void {
    for (const stored of [...(this.#bySender.get(sender)?.values() ?? [])]) {
      const values = this.#byKey.get(stored.key) ?? [];
      const place = values.indexOf(stored);
      if (values.findIndex((each) => each.sender === successor) < place)
        for (const older of values.slice(0, place)) older.isOutdated ||= older.sender !== successor;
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

  /**
   * A restarted program is a new sender, and its values replace those of its predecessor. A durable
   * value gives way only to a later one.
   */
  #evictReplaced(stored: StoredValue<T>): void {
    if (this.#stale.size === 0 || stored.senderStale) return;
    for (const each of this.#byKey.get(stored.key) ?? []) {
      const isDurable = isDurableValue(stored) || isDurableValue(each);
      if (!each.senderStale || this.#outranks(each, stored)) continue;
      if (!isDurable || isLater(stored, each)) this.#evict(each);
    }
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
    this.#disputed.delete(stored);
    this.#setValues(stored.key, inOrder(others));
    const ofSender = this.#bySender.get(stored.sender);
    ofSender?.delete(stored.sequence);
    if (ofSender?.size === 0) this.#bySender.delete(stored.sender);
  }
}

/** The value that counts: the last fresh one, or else the last. */
export function currentOf<V extends { readonly isStale: boolean }>(
  values: readonly V[],
): V | undefined {
  return values.findLast(({ isStale }) => !isStale) ?? values.at(-1);
}

/**
 * Puts each value behind the last one that it beats. All are placed anew, because a value with a wrong age
 * may have drawn others behind it. Values that are already in order cost one comparison each.
 */
function inOrder<V extends Timing>(values: readonly V[]): readonly V[] {
  if (values.length < 2) return values;
  const ordered: V[] = [];
  for (const value of values)
    ordered.splice(ordered.findLastIndex((each) => isLater(value, each)) + 1, 0, value);
  return ordered;
}

/** The age of a restored value depends on its sender's clock, and that of a replayed one is unknown. */
function hasTrueAge(details: ValueDetails | undefined): boolean {
  return details?.durableId === undefined && details?.isStored !== true;
}

/** Two senders serve the same message if one has started with a copy of the other's store. */
function isSameMessage(one: Timing, other: Timing | undefined): boolean {
  if (one === other) return true;
  return one.version !== undefined && one.version === other?.version && one.origin === other.origin;
}

function rankOf({ version, details }: StoredValue<unknown>): number {
  return version ?? (details?.isStored === true ? replayedVersion : Number.POSITIVE_INFINITY);
}

function whyUnusable(details: ValueDetails | undefined): "missed" | "unreadable" {
  return details?.isOmitted === true ? "missed" : "unreadable";
}

function isDurableValue({ isDurable }: StoredValue<unknown>): boolean {
  return isDurable;
}

export function earlierOf(
  one: ViewedStaleness | undefined,
  other: ViewedStaleness | undefined,
): ViewedStaleness | undefined {
  return other && (!one || other.sinceMs < one.sinceMs) ? other : one;
}

/** Derives `stale` and `isStale` from the causes. Returns true if they have changed. */
function updateStaleness(stored: StoredValue<unknown>): boolean {
  const { senderStale, replacedStale, missedStale, stale: before } = stored;
  const ownStale = earlierOf(stored.unreadableStale, stored.ownStale);
  stored.stale = earlierOf(earlierOf(replacedStale, ownStale), earlierOf(senderStale, missedStale));
  stored.isStale = stored.stale !== undefined;
  return stored.stale !== before;
}

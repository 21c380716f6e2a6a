/** The record that a subscriber has of each sender's value of a key. */
import type { PlexusId } from "./control-messages.ts";
import type { Timing } from "./version.ts";

/** Why all values of a sender are stale. */
export type SenderStaleReason = "closed" | "connection-lost" | "silent" | "delayed";

/** A value's schema gives it another meaning, or has yet to arrive. */
export type SchemaDoubt = "mismatch" | "delayed";

/** What the comparison of the schemas says about one value. */
export interface OtherSchema {
  readonly doubt: SchemaDoubt | undefined;
  /** Brings `doubt` up to date. */
  update(): void;
}

/** Why a value is stale, and since when, in milliseconds since 1970. */
export interface ViewedStaleness {
  readonly reason:
    | SenderStaleReason
    | "expired"
    | "marked"
    | "replaced"
    | "restored"
    | "unreadable"
    | "missed"
    | "mismatch";
  readonly sinceMs: number;
}

/** What a subscriber remembers about a value apart from its timing. Values share equal details. */
export interface ValueDetails {
  /** By the sender's clock, in milliseconds since 1970. */
  readonly sentAtMs?: number | undefined;
  /** When a stream stored its message, by the server's clock. */
  readonly storedAtMs?: number | undefined;
  /** Its age by the times of a replay, a stream or its sender. Unlike `keptAtMs`, it does not order values. */
  readonly recordedAgeMs?: ((keptAtMs: number) => number) | undefined;
  /** `exact` if its sender has measured it just now; `unknown` if it may be of any age. */
  readonly age?: "exact" | "unknown" | undefined;
  /** The age at which its sender wants it to become stale. */
  readonly staleAfterMs?: number | undefined;
  /** The id of the original message, if a restarted sender has restored the value. */
  readonly durableId?: string | undefined;
  /** Set if a client has published it; see `change-id.ts`. */
  readonly changeId?: string | undefined;
  /** True if a broker has replayed the value to its sender. */
  readonly isStored?: boolean | undefined;
  /** True if it outlives its sender. Of such values, only the last one of a key can be fresh. */
  readonly isDurable?: boolean | undefined;
  /** True if its payload has not arrived. */
  readonly isOmitted?: boolean | undefined;
  /** True if its sender has restarted and refused the stored value of its key. */
  readonly isAbandoned?: boolean | undefined;
  readonly schemaId?: string | undefined;
  /** Set if it has another schema than the subscriber, and that is a mismatch or was not available. */
  readonly otherSchema?: OtherSchema | undefined;
}

/** What may be known about a value when it arrives. */
export interface ArrivalDetails extends ValueDetails {
  readonly version?: number | undefined;
  /** When it was sent, at the latest, by the subscriber's monotonic clock. */
  readonly keptAtMs?: number | undefined;
  /** For an exact age: it was not sent before then, however long its snapshot has waited. */
  readonly provenMs?: number | undefined;
  /** The time since its sender marked it as stale. */
  readonly markedAgoMs?: number | undefined;
  /** True if its sender has marked it because of a newer value. */
  readonly isReplaced?: boolean | undefined;
  /** True if a later change in its client's queue replaces it. */
  readonly isDelayed?: boolean | undefined;
}

/** A value that has arrived. */
export interface Arrival<T> {
  readonly key: string;
  readonly value: T;
  /** The plexus that sent it; undefined if its message had no id. */
  readonly sender: PlexusId | undefined;
  /** The number of its message; undefined if that had no id. */
  readonly sequence: number | undefined;
  /** True if its sender is stale. */
  readonly isStale: boolean;
  /** See `Doubts.unheard`. */
  readonly isUnheard?: boolean;
  readonly details?: ArrivalDetails | undefined;
}

/** Identifies a value that only a server has delivered. */
export interface StoredLater {
  readonly origin: PlexusId | undefined;
  readonly version: number;
}

/** What speaks against a value. `decideKey` derives the last two members from the other values of its key. */
export interface Doubts {
  /** Set while its sender is stale. Only such a value can be evicted. */
  readonly sender?: ViewedStaleness | undefined;
  /** Set while only old messages of its sender have arrived. That may still run, so the value is not evicted. */
  readonly unheard?: ViewedStaleness | undefined;
  /** Set for good when the value is marked or delayed, or a later one of its sender cannot be used. */
  readonly own?: ViewedStaleness | undefined;
  /** Set for good if its schema gives it another meaning, and as `delayed` while that is expected. */
  readonly mismatch?: ViewedStaleness | undefined;
  /** Set while a later change by its sender does not arrive. */
  readonly missed?: ViewedStaleness | undefined;
  /** True if a later durable value has gone without a withdrawal. */
  readonly isOutdated?: boolean | undefined;
  /** A server's later values, one for each origin, until they arrive from their senders. Never empty. */
  readonly storedLater?: readonly StoredLater[] | undefined;
  /** True if a later value is stale or withdrawn, and this one's sender has sent no heartbeat since that arrived. */
  readonly isUnproven?: boolean | undefined;
  /** True if a later value has been withdrawn, and this one's sender has sent no heartbeat since. */
  readonly mayBeWithdrawn?: boolean | undefined;
  /** Set while another sender has a later durable value, or a better one than this replay. */
  readonly replaced?: ViewedStaleness | undefined;
  /** Set while any sender has a later value that cannot be used. */
  readonly hidden?: ViewedStaleness | undefined;
}

/** The doubts of most values. */
export const noDoubts: Doubts = {};

/** A value as the subscriber's side stores it. There is one for each key, so it has few fields. */
export class HeldValue<T> implements Timing {
  readonly key: string;
  readonly value: T;
  /** The plexus that sent it; undefined if its message had no id. */
  readonly sender: PlexusId | undefined;
  /** The number of its message. */
  sequence: number;
  readonly version: number | undefined;
  readonly arrival: number;
  /** Change it with `setTimes`. */
  keptAtMs: number;
  /**
   * How much earlier it may have been sent; undefined if there is no limit. It is mostly 0, which takes
   * less memory than a second time.
   */
  uncertaintyMs: number | undefined = undefined;
  details: ValueDetails;
  doubts: Doubts = noDoubts;
  /** The earliest doubt that makes it stale. */
  stale: ViewedStaleness | undefined = undefined;

  constructor(given: Arrival<T>, sequence: number, arrival: number, details: ValueDetails) {
    this.key = given.key;
    this.value = given.value;
    this.sender = given.sender;
    this.sequence = sequence;
    // Nobody can ask a sender without an id for an age, so its clock does not count.
    this.version = given.sender === undefined ? undefined : given.details?.version;
    this.arrival = arrival;
    this.keptAtMs = given.details?.keptAtMs ?? 0;
    this.details = details;
  }

  get isStale(): boolean {
    return this.stale !== undefined;
  }

  get provenMs(): number {
    return this.keptAtMs - (this.uncertaintyMs ?? Number.POSITIVE_INFINITY);
  }

  get origin(): string {
    return this.details.durableId?.split(".")[0] ?? this.sender ?? "";
  }

  /** Sets the times between which it was sent. */
  setTimes(provenMs: number, keptAtMs: number = this.keptAtMs): void {
    this.keptAtMs = keptAtMs;
    this.uncertaintyMs = Number.isFinite(provenMs) ? keptAtMs - provenMs : undefined;
  }

  /** A copy for a reader that has a reason of its own. */
  withStaleness(stale: ViewedStaleness | undefined): HeldValue<T> {
    const copy = new HeldValue(this, this.sequence, this.arrival, this.details);
    return Object.assign(copy, this, { stale });
  }
}

export type ViewedValue<T> = Readonly<Omit<HeldValue<T>, "setTimes">>;

/** Makes the records of one view. */
export class ValueMaker {
  #count = 0;
  #lastDetails: ValueDetails = {};

  get nextArrival(): number {
    return this.#count;
  }

  make<T>(given: Arrival<T>, sequence: number): HeldValue<T> {
    const details = this.#sharedDetailsOf(given.details ?? {});
    return new HeldValue(given, sequence, this.#count++, details);
  }

  #sharedDetailsOf(details: ArrivalDetails): ValueDetails {
    const { sentAtMs, storedAtMs, recordedAgeMs, age, staleAfterMs, durableId } = details;
    const { changeId, isStored, isOmitted, schemaId, otherSchema } = details;
    const last = this.#lastDetails;
    const isSame =
      sentAtMs === last.sentAtMs &&
      storedAtMs === last.storedAtMs &&
      recordedAgeMs === last.recordedAgeMs &&
      age === last.age &&
      staleAfterMs === last.staleAfterMs &&
      durableId === last.durableId &&
      changeId === last.changeId &&
      isStored === last.isStored &&
      details.isDurable === last.isDurable &&
      isOmitted === last.isOmitted &&
      schemaId === last.schemaId &&
      otherSchema === last.otherSchema;
    if (isSame) return last;
    this.#lastDetails = {
      sentAtMs,
      storedAtMs,
      recordedAgeMs,
      age,
      staleAfterMs,
      durableId,
      changeId,
      isStored,
      isDurable: details.isDurable,
      isOmitted,
      schemaId,
      otherSchema,
    };
    return this.#lastDetails;
  }
}

export function addDoubts(value: HeldValue<unknown>, doubts: Doubts): void {
  value.doubts = { ...value.doubts, ...doubts };
}

/** @returns True if that changes the value. */
export function setStaleness(
  value: HeldValue<unknown>,
  stale: ViewedStaleness | undefined,
): boolean {
  if (value.stale === stale) return false;
  value.stale = stale;
  return true;
}

/** @param wallMs The present time, in milliseconds since 1970. */
export function stalenessOf(
  reason: ViewedStaleness["reason"],
  wallMs: number,
  agoMs = 0,
): ViewedStaleness {
  return { reason, sinceMs: Math.max(0, wallMs - agoMs) };
}

export function isDurable({ details }: ViewedValue<unknown>): boolean {
  return details.isDurable === true;
}

/** The age of a restored value depends on its sender's clock, and that of a replayed one is unknown. */
export function hasTrueAge({ details }: ViewedValue<unknown>): boolean {
  return details.durableId === undefined && details.isStored !== true;
}

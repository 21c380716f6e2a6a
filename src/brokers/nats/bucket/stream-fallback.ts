/**
 * Decides whether the last message of a topic in the stream is its value. That is the case for a
 * type without keys whose sender does not write to the bucket: `plexo send`, a non-plexo
 * client, or a user without permission.
 */
import type { Impulse } from "../../../core/impulse.ts";
import type { Label } from "../../../core/impulse-id.ts";
import type { Owner, ServerEntry } from "../../../core/server-store.ts";

export interface StoredValue {
  /** Undefined for a message of the stream. */
  readonly entry?: ServerEntry | undefined;
  readonly impulse: Impulse;
  /** See `StoredMessage`. */
  readonly storedAtMs: number;
}

interface NewestEntry {
  readonly entry: ServerEntry | undefined;
  /** For a marker: the id of the last value that its sender had written, if any. */
  readonly label: Label | undefined;
  readonly storedAtMs: number;
  readonly isDeleted: boolean;
  readonly hasKey: boolean;
}

export class StreamFallback {
  /** Outlives the bucket, so that the loss of a marker does not bring its value back. */
  readonly #newestOf = new Map<Owner, NewestEntry>();
  #newest: NewestEntry | undefined;

  /** Call it for each entry of the topic, in the order in which they were stored. */
  entryRead(owner: Owner, key: string, value: StoredValue, isDeleted: boolean): void {
    const { impulse, storedAtMs, entry } = value;
    const hasKey = key !== "" || impulse.key !== undefined;
    this.#newest = { label: impulse.label, storedAtMs, isDeleted, hasKey, entry };
    this.#newestOf.set(owner, this.#newest);
  }

  /** False if the bucket shows that the type has keys. */
  get isPossible(): boolean {
    return this.#newest?.hasKey !== true;
  }

  /** True if the newest entry of the programs is a delete marker. */
  get isWithdrawn(): boolean {
    return this.#newestOf.get("program")?.isDeleted === true;
  }

  /** Whether the stream's last message takes precedence over what the bucket has. */
  prefers(last: StoredValue): boolean {
    if (last.impulse.key !== undefined || !this.isPossible) return false;
    return [...this.#newestOf.values()].every((newest) => newest.hasKey || follows(last, newest));
  }
}

function follows({ impulse, storedAtMs }: StoredValue, newest: NewestEntry): boolean {
  const { label, version } = impulse;
  if (newest.entry?.writer !== undefined && version) return version > newest.entry.version;
  const other = newest.label;
  const isSameSender =
    label !== undefined &&
    label.originHigh === other?.originHigh &&
    label.originLow === other.originLow;
  if (!isSameSender) return storedAtMs > newest.storedAtMs;
  // Not by time: a message that waited in the send queue reaches the stream after its marker.
  return newest.isDeleted ? label.sequence > other.sequence : label.sequence >= other.sequence;
}

/**
 * The entry that stands in for the purged delete markers of a topic.
 *
 * A server does not record that it has removed an overwritten value. If it rebuilds its index after
 * a crash, and the key's marker has been purged, that value is back (nats-server 2.11.8; issue
 * 8505). So before a purge, this entry lists which of the older values are live. Its size depends
 * only on their number.
 *
 * ```json
 * {"bucket":1798273391000,"upTo":4711,"live":[3,1,20]}
 * ```
 *
 * `bucket` is the bucket's creation time, because a copy of the bucket has other sequence numbers.
 * `live` has the differences between the sequence numbers, here 3, 4 and 24.
 */

import { decodeUtf8, encodeUtf8 } from "../../../protocol/utf8.ts";
import { parseBoundedJson } from "../../../util/bounded-json.ts";

/** Takes the place of the key in the entry's name. No key is encoded like this. */
export const purgeRecordToken = "=purged";

export class PurgeRecord {
  /** The record covers the entries up to this sequence number. */
  readonly upTo: number;
  readonly #live: ReadonlySet<number>;

  /** @param live The sequence numbers of the live values up to `upTo`, in ascending order. */
  constructor(upTo = 0, live: readonly number[] = []) {
    this.upTo = upTo;
    this.#live = new Set(live);
  }

  /** An invalid record, or one of another bucket, covers nothing. */
  static read(bytes: Uint8Array, createdMs: number | undefined): PurgeRecord {
    const { bucket, upTo, live } = fieldsIn(bytes);
    const isValid = typeof upTo === "number" && Array.isArray(live) && live.every(Number.isInteger);
    if (!isValid || bucket !== createdMs) return new PurgeRecord();
    let sequence = 0;
    return new PurgeRecord(
      upTo,
      live.map((step: number) => (sequence += step)),
    );
  }

  encode(createdMs: number | undefined): Uint8Array {
    const live = [...this.#live].map((sequence, index, all) => sequence - (all[index - 1] ?? 0));
    return encodeUtf8(JSON.stringify({ bucket: createdMs, upTo: this.upTo, live }));
  }

  /** Whether the value with this sequence number was withdrawn or replaced. */
  hides(sequence: number): boolean {
    return sequence <= this.upTo && !this.#live.has(sequence);
  }
}

function fieldsIn(bytes: Uint8Array): Readonly<Record<string, unknown>> {
  try {
    // "as": reading a member of any value but null is safe.
    return (parseBoundedJson(decodeUtf8(bytes)) ?? {}) as Record<string, unknown>;
  } catch {
    return {};
  }
}

/**
 * Limits the total memory of a publisher's subscriber queues.
 *
 * A message queued for several subscribers is in memory only once. So equally slow subscribers cost
 * as much as one, and only many that stalled at different times reach the limit.
 */
export interface SubscriberQueue {
  /** The payload bytes queued for one subscriber. */
  readonly bytes: number;
  payloads(): Iterable<Uint8Array>;
}

/** The fraction by which the limit may be exceeded, because `surplus` is expensive. */
const toleratedFraction = 1 / 16;

export class TotalQueueLimit {
  readonly #max: number;
  /** How many more bytes may be queued before the next check. */
  #roomBytes: number;

  /** @param max The limit in bytes. */
  constructor(max: number) {
    this.#max = max;
    this.#roomBytes = max;
  }

  /** Counts a queued payload. @returns True if `surplus` should be called now. */
  isDue(byteCount: number): boolean {
    this.#roomBytes -= byteCount;
    return this.#roomBytes < 0;
  }

  /**
   * The subscribers to disconnect so that the rest fit within the limit: longest queues first, and
   * the earliest subscriber among equals.
   */
  surplus<W extends SubscriberQueue>(all: readonly W[]): W[] {
    const sum = all.reduce((bytes, each) => bytes + each.bytes, 0);
    const kept = sum <= this.#max ? { bytes: sum, surplus: [] } : this.#keep(all);
    this.#roomBytes = Math.max(this.#max - kept.bytes, this.#max * toleratedFraction);
    return kept.surplus;
  }

  #keep<W extends SubscriberQueue>(
    all: readonly W[],
  ): { readonly bytes: number; readonly surplus: W[] } {
    const payloads = new Set<Uint8Array>();
    const surplus: W[] = [];
    let bytes = 0;
    for (const each of [...all].reverse().sort((one, other) => one.bytes - other.bytes)) {
      const more = [...each.payloads()].filter((payload) => !payloads.has(payload));
      const moreBytes = more.reduce((sum, payload) => sum + payload.length, 0);
      // Never evict the only queue: its own limit applies.
      if (bytes > 0 && bytes + moreBytes > this.#max) {
        surplus.push(each);
        continue;
      }
      for (const payload of more) payloads.add(payload);
      bytes += moreBytes;
    }
    return { bytes, surplus };
  }
}

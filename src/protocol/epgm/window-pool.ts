/**
 * Limits the total memory of all transmit windows of a process. Beyond the limit, the pool evicts
 * the oldest packets first, whichever window they are in.
 */
import type { TransmitWindow } from "./transmit-window.ts";

/** Up to this many stale entries, compaction is not worth its cost. */
const staleEntriesMin = 1_024;

export class WindowPool {
  readonly #bytesMax: number;
  #bytes = 0;
  #packetCount = 0;
  /** The window of each added packet, oldest first from `#head` on. The packet itself may be gone. */
  #added: { readonly window: TransmitWindow; readonly sequence: number }[] = [];
  #head = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** The number of packets in all windows. */
  get packetCount(): number {
    return this.#packetCount;
  }

  /** The number of entries in the pool, which is never much higher than `packetCount`. */
  get entryCount(): number {
    return this.#added.length;
  }

  /** Records a window's new packet. This may evict older packets, but never the new one. */
  added(window: TransmitWindow, sequence: number, byteCount: number): void {
    this.#bytes += byteCount;
    this.#packetCount += 1;
    this.#added.push({ window, sequence });
    while (this.#bytes > this.#bytesMax && this.#head < this.#added.length - 1) this.#dropOldest();
    if (this.#added.length > 2 * this.#packetCount + staleEntriesMin) this.#compact();
  }

  dropped(byteCount: number): void {
    this.#bytes -= byteCount;
    this.#packetCount -= 1;
  }

  #dropOldest(): void {
    const oldest = this.#added[this.#head];
    this.#head += 1;
    // Each window removes its oldest packet first, so this entry is its oldest, if it still exists.
    if (oldest?.window.has(oldest.sequence)) oldest.window.dropOldest();
  }

  #compact(): void {
    this.#added = this.#added
      .slice(this.#head)
      .filter(({ window, sequence }) => window.has(sequence));
    this.#head = 0;
  }
}

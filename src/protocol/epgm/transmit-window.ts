/** The transmit window: the data packets that a source keeps for repairs. */
import { plus } from "./sequence.ts";
import type { WindowPool } from "./window-pool.ts";

export interface WindowLimits {
  readonly bytesMax: number;
  readonly packetsMax: number;
  /** Packets older than this are dropped. */
  readonly ageMsMax: number;
}

/** A packet, with the times of its transmission, its last NCF and its last repair. */
export interface WindowEntry {
  readonly packet: Uint8Array;
  readonly sentMs: number;
  confirmedMs: number;
  repairedMs: number;
}

export class TransmitWindow {
  readonly #pool: WindowPool;
  readonly #limits: WindowLimits;
  readonly #entries = new Map<number, WindowEntry>();
  #trail: number;
  #next: number;
  #bytes = 0;

  constructor(pool: WindowPool, limits: WindowLimits, firstSequence = 0) {
    this.#pool = pool;
    this.#limits = limits;
    this.#trail = firstSequence;
    this.#next = firstSequence;
  }

  /**
   * The trailing edge: the oldest number that can be repaired, or the next one if the window is
   * empty.
   */
  get trail(): number {
    return this.#trail;
  }

  /** The leading edge: the newest number, or one less than the trail while the window is empty. */
  get lead(): number {
    return plus(this.#next, -1);
  }

  /** The sequence number of the next packet. */
  get next(): number {
    return this.#next;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get packetCount(): number {
    return this.#entries.size;
  }

  /** Adds the packet with the next sequence number. The newest packet is always kept. */
  add(packet: Uint8Array, nowMs: number): void {
    const sequence = this.#next;
    this.#next = plus(sequence, 1);
    this.#entries.set(sequence, {
      packet,
      sentMs: nowMs,
      confirmedMs: Number.NEGATIVE_INFINITY,
      repairedMs: Number.NEGATIVE_INFINITY,
    });
    this.#bytes += packet.length;
    this.#pool.added(this, sequence, packet.length);
    const { bytesMax, packetsMax } = this.#limits;
    while (this.#entries.size > 1 && (this.#entries.size > packetsMax || this.#bytes > bytesMax)) {
      this.dropOldest();
    }
    this.expire(nowMs);
  }

  has(sequence: number): boolean {
    return this.#entries.has(sequence);
  }

  get(sequence: number): WindowEntry | undefined {
    return this.#entries.get(sequence);
  }

  /** Removes packets that are too old. */
  expire(nowMs: number): void {
    for (;;) {
      const oldest = this.#entries.get(this.#trail);
      if (oldest === undefined || nowMs < oldest.sentMs + this.#limits.ageMsMax) return;
      this.dropOldest();
    }
  }

  clear(): void {
    while (this.#entries.size > 0) this.dropOldest();
  }

  dropOldest(): void {
    const oldest = this.#entries.get(this.#trail);
    if (oldest === undefined) return;
    this.#entries.delete(this.#trail);
    this.#trail = plus(this.#trail, 1);
    this.#bytes -= oldest.packet.length;
    this.#pool.dropped(oldest.packet.length);
  }
}

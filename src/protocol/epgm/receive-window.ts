/**
 * The receive window: buffers the packets of one source that have arrived out of order.
 * `MissingPackets` tracks the gaps between them.
 */
import { distance, plus } from "./sequence.ts";

/** The memory for a waiting packet besides its bytes. */
const packetOverheadBytes = 128;

export interface ReceiveLimits {
  /** How far a packet may be ahead of the next wanted one. */
  readonly packetsMax: number;
  /** How many bytes may wait for earlier packets. */
  readonly bytesMax: number;
}

export class ReceiveWindow {
  readonly #limits: ReceiveLimits;
  readonly #packets = new Map<number, Uint8Array>();
  #bytes = 0;
  #next: number;
  #dataEnd: number;
  #end: number;

  /** @param first The first sequence number that is wanted. */
  constructor(first: number, limits: ReceiveLimits) {
    this.#next = first;
    this.#dataEnd = first;
    this.#end = first;
    this.#limits = limits;
  }

  /** The sequence number of the next packet to deliver. */
  get next(): number {
    return this.#next;
  }

  /** One more than the highest sequence number that has arrived or was given up. */
  get dataEnd(): number {
    return this.#dataEnd;
  }

  /** One more than the highest known sequence number. */
  get end(): number {
    return this.#end;
  }

  /** The bytes that wait for earlier packets, with an allowance for each packet. */
  get bytes(): number {
    return this.#bytes;
  }

  /** True if so many bytes are buffered that the first gap must be given up. */
  get isFull(): boolean {
    return this.#bytes > this.#limits.bytesMax;
  }

  has(sequence: number): boolean {
    return this.#packets.has(sequence);
  }

  /** Whether a packet within reach of the window has neither arrived nor been delivered. */
  wants(sequence: number): boolean {
    return distance(this.#next, sequence) >= 0 && !this.#packets.has(sequence);
  }

  /** Whether the window, from its current start, can include everything before `end`. */
  reaches(end: number): boolean {
    return distance(this.#next, end) <= this.#limits.packetsMax;
  }

  /** The start at which the window can include everything before `end`. */
  startFor(end: number): number {
    return plus(end, -this.#limits.packetsMax);
  }

  /**
   * Adds a wanted packet.
   * @returns `next` if the caller must deliver it now, `kept` if it waits for earlier packets.
   */
  add(sequence: number, payload: Uint8Array): "next" | "kept" {
    const end = plus(sequence, 1);
    const isNext = sequence === this.#next;
    if (isNext) this.#next = end;
    else this.#keep(sequence, payload);
    this.#dataEnd = later(this.#dataEnd, end);
    this.#end = later(this.#end, end);
    return isNext ? "next" : "kept";
  }

  /** Records that the source has sent everything before `end`, which must be within reach. */
  extendTo(end: number): void {
    this.#end = later(this.#end, end);
  }

  /**
   * Records that the source has sent nothing from `end` on. `end` must not be before the next
   * packet.
   */
  trimTo(end: number): void {
    for (const held of this.#packets.keys()) {
      if (distance(end, held) >= 0) this.#drop(held);
    }
    this.#end = end;
    if (distance(end, this.#dataEnd) > 0) this.#dataEnd = end;
  }

  /** Removes and returns the next packet, if it has arrived. */
  shift(): Uint8Array | undefined {
    if (this.#packets.size === 0) return undefined;
    const payload = this.#packets.get(this.#next);
    if (payload === undefined) return undefined;
    this.#drop(this.#next);
    this.#next = plus(this.#next, 1);
    return payload;
  }

  /** Gives up the next packet. Call it only before the end of the data. */
  skip(): void {
    this.#next = plus(this.#next, 1);
  }

  /** Starts again at `sequence`, without any packets. */
  restart(sequence: number): void {
    this.#packets.clear();
    this.#bytes = 0;
    this.#next = sequence;
    this.#dataEnd = sequence;
    this.#end = sequence;
  }

  #keep(sequence: number, payload: Uint8Array): void {
    this.#packets.set(sequence, payload);
    this.#bytes += payload.length + packetOverheadBytes;
  }

  #drop(sequence: number): void {
    const payload = this.#packets.get(sequence);
    if (payload === undefined) return;
    this.#packets.delete(sequence);
    this.#bytes -= payload.length + packetOverheadBytes;
  }
}

function later(left: number, right: number): number {
  return distance(left, right) > 0 ? right : left;
}

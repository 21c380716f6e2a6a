/**
 * A slab allocator for many small buffers that are released in about the order of their allocation.
 * A separate `ArrayBuffer` for each would cost more than its content. A slab is freed with its last
 * piece.
 */

/** Each slab is twice as long as the one before, because most of thousands of sources send little. */
const slabBytes = { first: 2_048, most: 65_536 } as const;

/** A longer piece gets its own buffer, so that not much of a slab stays unused. */
const pieceBytesMax = slabBytes.most / 16;

export class Slab {
  #buffer = new ArrayBuffer(0);
  #used = 0;
  #nextBytes: number = slabBytes.first;

  /** Returns zeroed bytes for the caller's exclusive use. */
  allocate(byteCount: number): Uint8Array {
    if (byteCount > pieceBytesMax) return new Uint8Array(byteCount);
    if (this.#used + byteCount > this.#buffer.byteLength) {
      this.#buffer = new ArrayBuffer(Math.max(byteCount, this.#nextBytes));
      this.#nextBytes = Math.min(slabBytes.most, this.#nextBytes * 2);
      this.#used = 0;
    }
    const piece = new Uint8Array(this.#buffer, this.#used, byteCount);
    this.#used += byteCount;
    return piece;
  }
}

/** A byte array whose parts can be read and written without allocating a view for each. */
// Cached: looking the method up on each array costs a quarter of the time of a short copy.
// oxlint-disable-next-line typescript/unbound-method
const set = Uint8Array.prototype.set;

export class Chunk {
  readonly bytes: Uint8Array;
  /** A view of the same bytes, to read and write whole 32-bit words. */
  readonly view: DataView;
  // Cached, because reading `buffer` from the array takes as long as creating a view.
  readonly #buffer: ArrayBufferLike;
  readonly #byteOffset: number;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
    this.#buffer = bytes.buffer;
    this.#byteOffset = bytes.byteOffset;
    this.view = new DataView(this.#buffer, this.#byteOffset, bytes.length);
  }

  /** Copies `bytes` to `offset`. The caller makes sure that there is room. */
  put(bytes: Uint8Array, offset: number): void {
    set.call(this.bytes, bytes, offset);
  }

  /** Returns a view from `start` to `end`, which must be inside. */
  cut(start: number, end: number): Uint8Array {
    return new Uint8Array(this.#buffer, this.#byteOffset + start, end - start);
  }
}

export const noChunk: Chunk = new Chunk(new Uint8Array(0));

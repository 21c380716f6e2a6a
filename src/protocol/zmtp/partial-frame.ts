/** Reassembles a frame that arrives in several chunks. */
import { type FrameRules, frameHeadByteCountByFlags, readBodyByteCount } from "./frame.ts";

// Enough for the longest header. The buffer grows only once the frame size is known.
const initialBytes = 9;
// The most that is allocated up front for a claimed size. Beyond that, memory grows with the
// received bytes.
const trustedBytes = 64 * 1024;
const growthFactor = 4;
// The objects of a view and of its buffer.
const pieceOverheadBytes = 512;

/** Returns new memory of exactly this size. It need not be cleared. */
export type Allocate = (byteCount: number) => Uint8Array;

export class PartialFrame {
  readonly #rules: FrameRules;
  readonly #allocate: Allocate;
  #bytes: Uint8Array = new Uint8Array(initialBytes);
  #copiedCount = 0;
  /** Views of the received bytes that are not in `#bytes` yet, and the memory that they hold. */
  #pieces: Uint8Array[] = [];
  #heldBytes = 0;
  #count = 0;
  #flags = 0;
  #headByteCount = 0;
  /** The number of bytes needed for the next step: the flags, the header, then the whole frame. */
  #neededBytes = 1;
  #isHeadComplete = false;
  #isSkipped = false;

  constructor(rules: FrameRules, allocate: Allocate = (byteCount) => new Uint8Array(byteCount)) {
    this.#rules = rules;
    this.#allocate = allocate;
  }

  /**
   * Takes missing bytes of the frame from `chunk`, from `at` on.
   * @returns The position after the taken bytes.
   * @throws {PeerError} as soon as the header is complete and invalid.
   */
  take(chunk: Uint8Array, at: number): number {
    let position = at;
    for (;;) {
      const taken = Math.min(this.#neededBytes - this.#count, chunk.length - position);
      if (this.#isSkipped) this.#count += taken;
      else this.#append(chunk.subarray(position, position + taken));
      position += taken;
      if (this.#count < this.#neededBytes || this.#isHeadComplete) return position;
      this.#parseHead();
    }
  }

  get complete(): boolean {
    return this.#isHeadComplete && this.#count === this.#neededBytes;
  }

  /** The flags of a complete frame. */
  get flags(): number {
    return this.#flags;
  }

  /** The body of a complete frame, in its own memory; empty if it was skipped. */
  get body(): Uint8Array {
    const end = this.#isSkipped ? this.#headByteCount : this.#count;
    return this.#bytes.subarray(this.#headByteCount, end);
  }

  /** The progress, for an error message. */
  get progress(): string {
    const wanted = this.#isHeadComplete ? `${this.#neededBytes}` : "an unknown number of";
    return `${this.#count} of ${wanted} bytes`;
  }

  #parseHead(): void {
    // Read again at each step, because the second octet may change the meaning of the first.
    this.#flags = this.#rules.readFlags(this.#bytes, 0, this.#count);
    this.#headByteCount = frameHeadByteCountByFlags(this.#flags);
    this.#neededBytes = this.#headByteCount;
    if (this.#count < this.#headByteCount) return;
    const bodyByteCount = readBodyByteCount(this.#bytes, 0, this.#flags);
    this.#rules.check(this.#flags, bodyByteCount);
    this.#neededBytes += bodyByteCount;
    this.#isHeadComplete = true;
    this.#isSkipped = !this.#rules.keepsBody(this.#flags, bodyByteCount);
  }

  /** Keeps a view, so that a frame is usually copied once, when its size is proven. */
  #append(piece: Uint8Array): void {
    this.#pieces.push(piece);
    this.#count += piece.length;
    this.#heldBytes += piece.buffer.byteLength + pieceOverheadBytes;
    const isWasteful = this.#heldBytes > trustedBytes + 2 * this.#count;
    if (isWasteful || this.#count === this.#neededBytes) this.copyPieces();
  }

  /** Afterwards the frame refers to no chunk. */
  copyPieces(): void {
    if (this.#pieces.length === 0) return;
    if (this.#count > this.#bytes.length) {
      const capacity = Math.max(trustedBytes, this.#count * growthFactor);
      const grown = this.#allocate(Math.min(this.#neededBytes, capacity));
      grown.set(this.#bytes.subarray(0, this.#copiedCount));
      this.#bytes = grown;
    }
    for (const piece of this.#pieces) {
      this.#bytes.set(piece, this.#copiedCount);
      this.#copiedCount += piece.length;
    }
    this.#pieces = [];
    this.#heldBytes = 0;
  }
}

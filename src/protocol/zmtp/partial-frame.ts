/** Reassembles a frame that arrives in several chunks. */
import { type FrameRules, frameHeadByteCountByFlags, readBodyByteCount } from "./frame.ts";

// Enough for the longest header. The buffer grows only once the frame size is known.
const initialBytes = 9;
// The most that is allocated up front for a claimed size. Beyond that, memory grows with the
// received bytes.
const trustedBytes = 64 * 1024;
const growthFactor = 4;

export class PartialFrame {
  readonly #rules: FrameRules;
  #bytes = new Uint8Array(initialBytes);
  #count = 0;
  #flags = 0;
  #headByteCount = 0;
  /** The number of bytes needed for the next step: the flags, the header, then the whole frame. */
  #neededBytes = 1;
  #isHeadComplete = false;
  #isSkipped = false;

  constructor(rules: FrameRules) {
    this.#rules = rules;
  }

  /**
   * Copies missing bytes of the frame from `chunk`, from `at` on.
   * @returns The position after the copied bytes.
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

  #append(piece: Uint8Array): void {
    const needed = this.#count + piece.length;
    if (needed > this.#bytes.length) {
      const capacity = Math.min(this.#neededBytes, Math.max(trustedBytes, needed * growthFactor));
      const grown = new Uint8Array(capacity);
      grown.set(this.#bytes.subarray(0, this.#count));
      this.#bytes = grown;
    }
    this.#bytes.set(piece, this.#count);
    this.#count = needed;
  }
}

/** Encrypts each frame of an outgoing stream. */
import type { Span } from "../span.ts";
import { FrameRules, frameHeadByteCount } from "./frame.ts";
import { type FrameHandler, FrameReader } from "./frame-reader.ts";
import type { FrameCipher } from "./mechanism.ts";

/** Encrypted frames are collected in chunks of this size. A longer frame gets its own chunk. */
const chunkByteCount = 64 * 1024;

export class FrameSealer implements FrameHandler {
  readonly #cipher: FrameCipher;
  readonly #reader: FrameReader;
  #chunk = new Uint8Array(0);
  /** The bytes from #start to #end have not been returned yet. */
  #start = 0;
  #end = 0;
  #sealed: Uint8Array[] = [];

  constructor(cipher: FrameCipher) {
    this.#cipher = cipher;
    // Outgoing frames need no size limit.
    const rules = new FrameRules(Number.POSITIVE_INFINITY);
    rules.allowMessages(Number.POSITIVE_INFINITY);
    this.#reader = new FrameReader(this, rules);
  }

  /**
   * Encrypts the next part of the stream, which may end in the middle of a frame.
   * @returns The bytes to send; none until a frame is complete. They do not change afterwards.
   */
  seal(part: Uint8Array): readonly Uint8Array[] {
    this.#reader.push(part);
    this.#reader.copyUnfinished();
    this.#collect();
    const sealed = this.#sealed;
    this.#sealed = [];
    return sealed;
  }

  /** Called by the frame reader. */
  frame(body: Span, flags: number): void {
    const bodyByteCount = body.byteCount + this.#cipher.addedByteCount;
    const byteCount = frameHeadByteCount(bodyByteCount) + bodyByteCount;
    if (this.#end + byteCount > this.#chunk.length) {
      this.#collect();
      this.#chunk = new Uint8Array(Math.max(chunkByteCount, byteCount));
      this.#start = 0;
      this.#end = 0;
    }
    this.#end = this.#cipher.seal(body, flags, this.#chunk, this.#end);
  }

  #collect(): void {
    if (this.#start === this.#end) return;
    this.#sealed.push(this.#chunk.subarray(this.#start, this.#end));
    this.#start = this.#end;
  }
}

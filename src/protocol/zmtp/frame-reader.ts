/** Splits the byte stream from one peer into frames. */
import { Chunk } from "../chunk.ts";
import { Span } from "../span.ts";
import {
  type FrameRules,
  frameHeadByteCountByFlags,
  readBodyByteCount,
  shortHeadByteCount,
} from "./frame.ts";
import { type Allocate, PartialFrame } from "./partial-frame.ts";

export interface FrameHandler {
  /**
   * Receives one frame. The handler may pause or stop the reader.
   * @param body A view of the chunk, or a copy if the frame arrived in pieces. The next call reuses
   *   this object, but does not change its bytes.
   * @param flags As received, plus LONG if the peer omitted it (see
   *   `FrameRules.repairCommandFlags`).
   */
  frame(body: Span, flags: number): void;
}

/**
 * Source: RFC 37 (ZMTP 3.1), "Framing". The RFC allows bodies of 2^63-1 bytes; `FrameRules` has the
 * limits. A frame within one chunk is not copied. One that spans chunks is joined when it is complete;
 * its memory grows with the received bytes, not with the claimed size.
 */
export class FrameReader {
  readonly #handler: FrameHandler;
  readonly #rules: FrameRules;
  readonly #allocate: Allocate | undefined;
  #chunk: Chunk | undefined;
  #at = 0;
  /** Chunks that arrived while the reader was paused or busy. */
  #queuedChunks: Uint8Array[] = [];
  #partial: PartialFrame | undefined;
  readonly #body = new Span();
  #paused = false;
  #reading = false;
  /** A stopped reader is also paused, so that the loop checks only one flag. */
  #stopped = false;

  constructor(handler: FrameHandler, rules: FrameRules, allocate?: Allocate) {
    this.#handler = handler;
    this.#rules = rules;
    this.#allocate = allocate;
  }

  /**
   * Passes each frame that `chunk` completes to the handler, in order. While paused, or when called
   * from the handler, the reader queues the chunk. After a pause, the caller should push nothing
   * until `resume`. The caller must not reuse the chunk's memory.
   * @throws {PeerError} if a frame header is invalid. The reader then stops, and ignores all
   *   further chunks. An error thrown by the handler has the same effect.
   */
  push(chunk: Uint8Array): void {
    if (this.#stopped) return;
    this.#queuedChunks.push(chunk);
    this.#read();
  }

  /** Copies what has arrived of an incomplete frame, for a caller that does reuse its chunks. */
  copyUnfinished(): void {
    this.#partial?.copyPieces();
  }

  /** Holds back all frames until `resume`, even those that have already arrived. */
  pause(): void {
    this.#paused = true;
  }

  /** Resumes, starting with the queued bytes. @throws {PeerError} like `push`. */
  resume(): void {
    if (this.#stopped) return;
    this.#paused = false;
    this.#read();
  }

  /** Drops all received bytes, and ignores further ones. */
  stop(): void {
    this.#stopped = true;
    this.#paused = true;
    this.#chunk = undefined;
    this.#at = 0;
    this.#queuedChunks = [];
    this.#partial = undefined;
  }

  /** True if more bytes have arrived after the last delivered frame. */
  get hasMore(): boolean {
    return this.#queuedChunks.length > 0 || this.#at < (this.#chunk?.bytes.length ?? 0);
  }

  /** The progress of an incomplete frame, for an error message; undefined if there is none. */
  get unfinished(): string | undefined {
    return this.#partial?.progress;
  }

  #read(): void {
    if (this.#reading) return;
    this.#reading = true;
    let finished = false;
    try {
      for (let chunk = this.#nextChunk(); chunk; chunk = this.#nextChunk()) this.#readChunk(chunk);
      finished = true;
    } finally {
      this.#reading = false;
      if (!finished) this.stop();
    }
  }

  /** The next chunk to read; undefined if there is none, or while paused. */
  #nextChunk(): Chunk | undefined {
    if (this.#paused) return undefined;
    if (this.#chunk !== undefined && this.#at < this.#chunk.bytes.length) return this.#chunk;
    const next = this.#queuedChunks.shift();
    this.#chunk = next && new Chunk(next);
    this.#at = 0;
    return this.#chunk;
  }

  #readChunk(chunk: Chunk): void {
    const { bytes } = chunk;
    const { length } = bytes;
    if (this.#partial !== undefined) this.#continueFrame(bytes);
    while (this.#at < length && !this.#paused) {
      const at = this.#at;
      const bodyAt = at + shortHeadByteCount;
      if (bodyAt <= length) {
        // "as": both octets of the header have arrived.
        const flags = bytes[at] as number;
        const end = bodyAt + (bytes[at + 1] as number);
        // Fast path for nearly all frames. One check instead of several saves a tenth of the time
        // for a short message.
        if (end <= length && this.#rules.acceptsShortFrame(flags, end - bodyAt)) {
          this.#deliver(chunk, bodyAt, end, flags);
          continue;
        }
      }
      this.#readFrame(chunk);
    }
  }

  /** Reads a frame of any length, which may be incomplete. */
  #readFrame(chunk: Chunk): void {
    const { bytes } = chunk;
    const { length } = bytes;
    const at = this.#at;
    const flags = this.#rules.readFlags(bytes, at, length);
    const bodyAt = at + frameHeadByteCountByFlags(flags);
    if (bodyAt > length) return this.#continueFrame(bytes);
    const bodyByteCount = readBodyByteCount(bytes, at, flags);
    this.#rules.check(flags, bodyByteCount);
    const end = bodyAt + bodyByteCount;
    if (end > length || !this.#rules.keepsBody(flags, bodyByteCount)) {
      return this.#continueFrame(bytes);
    }
    this.#deliver(chunk, bodyAt, end, flags);
  }

  #deliver(chunk: Chunk, bodyAt: number, end: number, flags: number): void {
    this.#at = end;
    this.#body.move(chunk, bodyAt, end);
    this.#handler.frame(this.#body, flags);
  }

  #continueFrame(chunk: Uint8Array): void {
    const partial = this.#partial ?? new PartialFrame(this.#rules, this.#allocate);
    this.#at = partial.take(chunk, this.#at);
    if (!partial.complete) {
      this.#partial = partial;
      return;
    }
    this.#partial = undefined;
    this.#handler.frame(Span.of(partial.body), partial.flags);
  }
}

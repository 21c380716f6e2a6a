/**
 * A range of bytes in a chunk, which needs no view. Frames are read in place: a view for each frame
 * (13 ns in Node 20, or 25 ns with `subarray`) and another for its payload took a fifth of the time
 * to receive a short message.
 */
import { Chunk, noChunk } from "./chunk.ts";

/** Readers reuse a span for the next range, so keep a copy of the bytes, not the span. */
export class Span {
  chunk: Chunk = noChunk;
  /** The index of the first byte in the chunk. */
  start = 0;
  /** The index after the last byte. */
  end = 0;

  /** A span of all `bytes`. */
  static of(bytes: Uint8Array): Span {
    const span = new Span();
    span.move(new Chunk(bytes), 0, bytes.length);
    return span;
  }

  move(chunk: Chunk, start: number, end: number): void {
    // The chunk is usually the same, and storing a new object in an old one costs garbage-collector
    // time.
    if (this.chunk !== chunk) this.chunk = chunk;
    this.start = start;
    this.end = end;
  }

  /** Releases the chunk. */
  clear(): void {
    this.move(noChunk, 0, 0);
  }

  get byteCount(): number {
    return this.end - this.start;
  }

  /** A view of the bytes, made at each call. It keeps the whole chunk in memory. */
  get bytes(): Uint8Array {
    return this.chunk.cut(this.start, this.end);
  }
}

/** Turns received frames into spans. Those of one datagram share a chunk, which is costly to make. */
import { Chunk, noChunk } from "../../protocol/chunk.ts";
import { Span } from "../../protocol/span.ts";

/** A longer buffer is no datagram, but a reassembled message. It has one frame, and is not retained. */
const datagramBytesMax = 65_536;

/** Retains the last datagram. The chunk is a view, so a buffer may be filled again. */
export class FrameSpans {
  readonly #span = new Span();
  #datagram: ArrayBufferLike | undefined;
  #chunk = noChunk;

  /** The span is valid until the next call. */
  of(frame: Uint8Array): Span {
    const { buffer, byteOffset } = frame;
    if (buffer !== this.#datagram) {
      if (buffer.byteLength > datagramBytesMax) return Span.of(frame);
      this.#datagram = buffer;
      this.#chunk = new Chunk(new Uint8Array(buffer));
    }
    this.#span.move(this.#chunk, byteOffset, byteOffset + frame.length);
    return this.#span;
  }
}

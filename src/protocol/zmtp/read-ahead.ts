/**
 * Buffers the frames that a paused session reads, so that replies behind them can overtake. The
 * frames are copied into slabs, because views would keep whole chunks in memory.
 */
import { Chunk } from "../chunk.ts";
import { Span } from "../span.ts";

/**
 * At this size, the session asks the peer to hold back its messages. The socket buffers hold as
 * much for a session that does not read ahead; with less, a publisher would drop messages sooner.
 */
const holdBytes = 8 * 1024 * 1024;
const releaseBytes = holdBytes - 256 * 1024;
/**
 * At this size, the session stops reading. The limit exceeds what can be in flight when the peer
 * receives HOLD: the peer's send buffer, and the socket buffers of both hosts.
 */
const bytesMax = 32 * 1024 * 1024;
const slabBytes = 64 * 1024;
/** Each frame begins with its flags, and the length of its body in four bytes. */
const headBytes = 5;

interface Slab {
  readonly chunk: Chunk;
  start: number;
  end: number;
}

export class ReadAhead {
  /** The body of the frame that `shift` last returned. */
  readonly body: Span = new Span();
  readonly #slabs: Slab[] = [];
  readonly #holdChanged: (isHolding: boolean) => void;
  #byteCount = 0;
  #isHolding = false;

  /** @param holdChanged Called when the peer has to hold back its messages, or may continue. */
  constructor(holdChanged: (isHolding: boolean) => void) {
    this.#holdChanged = holdChanged;
  }

  get isEmpty(): boolean {
    return this.#byteCount === 0;
  }

  get isFull(): boolean {
    return this.#byteCount >= bytesMax;
  }

  push(body: Span, flags: number): void {
    const byteCount = headBytes + body.byteCount;
    let slab = this.#slabs.at(-1);
    if (slab === undefined || slab.end + byteCount > slab.chunk.bytes.length) {
      slab = { chunk: new Chunk(new Uint8Array(Math.max(slabBytes, byteCount))), start: 0, end: 0 };
      this.#slabs.push(slab);
    }
    slab.chunk.bytes[slab.end] = flags;
    slab.chunk.view.setUint32(slab.end + 1, body.byteCount);
    slab.chunk.put(body.bytes, slab.end + headBytes);
    slab.end += byteCount;
    this.#count(byteCount);
  }

  /** Points `body` at the oldest frame. @returns Its flags; undefined if there is no frame. */
  shift(): number | undefined {
    const slab = this.#slabs[0];
    if (slab === undefined) {
      this.body.clear();
      return undefined;
    }
    const { chunk, start } = slab;
    slab.start += headBytes + chunk.view.getUint32(start + 1);
    this.body.move(chunk, start + headBytes, slab.start);
    if (slab.start === slab.end) this.#slabs.shift();
    this.#count(start - slab.start);
    return chunk.bytes[start];
  }

  #count(change: number): void {
    this.#byteCount += change;
    const isHolding = this.#byteCount >= (this.#isHolding ? releaseBytes : holdBytes);
    if (isHolding === this.#isHolding) return;
    this.#isHolding = isHolding;
    this.#holdChanged(isHolding);
  }
}

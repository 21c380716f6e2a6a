/**
 * Computes the longest message that a stream can ever store. The stream would always refuse a
 * longer message, or evict all other messages and still have no room.
 */
import type { StreamConfig } from "@nats-io/jetstream";

/**
 * The per-message overhead of a file-based stream; a memory stream has less. Source:
 * `fileStoreMsgSize` of nats-server 2.9 and 2.15.
 */
const recordHeadBytes = 34;
const utf8 = new TextEncoder();

export class MessageSizeLimit {
  readonly #messageBytesMax: number;
  readonly #recordsBytesMax: number;

  constructor({ max_msg_size: messageBytesMax, max_bytes: bytesMax }: Partial<StreamConfig> = {}) {
    this.#messageBytesMax = limitOf(messageBytesMax);
    this.#recordsBytesMax = limitOf(bytesMax);
  }

  /** The maximum length in bytes of headers and payload for a subject. */
  for(subject: string): number {
    const rest = this.#recordsBytesMax - recordHeadBytes - utf8.encode(subject).length;
    return Math.min(this.#messageBytesMax, Math.max(0, rest));
  }

  /** @param byteCount The bytes of headers and payload. */
  fits(subject: string, byteCount: number): boolean {
    // Fast path: most messages are far below the limit. A character takes at most three bytes.
    const most = byteCount + recordHeadBytes + 3 * subject.length;
    if (most <= this.#recordsBytesMax && byteCount <= this.#messageBytesMax) return true;
    return byteCount <= this.for(subject);
  }
}

/** The server writes -1 for no limit; 0 means the same. */
function limitOf(value: number | undefined): number {
  return value === undefined || value <= 0 ? Number.POSITIVE_INFINITY : value;
}

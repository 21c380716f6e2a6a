/**
 * Packs messages into the payloads of data packets: several small messages into one payload, and a
 * long message into several. A payload begins with the offset of the first message that starts in
 * it.
 */
import { writeUint16 } from "../big-endian.ts";
import { frameHeadBytes, writeFrameHead } from "./frame.ts";
import { noStart, offsetBytes } from "./payload.ts";
import { Slab } from "./slab.ts";
import { StreamReader } from "./stream-reader.ts";

/** Messages up to this length are copied in `push`. Longer ones are kept by reference. */
const copiedBytesMax = 1_500;

interface QueuedMessage {
  readonly byteCount: number;
  /** The stream's bytes in order: frame heads and bodies. */
  readonly segments: readonly Uint8Array[];
}

export class StreamWriter {
  /** How many bytes of messages fit into a payload. */
  readonly #room: number;
  readonly #slab = new Slab();
  readonly #messages: QueuedMessage[] = [];
  /** Messages before this index have been written. They are removed from time to time. */
  #head = 0;
  /** How many bytes of the first message have been written, and the position of its next byte. */
  #written = 0;
  #segment = 0;
  #position = 0;
  #byteCount = 0;
  #writtenByteCount = 0;
  /** How much of the next payload the messages before `#packedUntil` fill. */
  #packed = 0;
  #packedUntil = 0;

  /** @param payloadBytesMax The longest payload; more than the offset's 2 bytes, fewer than 65,536. */
  constructor(payloadBytesMax: number) {
    this.#room = payloadBytesMax - offsetBytes;
  }

  /** The bytes of waiting messages. */
  get byteCount(): number {
    return this.#byteCount;
  }

  /** The bytes of all messages written so far. */
  get writtenByteCount(): number {
    return this.#writtenByteCount;
  }

  get isEmpty(): boolean {
    return this.#byteCount === 0;
  }

  /** Queues a message of one or more parts. Long parts are read only when they are written. */
  push(parts: readonly Uint8Array[]): void {
    let byteCount = 0;
    for (const part of parts) byteCount += frameHeadBytes(part.length) + part.length;
    const segments =
      byteCount <= copiedBytesMax ? [this.#copied(parts, byteCount)] : segmentsOf(parts);
    this.#messages.push({ byteCount, segments });
    this.#byteCount += byteCount;
  }

  /** The length of the next payload, including its offset. */
  get nextPayloadBytes(): number {
    // Earlier results stay valid, because new messages are only added at the end.
    for (; this.#packed < this.#room; this.#packedUntil += 1) {
      const message = this.#messages[this.#packedUntil];
      if (message === undefined) break;
      const byteCount = message.byteCount - (this.#packedUntil === this.#head ? this.#written : 0);
      if (this.#packed > 0 && !this.#mayBegin(byteCount, this.#room - this.#packed)) break;
      this.#packed += byteCount;
    }
    return offsetBytes + Math.min(this.#packed, this.#room);
  }

  /**
   * Writes the next payload to `target`, from `at` to the end. Its length is `nextPayloadBytes`.
   *
   * The offset follows libzmq: if a message ends inside the packet and none follows, it is the end of
   * the message. If a message ends exactly with a full packet, it means "no start".
   */
  writePayload(target: Uint8Array, at: number): void {
    const begin = at + offsetBytes;
    let offset: number | undefined;
    let next = begin;
    while (next < target.length) {
      const message = this.#messages[this.#head];
      if (message === undefined) break;
      if (this.#written === 0) offset ??= next - begin;
      next = this.#copy(message, target, next);
    }
    const byteCount = next - begin;
    if (byteCount < this.#room && this.#written === 0) offset ??= byteCount;
    writeUint16(target, at, offset ?? noStart);
    this.#byteCount -= byteCount;
    this.#writtenByteCount += byteCount;
    this.#removeWritten();
    this.#packed = 0;
    this.#packedUntil = this.#head;
  }

  /**
   * Drops all queued messages.
   * @returns The messages that were not written completely, each as a whole.
   */
  clear(): Uint8Array[][] {
    const left = this.#messages.splice(0).slice(this.#head);
    this.#head = 0;
    this.#written = 0;
    this.#segment = 0;
    this.#position = 0;
    this.#byteCount = 0;
    this.#packed = 0;
    this.#packedUntil = 0;
    return left.flatMap(messagesIn);
  }

  #copied(parts: readonly Uint8Array[], byteCount: number): Uint8Array {
    const bytes = this.#slab.allocate(byteCount);
    let at = 0;
    for (let index = 0; index < parts.length; index += 1) {
      const part = parts[index];
      if (part === undefined) break;
      at = writeFrameHead(bytes, at, { bodyBytes: part.length, more: index < parts.length - 1 });
      bytes.set(part, at);
      at += part.length;
    }
    return bytes;
  }

  /**
   * Whether a message may begin in the rest of a packet. A message that fits into one packet is not
   * divided, because libzmq keeps the received parts of a message whose rest is lost (libzmq 4.3.4).
   */
  #mayBegin(byteCount: number, left: number): boolean {
    return byteCount <= left || byteCount > this.#room;
  }

  /**
   * Copies as much of the first message as fits.
   * @returns Where the copy ends.
   */
  #copy({ byteCount, segments }: QueuedMessage, target: Uint8Array, at: number): number {
    let next = at;
    while (next < target.length && this.#written < byteCount) {
      const segment = segments[this.#segment];
      if (segment === undefined) break;
      const end = Math.min(segment.length, this.#position + target.length - next);
      target.set(
        this.#position === 0 && end === segment.length
          ? segment
          : segment.subarray(this.#position, end),
        next,
      );
      next += end - this.#position;
      this.#written += end - this.#position;
      this.#position = end;
      if (end < segment.length) break;
      this.#segment += 1;
      this.#position = 0;
    }
    if (this.#written === byteCount) {
      this.#head += 1;
      this.#written = 0;
      this.#segment = 0;
    }
    return next;
  }

  /** Removes written messages once they fill half of the array, because each removal is O(n). */
  #removeWritten(): void {
    if (this.#head * 2 < this.#messages.length) return;
    this.#messages.splice(0, this.#head);
    this.#head = 0;
  }
}

/** Restores a message from the segments of its stream, by reading them like a receiver. */
function messagesIn({ byteCount, segments }: QueuedMessage): Uint8Array[][] {
  const messages: Uint8Array[][] = [];
  const limits = { messageBytesMax: byteCount, partsMax: byteCount };
  const reader = new StreamReader(limits, (parts) => messages.push(parts));
  // The payload's offset stays 0, because the message starts at once.
  const payload = new Uint8Array(offsetBytes + byteCount);
  let at = offsetBytes;
  for (const segment of segments) {
    payload.set(segment, at);
    at += segment.length;
  }
  reader.push(payload);
  return messages;
}

function segmentsOf(parts: readonly Uint8Array[]): Uint8Array[] {
  return parts.flatMap((part, index) => {
    const head = new Uint8Array(frameHeadBytes(part.length));
    writeFrameHead(head, 0, { bodyBytes: part.length, more: index < parts.length - 1 });
    return part.length === 0 ? [head] : [head, part];
  });
}

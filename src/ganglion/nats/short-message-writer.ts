/**
 * A fast path that writes the short messages of one tick into one buffer, in NATS wire format.
 *
 * The client library allocates a string and several arrays for each message, which dominates the
 * cost of a short message. Source: NATS client protocol, "HPUB": subject, header length, length of
 * headers and payload, CRLF; then headers, payload and CRLF.
 */
import type { Label } from "../../core/impulse-id.ts";
import { allocate, SendBuffer } from "../../io/send-buffer.ts";
import { idBlockByteCount, writeIdBlock } from "../../protocol/nats-headers.ts";

/** Longer payloads gain nothing over the client library. */
export const shortByteCountMax: number = 8 * 1024;

const utf8 = new TextEncoder();
const zero = 0x30;
const carriageReturn = 0x0d;
const lineFeed = 0x0a;

/** What all short messages of a topic have in common. */
export interface ShortTopic {
  /** See `headOf`. */
  readonly wire: Uint8Array;
  readonly topicHash: number;
}

/** The common start of all messages on a subject whose only header is the id. */
export function headOf(subject: string): Uint8Array {
  return utf8.encode(`HPUB ${subject} ${idBlockByteCount} `);
}

export class ShortMessageWriter {
  readonly #buffer: SendBuffer;

  /** @param send Sends bytes to the server, in order. */
  constructor(send: (bytes: Uint8Array) => void) {
    this.#buffer = new SendBuffer(
      {
        write(pieces) {
          // Copy, because the buffer is reused and the client library may hold on to the bytes.
          for (const piece of pieces) {
            const copy = allocate(piece.length);
            copy.set(piece);
            send(copy);
          }
          return true;
        },
        writable() {},
        emptied() {},
      },
      // `SendWindow` limits the bytes in flight.
      { highWater: Number.POSITIVE_INFINITY, turnMax: Number.POSITIVE_INFINITY },
    );
  }

  /** Writes a message. @returns How many bytes it takes. */
  write({ wire: head, topicHash }: ShortTopic, label: Label, payload: Uint8Array): number {
    const length = idBlockByteCount + payload.length;
    const digitCount = length < 100 ? 2 : length < 1_000 ? 3 : 4;
    const byteCount = head.length + digitCount + 2 + length + 2;
    let at = this.#buffer.reserve(byteCount);
    const chunk = this.#buffer.chunk.bytes;
    chunk.set(head, at);
    at += head.length + digitCount;
    for (let rest = length, digitAt = at - 1; rest > 0; rest = Math.trunc(rest / 10)) {
      chunk[digitAt--] = zero + (rest % 10);
    }
    chunk[at++] = carriageReturn;
    chunk[at++] = lineFeed;
    writeIdBlock(chunk, at, label, topicHash);
    at += idBlockByteCount;
    chunk.set(payload, at);
    at += payload.length;
    chunk[at++] = carriageReturn;
    chunk[at] = lineFeed;
    return byteCount;
  }

  /** Sends everything written so far. Call it before anything else is sent. */
  flush(): void {
    this.#buffer.flush();
  }

  /** Drops all unsent messages. */
  close(): void {
    this.#buffer.close();
  }
}

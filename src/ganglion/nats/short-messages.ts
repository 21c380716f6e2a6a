/**
 * ShortMessages: writes the messages of one tick into one buffer, in the format of the protocol.
 *
 * The client library makes a text and several arrays for each message. For a short one that costs
 * more than everything else. Source: NATS client protocol, "HPUB": subject, length of the headers,
 * length of headers and payload, end of the line; then headers and payload, and another end of the
 * line.
 */
import type { Label } from "../../identity.ts";
import { SendBuffer } from "../../io/send-buffer.ts";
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
  readonly head: Uint8Array;
  readonly topicHash: number;
}

/** The beginning of each message of a subject, if it has no header but its id. */
export function headOf(subject: string): Uint8Array {
  return utf8.encode(`HPUB ${subject} ${idBlockByteCount} `);
}

export class ShortMessages {
  readonly #buffer: SendBuffer;

  /** @param send Sends bytes to the server after everything given to it before. */
  constructor(send: (bytes: Uint8Array) => void) {
    this.#buffer = new SendBuffer(
      {
        write(pieces) {
          // Copied, because the buffer is filled again, and the receiver of the bytes may keep them
          // for a while.
          for (const piece of pieces) send(new Uint8Array(piece));
          return true;
        },
        writable() {},
        emptied() {},
      },
      // `SendWindow` limits the bytes under way.
      { highWater: Number.POSITIVE_INFINITY, turnMax: Number.POSITIVE_INFINITY },
    );
  }

  /** Writes a message. @returns How many bytes it takes. */
  write({ head, topicHash }: ShortTopic, label: Label, payload: Uint8Array): number {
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

  /** Drops everything that is written and not sent. */
  close(): void {
    this.#buffer.close();
  }
}

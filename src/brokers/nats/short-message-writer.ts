/**
 * A fast path that writes the short messages of one tick into one buffer, in NATS wire format.
 *
 * The client library allocates a string and several arrays for each message, which dominates the
 * cost of a short message. Source: NATS client protocol, "HPUB": subject, header length, length of
 * headers and payload, CRLF; then headers, payload and CRLF.
 */
import type { Label } from "../../core/impulse-id.ts";
import { allocate, SendBuffer } from "../../io/send-buffer.ts";
import { idBlockByteCount, schemaHeaderName, writeIdBlock } from "../../protocol/nats-headers.ts";
import { IdOnlyFields, idFieldsOf } from "../../protocol/schema-id.ts";
import type { Marks } from "../shared/marks.ts";
import { headerListOf, marksByteCount } from "./headers.ts";

/** With more bytes of headers and payload, a message gains nothing over the client library. */
const shortByteCountMax = 9_000;

const utf8 = new TextEncoder();
const space = 0x20;
const zero = 0x30;
const carriageReturn = 0x0d;
const lineFeed = 0x0a;

/** What all short messages of a topic have in common. */
export interface ShortTopic {
  /** See `headOf`. */
  readonly wire: Uint8Array;
  readonly topicHash: number;
}

/** The common start of all messages on a subject. */
export function headOf(subject: string): Uint8Array {
  return utf8.encode(`HPUB ${subject} `);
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

  /** Writes a message. @returns How many bytes it takes; 0 if it is too long, and was not written. */
  write(
    { wire: head, topicHash }: ShortTopic,
    label: Label,
    payload: Uint8Array,
    marks?: Marks,
  ): number {
    const headersByteCount = idBlockByteCount + marksByteCount(marks);
    const length = headersByteCount + payload.length;
    if (length > shortByteCountMax) return 0;
    const lineByteCount =
      head.length + digitCountOf(headersByteCount) + 1 + digitCountOf(length) + 2;
    const byteCount = lineByteCount + length + 2;
    let at = this.#buffer.reserve(byteCount);
    const chunk = this.#buffer.chunk.bytes;
    chunk.set(head, at);
    at = writeNumber(chunk, at + head.length, headersByteCount);
    chunk[at++] = space;
    at = writeNumber(chunk, at, length);
    chunk[at++] = carriageReturn;
    chunk[at++] = lineFeed;
    if (marks === undefined || marks instanceof IdOnlyFields) {
      writeIdBlock(chunk, at, label, topicHash, marks);
    } else {
      const schema = marks.schemaId === undefined ? undefined : idFieldsOf(marks.schemaId);
      const others = headerListOf(marks).filter((header) => header[0] !== schemaHeaderName);
      writeIdBlock(chunk, at, label, topicHash, schema, others);
    }
    at += headersByteCount;
    chunk.set(payload, at);
    at += payload.length;
    chunk[at++] = carriageReturn;
    chunk[at] = lineFeed;
    return byteCount;
  }

  /** True while messages wait for the end of the tick. */
  get hasBufferedBytes(): boolean {
    return this.#buffer.pendingBytes > 0;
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

/** For the lengths in a short message. */
function digitCountOf(number: number): number {
  return number < 100 ? 2 : number < 1_000 ? 3 : 4;
}

/** @returns The position after the number. */
function writeNumber(chunk: Uint8Array, at: number, number: number): number {
  const end = at + digitCountOf(number);
  for (let rest = number, digitAt = end - 1; rest > 0; rest = Math.trunc(rest / 10)) {
    chunk[digitAt--] = zero + (rest % 10);
  }
  return end;
}

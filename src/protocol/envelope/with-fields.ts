/**
 * Writes envelopes with optional fields, which few messages have. The topic, the payload and the
 * fields follow the head, each padded with zeros to a whole word.
 *
 * ```
 * at byte  bits
 *       0    64  segment table and
 *       8    64  struct pointer, as in the usual layout
 *      16   192  the id, or zeros
 *      40    64  list pointer to the topic
 *      48    64  list pointer to the payload
 *      56    64  list pointer to the fields
 * ```
 */
import { wordCountOf } from "../capnp/words.ts";
import { Chunk } from "../chunk.ts";
import type { Label } from "../message-id.ts";
import { bytesOf, listAfter, writeId } from "./usual-layout.ts";

const topicAt = 64;
/** The root pointer's upper half: 3 pointers, and 3 words of data. */
const rootSize = 0x0003_0003;

export interface EnvelopeParts {
  /** In UTF-8, without a NUL. */
  readonly topic: Uint8Array;
  readonly payload: Uint8Array;
  readonly id: Label | undefined;
  /** From `encodeFields`. */
  readonly fields: Uint8Array;
}

/** Returns a whole envelope in a new array. The caller makes sure that all parts are in their ranges. */
export function encodeWithFields({ topic, payload, id, fields }: EnvelopeParts): Uint8Array {
  const payloadAt = topicAt + wordCountOf(topic.length + 1) * 8;
  const fieldsAt = payloadAt + wordCountOf(payload.length) * 8;
  const envelope = new Chunk(new Uint8Array(fieldsAt + wordCountOf(fields.length) * 8));
  const { view, bytes } = envelope;
  view.setUint32(4, bytes.length / 8 - 1, true);
  view.setUint32(12, rootSize, true);
  if (id !== undefined) writeId(view, id);
  writePointer(view, 40, topicAt, topic.length + 1);
  writePointer(view, 48, payloadAt, payload.length);
  writePointer(view, 56, fieldsAt, fields.length);
  envelope.put(topic, topicAt);
  envelope.put(payload, payloadAt);
  envelope.put(fields, fieldsAt);
  return bytes;
}

/** Writes a list pointer at `at` to the bytes that begin at `target`. */
function writePointer(view: DataView, at: number, target: number, byteCount: number): void {
  view.setUint32(at, listAfter((target - at) / 8 - 1), true);
  view.setUint32(at + 4, bytesOf(byteCount), true);
}

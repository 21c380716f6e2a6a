/**
 * The fast path for the usual layout of an envelope, which pyplexo, the `capnp` tool and plexo
 * write. Nearly every incoming envelope has this layout.
 *
 * ```
 * at byte  (with id)  bits
 *       0         0     32  segments less one: 0
 *       4         4     32  words in the segment
 *       8         8     64  struct pointer to the root, which is the next word
 *                16     64  origin
 *                24     64  sequence
 *                32      8  hops, then zeros up to a whole word
 *      16        40     64  list pointer to the topic, past the other pointer
 *      24        48     64  list pointer to the payload, past the topic
 *      32        56         topic and its NUL, then zeros up to a whole word
 *                           payload, then zeros up to a whole word
 * ```
 *
 * Source: Cap'n Proto, "Encoding Spec", sections Structs, Lists and Serialization Over a Stream.
 */
import { wordCountOf } from "../capnp/words.ts";
import type { Chunk } from "../chunk.ts";
import { type Label, sequenceOf } from "../message-id.ts";
import type { Span } from "../span.ts";
import { clearId, type EnvelopeFields } from "./fields.ts";

/** The number of bytes before the topic. */
const topicAt = { plain: 32, labelled: 56 } as const;

const idAt = {
  originLow: 16,
  originHigh: 20,
  sequenceLow: 24,
  sequenceHigh: 28,
  hops: 32,
} as const;

/** The root pointer's upper half: 2 pointers, and no data words, or 3 for the id. */
const rootSize = { plain: 0x0002_0000, labelled: 0x0002_0003 } as const;

// A list pointer: its kind and the number of skipped words in the lower half, the kind of the elements
// and their number in the upper half.
const list = 0b01;
const byteElements = 0b010;
const elementsMask = 0b111;

// For sequences up to 2^53-1.
const sequenceHighMax = 2 ** 21 - 1;

/**
 * Writes the bytes before the payload, for one topic. Most of them are the same in all messages, so
 * the class prepares a template once, fills in the rest, and copies the whole head in one step.
 */
export class UsualHeads {
  readonly #topic: Uint8Array;
  /** The length of the topic with its NUL, rounded up to a whole word. */
  readonly #topicByteCount: number;
  // Created on first use: plexo peers get the head with an id, non-plexo peers the plain one.
  #plain: Head | undefined;
  #labelled: Head | undefined;

  constructor(topic: Uint8Array) {
    this.#topic = topic;
    this.#topicByteCount = wordCountOf(topic.length + 1) * 8;
  }

  /** The number of bytes before the payload. */
  byteCount(labelled: boolean): number {
    return (labelled ? topicAt.labelled : topicAt.plain) + this.#topicByteCount;
  }

  /**
   * Writes everything before the payload at `offset`. The caller makes sure that there is room, and
   * that the id and the size are in their ranges.
   */
  write(target: Chunk, offset: number, payloadByteCount: number, id: Label | undefined): void {
    const head = id === undefined ? this.#plainHead : this.#labelledHead;
    const start = id === undefined ? topicAt.plain : topicAt.labelled;
    const byteCount = start + this.#topicByteCount + wordCountOf(payloadByteCount) * 8;
    head.view.setUint32(4, byteCount / 8 - 1, true);
    head.view.setUint32(start - 4, bytesOf(payloadByteCount), true);
    if (id !== undefined) writeId(head.view, id);
    target.put(head.bytes, offset);
  }

  get #plainHead(): Head {
    this.#plain ??= makeHead(this.#topic, topicAt.plain, rootSize.plain);
    return this.#plain;
  }

  get #labelledHead(): Head {
    this.#labelled ??= makeHead(this.#topic, topicAt.labelled, rootSize.labelled);
    return this.#labelled;
  }
}

/** Writes an id into the three words of data at the beginning of the root. */
export function writeId(envelope: DataView, id: Label): void {
  envelope.setUint32(idAt.originLow, id.originLow, true);
  envelope.setUint32(idAt.originHigh, id.originHigh, true);
  envelope.setUint32(idAt.sequenceLow, id.sequence, true); // takes the low 32 bits
  envelope.setUint32(idAt.sequenceHigh, id.sequence / 2 ** 32, true);
  envelope.setUint32(idAt.hops, id.hops, true);
}

/** Two views of the same memory. */
interface Head {
  readonly bytes: Uint8Array;
  readonly view: DataView;
}

/** Prepares the parts of a head that never change. The rest is 0. */
function makeHead(topic: Uint8Array, start: number, size: number): Head {
  const topicWordCount = wordCountOf(topic.length + 1);
  const bytes = new Uint8Array(start + topicWordCount * 8);
  const view = new DataView(bytes.buffer);
  view.setUint32(12, size, true);
  view.setUint32(start - 16, listAfter(1), true);
  view.setUint32(start - 12, bytesOf(topic.length + 1), true);
  view.setUint32(start - 8, listAfter(topicWordCount), true);
  bytes.set(topic, start);
  return { bytes, view };
}

/**
 * Reads `envelope` if it is valid and has this layout. Does not check the topic's bytes.
 * @returns false for any other envelope, valid or not. `fields` then stays unchanged.
 */
export function readUsualLayout(envelope: Span, fields: EnvelopeFields): boolean {
  const { chunk, start, end } = envelope;
  const { view } = chunk;
  const byteCount = end - start;
  // With at least one word for the topic, all positions read below exist, except in topic and payload.
  if (byteCount < topicAt.plain + 8) return false;
  if (view.getInt32(start) !== 0 || view.getInt32(start + 8) !== 0) return false;
  if (byteCount !== 8 + view.getUint32(start + 4, true) * 8) return false;
  const root = view.getUint32(start + 12, true);
  const labelled = root === rootSize.labelled;
  if (labelled ? byteCount < topicAt.labelled + 8 : root !== rootSize.plain) return false;

  const topicStart = start + (labelled ? topicAt.labelled : topicAt.plain);
  const topicSize = view.getUint32(topicStart - 12, true);
  const payloadSize = view.getUint32(topicStart - 4, true);
  if ((topicSize & elementsMask) !== byteElements) return false;
  if ((payloadSize & elementsMask) !== byteElements) return false;
  const textByteCount = topicSize >>> 3;
  const topicWordCount = wordCountOf(textByteCount);
  if (view.getUint32(topicStart - 16, true) !== listAfter(1)) return false;
  if (view.getUint32(topicStart - 8, true) !== listAfter(topicWordCount)) return false;

  const payloadStart = topicStart + topicWordCount * 8;
  const payloadByteCount = payloadSize >>> 3;
  // This shows that topic and payload are inside the envelope.
  if (payloadStart + wordCountOf(payloadByteCount) * 8 !== end) return false;
  const topicEnd = topicStart + textByteCount - 1;
  if (topicEnd <= topicStart || view.getUint8(topicEnd) !== 0) return false;

  if (!labelled) clearId(fields);
  else if (!readId(view, start, fields)) return false;
  fields.topic.move(chunk, topicStart, topicEnd);
  fields.payload.move(chunk, payloadStart, payloadStart + payloadByteCount);
  return true;
}

/** @returns false if the sequence is out of range. `fields` then stays unchanged. */
function readId(view: DataView, start: number, fields: EnvelopeFields): boolean {
  const originHigh = view.getInt32(start + idAt.originHigh, true);
  const originLow = view.getInt32(start + idAt.originLow, true);
  const sequenceHigh = view.getUint32(start + idAt.sequenceHigh, true);
  if (sequenceHigh > sequenceHighMax) return false;
  // Cap'n Proto does not distinguish between a field that is 0 and one that is missing.
  if ((originHigh | originLow) === 0) {
    clearId(fields);
    return true;
  }
  fields.labelled = true;
  fields.originHigh = originHigh;
  fields.originLow = originLow;
  fields.sequence = sequenceOf(sequenceHigh, view.getUint32(start + idAt.sequenceLow, true));
  fields.hops = view.getUint8(start + idAt.hops);
  return true;
}

/** The lower half of a pointer to a list that begins this many words after it. */
export function listAfter(wordCount: number): number {
  return (wordCount << 2) | list;
}

/** The upper half of a pointer to a list of this many bytes. */
export function bytesOf(byteCount: number): number {
  return (byteCount << 3) | byteElements;
}

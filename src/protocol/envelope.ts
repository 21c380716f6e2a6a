/**
 * Reads and writes envelopes. An envelope is a message in a single frame, as a TCP pair or a custom
 * transport sends it: topic, payload and, between plexo peers, id and optional fields.
 *
 * It is pyplexo's Cap'n Proto struct PlexoMessage (file 0xeed5242d4faed181), unpacked:
 * `typeName @0 :Text; payload @1 :Data`. plexo adds `origin @2 :UInt64; sequence @3 :UInt64`,
 * `hops @4 :UInt8` and `fields @5 :Data`, which pyplexo ignores. The fields are those of the
 * compact form, with their length prefix.
 */
import { UsageError } from "../util/errors.ts";
import type { CapnpStruct } from "./capnp/reader.ts";
import { wordCountOf } from "./capnp/words.ts";
import { Chunk } from "./chunk.ts";
import { decodeFields, type MessageFields } from "./compact/fields.ts";
import { readAnyLayout } from "./envelope/any-layout.ts";
import { type EnvelopeFields, noFields } from "./envelope/fields.ts";
import { readUsualLayout, UsualHeads } from "./envelope/usual-layout.ts";
import { encodeWithFields } from "./envelope/with-fields.ts";
import { checkId, type Label } from "./message-id.ts";
import { Span } from "./span.ts";

/** Cap'n Proto counts the elements of a list, and so the bytes of a text or a payload, in 29 bits. */
const listBytesMax = 2 ** 29 - 1;

/** Writes the envelopes of one topic. The bytes that they all share are prepared once. */
export class EnvelopeTopic {
  readonly #topic: Uint8Array;
  readonly #heads: UsualHeads;

  /**
   * @param topic In UTF-8, without a NUL, and not empty: receivers refuse an empty topic.
   * @throws {UsageError} if it is too long for an envelope.
   */
  constructor(topic: Uint8Array) {
    if (topic.length + 1 > listBytesMax) throw tooLong("topic", topic.length + 1);
    this.#topic = topic;
    this.#heads = new UsualHeads(topic);
  }

  /** The length of an envelope with its padding: a multiple of 8. */
  byteCount(payloadByteCount: number, labelled: boolean): number {
    return this.#heads.byteCount(labelled) + wordCountOf(payloadByteCount) * 8;
  }

  /**
   * Returns a whole envelope in a new array.
   * @param fields From `encodeFields`.
   * @throws {UsageError} as `writeHead` does.
   */
  encode(payload: Uint8Array, id: Label | undefined, fields?: Uint8Array): Uint8Array {
    if (fields !== undefined) {
      this.checkPayload(payload.length);
      if (id !== undefined) checkId(id);
      return encodeWithFields({ topic: this.#topic, payload, id, fields });
    }
    const envelope = new Chunk(new Uint8Array(this.byteCount(payload.length, id !== undefined)));
    envelope.put(payload, this.writeHead(envelope, 0, payload.length, id));
    return envelope.bytes;
  }

  /** @throws {UsageError} if a payload of this length is too long for an envelope. */
  checkPayload(byteCount: number): void {
    if (byteCount > listBytesMax) throw tooLong("payload", byteCount);
  }

  /**
   * Writes everything before the payload, from `offset` on. The earlier content of `target` does not
   * matter. The caller then writes the payload, and zeros up to `byteCount`. These may be in other
   * buffers.
   * @returns Where in `target` the payload belongs.
   * @throws {UsageError} before anything is written, if there is no room for the head, or the id or the
   *   payload's size is out of its range.
   */
  writeHead(
    target: Chunk,
    offset: number,
    payloadByteCount: number,
    id: Label | undefined,
  ): number {
    const payloadAt = offset + this.#heads.byteCount(id !== undefined);
    this.checkPayload(payloadByteCount);
    if (payloadAt > target.bytes.length) throw noRoom(target.bytes, offset, payloadAt);
    if (id !== undefined) checkId(id);
    this.#heads.write(target, offset, payloadByteCount, id);
    return payloadAt;
  }
}

/**
 * Reads envelopes one at a time. The properties describe the last envelope until the next `read`,
 * and keep its chunk in memory. Reading an envelope in the usual layout allocates nothing;
 * `payload` creates a view on each call.
 *
 * The reader neither decodes nor validates the topic: its bytes are enough for a lookup among the
 * known topics, which are all valid.
 */
export class EnvelopeReader implements Label {
  readonly #fields: EnvelopeFields = noFields();
  /** Undefined after the usual layout, which has no optional fields. */
  #root: CapnpStruct | undefined;

  /**
   * Reads a whole envelope. Its bytes are referred to, not copied.
   * @throws {PeerError} if it is malformed, or has no topic or no payload. The properties then stay as
   *   they were, and the next envelope can be read.
   */
  read(envelope: Span): void {
    const isUsual = readUsualLayout(envelope, this.#fields);
    this.#root = isUsual ? undefined : readAnyLayout(envelope, this.#fields);
  }

  /** The topic, which is not empty. The next `read` changes this object. */
  get topic(): Span {
    return this.#fields.topic;
  }

  /** The payload: a view into the chunk, made at each call. Copy what you keep. */
  get payload(): Uint8Array {
    return this.#fields.payload.bytes;
  }

  /**
   * The optional fields, read at each call; undefined if there are none.
   * @throws {PeerError} if they are malformed.
   */
  get fields(): MessageFields | undefined {
    const fields = this.#root?.data(2);
    return fields && decodeFields(fields);
  }

  /** Whether the envelope has an id. If not, the four parts of the id are 0. */
  get labelled(): boolean {
    return this.#fields.labelled;
  }

  get originHigh(): number {
    return this.#fields.originHigh;
  }

  get originLow(): number {
    return this.#fields.originLow;
  }

  get sequence(): number {
    return this.#fields.sequence;
  }

  get hops(): number {
    return this.#fields.hops;
  }
}

function tooLong(what: string, byteCount: number): UsageError {
  return new UsageError(
    `${what} of ${byteCount} bytes, at most ${listBytesMax} fit an envelope; send it in parts`,
    { details: { byteCount, listBytesMax } },
  );
}

function noRoom(target: Uint8Array, offset: number, end: number): UsageError {
  return new UsageError(
    `envelope head of ${end - offset} bytes at ${offset} of a buffer of ${target.length}; ` +
      "make room for byteCount bytes",
    { details: { offset, headByteCount: end - offset, targetByteCount: target.length } },
  );
}

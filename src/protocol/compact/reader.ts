/** Reads the messages of one connection in the compact form. */
import { PeerError } from "../../util/errors.ts";
import type { Label } from "../message-id.ts";
import { onlyIdIn } from "../schema-id.ts";
import { Span } from "../span.ts";
import { decodeFields, type MessageFields } from "./fields.ts";
import { compactFlags } from "./form.ts";
import { KnownTopics } from "./known-topics.ts";

const knownFlags = 0x1f;
const originByteCount = 8;
/** A varint of 2^53-1 has this many bytes. */
const varintBytesMax = 8;

/**
 * Reads messages one at a time. The properties describe the last message until the next `read`;
 * after an error they are meaningless. Reading allocates nothing, except for a topic that gets a
 * number; `payload` creates a view on each call.
 */
export class CompactReader implements Label {
  /**
   * The index of the topic among the numbered topics of this connection, from 1, in order of
   * arrival; 0 if the topic has no number. A slot stands for the same topic until the connection
   * ends.
   */
  slot = 0;
  /** Whether the message has an id. If not, the four parts of the id are 0. */
  labelled = false;
  originHigh = 0;
  originLow = 0;
  sequence = 0;
  hops = 0;
  readonly #known = new KnownTopics();
  readonly #topic = new Span();
  readonly #payload = new Span();
  #isNamed = false;
  /** The position of the fields' length prefix; 0 without fields. The fields end at the payload. */
  #fieldsAt = 0;
  /** The position of the next byte to read. It may be past the end, which `read` checks last. */
  #at = 0;

  /**
   * Reads a whole message. Its bytes are referred to, not copied.
   * @throws {PeerError} if it is malformed. The next message can be read.
   */
  read(body: Span): void {
    const { chunk, start, end } = body;
    const { bytes } = chunk;
    // "as": a frame may be empty, but then it is refused below.
    const flags = bytes[start] as number;
    if (start === end || flags > knownFlags) throw flagsError(flags, start === end);
    this.#at = start + 1;
    const number = this.#readVarint(bytes);
    this.#isNamed = (flags & compactFlags.named) !== 0;
    let homeHigh = 0;
    let homeLow = 0;
    if (this.#isNamed) {
      this.#readName(body, number);
      if (number !== 0) {
        const at = this.#skip(originByteCount, end);
        homeHigh = chunk.view.getInt32(at);
        homeLow = chunk.view.getInt32(at + 4);
      }
    } else {
      const slot = this.#known.slotOf(number);
      if (!slot) throw unknownError(number);
      this.slot = slot;
      homeHigh = this.#known.homeHigh(slot);
      homeLow = this.#known.homeLow(slot);
    }
    if ((flags & compactFlags.labelled) === 0) this.#clearId(flags);
    else this.#readId(body, flags, homeHigh, homeLow);
    this.#fieldsAt = 0;
    if ((flags & compactFlags.fields) !== 0) {
      this.#fieldsAt = this.#at;
      const byteCount = this.#readVarint(bytes);
      this.#at += byteCount;
    }
    if (this.#at > end) throw truncatedError(end - start);
    this.#payload.move(chunk, this.#at, end);
    if (!this.#isNamed) return;
    this.slot = number === 0 ? 0 : this.#known.add(number, this.#topic, homeHigh, homeLow);
  }

  /** The topic, which is not empty. The next call or `read` changes this object. */
  get topic(): Span {
    if (!this.#isNamed) this.#known.locate(this.slot, this.#topic);
    return this.#topic;
  }

  /** The payload: a view into the chunk, made at each call. Copy what you keep. */
  get payload(): Uint8Array {
    return this.#payload.bytes;
  }

  /**
   * The optional fields, read at each call; undefined if there are none.
   * @throws {PeerError} if they are malformed.
   */
  get fields(): MessageFields | undefined {
    if (this.#fieldsAt === 0) return undefined;
    const { chunk, start: end } = this.#payload;
    const onlyId = onlyIdIn(chunk.bytes, this.#fieldsAt + 1, end);
    return onlyId ?? decodeFields(chunk.cut(this.#fieldsAt, end));
  }

  /** Releases the chunk of the last message. */
  release(): void {
    this.#topic.clear();
    this.#payload.clear();
  }

  #readName({ chunk, start, end }: Span, number: number): void {
    const byteCount = this.#readVarint(chunk.bytes);
    const nameAt = this.#at;
    if (byteCount === 0) throw new PeerError("a message whose topic has an empty name");
    this.#at += byteCount;
    if (this.#at > end) throw truncatedError(end - start);
    if (number !== 0) this.#known.check(number, byteCount);
    this.#topic.move(chunk, nameAt, this.#at);
  }

  #readId({ chunk, end }: Span, flags: number, homeHigh: number, homeLow: number): void {
    this.labelled = true;
    this.sequence = this.#readVarint(chunk.bytes);
    this.originHigh = homeHigh;
    this.originLow = homeLow;
    if ((flags & compactFlags.foreign) !== 0) {
      const at = this.#skip(originByteCount, end);
      this.originHigh = chunk.view.getInt32(at);
      this.originLow = chunk.view.getInt32(at + 4);
    }
    if ((this.originHigh | this.originLow) === 0) {
      throw new PeerError("a message with an id of origin 0, which stands for no id");
    }
    // Past the last byte this is undefined; `read` detects the truncation later.
    this.hops = (flags & compactFlags.hopped) === 0 ? 0 : (chunk.bytes[this.#at++] as number);
  }

  #clearId(flags: number): void {
    if ((flags & (compactFlags.foreign | compactFlags.hopped)) !== 0)
      throw flagsError(flags, false);
    this.labelled = false;
    this.originHigh = 0;
    this.originLow = 0;
    this.sequence = 0;
    this.hops = 0;
  }

  /**
   * Skips bytes, and returns the previous position.
   * @throws {PeerError} if the message is truncated.
   */
  #skip(byteCount: number, end: number): number {
    const at = this.#at;
    this.#at += byteCount;
    if (this.#at > end) throw truncatedError(end - at);
    return at;
  }

  #readVarint(bytes: Uint8Array): number {
    // "as": past the last byte this is undefined, which bit operations treat as 0; see `#at`.
    const first = bytes[this.#at++] as number;
    return first < 0x80 ? first : this.#readLongVarint(bytes, first);
  }

  #readLongVarint(bytes: Uint8Array, first: number): number {
    let value = first & 0x7f;
    let unit = 0x80;
    for (let count = 1; count < varintBytesMax; count++) {
      const byte = bytes[this.#at++] as number;
      value += (byte & 0x7f) * unit;
      unit *= 0x80;
      if (byte < 0x80 && value <= Number.MAX_SAFE_INTEGER) return value;
    }
    throw new PeerError("a message with an integer that is cut off, or above 2^53-1");
  }
}

function flagsError(flags: number, isEmpty: boolean): PeerError {
  if (isEmpty) return new PeerError("a message of 0 bytes, without a topic");
  return new PeerError(
    `a message with flags 0x${flags.toString(16)}, which contradict each other`,
    {
      details: { flags },
    },
  );
}

function unknownError(number: number): PeerError {
  return new PeerError(`a message of topic number ${number}, which was not announced before`, {
    details: { number },
  });
}

function truncatedError(byteCount: number): PeerError {
  return new PeerError(`a message that ends within its head, after ${byteCount} bytes`, {
    details: { byteCount },
  });
}

/** Decodes call frames. `frame-writer.ts` documents the layout. */
import { PeerError } from "../../util/errors.ts";
import { ByteReader } from "../byte-reader.ts";
import { type MessageFields, readFields } from "../compact/fields.ts";
import { idOf } from "../kept/control-codec.ts";
import { type CallAddress, type CallFrame, type CallProgress, refusals } from "./call-frame.ts";
import { callKinds } from "./call-kinds.ts";
import { replyFlags } from "./frame-writer.ts";

/** The message in a frame. */
export interface FrameMessage {
  readonly sequence: number;
  readonly fields: MessageFields | undefined;
  /** A view into the frame. */
  readonly bytes: Uint8Array;
}

interface KnownAddress {
  readonly address: CallAddress;
  readonly bytes: Uint8Array;
}

/** The address follows the kind and the hops. */
const addressAt = 2;
const idBytes = 8;
const addressesMax = 4_096;

/** @typeParam M The type into which the owner converts a message. */
export class FrameReader<M> {
  readonly #convert: (address: CallAddress, message: FrameMessage) => M;
  /**
   * A cache of decoded addresses, by hash. Decoding an address costs more than the rest of the
   * frame.
   */
  readonly #addresses = new Map<number, KnownAddress>();

  constructor(convert: (address: CallAddress, message: FrameMessage) => M) {
    this.#convert = convert;
  }

  /**
   * Returns undefined for an unknown kind.
   * @throws {PeerError} if the frame is malformed.
   */
  read(bytes: Uint8Array): CallFrame<M> | undefined {
    const reader = new ByteReader(bytes);
    reader.skip(addressAt + idBytes);
    reader.skip(reader.varint() + idBytes);
    reader.varint();
    const address = this.#addressIn(bytes, reader.position);
    if (bytes[0] === callKinds.request) {
      return {
        kind: "request",
        address,
        id: reader.varint(),
        token: reader.varint(),
        sentMs: reader.varint(),
        endedBelow: reader.varint(),
        timeoutMs: reader.varint(),
        message: this.#readMessage(reader, address),
      };
    }
    if (bytes[0] !== callKinds.reply) return readControl(bytes[0], reader, address);
    const id = reader.varint();
    const part = reader.varint();
    const flags = reader.byte();
    const isLast = (flags & replyFlags.isLast) !== 0;
    const hasMessage = (flags & replyFlags.hasMessage) !== 0;
    const message = hasMessage ? this.#readMessage(reader, address) : undefined;
    return { kind: "reply", address, id, part, isLast, message };
  }

  #readMessage(reader: ByteReader, address: CallAddress): M {
    const sequence = reader.varint();
    const fieldsByteCount = reader.varint();
    const fields = fieldsByteCount === 0 ? undefined : readFields(reader.bytes(fieldsByteCount));
    return this.#convert(address, { sequence, fields, bytes: reader.rest() });
  }

  #addressIn(frame: Uint8Array, end: number): CallAddress {
    let hash = 0;
    for (let at = addressAt; at < end; at++) hash = (hash * 31 + (frame[at] ?? 0)) & 0xff_ffff;
    const known = this.#addresses.get(hash);
    if (known !== undefined && isAt(known.bytes, frame, end)) return known.address;
    const bytes = Uint8Array.from(frame.subarray(addressAt, end));
    const reader = new ByteReader(bytes);
    const address = {
      from: idOf(reader.bytes(idBytes)),
      topic: reader.text(),
      to: idOf(reader.bytes(idBytes)),
      session: reader.varint(),
    };
    if (address.topic.length > topicLengthMax)
      throw new PeerError("a call frame whose topic is too long");
    if (this.#addresses.size === addressesMax) this.#addresses.clear();
    this.#addresses.set(hash, { address, bytes });
    return address;
  }
}

/** No topic is longer. The limit bounds the cache of addresses. */
const topicLengthMax = 255;

function isAt(address: Uint8Array, frame: Uint8Array, end: number): boolean {
  const { length } = address;
  if (length !== end - addressAt) return false;
  for (let index = 0; index < length; index++) {
    if (address[index] !== frame[addressAt + index]) return false;
  }
  return true;
}

function readControl(
  kind: number | undefined,
  reader: ByteReader,
  address: CallAddress,
): CallFrame<never> | undefined {
  const next = (): number => reader.varint();
  switch (kind) {
    case callKinds.hello:
      return { kind: "hello", address, token: next(), sentMs: next(), endedBelow: next() };
    case callKinds.cancel:
      return { kind: "cancel", address, id: next() };
    case callKinds.credit:
      return { kind: "credit", address, id: next(), consumed: next() };
    case callKinds.check: {
      const range = { token: next(), beat: next(), fromId: next(), belowId: next() };
      const calls: CallProgress[] = [];
      for (let left = next(); left > 0; left--) {
        calls.push({ id: next(), received: next(), consumed: next() });
      }
      return {
        kind: "check",
        address,
        ...range,
        calls,
        sentMs: reader.isAtEnd ? undefined : next(),
      };
    }
    case callKinds.bye:
      return { kind: "bye", address };
    case callKinds.welcome:
      return { kind: "welcome", address, token: next(), beat: next() };
    case callKinds.fail: {
      const [id, part, status] = [next(), next(), next() || undefined];
      const failure = { status, name: reader.text(), message: reader.text(), data: reader.block() };
      return { kind: "fail", address, id, part, failure };
    }
    case callKinds.refuse:
      // An unknown reason must not make the requester repeat the request.
      return { kind: "refuse", address, id: next(), reason: refusals[next()] ?? "lost" };
    case callKinds.drain:
      return { kind: "drain", address, fromId: next() };
    case callKinds.reset:
      return { kind: "reset", address, token: next(), sentMs: next() };
    default:
      return undefined;
  }
}

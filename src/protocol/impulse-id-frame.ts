/**
 * Reads and writes the frame with a message's id: the third frame of a pub/sub message between
 * plexo peers. An envelope carries the same fields.
 *
 * ```
 * at byte  bits
 *       0    64  origin, other than 0
 *       8    64  sequence, at most 2^53-1
 *      16     8  hops
 * ```
 *
 * Integers are unsigned, in network byte order.
 */
import { PeerError } from "../util/errors.ts";
import { checkId, type Label, sequenceOf } from "./message-id.ts";
import type { Span } from "./span.ts";

export const impulseIdByteCount = 17;

const originAt = 0;
const sequenceAt = 8;
const hopsAt = 16;
const highUnit = 2 ** 32;

/** A mutable id that readers reuse, to avoid allocating an object for each message. */
export type ImpulseIdFields = { -readonly [Part in keyof Label]: Label[Part] };

/** Returns an empty id to read into. */
export function noImpulseId(): ImpulseIdFields {
  return { originHigh: 0, originLow: 0, sequence: 0, hops: 0 };
}

/**
 * Writes `id` at `offset`. The caller makes sure that there is room for `impulseIdByteCount` bytes.
 * @throws {UsageError} before anything is written, if a part of it is out of its range.
 */
export function writeImpulseId(target: DataView, offset: number, id: Label): void {
  checkId(id);
  target.setInt32(offset + originAt, id.originHigh);
  target.setInt32(offset + originAt + 4, id.originLow);
  // `setInt32` drops the fraction and all but the low 32 bits.
  target.setInt32(offset + sequenceAt, id.sequence / highUnit);
  target.setInt32(offset + sequenceAt + 4, id.sequence);
  target.setInt8(offset + hopsAt, id.hops);
}

/**
 * Reads an id from the body of its frame.
 * @throws {PeerError} if the body is not a valid id. `id` then stays unchanged.
 */
export function readImpulseId(body: Span, id: ImpulseIdFields): void {
  const { byteCount, start } = body;
  if (byteCount !== impulseIdByteCount) {
    throw new PeerError(`impulse id of ${byteCount} bytes instead of ${impulseIdByteCount}`, {
      details: { byteCount, impulseIdByteCount },
    });
  }
  const { view } = body.chunk;
  const originHigh = view.getInt32(start + originAt);
  const originLow = view.getInt32(start + originAt + 4);
  if ((originHigh | originLow) === 0) {
    throw new PeerError("impulse id with origin 0: a sender without ids does not send this frame");
  }
  const sequence = sequenceOf(
    view.getUint32(start + sequenceAt),
    view.getUint32(start + sequenceAt + 4),
  );
  if (sequence > Number.MAX_SAFE_INTEGER) {
    throw new PeerError(`impulse id with sequence ${sequence}, at most 2^53-1 accepted`, {
      details: { sequence },
    });
  }
  id.originHigh = originHigh;
  id.originLow = originLow;
  id.sequence = sequence;
  id.hops = view.getUint8(start + hopsAt);
}

/**
 * The id of a message, called its label, in the form used internally and sent to other processes.
 */
import { UsageError } from "../util/errors.ts";

/**
 * The 64 bits of the origin are in two halves, because a bigint would cost an allocation per message.
 */
export interface Label {
  /**
   * The upper 32 bits of the origin, signed: V8 stores that as a small integer, while an unsigned
   * number may cost an allocation.
   */
  readonly originHigh: number;
  /** The lower 32 bits, signed. The whole origin is never 0, which means "no id" in messages. */
  readonly originLow: number;
  /** An integer from 0 to 2^53-1. */
  readonly sequence: number;
  /** An integer from 0 to 255. */
  readonly hops: number;
}

/** Whether all parts are in range. */
export function isId({ originHigh, originLow, sequence, hops }: Label): boolean {
  return (
    (originHigh | originLow) !== 0 &&
    Number.isSafeInteger(sequence) &&
    sequence >= 0 &&
    (hops & 0xff) === hops
  );
}

/**
 * Joins the unsigned 32-bit halves of a sequence number. V8 allocates memory for a product with
 * 2^32; nearly all sequence numbers are small enough to avoid the multiplication.
 */
export function sequenceOf(high: number, low: number): number {
  return high === 0 ? low : high * 2 ** 32 + low;
}

/** @throws {UsageError} if a part is out of range. */
export function checkId(id: Label): void {
  if (isId(id)) return;
  const { originHigh, originLow, sequence, hops } = id;
  throw new UsageError(
    `id of origin ${originHigh}:${originLow}, sequence ${sequence}, hops ${hops}; use an origin ` +
      "other than 0 (which stands for no id), a sequence from 0 to 2^53-1, and hops from 0 to 255",
    { details: { originHigh, originLow, sequence, hops } },
  );
}

/** Little-endian fields, and MCAP's times in nanoseconds without the cost of a BigInt. */

const twoTo26 = 2 ** 26;
const twoTo32 = 2 ** 32;
/** In the year 2248. */
export const timeMsMax: number = 2 ** 43;

const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
const encoder = new TextEncoder();

export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}

export function bytesOfJson(value: unknown): Uint8Array {
  return encoder.encode(JSON.stringify(value));
}

export function jsonOfBytes(bytes: Uint8Array): unknown {
  return JSON.parse(decoder.decode(bytes));
}

/** Inexact from 2^53, which is beyond every limit. */
export function getUint64(view: DataView, at: number): number {
  return view.getUint32(at, true) + view.getUint32(at + 4, true) * twoTo32;
}

export function setUint64(view: DataView, at: number, value: number): void {
  view.setUint32(at, value, true);
  view.setUint32(at + 4, value / twoTo32, true);
}

/** @param timeMs From 0 to `timeMsMax`. Every product here is then exact. */
export function setTime(view: DataView, at: number, timeMs: number): void {
  const upperMs = Math.floor(timeMs / twoTo26);
  const upper = upperMs * 1e6;
  const high = Math.floor(upper / 64);
  const low = Math.round((timeMs - upperMs * twoTo26) * 1e6) + (upper - high * 64) * twoTo26;
  const carry = Math.floor(low / twoTo32);
  view.setUint32(at, low - carry * twoTo32, true);
  view.setUint32(at + 4, high + carry, true);
}

export function getTime(view: DataView, at: number): number {
  const high = view.getUint32(at + 4, true);
  const upper = Math.floor(high / 1e6);
  return upper * twoTo32 + ((high - upper * 1e6) * twoTo32 + view.getUint32(at, true)) / 1e6;
}

export function nanosecondsOf(timeMs: number): bigint {
  const view = new DataView(new ArrayBuffer(8));
  setTime(view, 0, timeMs);
  return view.getBigUint64(0, true);
}

/** Reads the fields of a record in order. Every method throws a RangeError beyond the end. */
export class Fields {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
    this.#view = viewOf(bytes);
  }

  uint16(): number {
    return this.#view.getUint16(this.#advance(2), true);
  }

  uint32(): number {
    return this.#view.getUint32(this.#advance(4), true);
  }

  uint64(): number {
    return getUint64(this.#view, this.#advance(8));
  }

  timeMs(): number {
    return getTime(this.#view, this.#advance(8));
  }

  bytes(count: number): Uint8Array {
    return this.#bytes.subarray(this.#advance(count), this.#at);
  }

  string(): string {
    return decoder.decode(this.bytes(this.uint32()));
  }

  map(): Map<string, string> {
    const entries = new Fields(this.bytes(this.uint32()));
    const map = new Map<string, string>();
    while (entries.#at < entries.#bytes.length) map.set(entries.string(), entries.string());
    return map;
  }

  #advance(count: number): number {
    if (count > this.#bytes.length - this.#at) throw new RangeError("a field exceeds its record");
    this.#at += count;
    return this.#at - count;
  }
}

/**
 * The base of the MessagePack and CBOR decoders.
 *
 * plexo uses the libraries only to encode. Their decoders accept more than the formats define:
 * records, for whose keys they compile readers, references, errors and regular expressions. They
 * also change values: they drop a leading byte order mark, turn invalid UTF-8 into U+FFFD, and can
 * round a time up into the next day.
 */
import { validationError } from "../data/validation-error.ts";
import { readUtf8 } from "../utf8.ts";
import { isSafeBigint } from "./value-helpers.ts";

/** Longer strings go to TextDecoder, which is faster per byte but has a fixed cost. */
const asciiBytesMax = 64;
const noBytes = new Uint8Array(0);
const noView = new DataView(noBytes.buffer);

export abstract class BinaryReader {
  readonly #depthMax: number;
  readonly #int64: "auto" | "bigint";
  #bytes: Uint8Array = noBytes;
  #view: DataView = noView;
  #at = 0;

  /** @param int64 See `BinaryOptions`. */
  constructor(depthMax: number, int64: "auto" | "bigint") {
    this.#depthMax = depthMax;
    this.#int64 = int64;
  }

  /** @throws {CodecError} unless `bytes` hold exactly one value. */
  read(bytes: Uint8Array): unknown {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    this.#at = 0;
    try {
      const value = this.#present(this.#depthMax);
      if (this.#at < bytes.length) this.refuse(`${bytes.length - this.#at} bytes after the value`);
      return value;
    } finally {
      // The caller may reuse the buffer.
      this.#bytes = noBytes;
      this.#view = noView;
    }
  }

  /** Reads the next value. An undefined field is omitted; undefined is rejected anywhere else. */
  protected abstract value(levelsLeft: number): unknown;
  /** Reads the next map key. */
  protected abstract key(): unknown;

  #present(levelsLeft: number): unknown {
    const value = this.value(levelsLeft);
    return value === undefined ? this.refuse("undefined that is not a field") : value;
  }

  protected refuse(reason: string): never {
    const at = this.#at;
    throw validationError({ subject: "payload", pointer: "", reason: `${reason}, at byte ${at}` });
  }

  protected peek(): number {
    return this.#bytes[this.#at] ?? this.refuse("it ends too early");
  }

  /** Skips `count` bytes. Returns where they begin. */
  protected skip(count: number): number {
    const start = this.#at;
    if (count > this.#bytes.length - start) {
      this.refuse(`it ends too early: ${count} bytes are announced`);
    }
    this.#at += count;
    return start;
  }

  /** An unsigned integer of 1, 2, 4 or 8 bytes; rounded beyond 2^53. */
  protected uint(byteCount: number): number {
    const at = this.skip(byteCount);
    switch (byteCount) {
      case 1:
        return this.#view.getUint8(at);
      case 2:
        return this.#view.getUint16(at);
      case 4:
        return this.#view.getUint32(at);
      default:
        return this.#view.getUint32(at) * 2 ** 32 + this.#view.getUint32(at + 4);
    }
  }

  /** A signed integer of 1, 2 or 4 bytes. */
  protected int(byteCount: number): number {
    const unused = 32 - 8 * byteCount;
    return (this.uint(byteCount) << unused) >> unused;
  }

  protected uint64(): bigint {
    return this.#view.getBigUint64(this.skip(8));
  }

  /** A float of 4 or 8 bytes. */
  protected float(byteCount: number): number {
    const at = this.skip(byteCount);
    return byteCount === 4 ? this.#view.getFloat32(at) : this.#view.getFloat64(at);
  }

  /** Converts an integer encoded in 64 bits or more according to the option `int64`. */
  protected wide(integer: bigint): number | bigint {
    return this.#int64 === "auto" && isSafeBigint(integer) ? Number(integer) : integer;
  }

  /** Returns a copy. `slice` would return a view for a Buffer. */
  protected bytes(byteCount: number): Uint8Array {
    const start = this.skip(byteCount);
    return new Uint8Array(this.#bytes.subarray(start, start + byteCount));
  }

  protected text(byteCount: number): string {
    const start = this.skip(byteCount);
    if (byteCount <= asciiBytesMax) {
      let text = "";
      let index = start;
      for (; index < this.#at; index += 1) {
        const byte = this.#bytes[index] ?? 0;
        if (byte >= 0x80) break;
        text += String.fromCharCode(byte);
      }
      if (index === this.#at) return text;
    }
    return readUtf8(this.#bytes.subarray(start, this.#at), "keep");
  }

  protected date(ms: number): Date {
    const date = new Date(ms);
    return Number.isNaN(date.getTime()) ? this.refuse("a date out of range") : date;
  }

  protected elements(count: number, levelsLeft: number): unknown[] {
    this.#enter(count, levelsLeft);
    const elements: unknown[] = [];
    for (let index = 0; index < count; index += 1) elements.push(this.element(levelsLeft));
    return elements;
  }

  protected element(levelsLeft: number): unknown {
    return this.#present(levelsLeft - 1);
  }

  protected fields(count: number, levelsLeft: number): object {
    this.#enter(2 * count, levelsLeft);
    const fields = new Fields();
    for (let index = 0; index < count; index += 1) this.field(fields, levelsLeft);
    return fields.object;
  }

  protected field(fields: Fields, levelsLeft: number): void {
    const key = this.key();
    const name = typeof key === "string" ? key : String(key);
    if (name === "__proto__") this.refuse("a key __proto__");
    if (fields.isTaken(key, name))
      this.refuse(`the keys ${name} and "${name}", which are the same here`);
    const value = this.value(levelsLeft - 1);
    if (value !== undefined) fields.object[name] = value;
  }

  /** Each value takes at least one byte, so an impossible count is noticed at once. */
  #enter(valueCount: number, levelsLeft: number): void {
    this.checkDepth(levelsLeft);
    if (valueCount > this.#bytes.length - this.#at) {
      this.refuse(`it ends too early: ${valueCount} values are announced`);
    }
  }

  protected checkDepth(levelsLeft: number): void {
    if (levelsLeft === 0) this.refuse(`nested more than ${this.#depthMax} levels (depthMax)`);
  }
}

/** The fields of an object that is being read. */
export class Fields {
  readonly object: Record<string, unknown> = {};
  /** The keys that were integers; undefined until there is one. */
  #integers: Set<string> | undefined;

  /** Whether an integer key and a string key collide under this name. */
  isTaken(key: unknown, name: string): boolean {
    if (typeof key === "string") return this.#integers?.has(name) === true;
    this.#integers ??= new Set();
    if (!this.#integers.has(name) && Object.hasOwn(this.object, name)) return true;
    this.#integers.add(name);
    return false;
  }
}

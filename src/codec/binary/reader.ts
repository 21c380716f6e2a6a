/**
 * The base of the MessagePack and CBOR decoders.
 *
 * plexo uses the libraries only to encode. Their decoders accept more than the formats define:
 * records, for whose keys they compile readers, references, errors and regular expressions. They
 * also change values: they drop a leading byte order mark, turn invalid UTF-8 into U+FFFD, and can
 * round a time up into the next day.
 */

import { bytesCost, objectCost, ValueBudget } from "../../util/value-budget.ts";
import { prepareForKey } from "../data/sparse-keys.ts";
import { validationError } from "../data/validation-error.ts";
import { readUtf8 } from "../utf8.ts";
import { isSafeBigint } from "./value-helpers.ts";

/** Longer strings go to TextDecoder, which is faster per byte but has a fixed cost. */
const asciiBytesMax = 64;
/** V8 stores a longer concatenation as a chain, with 32 bytes for each further character. */
const flatBytesMax = 12;
/** Reused arguments for `String.fromCharCode`. */
const codesByLength: (number[] | undefined)[] = [];
const noBytes = new Uint8Array(0);
const noView = new DataView(noBytes.buffer);

export abstract class BinaryReader {
  readonly #depthMax: number;
  readonly #int64: "auto" | "bigint";
  #bytes: Uint8Array = noBytes;
  #view: DataView = noView;
  #at = 0;
  #budget = new ValueBudget();

  /** @param int64 See `BinaryOptions`. */
  constructor(depthMax: number, int64: "auto" | "bigint") {
    this.#depthMax = depthMax;
    this.#int64 = int64;
  }

  /** @throws {CodecError} unless `bytes` hold exactly one value, within the budget. */
  read(bytes: Uint8Array, budget: ValueBudget): unknown {
    budget.spend(1);
    this.#budget = budget;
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
    this.spend(bytesCost - 1);
    return new Uint8Array(this.#bytes.subarray(start, start + byteCount));
  }

  protected text(byteCount: number): string {
    const start = this.skip(byteCount);
    if (byteCount <= flatBytesMax) {
      let text = "";
      let index = start;
      for (; index < this.#at; index += 1) {
        const byte = this.#bytes[index] ?? 0;
        if (byte >= 0x80) break;
        text += String.fromCharCode(byte);
      }
      if (index === this.#at) return text;
    } else if (byteCount <= asciiBytesMax) {
      const text = this.#ascii(start, byteCount);
      if (text !== undefined) return text;
    }
    return readUtf8(this.#bytes.subarray(start, this.#at), "keep");
  }

  #ascii(start: number, byteCount: number): string | undefined {
    const codes = (codesByLength[byteCount] ??= Array.from({ length: byteCount }, () => 0));
    for (let index = 0; index < byteCount; index += 1) {
      const byte = this.#bytes[start + index] ?? 0;
      if (byte >= 0x80) return undefined;
      codes[index] = byte;
    }
    return String.fromCharCode(...codes);
  }

  protected date(ms: number): Date {
    this.spend(objectCost - 1);
    const date = new Date(ms);
    return Number.isNaN(date.getTime()) ? this.refuse("a date out of range") : date;
  }

  protected elements(count: number, levelsLeft: number): unknown[] {
    this.#enter(count, levelsLeft);
    // `push` would reserve room for 17 elements.
    const elements = new Array<unknown>(count);
    for (let index = 0; index < count; index += 1) elements[index] = this.element(levelsLeft);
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
    if (value === undefined) return;
    // Only a digit can begin a numeric key, and this test is cheaper than the call.
    if (name.charCodeAt(0) <= 0x39)
      prepareForKey(fields.object, name, fields.count++, this.#budget);
    fields.object[name] = value;
  }

  /** Each value takes at least one byte, so an impossible count is noticed at once. */
  #enter(valueCount: number, levelsLeft: number): void {
    this.checkDepth(levelsLeft);
    if (valueCount > this.#bytes.length - this.#at) {
      this.refuse(`it ends too early: ${valueCount} values are announced`);
    }
    this.#budget.spend(objectCost - 1 + valueCount);
  }

  /** A value's container has counted it as one already. */
  protected spend(count: number): void {
    this.#budget.spend(count);
  }

  protected checkDepth(levelsLeft: number): void {
    if (levelsLeft === 0) this.refuse(`nested more than ${this.#depthMax} levels (depthMax)`);
  }
}

/** The fields of an object that is being read. */
export class Fields {
  readonly object: Record<string, unknown> = {};
  /** How many keys may have been numeric. */
  count = 0;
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

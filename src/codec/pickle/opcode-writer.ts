/** Writes the protocol 4 opcodes for strings, numbers, dates and classes. */
import type { ShapePath } from "../shape/shape-path.ts";
import { bytesOfDay, bytesOfInstant } from "./dates.ts";
import { bytesOfInteger } from "./integer.ts";
import { op } from "./opcodes.ts";
import type { Output } from "./output-buffer.ts";
import { integerBytesOf } from "./uuid.ts";

const surrogateAlone = /\p{Surrogate}/u;

export class OpcodeWriter {
  readonly #output: Output;
  readonly #trail: ShapePath;
  /** The memo indexes of names and classes, so that two bytes can repeat them. */
  readonly #names = new Map<string, number>();
  readonly #classes = new Map<string, number>();
  #keptCount = 0;

  constructor(output: Output, trail: ShapePath) {
    this.#output = output;
    this.#trail = trail;
  }

  /** Writes opcodes without arguments. */
  put(...opcodes: readonly number[]): void {
    this.#output.uint8(...opcodes);
  }

  text(text: string): void {
    const byteCount = this.#output.text(text, op.shortBinunicode, op.binunicode);
    // If there are as many bytes as units, the text is ASCII, which contains no surrogate.
    if (byteCount !== text.length && surrogateAlone.test(text)) {
      throw this.#trail.error("text with half a surrogate pair, which UTF-8 cannot express");
    }
  }

  bytes(bytes: Uint8Array): void {
    this.#sized(bytes, op.shortBinbytes, op.binbytes);
  }

  /** Writes an int if possible, else a float. */
  number(value: number): void {
    if (!Number.isSafeInteger(value) || Object.is(value, -0)) this.float(value);
    else if (value >= 0 && value <= 0xff) this.#output.uint8(op.binint1, value);
    else if (value >= 0 && value <= 0xffff) {
      this.#output.uint8(op.binint2);
      this.#output.uint16(value);
    } else if (value === (value | 0)) {
      this.#output.uint8(op.binint);
      this.#output.int32(value);
    } else this.integer(BigInt(value));
  }

  float(value: number): void {
    this.#output.uint8(op.binfloat);
    this.#output.double(value);
  }

  integer(value: bigint): void {
    this.#sized(bytesOfInteger(value), op.long1, op.long4);
  }

  /** Writes a UUID as Python does, without calling its constructor. */
  uuid(uuid: string): void {
    this.instance("uuid:UUID");
    this.#output.uint8(op.emptyDict, op.mark);
    this.name("int");
    this.#sized(integerBytesOf(uuid), op.long1, op.long4);
    this.#output.uint8(op.setitems, op.build);
  }

  day(day: string): void {
    this.class("datetime:date");
    this.bytes(bytesOfDay(day));
    this.#output.uint8(op.tuple1, op.reduce);
  }

  /** With timezone.utc. */
  instant(date: Date): void {
    const bytes = bytesOfInstant(date);
    if (bytes === undefined)
      throw this.#trail.error("a Date outside the years 1 to 9999 of Python");
    this.class("datetime:datetime");
    this.bytes(bytes);
    this.class("datetime:timezone");
    this.class("datetime:timedelta");
    for (let count = 0; count < 3; count += 1) this.number(0);
    this.#output.uint8(op.tuple3, op.reduce, op.tuple1, op.reduce, op.tuple2, op.reduce);
  }

  /** An instance of a class as "module:Class", without attributes. `__init__` is not called. */
  instance(python: string): void {
    this.class(python);
    this.#output.uint8(op.emptyTuple, op.newobj);
  }

  /** Memoizes the last written object. Returns its index, for `recall`. */
  memoize(): number {
    this.#output.uint8(op.memoize);
    return this.#keptCount++;
  }

  /** Repeats a memoized object. */
  recall(index: number): void {
    if (index <= 0xff) this.#output.uint8(op.binget, index);
    else {
      this.#output.uint8(op.longBinget);
      this.#output.int32(index);
    }
  }

  /** Writes and memoizes a string that is likely to recur. */
  name(text: string): void {
    const kept = this.#names.get(text);
    if (kept !== undefined) return this.recall(kept);
    this.text(text);
    this.#names.set(text, this.memoize());
  }

  /** A class as "module:Class". */
  class(python: string): void {
    const kept = this.#classes.get(python);
    if (kept !== undefined) return this.recall(kept);
    const colon = python.indexOf(":");
    this.name(python.slice(0, colon));
    this.name(python.slice(colon + 1));
    this.#output.uint8(op.stackGlobal);
    this.#classes.set(python, this.memoize());
  }

  #sized(bytes: Uint8Array, shortOpcode: number, longOpcode: number): void {
    if (bytes.length <= 0xff) this.#output.uint8(shortOpcode, bytes.length);
    else {
      this.#output.uint8(longOpcode);
      this.#output.int32(bytes.length);
    }
    this.#output.bytes(bytes);
  }
}

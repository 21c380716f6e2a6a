/** Reads plain values from a message, by the layout of its root. */

import { type ByteRange, type CapnpStruct, readCapnpRoot } from "../../protocol/capnp/reader.ts";
import { CodecError } from "../../util/errors.ts";
import { bytesCost, objectCost } from "../../util/value-budget.ts";
import type { ValuePath } from "../data/value-path.ts";
import type { RecordObserver } from "../record-rules.ts";
import { stringCodec } from "../string.ts";
import type { NumberPosition } from "./find-offset.ts";
import type { ElementType, Field, PointerType, StructLayout } from "./layout.ts";

export const depthMaxLimit = 500;

/** The limit for elements without content, which take no bytes. */
const emptyElementsMax = 1_024;

/** V8 stores an object that gains more fields one by one as a hash table, which is much larger. */
const compactFieldsMax = 16;

const zeros = new DataView(new ArrayBuffer(8));
/** A message of one segment, whose root has no words. */
const emptyStruct = Uint8Array.of(0, 0, 0, 0, 1, 0, 0, 0, 0xfc, 0xff, 0xff, 0xff, 0, 0, 0, 0);

/** Reads one message. Throws PeerError or CodecError; `place` then has the path of the error. */
export class ValueReader {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  readonly #place: ValuePath;
  readonly #observe: RecordObserver<StructLayout> | undefined;
  /**
   * The traversal limit. Writers never point to the same object twice, so reading more words than
   * the message has means a pointer cycle or an amplification attack.
   */
  #wordsLeft: number;

  constructor(bytes: Uint8Array, place: ValuePath, observe?: RecordObserver<StructLayout>) {
    this.#observe = observe;
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    this.#place = place;
    this.#wordsLeft = bytes.length / 8 + emptyElementsMax;
  }

  root(layout: StructLayout): unknown {
    return this.#struct(layout, readCapnpRoot(this.#bytes));
  }

  /** Reads the target of the root's pointer `index`; undefined for a null pointer. */
  rootPointer(to: PointerType, index: number): unknown {
    return this.#pointer(to, readCapnpRoot(this.#bytes), index);
  }

  #struct(layout: StructLayout, source: CapnpStruct): unknown {
    this.#spend(Math.max(source.wordCount, 1));
    return this.#fields(layout, source, source.dataSection);
  }

  #fields(layout: StructLayout, source: CapnpStruct, data: ByteRange): unknown {
    const { union, fields } = layout;
    const selected = union && this.#number(union, data);
    let isKnown = selected === undefined;
    let fieldCount = 0;
    const value: Record<string, unknown> = {};
    for (const field of fields) {
      if (field.member !== undefined) {
        if (field.member !== selected) continue;
        isKnown = true;
      }
      fieldCount += 1;
      this.#place.enter(field.name);
      const content = this.#field(field, source, data);
      // Omit the key of a null struct, as an object literal would.
      if (content !== undefined) value[field.name] = content;
      this.#place.leave();
    }
    this.#place.budget.spend(objectCost - 1 + fieldCount * (fieldCount > compactFieldsMax ? 3 : 1));
    this.#observe?.(layout, value, fields.length);
    if (isKnown) return value;
    throw new CodecError(`its union holds member ${selected}, which this schema does not have`);
  }

  #field(field: Field, source: CapnpStruct, data: ByteRange): unknown {
    switch (field.kind) {
      case "void":
        return true;
      case "boolean":
        return this.#bit(data, field.bitIndex) !== field.defaultValue;
      case "number":
        return this.#number(field, data);
      case "group":
        return this.#fields(field.layout, source, data);
      case "pointer": {
        const { to, index, defaults } = field;
        const content = this.#pointer(to, source, index);
        if (content !== undefined) return content;
        if (defaults !== undefined) {
          return new ValueReader(defaults, this.#place).rootPointer(to, index);
        }
        // A union always has one member, so a struct that was not written has its defaults.
        return to.kind === "struct" && field.member !== undefined
          ? this.#place.deeper(() =>
              new ValueReader(emptyStruct, this.#place, this.#observe).root(to.layout),
            )
          : emptyOf(to);
      }
    }
  }

  /** Reads a number; its default if the writer's version did not have it. */
  #number({ number, start }: NumberPosition, data: ByteRange): number | bigint {
    const at = data.start + start;
    return at < data.end ? number.read(this.#view, at) : number.read(zeros, 0);
  }

  #bit(data: ByteRange, bitIndex: number): boolean {
    const at = data.start + (bitIndex >>> 3);
    return at < data.end && ((this.#view.getUint8(at) >>> (bitIndex & 7)) & 1) === 1;
  }

  /** @returns undefined for a null pointer. */
  #pointer(to: PointerType, source: CapnpStruct, index: number): unknown {
    switch (to.kind) {
      case "text": {
        const range = source.text(index);
        if (range === undefined) return undefined;
        this.#spend((range.end - range.start) / 8);
        return stringCodec.decode(this.#bytes.subarray(range.start, range.end));
      }
      case "data": {
        this.#place.budget.spend(bytesCost - 1);
        const data = source.data(index);
        if (data === undefined) return undefined;
        this.#spend(data.length / 8);
        // Not by `slice`, which returns a view for a Buffer.
        return new Uint8Array(data);
      }
      case "struct": {
        const struct = source.struct(index);
        return struct && this.#place.deeper(() => this.#struct(to.layout, struct));
      }
      case "list":
        this.#place.budget.spend(objectCost - 1);
        return this.#place.deeper(() => this.#list(to.of, source, index));
    }
  }

  #list(of: ElementType, source: CapnpStruct, index: number): unknown[] | undefined {
    if (of.kind === "number" || of.kind === "boolean") return this.#numbers(of, source, index);
    const list = source.list(index);
    if (list === undefined) return undefined;
    if (of.kind !== "struct" && list.count > 0 && list.pointerCount === 0) {
      throw new CodecError(`a list without pointers, where one of ${of.kind} belongs`);
    }
    this.#place.budget.spend(list.count);
    const elements: unknown[] = [];
    for (let at = 0; at < list.count; at++) {
      this.#place.enter(at);
      const element = list.struct(at);
      if (of.kind === "struct") {
        elements.push(this.#struct(of.layout, element));
      } else {
        this.#spend(element.wordCount);
        elements.push(this.#pointer(of, element, 0) ?? emptyOf(of));
      }
      this.#place.leave();
    }
    return elements;
  }

  #numbers(
    of: Extract<ElementType, { kind: "number" | "boolean" }>,
    source: CapnpStruct,
    index: number,
  ): unknown[] | undefined {
    const list = source.numbers(index);
    if (list === undefined) return undefined;
    const { count, start, bitCount, stepBits } = list;
    const isBoolean = of.kind === "boolean";
    if (count > 0 && (isBoolean ? bitCount !== 1 : bitCount < of.number.bitCount)) {
      const expected = isBoolean ? "booleans" : of.number.name;
      throw new CodecError(`a list of elements of ${bitCount} bits, where ${expected} belong`);
    }
    this.#spend((count * stepBits) / 64);
    this.#place.budget.spend(count);
    const end = start + Math.ceil((count * stepBits) / 8);
    return Array.from({ length: count }, (_, at) =>
      isBoolean
        ? this.#bit({ start, end }, at)
        : of.number.read(this.#view, start + (at * stepBits) / 8),
    );
  }

  #spend(wordCount: number): void {
    this.#wordsLeft -= wordCount;
    if (this.#wordsLeft >= 0) return;
    throw new CodecError(
      `its pointers lead to more than its ${this.#bytes.length} bytes, ` +
        `or to over ${emptyElementsMax} elements without content`,
    );
  }
}

/** The value of a null pointer if the schema names no default. */
function emptyOf(to: PointerType): unknown {
  switch (to.kind) {
    case "text":
      return "";
    case "data":
      return new Uint8Array(0);
    case "list":
      return [];
    case "struct":
      return undefined;
  }
}

/**
 * Checks that each field of a payload has the wire type of its declaration. `@bufbuild/protobuf` reads
 * a known field by its declaration alone, and so would take a `float` and the next field for a `double`.
 *
 * Source: https://protobuf.dev/programming-guides/encoding/, "Message Structure".
 */
import type { DescField, DescMessage } from "@bufbuild/protobuf";
import { protobuf } from "./library.ts";
import { delimited, fixed32, fixed64, groupEnd, groupStart, varint } from "./wire-fields.ts";

const wireTypeNames = ["VARINT", "I64", "LEN", "SGROUP", "EGROUP", "I32"];

interface FieldLayout {
  readonly name: string;
  readonly wireType: number;
  /** True for a repeated number, which may arrive packed or not. */
  readonly isPackable?: boolean;
  /** The fields of a message or of a map entry. */
  readonly fields?: Layout | undefined;
}

/** By field number. */
export type Layout = ReadonlyMap<number, FieldLayout>;

const layouts = new WeakMap<DescMessage, Layout>();

export function layoutOf(message: DescMessage): Layout {
  const known = layouts.get(message);
  if (known !== undefined) return known;
  const layout = new Map<number, FieldLayout>();
  // Stored first, because a message may contain itself.
  layouts.set(message, layout);
  for (const field of message.fields) layout.set(field.number, fieldLayoutOf(field));
  return layout;
}

function fieldLayoutOf(field: DescField): FieldLayout {
  const name = `${field.parent.typeName}.${field.name}`;
  const fields = field.message && layoutOf(field.message);
  const wireType = fields === undefined ? wireTypeOf(field.scalar) : delimited;
  if (field.fieldKind === "map") {
    const entry = new Map<number, FieldLayout>([
      [1, { name: `a key of ${name}`, wireType: wireTypeOf(field.mapKey) }],
      [2, { name: `a value of ${name}`, wireType, fields }],
    ]);
    return { name, wireType: delimited, fields: entry };
  }
  if (fields !== undefined && "delimitedEncoding" in field && field.delimitedEncoding) {
    return { name, wireType: groupStart, fields };
  }
  const isPackable = field.fieldKind === "list" && wireType !== delimited;
  return { name, wireType, isPackable, fields };
}

/** @param scalar Undefined for an enum. */
function wireTypeOf(scalar: DescField["scalar"]): number {
  const { STRING, BYTES, DOUBLE, FIXED64, SFIXED64, FLOAT, FIXED32, SFIXED32 } =
    protobuf().ScalarType;
  if (scalar === STRING || scalar === BYTES) return delimited;
  if (scalar === DOUBLE || scalar === FIXED64 || scalar === SFIXED64) return fixed64;
  if (scalar === FLOAT || scalar === FIXED32 || scalar === SFIXED32) return fixed32;
  return varint;
}

/** @throws {Error} if a field has another wire type, or exceeds the message that contains it. */
export function checkWireTypes(layout: Layout, bytes: Uint8Array, depthMax: number): void {
  // A map entry is a level here, but not for the decoder, which enforces the exact limit.
  new WireCheck(bytes).message(layout, bytes.length, 2 * depthMax);
}

class WireCheck {
  readonly #bytes: Uint8Array;
  #position = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  /** Reads up to `end`, or to the end tag of a group. The decoder checks that group tags match. */
  message(layout: Layout | undefined, end: number, levelsLeft: number, isGroup = false): void {
    if (levelsLeft < 0) throw new Error("the maximum recursion depth is exceeded");
    while (this.#position < end) {
      const tag = this.#varint();
      const wireType = tag & 7;
      if (isGroup && wireType === groupEnd) break;
      const field = layout?.get(tag >>> 3);
      if (field === undefined || field.wireType === wireType) {
        this.#value(wireType, field?.fields, end, levelsLeft);
      } else if (wireType === delimited && field.isPackable === true) {
        this.#packed(field, end);
      } else {
        const [actual = wireType, expected] = [wireType, field.wireType].map(
          (each) => wireTypeNames[each],
        );
        throw new Error(`${field.name} has the wire type ${actual} instead of ${expected}`);
      }
    }
    if (this.#position > end) throw new Error("a field exceeds its message");
  }

  #value(wireType: number, fields: Layout | undefined, end: number, levelsLeft: number): void {
    if (wireType === varint) this.#varint();
    else if (wireType === fixed64) this.#position += 8;
    else if (wireType === fixed32) this.#position += 4;
    else if (wireType === groupStart) this.message(fields, end, levelsLeft - 1, true);
    else if (wireType !== delimited) throw new Error(`a tag has the wire type ${wireType}`);
    else if (fields === undefined) this.#position = this.#endOfDelimited(end);
    else this.message(fields, this.#endOfDelimited(end), levelsLeft - 1);
  }

  /** Packed elements have no wire type, but the last one must end with the field. */
  #packed({ name, wireType }: FieldLayout, messageEnd: number): void {
    const end = this.#endOfDelimited(messageEnd);
    const length = end - this.#position;
    const isWhole =
      wireType === varint
        ? (this.#bytes[end - 1] ?? 0) < 0x80
        : length % (wireType === fixed64 ? 8 : 4) === 0;
    if (!isWhole) throw new Error(`${name} ends within a packed element`);
    this.#position = end;
  }

  #endOfDelimited(messageEnd: number): number {
    const length = this.#varint();
    const end = this.#position + length;
    if (end > messageEnd) throw new Error("a field exceeds its message");
    return end;
  }

  /** Returns the low 32 bits. */
  #varint(): number {
    let value = 0;
    for (let shift = 0; ; shift += 7) {
      const byte = this.#bytes[this.#position++] ?? 0;
      if (shift < 32) value |= (byte & 0x7f) << shift;
      if (byte < 0x80) return value >>> 0;
    }
  }
}

/**
 * Checks that each field of a payload has the wire type of its declaration. `@bufbuild/protobuf` reads
 * a known field by its declaration alone, and so would take a `float` and the next field for a `double`.
 * The same pass counts the values that the library will allocate.
 *
 * Source: https://protobuf.dev/programming-guides/encoding/, "Message Structure".
 */

import type { DescField, DescMessage } from "@bufbuild/protobuf";
import { bytesCost, objectCost, type ValueBudget } from "../../util/value-budget.ts";
import { protobuf } from "./library.ts";
import { delimited, fixed32, fixed64, groupEnd, groupStart, varint } from "./wire-fields.ts";

/** `FeatureSet.FieldPresence.IMPLICIT` in descriptor.proto. */
const implicitPresence = 2;

const wireTypeNames = ["VARINT", "I64", "LEN", "SGROUP", "EGROUP", "I32"];

/** An unknown field is kept as an object with its bytes. */
const unknownCost = objectCost + bytesCost;

interface FieldLayout {
  readonly name: string;
  readonly wireType: number;
  /** What each occurrence adds to the cost of its message. */
  readonly cost: number;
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

/** The cost of an empty message, which has a default for each field without explicit presence. */
export function costOf(message: DescMessage): number {
  return message.fields.reduce((sum, field) => sum + defaultCostOf(field), objectCost);
}

function defaultCostOf(field: DescField): number {
  if (field.fieldKind === "list" || field.fieldKind === "map") return objectCost;
  const presence: number = field.presence;
  return presence === implicitPresence && field.message === undefined ? valueCostOf(field) : 0;
}

function valueCostOf({ message, scalar }: DescField): number {
  if (message !== undefined) return costOf(message);
  return scalar === protobuf().ScalarType.BYTES ? bytesCost : 1;
}

function fieldLayoutOf(field: DescField): FieldLayout {
  const name = `${field.parent.typeName}.${field.name}`;
  const fields = field.message && layoutOf(field.message);
  const wireType = fields === undefined ? wireTypeOf(field.scalar) : delimited;
  const replacesDefault =
    field.fieldKind !== "list" && field.fieldKind !== "map" && defaultCostOf(field) > 0;
  const cost = replacesDefault ? 0 : valueCostOf(field) + (field.oneof ? objectCost : 0);
  if (field.fieldKind === "map") {
    const entry = new Map<number, FieldLayout>([
      [1, { name: `a key of ${name}`, wireType: wireTypeOf(field.mapKey), cost: 0 }],
      [2, { name: `a value of ${name}`, wireType, fields, cost: 0 }],
    ]);
    return { name, wireType: delimited, fields: entry, cost: 1 + cost };
  }
  if (fields !== undefined && "delimitedEncoding" in field && field.delimitedEncoding) {
    return { name, wireType: groupStart, fields, cost };
  }
  const isPackable = field.fieldKind === "list" && wireType !== delimited;
  return { name, wireType, isPackable, fields, cost };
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

/** @throws {Error} if a field has another wire type, or exceeds its message or the budget. */
export function checkWireTypes(
  layout: Layout,
  bytes: Uint8Array,
  depthMax: number,
  budget: ValueBudget,
): void {
  // A map entry is a level here, but not for the decoder, which enforces the exact limit.
  new WireCheck(bytes, budget).message(layout, bytes.length, 2 * depthMax);
}

class WireCheck {
  readonly #bytes: Uint8Array;
  readonly #budget: ValueBudget;
  #position = 0;

  constructor(bytes: Uint8Array, budget: ValueBudget) {
    this.#budget = budget;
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
        this.#budget.spend(field?.cost ?? unknownCost);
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
    this.#budget.spend(
      wireType === varint ? this.#varintCount(end) : length / (wireType === fixed64 ? 8 : 4),
    );
    this.#position = end;
  }

  #varintCount(end: number): number {
    let count = 0;
    for (let at = this.#position; at < end; at += 1) {
      if ((this.#bytes[at] ?? 0) < 0x80) count += 1;
    }
    return count;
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

/**
 * Decides which values of one field type keep their meaning when they are read as another.
 *
 * Source: "Updating A Message Type" in the language guide of Protocol Buffers.
 */
import { readUtf8 } from "../utf8.ts";
import {
  contentOf,
  fieldsIn,
  fixed32,
  fixed64,
  hasOnlyShortVarints,
  integersIn,
  varint,
  type WireValue,
} from "./wire-fields.ts";

/** Which other types each type can read: they have the same form in messages, and no value is lost. */
const alsoRead: ReadonlyMap<string, readonly string[]> = new Map([
  ["int32", ["bool", "enum"]],
  ["enum", ["bool", "int32"]],
  ["uint32", ["bool"]],
  ["int64", ["int32", "uint32", "bool", "enum"]],
  ["uint64", ["uint32", "bool"]],
  ["sint64", ["sint32"]],
  ["bytes", ["string", "message"]],
]);

/** Types that share an encoding. */
const families = [
  { wireType: varint, kinds: ["int32", "uint32", "int64", "uint64", "bool", "enum"] },
  { wireType: varint, kinds: ["sint32", "sint64"] },
  { wireType: fixed32, kinds: ["fixed32", "sfixed32"] },
  { wireType: fixed64, kinds: ["fixed64", "sfixed64"] },
];

export function readsEveryValue(reader: string, writer: string): boolean {
  return reader === writer || alsoRead.get(reader)?.includes(writer) === true;
}

/** Returns a test of whether all values of a field fit, or undefined if the encodings differ. */
export function fitTestOf(
  reader: string,
  writer: string,
): ((values: readonly WireValue[]) => boolean) | undefined {
  if (reader === "string" && writer === "bytes") return (values) => values.every(isUtf8);
  const family = families.find(({ kinds }) => kinds.includes(reader) && kinds.includes(writer));
  if (family === undefined) return undefined;
  const [taken, sent] = [castTo(reader), castTo(writer)];
  const takesShortVarints = family.wireType === varint && reader !== "bool";
  return (values) => {
    // The usual case needs no bigints, which are several times slower than decoding.
    if (takesShortVarints && values.every(hasOnlyShortVarints)) return true;
    for (const integer of integersIn(values, family.wireType)) {
      if (taken(integer) !== sent(integer)) return false;
    }
    return true;
  };
}

/** Leaves ZigZag integers encoded, because they are compared only with each other. */
function castTo(kind: string): (integer: bigint) => bigint {
  if (kind === "bool") return (integer) => (integer === 0n ? 0n : 1n);
  const bitCount = kind.endsWith("64") ? 64 : 32;
  if (/^(?:int|sfixed|enum)/.test(kind)) return (integer) => BigInt.asIntN(bitCount, integer);
  return (integer) => BigInt.asUintN(bitCount, integer);
}

function isUtf8(value: WireValue): boolean {
  try {
    readUtf8(contentOf(value), "keep");
    return true;
  } catch {
    return false;
  }
}

/** Whether a map would lose one of these entries. */
export function hasDuplicateKeys(entries: readonly WireValue[]): boolean {
  const keys = entries.map((entry) => {
    const key = fieldsIn(entry).get(1)?.at(-1);
    if (key === undefined) return "";
    // A key of 0 equals an omitted one.
    const content = contentOf(key);
    return content.every((byte) => byte === 0) ? "" : content.join();
  });
  return new Set(keys).size < keys.length;
}

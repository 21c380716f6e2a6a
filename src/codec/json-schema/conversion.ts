/** Shared types and helpers for getting an accurate JSON Schema from zod, arktype or valibot. */
import type { StandardSchemaV1 } from "@standard-schema/spec";
import { addHint, type Draft } from "./hints.ts";

/** Present for binary formats, which also support dates, bytes and bigints. */
export interface BinaryValues {
  readonly int64: "auto" | "bigint";
}

/** The state of one conversion. */
export interface Conversion {
  /** Undefined for JSON. */
  readonly binary: BinaryValues | undefined;
  /** The codec's option. Without it, the sender refuses a number that a transform would change. */
  readonly toWire: unknown;
  /** Whether the schema has a regular expression with flags that change what it matches. */
  hasFlags: boolean;
  /** Whether the schema has a refinement, a pipe, or a range of bigints, which its text omits. */
  isRefined: boolean;
}

/**
 * Returns the `libraryOptions` that make a library convert what it can instead of throwing, and
 * record what it omits. A version that does not know an option ignores it.
 */
export type Library = (schema: StandardSchemaV1, conversion: Conversion) => Draft;

export function noteFlags(conversion: Conversion, flags: string | undefined): void {
  // Validators use `u` themselves.
  conversion.hasFlags ||= /[imsv]/.test(flags ?? "");
}

/**
 * The schema for a class. It has no `type`, because `object` would describe a plain object.
 * It allows anything if the format cannot carry the class.
 * @param name `BigInt` for a bigint.
 */
export function instanceOf(name: string | undefined, { binary }: Conversion): Draft {
  const carried = name === "Buffer" ? "Uint8Array" : name;
  if (binary === undefined || !/^(BigInt|Date|Uint8Array)$/.test(carried ?? "")) return {};
  const schema = { instanceOf: carried };
  if (name === "BigInt" && binary.int64 === "bigint") addHint(schema, "bigints");
  return schema;
}

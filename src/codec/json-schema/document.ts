/** Wraps a JSON Schema document as the `Schema` of a codec. */
import type { StandardJSONSchemaV1, StandardSchemaV1 } from "@standard-schema/spec";
import type { Schema } from "../schema.ts";
import { omitComputedDefaults } from "./computed-defaults.ts";
import type { BinaryValues } from "./conversion.ts";
import { addHint, type Draft, hints } from "./hints.ts";
import { libraries } from "./vendor-options.ts";

const notation = "json-schema";

/** Uses `definition` without copying it, so do not change it. */
export function jsonSchemaDocument(definition: object): Schema {
  return {
    notation,
    get text() {
      return JSON.stringify(definition, undefined, 2);
    },
  };
}

/** Like `jsonSchemaDocument`, for a program that also accepts values which `definition` rejects. */
export function lenientDocument(definition: object): Schema {
  const copy = { ...definition };
  addHint(copy, "lenient");
  return jsonSchemaDocument(copy);
}

interface DocumentOptions {
  readonly binary: BinaryValues | undefined;
  /** True if the program does not validate what it receives. */
  readonly isLenient: boolean;
  readonly toWire: unknown;
}

/**
 * The JSON Schema for the input of `schema`, which is what messages contain. A part that JSON Schema
 * cannot describe allows anything.
 * @returns undefined if there is none: valibot's schemas need `toStandardJsonSchema` of
 *   `@valibot/to-json-schema`.
 */
export function documentOf(
  schema: StandardSchemaV1,
  { binary, isLenient, toWire }: DocumentOptions,
): Schema | undefined {
  const { jsonSchema, vendor } = schema["~standard"] as Partial<StandardJSONSchemaV1.Props>;
  if (typeof jsonSchema?.input !== "function") return undefined;
  try {
    const conversion = { binary, toWire, hasFlags: false, isRefined: false };
    const libraryOptions = libraries.get(vendor ?? "")?.(schema, conversion);
    const target = "draft-2020-12";
    const convert = (): Draft =>
      jsonSchema.input({ target, ...(libraryOptions && { libraryOptions }) });
    const definition = { ...convert() };
    const text = JSON.stringify(definition);
    const hasPatterns = /"pattern(Properties)?":/.test(text);
    // Each bigint has this hint, but the option also changes large numbers.
    if (binary?.int64 === "bigint" && !text.includes(hints.bigints)) addHint(definition, "bigints");
    if (libraryOptions && hasPatterns && !conversion.hasFlags) addHint(definition, "noFlags");
    if (isLenient) addHint(definition, "lenient");
    omitComputedDefaults(definition, convert);
    if (conversion.isRefined && !isLenient) addHint(definition, "refined");
    return jsonSchemaDocument(definition);
  } catch {
    // The specification requires it to throw if there is no JSON Schema.
    return undefined;
  }
}

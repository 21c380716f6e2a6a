/** Decides whether a reader understands a writer whose schema differs from its own. */

import { reasonOf } from "../util/text/failure-reason.ts";
import { incomparable, tooLarge } from "./changes.ts";
import type { Codec } from "./codec.ts";
import { misreadingsOf } from "./compare-schemas.ts";
import { namesKeyword, withoutNames } from "./json-schema/enum-names.ts";
import { withoutOuterBigintsHint } from "./json-schema/hints.ts";
import { dataObstacleFinder } from "./json-schema/obstacle-finder.ts";
import type {
  Obstacle,
  ObstacleFinder,
  Schema,
  SchemaFinding,
  SchemaText,
  SchemaVerdict,
} from "./schema.ts";

/** No plexus announces a longer text or descriptor set. */
const textLengthMax = 256 * 1024;
/** The writer chooses the names and units that an obstacle quotes. */
const quoteLengthMax = 300;
/** What the option `enums` adds to a Cap'n Proto schema: a struct with a name such as `Order.mode`. */
const capnpEnumStruct = /\n\nstruct [^\s.]+\.\S+ \{[^]*?\n\}/g;

/** Never throws, and takes a bounded time, whatever the writer's schema is. */
export function judgeSchema(reader: Codec<unknown>, writer: SchemaText): SchemaVerdict {
  try {
    const { schema } = reader;
    if (schema === undefined) return { kind: "compatible" };
    const other = schemaOf(writer);
    const worst = verdictOf(misreadingsOf(schema, other));
    if (schema.notation !== other.notation) return worst;
    const decode = schema.decoderFor?.(other, (bytes) => reader.decode(bytes));
    const find = worst.kind === "compatible" ? undefined : obstacleFinderOf(reader, schema, other);
    return {
      ...worst,
      ...(decode && { decode }),
      ...(find && { findingOf: (payload: Uint8Array) => findingIn(payload, find, worst) }),
    };
  } catch (cause) {
    return verdictOf([incomparable(reasonOf(cause))]);
  }
}

/** Undefined if the finding for the worst value applies to every payload. */
function obstacleFinderOf(
  reader: Codec<unknown>,
  schema: Schema,
  writer: Schema,
): ObstacleFinder | undefined {
  try {
    return schema.obstacleFinderFor?.(writer, reader) ?? dataObstacleFinder(schema, writer, reader);
  } catch {
    return undefined;
  }
}

/** A payload that is malformed, or exceeds a limit of the search, counts as the worst value. */
function findingIn(payload: Uint8Array, find: ObstacleFinder, worst: SchemaFinding): SchemaFinding {
  try {
    return verdictOf(find(payload));
  } catch {
    return worst;
  }
}

/** An obstacle without a `change` does not count, because the reader's codec refuses such values. */
export function verdictOf(obstacles: readonly Obstacle[]): SchemaFinding {
  const changes = obstacles.filter(({ change }) => change !== undefined);
  // A default matters only for values that lack the field.
  const mismatches = changes.filter(({ change, isDoubt }) => !isDoubt && change !== "default");
  const certain = mismatches.find(({ dependsOnValue }) => !dependsOnValue) ?? mismatches[0];
  const found = certain ?? changes[0];
  if (found === undefined) return { kind: "compatible" };
  const obstacle = { ...found, path: shortened(found.path), reason: shortened(found.reason) };
  return { kind: certain ? "mismatch" : "doubtful", obstacle };
}

function schemaOf({ notation, text, typeName, descriptorSet = "" }: SchemaText): Schema {
  if (Math.max(text.length, descriptorSet.length) > textLengthMax) throw new Error(tooLarge);
  const bytes = Uint8Array.from(atob(descriptorSet), (character) => character.charCodeAt(0));
  const descriptors = bytes.length > 0 && { typeName, descriptorSet: bytes };
  return { notation, text, ...descriptors, obstaclesFrom: () => [] };
}

function shortened(text: string): string {
  return text.length > quoteLengthMax ? `${text.slice(0, quoteLengthMax)}…` : text;
}

/**
 * A schema as 0.10 has described it, if that differs. The values that a hidden sender of that release
 * has stored name it by its id, and nothing else has it.
 */
export function storedFormOf(schema: SchemaText | undefined): SchemaText | undefined {
  if (schema === undefined) return undefined;
  let { text } = schema;
  if (schema.notation === "capnp") text = text.replace(capnpEnumStruct, "");
  if (schema.notation === "json-schema")
    text = withoutOuterBigintsHint(text.includes(namesKeyword) ? withoutNames(text) : text);
  return text === schema.text ? undefined : { ...schema, text };
}

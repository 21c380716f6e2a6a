/** Decides whether a reader understands a writer whose schema differs from its own. */
import { reasonOf } from "../util/text/failure-reason.ts";
import { incomparable, tooLarge } from "./changes.ts";
import type { Codec } from "./codec.ts";
import { misreadingsOf } from "./compare-schemas.ts";
import type { Obstacle, Schema, SchemaText, SchemaVerdict } from "./schema.ts";

/** No plexus announces a longer text or descriptor set. */
const textLengthMax = 256 * 1024;
/** The writer chooses the names and units that an obstacle quotes. */
const quoteLengthMax = 300;

/** Never throws, and takes a bounded time, whatever the writer's schema is. */
export function judgeSchema(reader: Codec<unknown>, writer: SchemaText): SchemaVerdict {
  try {
    const { schema } = reader;
    if (schema === undefined) return { kind: "compatible" };
    const other = schemaOf(writer);
    const verdict = verdictOf(misreadingsOf(schema, other));
    if (schema.notation !== other.notation) return verdict;
    const decode = schema.decoderFor?.(other, (bytes) => reader.decode(bytes));
    return decode === undefined ? verdict : { ...verdict, decode };
  } catch (cause) {
    return verdictOf([incomparable(reasonOf(cause))]);
  }
}

/** An obstacle without a `change` does not count, because the reader's codec refuses such values. */
export function verdictOf(obstacles: readonly Obstacle[]): SchemaVerdict {
  const changes = obstacles.filter(({ change }) => change !== undefined);
  // A default matters only for values that lack the field.
  const certain = changes.find(({ change, isDoubt }) => !isDoubt && change !== "default");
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

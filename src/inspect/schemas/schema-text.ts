/** Checks and reads the fields of a schema that a program has announced. */

import type { SchemaText } from "../../plexus/network/description.ts";
import { wrongArgument } from "../../util/checks/arguments.ts";
import { UsageError } from "../../util/errors.ts";
import { because } from "../../util/text/failure-reason.ts";

/** @throws {UsageError} unless `schema` has a notation and a text. */
export function checkSchemaText(what: string, schema: SchemaText): void {
  // `schema` may be undefined or null, whatever its type says.
  if (typeof schema?.notation === "string" && typeof schema.text === "string") return;
  throw wrongArgument(
    what,
    schema,
    "an object with notation and text, as plexo/network returns it",
  );
}

/** Parses a JSON Schema or an Avro schema. @throws {UsageError} if its text is not JSON. */
export function parseSchemaText({ notation, text }: SchemaText): unknown {
  try {
    return JSON.parse(text);
  } catch (cause) {
    throw new UsageError(because("the schema is not JSON", cause), {
      cause,
      details: { notation },
    });
  }
}

/** Returns the argument for `messageSchema`. Old recordings, and very large schemas, have only the text. */
export function protobufDefinitionOf(schema: SchemaText): SchemaText | string {
  return schema.descriptorSet === undefined ? schema.text : schema;
}

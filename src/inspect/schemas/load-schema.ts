/** Turns an announced schema into one that can be compared with other versions. */
import { compareSchemas } from "../../codec/compare-schemas.ts";
import { jsonCodec } from "../../codec/json.ts";
import type { ComparableSchema, Obstacle, Schema } from "../../codec/schema.ts";
import type { SchemaText } from "../../plexus/network/description.ts";
import { UsageError } from "../../util/errors.ts";
import { isBinaryNotation, loadAnnouncedCodec } from "./load-binary-codecs.ts";
import { checkSchemaText, parseSchemaText } from "./schema-text.ts";

/**
 * Returns an announced schema as a `Schema`, which can be compared with another of the same notation.
 *
 * ```ts
 * const reader = await loadSchema(listener.schema);
 * const obstacles = reader.obstaclesFrom(await loadSchema(sender.schema));
 * ```
 *
 * `json-schema` and `capnp` need no library. `protobuf` and `avro` load the library of their codec,
 * and `avro` does not work in browsers.
 *
 * @throws {UsageError} (rejects) for any other notation, if the text cannot be parsed, or if the codec
 *   or its library is not available.
 */
export async function loadSchema(schema: SchemaText): Promise<ComparableSchema> {
  checkSchemaText("the schema given to loadSchema", schema);
  const { notation } = schema;
  let loaded: Schema | undefined;
  if (notation === "json-schema") loaded = jsonSchemaOf(schema);
  else if (notation === "capnp") loaded = await capnpSchemaOf(schema);
  else if (isBinaryNotation(notation)) {
    loaded = (await loadAnnouncedCodec(notation, schema)).codec.schema;
  }
  if (loaded !== undefined) return withFullComparison(loaded);
  throw new UsageError(
    `cannot read this schema of the notation ${notation}; ` +
      "plexo reads json-schema, avro, capnp and protobuf",
    { details: { notation } },
  );
}

/** Also checks the notation, because peers can announce any. */
function withFullComparison(schema: Schema): ComparableSchema {
  const { notation, text } = schema;
  const obstaclesFrom = (writer: Schema): readonly Obstacle[] => compareSchemas(schema, writer);
  const { typeName, descriptorSet } = schema;
  return { notation, text, ...(descriptorSet && { typeName, descriptorSet }), obstaclesFrom };
}

/** Unlike a codec, a comparison does not need the defaults of pointers, which the text lacks. */
async function capnpSchemaOf({ text }: SchemaText): Promise<Schema> {
  const { capnpSchemaIn } = await import("../../codec/capnp/schema.ts");
  return capnpSchemaIn(text);
}

/** Wraps the document as a Standard Schema, so that no validator has to be installed. */
function jsonSchemaOf(schema: SchemaText): Schema | undefined {
  // "as": the codec reads anything but an object as a schema without rules.
  const document = parseSchemaText(schema) as Record<string, unknown>;
  const validate = (value: unknown): { value: unknown } => ({ value });
  const jsonSchema = { input: () => document, output: () => document };
  const standard = { version: 1, vendor: "plexo", validate, jsonSchema } as const;
  return jsonCodec({ "~standard": standard }, { toWire: (value: unknown) => value }).schema;
}

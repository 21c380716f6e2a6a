/**
 * "plexo/json-schema": JSON validated by a JSON Schema. The topic ends in `json`, and the payload
 * is that of "plexo/json".
 *
 * Needs the package `ajv` (8) and, to infer types, `json-schema-to-ts`.
 */

import type { FromSchema, JSONSchema } from "json-schema-to-ts";
import type { Codec } from "./codec.ts";
import type { AjvInstance, AjvVerdict } from "./json/ajv.ts";
import { type AjvOptions, makeAjvCodec } from "./json/ajv-codec.ts";
import type { JsonSchemaOptions } from "./json/json-text-codec.ts";
import { requireAjv } from "./json/require-ajv.ts";

export type { AjvInstance, AjvOptions, AjvVerdict, JsonSchemaOptions };

/**
 * The type that a schema literal describes. Properties with a `default` stay optional, because
 * validation does not change values. The type is `unknown` if the argument is not a schema, if it
 * contains `prefixItems`, which json-schema-to-ts (draft 07) ignores, or if that package is not
 * installed.
 */
export type FromJsonSchema<Schema> =
  true extends Mentions<Schema, "prefixItems">
    ? unknown
    : [Schema] extends [JSONSchema]
      ? UnknownIfAny<FromSchema<Schema, { keepDefaultedPropertiesOptional: true }>>
      : unknown;

/** Includes `true` if an object in `Part`, at any depth, has the key. */
type Mentions<Part, Key extends string> = Part extends object
  ? Key extends keyof Part
    ? true
    : { [Name in keyof Part]: Mentions<Part[Name], Key> }[keyof Part]
  : false;

// The brackets here and above are needed, because types from a missing package would make any other
// condition `any`.
type UnknownIfAny<T> = [unknown] extends [T] ? unknown : T;

/**
 * Creates a codec that validates with a JSON Schema, draft 07 or 2020-12 according to its
 * `$schema`. `T` is inferred from the schema literal.
 */
// The second type parameter is never given. It makes `<T>` select the other signature.
// oxlint-disable-next-line typescript/no-unnecessary-type-parameters
export function jsonSchemaCodec<const Schema extends object, _Inferred extends true>(
  schema: Schema,
  options?: AjvOptions,
): Codec<FromJsonSchema<Schema>>;
/**
 * Creates a codec for a schema that is not a literal, for example one read from a file. It trusts
 * your type argument.
 */
export function jsonSchemaCodec<T>(schema: object, options?: AjvOptions): Codec<T>;
/**
 * @throws {UsageError} if the schema does not compile, ajv is not installed, or an option is out of
 *   range.
 */
export function jsonSchemaCodec(schema: object, options: AjvOptions = {}): Codec<unknown> {
  return makeAjvCodec(schema, options, requireAjv);
}

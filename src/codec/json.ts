/**
 * "plexo/json": a JSON codec. The topic ends in `json`.
 *
 * It writes compact JSON in UTF-8. Values that JSON cannot represent are refused, rather than
 * changed: NaN, infinities, bigints, symbols, functions, cycles, `undefined` at the root or as an
 * element, objects with a `toJSON` (such as Date), built-in types (Map, typed arrays), and class
 * instances with getters, unless their neuron is made from their class.
 * As in `JSON.stringify`, properties that are `undefined` are omitted, -0
 * becomes 0, and a class instance is written as its own fields. Symbol keys, non-enumerable fields
 * and extra properties of arrays are ignored.
 *
 * A value is first inspected and then written, so getters and proxies are read twice. They must
 * return the same value both times, because the second one is written unchecked.
 *
 * It reads JSON from any source, with three limits: `valuesMax`, `depthMax`, and numbers.
 * Numbers beyond the largest double are refused, and so are integers that no double holds exactly,
 * so that only fractions are ever rounded. An integer written the way JavaScript writes a double,
 * such as 9223372036854776000, is read as that double.
 */
import type { StandardSchemaV1 } from "@standard-schema/spec";
import { checkOptions, type OptionTable } from "../util/checks/options.ts";
import type { Codec } from "./codec.ts";
import type { Serializable } from "./data/serializable.ts";
import {
  type AnyStepOptions,
  type InputOf,
  noSteps,
  type OutputOf,
  type SameOnTheWire,
  stepsWith,
  type ToWireOptions,
} from "./data/validation-steps.ts";
import {
  type JsonOptions,
  type JsonSchemaOptions,
  jsonOptionTable,
  jsonSchemaOptionTable,
  makeJsonCodec,
} from "./json/json-text-codec.ts";

export type { Jsonable, JsonOptions, JsonSchemaOptions };

/**
 * A schema whose output can be sent as it is. For your own generic functions: `jsonCodec<Schema>(schema)`
 * compiles if `schema` is a `JsonableSchema<Schema>`.
 */
export type JsonableSchema<Schema extends StandardSchemaV1> = Schema &
  SameOnTheWire<Schema, Jsonable<OutputOf<Schema>>>;

/** Options for a schema whose output differs from what is sent. */
export interface TransformOptions<Input, Output>
  extends JsonOptions,
    ToWireOptions<Input, Output> {}

interface AnyOptions extends JsonOptions, AnyStepOptions {}

const transformOptionTable: OptionTable<AnyOptions> = {
  ...jsonSchemaOptionTable,
  toWire: "a function",
};

/**
 * Creates a codec without a schema. It trusts your type argument and validates nothing. A `T` that
 * JSON cannot restore, such as one with a Date, does not compile.
 */
export function jsonCodec<T extends Jsonable<T>>(): Codec<T>;
/** Creates a codec without a schema, with options. */
export function jsonCodec<T extends Jsonable<T>>(schema: undefined, options: JsonOptions): Codec<T>;
/**
 * Creates a codec that validates with a Standard Schema (zod, valibot, arktype …). `T` is the
 * schema's output.
 *
 * The declared members are sent as you gave them, except that each `z.codec` encodes its part. The
 * receiver's schema then applies its defaults. A value that a transform would change is refused.
 * Validation must be synchronous. A schema that returns a promise causes a `CodecError`
 * at its first use. With `z.void()`, a message has no value, and is sent as `null`.
 */
export function jsonCodec<Schema extends StandardSchemaV1>(
  schema: JsonableSchema<Schema>,
  options?: JsonSchemaOptions,
): Codec<OutputOf<Schema>>;
/**
 * Creates a codec for a schema that transforms values. Encoding sends the result of `toWire`, if
 * the schema accepts that as its input. Decoding returns the schema's output.
 */
export function jsonCodec<Schema extends StandardSchemaV1>(
  schema: Schema,
  options: TransformOptions<InputOf<Schema>, OutputOf<Schema>>,
): Codec<OutputOf<Schema>>;
/** @throws {UsageError} if the schema is not a Standard Schema, or an option is out of range. */
export function jsonCodec(schema?: StandardSchemaV1, options: AnyOptions = {}): Codec<unknown> {
  if (schema === undefined) {
    checkOptions<JsonOptions>("jsonCodec without a schema", options, jsonOptionTable);
    return makeJsonCodec(noSteps, options);
  }
  checkOptions("jsonCodec", options, transformOptionTable);
  return makeJsonCodec(stepsWith("jsonCodec", schema, options), options);
}

/**
 * Checks at compile time that `T` survives a round trip through JSON. An unsupported part is
 * replaced by a string literal type that gives the reason, so that `T extends Jsonable<T>` fails
 * there. A property may be `undefined`, because it is omitted; an array element may not.
 */
type Jsonable<T> = Serializable<T, string | number | boolean | null, NotJson>;

interface NotJson {
  readonly primitive: "JSON has no bigint, symbol or undefined";
  readonly function: "JSON has no functions";
  readonly toJSON: "toJSON makes this something else: use a schema that reads it back, and toWire";
}

/**
 * "plexo/json-schema": JSON validated by a JSON Schema. The topic ends in `json`, and the payload
 * is that of "plexo/json".
 *
 * Needs the package `ajv` (8) and, to infer types, `json-schema-to-ts`.
 */

import type { FromSchema, JSONSchema } from "json-schema-to-ts";
import { wrongArgument } from "../checks/arguments.ts";
import { checkOptions, type OptionTable } from "../checks/options.ts";
import { UsageError } from "../errors.ts";
import { reasonOf } from "../text/failure-reason.ts";
import type { Codec, Validate } from "./codec.ts";
import { type ValidationFailure, validationError } from "./data/validation-error.ts";
import { identity, validateOf } from "./data/validation-steps.ts";
import { type AjvInstance, type AjvVerdict, compileAlone, compileIn } from "./json/ajv.ts";
import {
  type JsonSchemaOptions,
  jsonSchemaOptionTable,
  makeJsonCodec,
} from "./json/json-text-codec.ts";
import { jsonSchemaDocument, lenientDocument } from "./json-schema/document.ts";

export type { AjvInstance, AjvVerdict, JsonSchemaOptions };

/** Options of `jsonSchemaCodec`. */
export interface AjvOptions extends JsonSchemaOptions {
  /**
   * The Ajv instance that compiles the schema. Provide one to use formats (`ajv-formats`), other
   * drafts, your own keywords, or schemas that refer to each other. The default instance knows no
   * formats and refuses unknown keywords.
   */
  readonly ajv?: AjvInstance | undefined;
}

/** The options that make Ajv modify values. */
const changingOptions = ["coerceTypes", "removeAdditional", "useDefaults"] as const;

const ajvOptionTable: OptionTable<AjvOptions> = { ...jsonSchemaOptionTable, ajv: "an object" };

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
  if (typeof schema !== "object" || schema === null) {
    throw wrongArgument("the schema given to jsonSchemaCodec", schema, "an object");
  }
  checkOptions("jsonSchemaCodec", options, ajvOptionTable);
  const validate = validateOf(options);
  const { ajv } = options;
  if (ajv !== undefined) checkNotModifying(ajv, validate);
  const validator = ajv === undefined ? compileAlone(schema) : compileIn(ajv, schema);
  const isLenient = validate === "none" || changingOptions.some((option) => ajv?.opts[option]);
  return makeJsonCodec<unknown>(
    {
      toWire: identity,
      checkWire: validate === "both" ? (wire) => validated(validator, wire, "value") : undefined,
      fromWire: validate === "none" ? identity : (wire) => validated(validator, wire, "payload"),
      schema: () => (isLenient ? lenientDocument(schema) : jsonSchemaDocument(schema)),
    },
    options,
  );
}

/** Refuses options that change values: on encode the value belongs to the sender. */
function checkNotModifying(ajv: AjvInstance, validate: Validate): void {
  if (validate !== "both") return;
  for (const option of changingOptions) {
    if (!ajv.opts[option]) continue;
    throw new UsageError(
      `this Ajv has ${option}, so it would change the values you send; ` +
        'use one without, or validate: "receive"',
      { details: { option } },
    );
  }
}

function validated(
  validator: AjvVerdict,
  value: unknown,
  subject: ValidationFailure["subject"],
): unknown {
  let fits: unknown;
  try {
    fits = validator(value);
  } catch (cause) {
    // Caused by a custom keyword, or by infinite recursion in the schema.
    const reason = `the schema threw: ${reasonOf(cause)}`;
    throw validationError({ subject, pointer: "", reason, cause });
  }
  if (fits === true) return value;
  const error = validator.errors?.[0];
  throw validationError({
    subject,
    pointer: error?.instancePath ?? "",
    reason: error?.message ?? "the schema gives no reason",
  });
}

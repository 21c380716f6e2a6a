/**
 * The validation and conversion steps that a schema adds to encoding and decoding, in any format.
 */
import type { StandardSchemaV1 } from "@standard-schema/spec";
import { checkChoice } from "../../util/checks/choice.ts";
import { UsageError } from "../../util/errors.ts";
import { reasonOf } from "../../util/text/failure-reason.ts";
import type { Validate } from "../codec.ts";
import type { BinaryValues } from "../json-schema/conversion.ts";
import { documentOf } from "../json-schema/document.ts";
import type { Schema as KnownSchema } from "../schema.ts";
import { validateWith } from "./standard-schema.ts";
import { validationError } from "./validation-error.ts";

/** The steps between the program's value and the format's data. Each throws only CodecError. */
export interface CodecSteps<T> {
  /** Converts a value to the data to encode. */
  readonly toWire: (value: T) => unknown;
  /** Throws unless the receiver would accept `wire`. */
  readonly checkWire?: ((wire: unknown) => void) | undefined;
  /** Validates decoded data, and converts it to a value. */
  readonly fromWire: (wire: unknown) => T;
  /** The schema of the payload, if known. Computed only on demand. */
  readonly schema?: ((binary?: BinaryValues) => KnownSchema | undefined) | undefined;
}

/** Options of a codec with a schema. */
export interface ValidateOptions {
  /**
   * When the schema validates. Default: `both`. Values that the format cannot carry are always
   * refused.
   */
  readonly validate?: Validate | undefined;
}

/** Options for a schema whose output differs from what is sent. */
export interface ToWireOptions<Input, Output> {
  /** `none` is not allowed, because only the schema can produce the output. */
  readonly validate?: "both" | "receive" | undefined;
  /**
   * The inverse of the schema's transform: returns the data to send for a value. The schema must
   * accept that data as input.
   */
  readonly toWire: (value: Output) => DeepReadonly<Input>;
}

/** The same options without type parameters. */
export interface AnyStepOptions extends ValidateOptions {
  readonly toWire?: ((value: unknown) => unknown) | undefined;
}

export type OutputOf<Schema extends StandardSchemaV1> = StandardSchemaV1.InferOutput<Schema>;
export type InputOf<Schema extends StandardSchemaV1> = StandardSchemaV1.InferInput<Schema>;

/**
 * The input of a schema, which does not modify it. Its arrays may be mutable where those of the
 * output are readonly, as with valibot's `readonly`.
 */
// Arrays are not mapped, for the same reason as in `Serializable`.
type DeepReadonly<T> = unknown extends T
  ? T
  : T extends readonly unknown[]
    ? number extends T["length"]
      ? readonly DeepReadonly<T[number]>[]
      : ReadonlyParts<T>
    : T extends object
      ? ReadonlyParts<T>
      : T;

type ReadonlyParts<T> = { readonly [Key in keyof T]: DeepReadonly<T[Key]> };

/**
 * `unknown`, which requires nothing, if every output of the schema can be sent as it is. This includes
 * schemas with brands and defaults, whose input type is wider than their output type.
 *
 * `Carried` is the output type as far as the format can represent it.
 */
export type SameOnTheWire<Schema extends StandardSchemaV1, Carried> = [OutputOf<Schema>] extends [
  DeepReadonly<InputOf<Schema>>,
]
  ? [OutputOf<Schema>] extends [Carried]
    ? unknown
    : "The format cannot carry this schema's output: let the schema transform it, and give toWire"
  : "This schema transforms: give the option toWire, from its output back to its input";

/** For codecs that send values as they are. */
export function identity<T>(value: T): T {
  return value;
}

/** The steps without a schema. */
export const noSteps: CodecSteps<unknown> = { toWire: identity, fromWire: identity };

/**
 * Returns the steps for a Standard Schema.
 *
 * @param codec The name of the codec function, for error messages.
 * @throws {UsageError} if it is not a schema, or the options contradict each other.
 */
export function stepsWith(
  codec: string,
  schema: StandardSchemaV1,
  options: AnyStepOptions,
): CodecSteps<unknown> {
  if (typeof schema?.["~standard"]?.validate !== "function") {
    throw new UsageError(
      `the schema given to ${codec} is not a Standard Schema, such as those of zod, valibot and arktype; ` +
        "for JSON Schema there is jsonSchemaCodec in plexo/json-schema",
    );
  }
  const validate = validateOf(options);
  const { toWire } = options;
  if (toWire !== undefined && validate === "none") {
    throw new UsageError(
      'validate: "none" leaves out the schema, whose output toWire starts from',
      { details: { validate } },
    );
  }
  const advice =
    toWire === undefined ? "if the schema makes this value, give the option toWire" : undefined;
  return {
    toWire: toWire === undefined ? identity : guarded(toWire),
    checkWire:
      validate === "both" ? (wire) => validateWith(schema, wire, "value", advice) : undefined,
    fromWire: validate === "none" ? identity : (wire) => validateWith(schema, wire, "payload"),
    schema: (binary) => documentOf(schema, { binary, isLenient: validate === "none" }),
  };
}

/**
 * The `validate` option, or its default.
 * @throws {UsageError} if it is none of the choices.
 */
export function validateOf(options: ValidateOptions): Validate {
  return checkChoice("validate", options.validate ?? "both", ["both", "receive", "none"]);
}

/** Turns errors of `toWire`, which is the user's function, into a CodecError. */
function guarded(toWire: (value: unknown) => unknown): (value: unknown) => unknown {
  return (value) => {
    try {
      return toWire(value);
    } catch (cause) {
      const reason = `toWire threw: ${reasonOf(cause)}`;
      throw validationError({ subject: "value", pointer: "", reason, cause });
    }
  };
}

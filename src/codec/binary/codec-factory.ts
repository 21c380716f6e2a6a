/** Creates the functions `msgpackCodec` and `cborCodec`, which work with and without a schema. */

import type { StandardSchemaV1 } from "@standard-schema/spec";
import { checkOptions, type OptionTable } from "../../util/checks/options.ts";
import { type BudgetOptions } from "../../util/value-budget.ts";
import type { Codec } from "../codec.ts";
import {
  type AnyStepOptions,
  type InputOf,
  noSteps,
  type OutputOf,
  type SameOnTheWire,
  stepsWith,
  type ToWireOptions,
  type ValidateOptions,
} from "../data/validation-steps.ts";
import { type BinaryLibrary, makeBinaryCodec } from "./binary-codec.ts";
import type { Packable } from "./packable.ts";

/** Options of `msgpackCodec` and `cborCodec`. */
export interface BinaryOptions extends BudgetOptions {
  /** How deep arrays and objects may be nested. Default: 512; at most 1000. */
  readonly depthMax?: number | undefined;
  /**
   * How 64-bit integers are decoded. `auto` (the default): as numbers, and as bigints beyond the
   * safe range. `bigint`: always as bigints. A bigint that you send then stays a bigint, however
   * small, and an integer of more than 32 bits becomes one.
   */
  readonly int64?: "auto" | "bigint" | undefined;
}

/** Options with a schema. */
export interface BinarySchemaOptions extends BinaryOptions, ValidateOptions {}

/** Options for a schema whose output differs from what is sent. */
export interface BinaryTransformOptions<Input, Output>
  extends BinaryOptions,
    ToWireOptions<Input, Output> {}

interface AnyOptions extends BinaryOptions, AnyStepOptions {}

const optionTable: OptionTable<BinaryOptions> = {
  depthMax: "a number",
  valuesMax: "a number",
  int64: "a string",
};
const schemaOptionTable: OptionTable<AnyOptions> = {
  ...optionTable,
  validate: "a string",
  stripUndeclared: "a boolean",
  toWire: "a function",
};

/** A schema whose output can be sent as it is. For generic functions, like `JsonableSchema`. */
export type PackableSchema<Schema extends StandardSchemaV1> = Schema &
  SameOnTheWire<Schema, Packable<OutputOf<Schema>>>;

/**
 * Creates codecs of one format. Throws a UsageError if the library is not installed or an option is
 * invalid.
 */
export interface BinaryCodecMaker {
  /**
   * Creates a codec without a schema. It trusts your type argument and validates nothing. A `T` that
   * the format cannot restore, such as one with a Map, does not compile.
   */
  <T extends Packable<T>>(schema?: undefined, options?: BinaryOptions): Codec<T>;
  /**
   * Creates a codec that validates with a Standard Schema (zod, valibot, arktype …), as `jsonCodec`
   * does.
   */
  <Schema extends StandardSchemaV1>(
    schema: PackableSchema<Schema>,
    options?: BinarySchemaOptions,
  ): Codec<OutputOf<Schema>>;
  /** Creates a codec for a schema that transforms values, as `jsonCodec` does. */
  <Schema extends StandardSchemaV1>(
    schema: Schema,
    options: BinaryTransformOptions<InputOf<Schema>, OutputOf<Schema>>,
  ): Codec<OutputOf<Schema>>;
}

/**
 * @param name The exported name, for error messages.
 * @param openLibrary Called for each codec.
 */
export function codecMaker(name: string, openLibrary: () => BinaryLibrary): BinaryCodecMaker {
  return (schema?: StandardSchemaV1, options: AnyOptions = {}): Codec<unknown> => {
    if (schema === undefined) {
      checkOptions<BinaryOptions>(`${name} without a schema`, options, optionTable);
      return makeBinaryCodec(openLibrary(), noSteps, options);
    }
    checkOptions(name, options, schemaOptionTable);
    return makeBinaryCodec(openLibrary(), stepsWith(name, schema, options), options);
  };
}

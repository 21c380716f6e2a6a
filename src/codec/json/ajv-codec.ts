/** The part of `jsonSchemaCodec` that is the same in Node and in browsers. */
import { wrongArgument } from "../../util/checks/arguments.ts";
import { checkOptions, type OptionTable } from "../../util/checks/options.ts";
import { UsageError } from "../../util/errors.ts";
import { reasonOf } from "../../util/text/failure-reason.ts";
import type { Codec, Validate } from "../codec.ts";
import { DeclaredMembers } from "../data/declared-members.ts";
import { omitByDocument } from "../data/omission.ts";
import { type ValidationFailure, validationError } from "../data/validation-error.ts";
import { identity, validateOf } from "../data/validation-steps.ts";
import { jsonSchemaDocument, lenientDocument } from "../json-schema/document.ts";
import {
  type AjvInstance,
  type AjvVerdict,
  compileAlone,
  compileFailingFast,
  compileIn,
  type LoadAjv,
} from "./ajv.ts";
import { type JsonSchemaOptions, jsonSchemaOptionTable, makeJsonCodec } from "./json-text-codec.ts";

/** Options of `jsonSchemaCodec`. */
export interface AjvOptions extends JsonSchemaOptions {
  /**
   * The Ajv instance that compiles the schema. Provide one to use formats (`ajv-formats`), other
   * drafts, your own keywords, or schemas that refer to each other. The default instance knows only
   * the formats of times and UUIDs, and refuses unknown keywords.
   */
  readonly ajv?: AjvInstance | undefined;
}

/** The options that make Ajv modify values. */
const changingOptions = ["coerceTypes", "removeAdditional", "useDefaults"] as const;

const ajvOptionTable: OptionTable<AjvOptions> = { ...jsonSchemaOptionTable, ajv: "an object" };

export function makeAjvCodec(schema: object, options: AjvOptions, load: LoadAjv): Codec<unknown> {
  if (typeof schema !== "object" || schema === null) {
    throw wrongArgument("the schema given to jsonSchemaCodec", schema, "an object");
  }
  checkOptions("jsonSchemaCodec", options, ajvOptionTable);
  const validate = validateOf(options);
  const { ajv } = options;
  if (ajv !== undefined) checkNotModifying(ajv, validate);
  const validator = ajv === undefined ? compileAlone(schema, load) : compileIn(ajv, schema);
  let failFast: AjvVerdict | undefined;
  const parse = (wire: unknown, isLarge: boolean): unknown => {
    if (!isLarge || !ajv?.opts.allErrors) return validated(validator, wire, "payload");
    failFast ??= compileFailingFast(ajv, schema);
    return validated(failFast, wire, "payload");
  };
  const isLenient = validate === "none" || changingOptions.some((option) => ajv?.opts[option]);
  const declared = new DeclaredMembers(schema);
  const check =
    validate === "both" ? (wire: unknown) => validated(validator, wire, "value") : undefined;
  const omission = { stripUndeclared: options.stripUndeclared, check };
  return makeJsonCodec<unknown>(
    {
      toWire(value) {
        const wire = omitByDocument(value, declared, omission);
        return check === undefined ? wire : check(wire);
      },
      checkWire: check,
      fromWire: validate === "none" ? identity : parse,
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

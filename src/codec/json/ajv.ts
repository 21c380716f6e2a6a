/** Compiles JSON Schemas with ajv, which is loaded for the first schema. */

import { UsageError } from "../../util/errors.ts";
import { reasonOf } from "../../util/text/failure-reason.ts";
import { namesKeyword } from "../json-schema/enum-names.ts";
import { stringFormats } from "./string-formats.ts";

/** What plexo needs of an instance of `Ajv` or `Ajv2020`, version 8. */
export interface AjvInstance {
  /** The instance's options. All but `allErrors` modify values. */
  readonly opts: {
    readonly allErrors?: unknown;
    readonly coerceTypes?: unknown;
    readonly removeAdditional?: unknown;
    readonly useDefaults?: unknown;
  };
  /**
   * Accepts any schema; with `never` the compiler need not compare ajv's types of schemas with ours.
   */
  compile(schema: never): AjvVerdict;
}

/**
 * A compiled schema: returns true for a valid value; otherwise `errors` says why, until the next
 * call.
 */
export interface AjvVerdict {
  (value: unknown): unknown;
  readonly $async?: unknown;
  readonly errors?:
    | readonly { readonly instancePath: string; readonly message?: string | undefined }[]
    | null
    | undefined;
}

/** An instance that plexo creates, which also validates schemas. */
interface OwnAjv extends AjvInstance {
  readonly errors?: unknown;
  validateSchema(schema: object): unknown;
  errorsText(errors: unknown, options: { readonly dataVar: string }): string;
}

interface AjvModule {
  readonly default: new (options: object) => OwnAjv;
}

/** Returns the exports of a module of ajv. */
export type LoadAjv = (module: "ajv" | "ajv/dist/2020.js") => unknown;

const draft07 = "http://json-schema.org/draft-07/schema";
const draft2020 = "https://json-schema.org/draft/2020-12/schema";
/** The ajv module for each draft, by the value of `$schema`. */
const moduleOf = new Map<unknown, Parameters<LoadAjv>[0]>([
  [draft07, "ajv"],
  [draft2020, "ajv/dist/2020.js"],
]);

const ownOptions = {
  // Unknown keywords are errors, so that a typo is not silently ignored. Nothing is logged.
  strictSchema: true,
  logger: false,
  // Every object inherits a `constructor` and a `toString`, which are not data.
  ownProperties: true,
  // A quotient of doubles is rarely whole: 19.99 / 0.01 is 1998.9999999999998. Up to a quotient of
  // 10^9 its error is below this many decimal places.
  multipleOfPrecision: 6,
} as const;

/**
 * Instances that validate schemas, by module. They are kept, because loading the rules for schemas
 * takes ajv 30 to 100 ms, and compiling a schema only 1 ms. They contain no data of users.
 */
const schemaValidators = new Map<string, OwnAjv>();

/**
 * Compiles `schema` in its own instance, by the draft that its `$schema` names, or its keywords imply.
 *
 * @throws {UsageError} if ajv is not installed, or the schema is not one.
 */
export function compileAlone(schema: object, load: LoadAjv): AjvVerdict {
  const module = moduleFor(schema);
  // This is how ajv 8 exports its class. Its types are not used, because plexo's users would need
  // them, too.
  const { default: Ajv } = load(module) as AjvModule;
  let schemaValidator = schemaValidators.get(module);
  if (schemaValidator === undefined) {
    schemaValidator = new Ajv(ownOptions);
    schemaValidators.set(module, schemaValidator);
  }
  if (schemaValidator.validateSchema(schema) !== true) {
    throw schemaError(schemaValidator.errorsText(schemaValidator.errors, { dataVar: "schema" }));
  }
  // None of these keywords restricts values: a discriminator repeats what the branches of its union say.
  const known = {
    keywords: ["unit", "problem", "discriminator", namesKeyword],
    formats: stringFormats,
  };
  return compileIn(new Ajv({ ...ownOptions, ...known, validateSchema: false }), schema, adviceFor);
}

/**
 * @param advise What to add to the reason if `ajv` refuses `schema`.
 * @throws {UsageError} if `ajv` refuses `schema`, or would return promises.
 */
export function compileIn(
  ajv: AjvInstance,
  schema: object,
  advise: (reason: string) => string = () => "",
): AjvVerdict {
  let validator: AjvVerdict;
  try {
    // See AjvInstance: it takes any schema.
    validator = ajv.compile(schema as never);
  } catch (cause) {
    const reason = reasonOf(cause);
    throw schemaError(`${reason}${advise(reason)}`, cause);
  }
  if (validator.$async === true) {
    throw schemaError("it has $async, and codecs are synchronous");
  }
  return validator;
}

/** For an instance with `allErrors`: compiles a copy of `schema` that stops at its first error. */
export function compileFailingFast(ajv: AjvInstance, schema: object): AjvVerdict {
  const { allErrors, addUsedSchema } = ajv.opts as Readonly<Record<string, unknown>>;
  // Without `addUsedSchema`, the copy may have the `$id` of the original.
  Object.assign(ajv.opts, { allErrors: false, addUsedSchema: false });
  try {
    return compileIn(ajv, { ...schema });
  } finally {
    Object.assign(ajv.opts, { allErrors, addUsedSchema });
  }
}

/** Advice on configuring a custom Ajv to accept what the default instance rejects. */
function adviceFor(reason: string): string {
  if (reason.startsWith("unknown format")) {
    return "; further formats are in the package ajv-formats: add them to an Ajv, and give it as the option ajv";
  }
  const keyword = /unknown keyword: (".*")/.exec(reason)?.[1];
  if (keyword === undefined) return "";
  return `; if it is not misspelt, give the option ajv: new Ajv({ keywords: [${keyword}] })`;
}

function moduleFor(schema: object): Parameters<LoadAjv>[0] {
  const named: unknown =
    ("$schema" in schema ? schema.$schema : undefined) ?? impliedDraftOf(schema);
  const module = moduleOf.get(typeof named === "string" ? named.replace(/#$/, "") : named);
  if (module !== undefined) return module;
  throw schemaError(
    `its $schema is ${JSON.stringify(named)}, but only drafts 07 and 2020-12 are built in; ` +
      "give an Ajv instance that knows it as the option ajv",
  );
}

/** pydantic writes draft 2020-12 without naming it. Of its keywords, draft 07 lacks only this one. */
function impliedDraftOf(schema: object): string {
  return hasTuple(schema, new Set()) ? draft2020 : draft07;
}

function hasTuple(part: unknown, seen: Set<unknown>): boolean {
  if (typeof part !== "object" || part === null || seen.has(part)) return false;
  seen.add(part);
  if ("prefixItems" in part && "type" in part && part.type === "array") return true;
  return Object.values(part).some((inner) => hasTuple(inner, seen));
}

function schemaError(reason: string, cause?: unknown): UsageError {
  return new UsageError(`this JSON Schema does not compile: ${reason}`, {
    ...(cause === undefined ? {} : { cause }),
    details: { reason },
  });
}

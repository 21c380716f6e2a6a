/**
 * Expands a JSON Schema into variants: alternatives of a single type that contain no further union.
 */

import { isSameData } from "./deep-equal.ts";
import { type Keywords, type Part, partsIn, resolve, without } from "./subschema.ts";

/** Aborts a comparison that would take too long. */
export class TooComplex extends Error {}

export type ValueType = "null" | "boolean" | "number" | "integer" | "string" | "array" | "object";

/** The values of one type that match all of `parts`. */
export interface Variant {
  readonly type: ValueType;
  /** The only allowed value, if there is just one. */
  readonly constant?: { readonly value: unknown };
  readonly parts: readonly Keywords[];
}

const allTypes: readonly ValueType[] = ["null", "boolean", "number", "string", "array", "object"];
const variantsMax = 1_000;
/** A limit for combinations of branches, most of which may exclude each other. */
const combinationsMax = 20_000;
/** A longer chain means that a schema refers to itself without a value in between. */
const stepsMax = 200;

/** @throws {TooComplex} if there are too many variants, or infinitely many. */
export function variantsOf(part: Part, root: Part): readonly Variant[] {
  const variants: Variant[] = [];
  let combinationCount = 0;
  for (const parts of combinations({ pending: [part], parts: [], stepCount: 0 }, root)) {
    variants.push(...byValue(parts));
    combinationCount += 1;
    if (variants.length > variantsMax || combinationCount > combinationsMax) throw new TooComplex();
  }
  return variants;
}

interface Walk {
  readonly pending: readonly Part[];
  readonly parts: readonly Keywords[];
  readonly stepCount: number;
}

/** Yields every combination of one branch from each union. */
function* combinations(walk: Walk, root: Part): Generator<readonly Keywords[]> {
  const { pending, parts } = walk;
  const [part, ...rest] = pending;
  const stepCount = walk.stepCount + 1;
  if (stepCount > stepsMax) throw new TooComplex();
  const go = (next: readonly Part[]): Generator<readonly Keywords[]> =>
    combinations({ pending: [...next, ...rest], parts, stepCount }, root);

  if (part === undefined) yield parts;
  else if (part === true) yield* go([]);
  else if (part === false) return;
  else if (typeof part["$ref"] === "string") {
    yield* go([resolve(root, part["$ref"]), without(part, "$ref")]);
  } else if (partsIn(part, "allOf") !== undefined) {
    yield* go([...(partsIn(part, "allOf") ?? []), without(part, "allOf")]);
  } else {
    const choice = ["anyOf", "oneOf"].find((name) => partsIn(part, name) !== undefined);
    if (choice === undefined) {
      yield* combinations({ pending: rest, parts: [...parts, part], stepCount }, root);
      return;
    }
    for (const branch of partsIn(part, choice) ?? []) yield* go([branch, without(part, choice)]);
  }
}

function byValue(parts: readonly Keywords[]): readonly Variant[] {
  const types = typesOf(parts);
  const constants = constantsOf(parts);
  if (constants === undefined) return types.map((type) => ({ type, parts }));
  return constants.flatMap((value) => {
    const type = typeOf(value);
    if (!types.some((each) => includes(each, type))) return [];
    return [{ type, constant: { value }, parts: [...parts, impliedBy(value)] }];
  });
}

/** Whether a value of type `narrow` is one of type `wide`. */
export function includes(wide: unknown, narrow: ValueType): boolean {
  return wide === narrow || (wide === "number" && narrow === "integer");
}

/**
 * The types that the keyword `type` allows; undefined if it is absent. OpenAPI's `nullable` adds
 * null, as it does in ajv.
 */
export function typesIn({ type, nullable }: Keywords): readonly unknown[] | undefined {
  if (type === undefined) return undefined;
  const types = Array.isArray(type) ? (type as readonly unknown[]) : [type];
  return nullable === true && !types.includes("null") ? [...types, "null"] : types;
}

function typesOf(parts: readonly Keywords[]): readonly ValueType[] {
  let types = allTypes;
  for (const part of parts) {
    const allowed = typesIn(part);
    if (allowed === undefined) continue;
    types = types.flatMap((type) => {
      if (allowed.some((each) => includes(each, type))) return [type];
      return type === "number" && allowed.includes("integer") ? ["integer" as const] : [];
    });
  }
  return types;
}

/** The values that `enum` and `const` of all parts allow; undefined if neither occurs. */
function constantsOf(parts: readonly Keywords[]): readonly unknown[] | undefined {
  let constants: readonly unknown[] | undefined;
  for (const part of parts) {
    const allowed = valuesIn(part);
    if (allowed === undefined) continue;
    constants = (constants ?? allowed).filter((value) => isAmong(allowed, value));
  }
  return constants;
}

/** The values that `enum` and `const` of one part allow; undefined where neither is there. */
export function valuesIn(part: Keywords): readonly unknown[] | undefined {
  const listed = Array.isArray(part["enum"]) ? (part["enum"] as readonly unknown[]) : undefined;
  if (!("const" in part)) return listed;
  const { const: only } = part;
  return listed === undefined || isAmong(listed, only) ? [only] : [];
}

export function isAmong(values: readonly unknown[], value: unknown): boolean {
  return values.some((each) => isSameData(each, value));
}

function typeOf(value: unknown): ValueType {
  if (value === null) return "null";
  if (Array.isArray(value)) return "array";
  if (typeof value === "number") return Number.isInteger(value) ? "integer" : "number";
  // "as": the value comes from JSON, which has no other types.
  return typeof value as "boolean" | "string" | "object";
}

/** Expresses a constant by other keywords, so that the comparison need not treat constants separately. */
function impliedBy(value: unknown): Keywords {
  if (typeof value === "number") return { minimum: value, maximum: value, multipleOf: value };
  if (typeof value === "string") {
    const { length } = Array.from(value);
    return { minLength: length, maxLength: length };
  }
  if (typeof value !== "object" || value === null) return {};
  const elements = Object.values(value).map((each: unknown) => ({ const: each }));
  const count = elements.length;
  if (Array.isArray(value)) {
    return { prefixItems: elements, items: false, minItems: count, maxItems: count };
  }
  const names = Object.keys(value);
  return {
    properties: Object.fromEntries(names.map((name, index) => [name, elements[index]])),
    required: names,
    additionalProperties: false,
    minProperties: count,
    maxProperties: count,
  };
}

/**
 * Normalizes an announced JSON Schema of any draft to draft 2020-12, with resolved references and
 * without invalid keywords. Both the types and the validation of the generated file derive from the
 * result.
 */

import { namesKeyword } from "../../../codec/json-schema/enum-names.ts";
import { type Hint, hasDefault, hints } from "../../../codec/json-schema/hints.ts";
import { isObject } from "../../../util/checks/is-object.ts";
import { jsonOf } from "./depth-limit.ts";
import { type JsonObject, References, type Scope } from "./json-reference.ts";

export type Part = Rules | boolean;

/** `if`, `then` and `else`, or an entry of `dependentSchemas`. */
export interface Condition {
  readonly test: Part;
  readonly met: Part;
  readonly unmet: Part;
}

/** The keywords that the generated file validates, in the order of the given schema. */
export interface Keywords {
  $ref?: string;
  type?: string | readonly string[];
  enum?: readonly unknown[];
  const?: unknown;
  properties?: Readonly<Record<string, Part>>;
  patternProperties?: Readonly<Record<string, Part>>;
  additionalProperties?: Part;
  propertyNames?: Part;
  required?: readonly string[];
  items?: Part;
  prefixItems?: readonly Part[];
  minItems?: number;
  maxItems?: number;
  anyOf?: readonly Part[];
  allOf?: readonly Part[];
  [other: string]: unknown;
}

/** One normalized schema or subschema. */
export interface Rules {
  readonly keywords: Keywords;
  /** The target of `$ref`; undefined if it cannot be resolved. */
  target?: Part | undefined;
  readonly conditions?: readonly Condition[];
  readonly unevaluatedProperties?: Part | undefined;
  /** The class of a value that JSON lacks. */
  readonly instanceOf?: unknown;
  /** Values that the schema rejects. */
  readonly excluded?: readonly unknown[];
  readonly description?: string | undefined;
  readonly hasDefault?: boolean;
  /** The annotations that a comparison of schemas or the console reads. */
  readonly meaning?: {
    readonly unit?: unknown;
    readonly default?: unknown;
    readonly problem?: true;
    readonly [namesKeyword]?: unknown;
  };
  /** True for a check that plexo adds, which needs no correction. */
  readonly isOwn?: boolean;
  readonly hints?: readonly Hint[];
  /** The names of the given keywords that restrict values and are not in `keywords`. */
  readonly omitted?: readonly string[];
}

export interface JsonRules {
  readonly root: Part;
  /**
   * Whether zod, arktype or valibot may have written the schema. Their objects allow other members only
   * in order to ignore them, and some of their keywords mean less than they do for a validator.
   */
  readonly isFromLibrary: boolean;
  /** Whether the program decodes every 64-bit integer as a bigint. */
  readonly hasBigints: boolean;
}

const typeNames = new Set<unknown>("array boolean integer null number object string".split(" "));
/** Annotation keywords, which do not restrict values. */
const annotations = new Set(
  (
    "$schema $id $anchor $comment $vocabulary id title description default deprecated examples example " +
    `readOnly writeOnly unit problem discriminator ${namesKeyword}`
  ).split(" "),
);
/** zod, arktype and valibot never write these keywords. */
const handwritten = (
  "$id $anchor $dynamicRef definitions if dependencies dependentRequired dependentSchemas contains " +
  "unevaluatedProperties unevaluatedItems"
).split(" ");

/** @returns undefined if the text is not JSON, or is too deep. */
export function rulesOf(text: string): JsonRules | undefined {
  const given = jsonOf(text);
  return given === undefined ? undefined : new Reader(given).result();
}

class Reader {
  readonly #given: unknown;
  readonly #references: References;
  readonly #read = new Map<JsonObject, Rules>();
  readonly #referring: [Rules, Scope][] = [];
  /** In drafts up to 07, a reference replaces the keywords beside it. */
  readonly #isOld: boolean;
  #isFromLibrary: boolean;

  constructor(given: unknown) {
    const draft = isObject(given) ? given["$schema"] : undefined;
    this.#given = given;
    this.#isOld = typeof draft !== "string" || draft.includes("draft-0");
    // Codecs ask the libraries for this draft.
    this.#isFromLibrary = draft === "https://json-schema.org/draft/2020-12/schema";
    this.#references = new References(given, String(draft).includes("draft-04") ? "id" : "$id");
  }

  result(): JsonRules {
    const root = this.#part(this.#given, this.#references.outermost);
    // The list grows during the loop, because a target may be nested under an unknown keyword.
    for (const [rules, scope] of this.#referring) {
      const found = this.#references.find(rules.keywords.$ref ?? "", scope);
      rules.target = found && this.#part(found.schema, found.scope);
    }
    const all = [...this.#read.values()];
    cutLoops(all);
    const hasBigints = all.some((each) => each.hints?.includes("bigints"));
    return { root, isFromLibrary: this.#isFromLibrary, hasBigints };
  }

  #part(given: unknown, outer: Scope): Part {
    if (!isObject(given)) return given !== false;
    const known = this.#read.get(given);
    if (known !== undefined) return known;
    if (handwritten.some((name) => Object.hasOwn(given, name))) this.#isFromLibrary = false;
    const scope = this.#references.enter(given, outer);
    const read = (inner: unknown): Part => this.#part(inner, scope);
    const part = this.#translated(given);
    const keywords: Keywords = {};
    const omitted: string[] = [];
    for (const [name, value] of Object.entries(part)) {
      const copy = Object.hasOwn(keywordReaders, name)
        ? keywordReaders[name]?.(value, read)
        : undefined;
      if (copy !== undefined) keywords[name] = copy;
      else if (!annotations.has(name)) omitted.push(name);
    }
    const { description, $comment } = given;
    const { unevaluatedProperties: rest, instanceOf } = part;
    const rules: Rules = {
      keywords,
      omitted,
      instanceOf,
      conditions: conditionsOf(part, read),
      unevaluatedProperties: rest === undefined ? undefined : read(rest),
      description: typeof description === "string" ? description : undefined,
      hasDefault: hasDefault(given),
      meaning: {
        ...("unit" in given && { unit: given["unit"] }),
        ...("default" in given && { default: given["default"] }),
        ...(given["problem"] === true && { problem: true }),
        ...(namesKeyword in given && { [namesKeyword]: given[namesKeyword] }),
      },
      hints: hintsIn($comment),
    };
    this.#read.set(given, rules);
    if (keywords.$ref !== undefined) this.#referring.push([rules, scope]);
    return rules;
  }

  /** Translates the keywords of other drafts to those of draft 2020-12. */
  #translated(given: JsonObject): JsonObject {
    const { $ref, $defs, definitions } = given;
    if (this.#isOld && typeof $ref === "string") {
      return {
        $ref,
        ...(isObject($defs) && { $defs }),
        ...(isObject(definitions) && { definitions }),
      };
    }
    const { additionalItems, nullable, oneOf, ...rest } = given;
    const part: Record<string, unknown> = rest;
    if (Array.isArray(part["items"])) {
      part["prefixItems"] = part["items"];
      part["items"] = additionalItems ?? true;
    }
    if (nullable === true && part["type"] !== undefined)
      part["type"] = [part["type"], "null"].flat();
    // With fewer checks than the original schema, a value may match several branches.
    if (oneOf !== undefined && part["anyOf"] === undefined) part["anyOf"] = oneOf;
    else if (oneOf !== undefined) part["allOf"] = [part["allOf"] ?? [], { anyOf: oneOf }].flat();
    return part;
  }
}

type Read = (given: unknown) => Part;

/** For each keyword, returns the value to keep, or undefined if validators would reject it. */
const keywordReaders: Readonly<Record<string, (value: unknown, read: Read) => unknown>> = {
  $ref: (value) => (typeof value === "string" ? value : undefined),
  type: (value) => {
    const types = [...new Set([value].flat())];
    const isKnown = types.length > 0 && types.every((each) => typeNames.has(each));
    return isKnown ? (types.length === 1 ? types[0] : types) : undefined;
  },
  enum: (value) => (Array.isArray(value) && value.length > 0 ? value : undefined),
  const: (value) => value,
  minimum: finite,
  maximum: finite,
  exclusiveMinimum: finite,
  exclusiveMaximum: finite,
  multipleOf: (value) => (Number(value) > 0 ? finite(value) : undefined),
  minLength: whole,
  maxLength: whole,
  minItems: whole,
  maxItems: whole,
  minProperties: whole,
  maxProperties: whole,
  uniqueItems: (value) => (typeof value === "boolean" ? value : undefined),
  pattern: (value) => (isPattern(value) ? value : undefined),
  required: (value) =>
    Array.isArray(value) && value.every((each) => typeof each === "string")
      ? [...new Set(value)]
      : undefined,
  items: (value, read) => read(value),
  additionalProperties: (value, read) => read(value),
  propertyNames: (value, read) => read(value),
  prefixItems: list,
  allOf: list,
  anyOf: list,
  properties: named,
  patternProperties: named,
  $defs: named,
  definitions: named,
};

function conditionsOf(part: JsonObject, read: Read): readonly Condition[] {
  const dependents = [part["dependentSchemas"], part["dependencies"]]
    .filter(isObject)
    .flatMap((each) => Object.entries(each))
    .filter(([, schema]) => isObject(schema))
    .map(([name, schema]) => ({
      test: read({ required: [name] }),
      met: read(schema),
      unmet: true,
    }));
  if (part["if"] === undefined) return dependents;
  const own = { test: read(part["if"]), met: read(part["then"]), unmet: read(part["else"]) };
  return [own, ...dependents];
}

function hintsIn(comment: unknown): readonly Hint[] {
  if (typeof comment !== "string") return [];
  // "as": these are the keys of that table.
  return (Object.keys(hints) as Hint[]).filter((hint) => comment.includes(hints[hint]));
}

function list(value: unknown, read: Read): unknown {
  return Array.isArray(value) && value.length > 0 ? value.map(read) : undefined;
}

function named(value: unknown, read: Read): unknown {
  if (!isObject(value)) return undefined;
  return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, read(each)]));
}

function finite(value: unknown): unknown {
  return typeof value === "number" && Number.isFinite(value) ? value : undefined;
}

function whole(value: unknown): unknown {
  return Number.isSafeInteger(value) && Number(value) >= 0 ? value : undefined;
}

export function isPattern(value: unknown): value is string {
  try {
    return typeof value === "string" && new RegExp(value, "u") instanceof RegExp;
  } catch {
    return false;
  }
}

// Removes cycles of `$ref` that lead back to a schema without descending into the value.

/**
 * Removes the references by which a schema applies to the same value again. Such a cycle is
 * meaningless: it overflows the stack of a validator, when compiling or validating, and is not a
 * valid type.
 */
function cutLoops(all: readonly Rules[]): void {
  const states = new Map<Rules, "entered" | "left">();
  for (const start of all) {
    // Not recursive, because a chain of references can have any length.
    const path: { rules: Rules; next: Part[] }[] = [];
    const enter = (rules: Rules): void => {
      states.set(rules, "entered");
      path.push({ rules, next: partsForSameValue(rules) });
    };
    if (!states.has(start)) enter(start);
    for (let step = path.at(-1); step !== undefined; step = path.at(-1)) {
      const next = step.next.pop();
      if (next === undefined) {
        states.set(step.rules, "left");
        path.pop();
      } else if (typeof next === "object" && !states.has(next)) enter(next);
      else if (typeof next === "object" && states.get(next) === "entered") {
        // The closing edge may be nesting, but every cycle has a reference. Cut the last reference,
        // and unwind the path behind it.
        const cut = path.findLastIndex(
          ({ rules }, at) => rules.target === (path[at + 1]?.rules ?? next),
        );
        for (const { rules } of path.splice(cut + 1)) states.delete(rules);
        delete path.at(-1)?.rules.target;
      }
    }
  }
}

function partsForSameValue({ keywords, conditions = [], target = true }: Rules): Part[] {
  const { allOf = [], anyOf = [] } = keywords;
  const branches = conditions.flatMap(({ test, met, unmet }) => [test, met, unmet]);
  return [target, ...allOf, ...anyOf, ...branches];
}

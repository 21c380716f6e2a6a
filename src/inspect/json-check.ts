/**
 * Finds the places where a value violates a JSON Schema, of drafts 04 to 2020-12.
 *
 * This is not a complete validator, and needs no optional package. It skips `format`, `unevaluated…`
 * and references to other documents, and treats `oneOf` as `anyOf`. `verdictOf` lists what it has skipped.
 */
import { isSameData } from "../codec/json-schema/deep-equal.ts";
import { type Hint, hints } from "../codec/json-schema/hints.ts";
import {
  type Keywords,
  lookUp,
  memberOf,
  type Part,
  partsByName,
  partsIn,
} from "../codec/json-schema/subschema.ts";

export interface Misfit {
  /** The place in the value, as a JSON pointer. */
  readonly pointer: string;
  /** The rule, without the value: `must be a number`. */
  readonly reason: string;
  /** True if the schema says that its program may accept the value all the same. */
  readonly isDoubt?: true;
  /** True for a missing field that its program replaces, as with zod's `catch`. */
  readonly hasFallback?: true;
  /** True for a missing field that its program may replace: valibot's `fallback` looks like a coercion. */
  readonly mayHaveFallback?: true;
}

export interface Verdict {
  readonly misfits: readonly Misfit[];
  /** The rules that the value may still violate, such as `the format uri of /address`. */
  readonly unchecked: readonly string[];
}

/** `with-flags`: the text matches only with the flag `i`, `m` or `s`, which a schema cannot show. */
export type PatternMatch = "yes" | "no" | "with-flags" | "unknown";
export type Matcher = (pattern: string, text: string) => PatternMatch;

const uncheckedMax = 10;
const skippedKeyword =
  /^(?:contains|dependen(?:cies|tRequired|tSchemas)|unevaluated\w+|format\w+imum|\$(?:dynamic|recursive)Ref)$/;

/** Schemas come from other programs, and unions in unions can take exponential time. */
const stepsMax = 1_000_000;
/** Work that grows with a text or a list counts as steps too, so that the steps bound the time. */
const charactersPerStep = 64;
const elementsPerStep = 4;

type Limit = readonly [
  keyword: string,
  holds: (size: number, limit: number) => boolean,
  words: string,
];

const numberLimits: readonly Limit[] = [
  ["minimum", (value, limit) => value >= limit, "at least"],
  ["maximum", (value, limit) => value <= limit, "at most"],
  ["exclusiveMinimum", (value, limit) => value > limit, "greater than"],
  ["exclusiveMaximum", (value, limit) => value < limit, "less than"],
  // A quotient of doubles is rarely whole: 19.99 / 0.01 is 1998.9999999999998.
  [
    "multipleOf",
    (value, step) => Math.abs(value / step - Math.round(value / step)) < 1e-6,
    "a multiple of",
  ],
];

const combining = ["$ref", "allOf", "anyOf", "oneOf", "if", "not"];

/** What is known of a subschema without a value. */
interface Summary {
  readonly steps: number;
  readonly skippedRules: readonly string[];
  readonly isCombined: boolean;
  readonly hasLength: boolean;
  /** How often its rules read all of an array or object. */
  readonly deepReadCount: number;
}

export class JsonCheck {
  readonly #root: Part;
  /** Validation libraries write draft 2020-12, and omit the flags of their patterns. */
  readonly #mayHaveFlags: boolean;
  readonly #summaries = new Map<Keywords, Summary>();
  #unchecked: string[] = [];
  #stepsLeft = 0;
  #skipCount = 0;
  #matchOf: Matcher = matchNow;

  /** @throws {SyntaxError} if `text` is not JSON. */
  constructor(text: string) {
    // "as": anything else is read as a schema without rules.
    this.#root = (JSON.parse(text) ?? true) as Part;
    this.#mayHaveFlags =
      String(memberOf(this.#root, "$schema")).includes("2020-12") &&
      !hasHint(this.#root, "noFlags");
  }

  /**
   * @param steps What needs more steps stays unchecked.
   * @throws {Error} if the schema is malformed.
   */
  verdictOf(value: unknown, matchOf: Matcher, steps: number = stepsMax): Verdict {
    this.#stepsLeft = steps;
    this.#matchOf = matchOf;
    this.#unchecked = [];
    const misfits = this.#check(this.#root, value, "");
    if (this.#stepsLeft < 0)
      this.#unchecked.push("the rest of the value, which is too large or complex");
    return { misfits, unchecked: this.#unchecked };
  }

  #skip(rule: string, pointer: string): void {
    this.#skipCount += 1;
    if (this.#unchecked.length < uncheckedMax)
      this.#unchecked.push(`${rule} of ${pointer || "the value"}`);
  }

  /** @returns False if the steps are used up. */
  #spend(steps: number): boolean {
    this.#stepsLeft -= steps;
    return this.#stepsLeft >= 0;
  }

  /** @returns Undefined if that is not known. */
  #matches(pattern: string, text: string, pointer: string): boolean | undefined {
    if (!this.#spend(1 + text.length / charactersPerStep)) return undefined;
    const match = this.#matchOf(pattern, text);
    const isUnknown = match === "unknown" || (match === "with-flags" && this.#mayHaveFlags);
    if (isUnknown) this.#skip("the pattern", pointer);
    return isUnknown ? undefined : match === "yes";
  }

  #check(part: Part | undefined, value: unknown, pointer: string): Misfit[] {
    const misfits = this.#checkRules(part, value, pointer);
    for (const { reason } of misfits)
      this.#spend(1 / elementsPerStep + reason.length / charactersPerStep);
    if (misfits.length === 0 || !isLenient(part)) return misfits;
    return misfits.map((each) => ({ ...each, isDoubt: true }));
  }

  #checkRules(part: Part | undefined, value: unknown, pointer: string): Misfit[] {
    if (!this.#spend(1)) return [];
    if (part === false) return [{ pointer, reason: "is not allowed" }];
    if (typeof part !== "object" || (value === null && part["nullable"] === true)) return [];
    let summary = this.#summaries.get(part);
    if (summary === undefined) this.#summaries.set(part, (summary = summaryOf(part, this.#root)));
    if (!this.#spend(summary.steps + stepsToRead(value, summary))) return [];
    const reason =
      classViolation(part, value) ??
      typeViolation(part, value) ??
      constantViolation(part, value) ??
      limitViolation(part, value);
    if (reason !== undefined) return [{ pointer, reason }];
    const { pattern, format } = part;
    if (typeof value === "string" && typeof pattern === "string") {
      if (this.#matches(pattern, value, pointer) === false)
        return [{ pointer, reason: patternRuleOf(pattern, format) }];
    } else if (typeof value === "string" && typeof format === "string")
      this.#skip(`the format ${format}`, pointer);
    for (const rule of summary.skippedRules) this.#skip(rule, pointer);
    const inside = this.#inside(part, value, pointer);
    return summary.isCombined ? inside.concat(this.#combined(part, value, pointer)) : inside;
  }

  /** @returns Undefined if that depends on a rule that was skipped. */
  #fits(part: unknown, value: unknown, pointer: string): boolean | undefined {
    const skipCount = this.#skipCount;
    if (this.#check(part as Part, value, pointer).length > 0) return false;
    return this.#skipCount === skipCount && this.#stepsLeft >= 0 ? true : undefined;
  }

  #combined(part: Keywords, value: unknown, pointer: string): Misfit[] {
    if (this.#stepsLeft < 0) return [];
    const check = (each: unknown): Misfit[] =>
      this.#check(each as Part | undefined, value, pointer);
    const { $ref: reference, if: condition, not: excluded } = part;
    const misfits = (partsIn(part, "allOf") ?? []).flatMap(check);
    const more: Misfit[][] = [];
    if (typeof reference === "string") more.push(check(lookUp(this.#root, reference)));
    const isMet = condition === undefined ? undefined : this.#fits(condition, value, pointer);
    if (isMet !== undefined) more.push(check(part[isMet ? "then" : "else"]));
    if (excluded !== undefined && this.#fits(excluded, value, pointer)) {
      more.push([{ pointer, reason: "has a value that the schema excludes" }]);
    }
    more.push(closestOf(partsIn(part, "anyOf") ?? [], check, pointer));
    const alternatives = (partsIn(part, "oneOf") ?? []).map(check);
    if (alternatives.filter(({ length }) => length === 0).length > 1)
      this.#skip("the rule oneOf", pointer);
    more.push(closestOf(alternatives, (each) => each, pointer));
    return misfits.concat(...more);
  }

  #inside(part: Keywords, value: unknown, pointer: string): Misfit[] {
    if (typeof value !== "object" || value === null) return [];
    if (value instanceof Uint8Array) return [];
    if (!Array.isArray(value)) return this.#members(part, value as Keywords, pointer);
    const tuple = partsIn(part, "items");
    const first = tuple ?? partsIn(part, "prefixItems") ?? [];
    const rest = part[tuple === undefined ? "items" : "additionalItems"] as Part | undefined;
    const misfits: Misfit[] = [];
    for (let index = 0; index < value.length && this.#stepsLeft >= 0; index++) {
      for (const misfit of this.#check(first[index] ?? rest, value[index], `${pointer}/${index}`))
        misfits.push(misfit);
    }
    return misfits;
  }

  #members(part: Keywords, value: Keywords, pointer: string): Misfit[] {
    const { required, properties, patternProperties, propertyNames: names } = part;
    const misfits: Misfit[] = [];
    // "as": `#check` ignores what is not a schema.
    const named = (properties ?? {}) as Readonly<Record<string, Part>>;
    for (const key of Array.isArray(required) ? required.map(String) : []) {
      if (Object.hasOwn(value, key)) continue;
      const field = named[key];
      const misfit = { pointer: child(pointer, key), reason: "is required" };
      if (!hasHint(field, "lenient")) misfits.push(misfit);
      else if (memberOf(field, "default") === undefined)
        misfits.push({ ...misfit, mayHaveFallback: true });
      else misfits.push({ ...misfit, hasFallback: true });
    }
    const patterned =
      patternProperties === undefined ? [] : [...partsByName(part, "patternProperties")];
    for (const key of Object.keys(value)) {
      if (!this.#spend(key.length / charactersPerStep)) break;
      const parts: Part[] = [];
      for (const [pattern, each] of patterned) {
        const isMatch = this.#matches(pattern, key, pointer);
        if (isMatch !== false) parts.push(isMatch === undefined || each);
      }
      if (Object.hasOwn(named, key)) parts.push(named[key] ?? true);
      if (parts.length === 0) parts.push((part["additionalProperties"] ?? true) as Part);
      if (names !== undefined && this.#check(names as Part, key, "").length > 0) parts.push(false);
      for (const each of parts) {
        for (const misfit of this.#check(each, value[key], child(pointer, key)))
          misfits.push(misfit);
      }
    }
    return misfits;
  }
}

function isLenient(part: Part | undefined): boolean {
  return hasHint(part, "lenient") || hasHint(part, "ownLimits");
}

function hasHint(part: Part | undefined, hint: Hint): boolean {
  const comment = memberOf(part, "$comment");
  return typeof comment === "string" && comment.includes(hints[hint]);
}

function summaryOf(part: Keywords, root: Part): Summary {
  const scanned = ["type", "const", "enum", "required", "patternProperties", "$ref", "$comment"];
  const { length } = JSON.stringify(scanned.flatMap((keyword) => part[keyword] ?? []));
  const skippedRules = skippedRulesOf(part, root);
  const constants = [part["const"], ...(partsIn(part, "enum") ?? [])];
  const wholeRules = ["uniqueItems", "minProperties", "maxProperties"].filter(
    (each) => part[each] !== undefined,
  );
  return {
    steps: Math.floor(length / charactersPerStep) + skippedRules.length,
    skippedRules,
    isCombined: combining.some((keyword) => keyword in part),
    hasLength: "minLength" in part || "maxLength" in part,
    deepReadCount: constants.filter((each) => typeof each === "object").length + wholeRules.length,
  };
}

function stepsToRead(value: unknown, { hasLength, deepReadCount }: Summary): number {
  if (typeof value === "string") return hasLength ? stepsIn(value) : 0;
  return deepReadCount === 0 ? 0 : deepReadCount * stepsIn(value);
}

function stepsIn(value: unknown): number {
  if (typeof value === "string") return value.length / charactersPerStep;
  if (typeof value !== "object" || value === null) return 0;
  const parts: unknown[] = Array.isArray(value)
    ? value
    : [Object.keys(value), Object.values(value)];
  return parts.reduce<number>((sum, each) => sum + stepsIn(each), parts.length / elementsPerStep);
}

function skippedRulesOf(part: Keywords, root: Part): string[] {
  const keywords = Object.keys(part).filter((name) => skippedKeyword.test(name));
  if ("$ref" in part && lookUp(root, part["$ref"]) === undefined) keywords.push("$ref");
  const rules = keywords.map((name) => `the rule ${name}`);
  if (hasHint(part, "refined") || hasHint(part, "stricter")) rules.push("the refinements");
  if (hasHint(part, "ownLimits")) rules.push("the limits");
  return rules;
}

function patternRuleOf(pattern: string, format: unknown): string {
  // RFC 3339 allows an offset, but zod's pattern for this format does not by default.
  if (format === "date-time" && pattern.endsWith("(?:Z))$"))
    return "must be a date-time in UTC that ends in Z; the type allows no offset";
  const isNamed = typeof format === "string" && format !== "regex";
  return isNamed
    ? `must match the type's pattern for the format ${format}`
    : `must match ${pattern}`;
}

function child(pointer: string, key: string): string {
  return `${pointer}/${/[~/]/.test(key) ? key.replaceAll("~", "~0").replaceAll("/", "~1") : key}`;
}

/** Returns no misfit if a branch fits, otherwise those of the branch that was probably intended. */
function closestOf<Branch>(
  branches: readonly Branch[],
  check: (branch: Branch) => Misfit[],
  pointer: string,
): Misfit[] {
  const results: Misfit[][] = [];
  for (const branch of branches) {
    const misfits = check(branch);
    if (misfits.length === 0) return [];
    results.push(misfits);
  }
  const inner = results.filter(([first]) => first?.pointer !== pointer);
  if (inner.length === 0 && results.length > 0) {
    const reasons = new Set(results.map(([first]) => first?.reason));
    const isDoubt = results.some((misfits) => misfits.every((each) => each.isDoubt));
    return [{ pointer, reason: [...reasons].join(", or "), ...(isDoubt && { isDoubt }) }];
  }
  const doubtful = results.find((misfits) => misfits.every(({ isDoubt }) => isDoubt));
  if (doubtful !== undefined) return doubtful;
  // A wrong constant is usually the tag of another branch.
  const distanceOf = (misfits: readonly Misfit[]): number =>
    misfits.length + (misfits.some(({ reason }) => reason.startsWith('must be "')) ? 1_000 : 0);
  return inner.toSorted((one, other) => distanceOf(one) - distanceOf(other))[0] ?? [];
}

/** MessagePack and CBOR carry these, which a transcoder restores from JSON. */
function classViolation(part: Keywords, value: unknown): string | undefined {
  const { instanceOf } = part;
  if (instanceOf === "BigInt" && typeof value !== "bigint") {
    if (!Number.isInteger(value)) return "must be an integer";
    if (!hasHint(part, "bigints"))
      return 'would arrive as a number; the codec needs int64: "bigint"';
  }
  if (instanceOf === "Date" && !(value instanceof Date))
    return "must be a Date (in JSON, an RFC 3339 time)";
  if (instanceOf !== "Uint8Array" || value instanceof Uint8Array) return undefined;
  return "must be bytes (in JSON, base64)";
}

function typeViolation({ type }: Keywords, value: unknown): string | undefined {
  const actual = value === null ? "null" : Array.isArray(value) ? "array" : typeof value;
  if (type === undefined || type === actual) return undefined;
  const types = (Array.isArray(type) ? type : [type]).map(String);
  if (types.includes(actual) || (Number.isInteger(value) && types.includes("integer")))
    return undefined;
  return `must be of type ${types.join(" or ")}`;
}

function constantViolation(part: Keywords, value: unknown): string | undefined {
  const allowed = Object.hasOwn(part, "const") ? [part["const"]] : partsIn(part, "enum");
  const isAllowed = allowed?.some((each) => each === value || isSameData(each, value)) ?? true;
  return isAllowed
    ? undefined
    : `must be ${allowed?.map((each) => JSON.stringify(each)).join(" or ")}`;
}

function limitViolation(part: Keywords, value: unknown): string | undefined {
  if (typeof value === "number") {
    for (const [keyword, holds, words] of numberLimits) {
      const limit = part[keyword];
      if (typeof limit === "number" && !holds(value, limit)) return `must be ${words} ${limit}`;
    }
    return undefined;
  }
  if (typeof value === "string") {
    return countViolation(
      part["minLength"],
      part["maxLength"],
      () => Array.from(value).length,
      "characters",
    );
  }
  if (typeof value !== "object" || value === null) return undefined;
  if (!Array.isArray(value)) {
    return countViolation(
      part["minProperties"],
      part["maxProperties"],
      () => Object.keys(value).length,
      "members",
    );
  }
  if (part["uniqueItems"] === true) {
    const distinct = new Set(value.map((each) => JSON.stringify(each)));
    if (distinct.size < value.length) return "must not have equal items";
  }
  return countViolation(part["minItems"], part["maxItems"], () => value.length, "items");
}

function countViolation(
  least: unknown,
  most: unknown,
  count: () => number,
  unit: string,
): string | undefined {
  if (typeof least === "number" && count() < least) return `must have at least ${least} ${unit}`;
  if (typeof most === "number" && count() > most) return `must have at most ${most} ${unit}`;
  return undefined;
}

export function matchNow(pattern: string, text: string): PatternMatch {
  return matches(text, pattern) ? "yes" : "no";
}

function matches(text: string, pattern: string): boolean {
  try {
    return new RegExp(pattern, "u").test(text);
  } catch {
    // zod writes patterns as they are, and some are valid only without the flag.
    return new RegExp(pattern).test(text);
  }
}

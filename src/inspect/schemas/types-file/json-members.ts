/** Determines the properties that an object can have, and the JSON Schemas that apply to each. */
import { hasExactPatterns } from "./checkable-keywords.ts";
import type { JsonRules, Part, Rules } from "./json-rules.ts";
import { namesIn, propertyOf, requiredIn, type Variant, type Variants } from "./json-variants.ts";

/** The schemas that apply to a value together. */
type Parts = readonly Part[];

export interface JsonMembers {
  readonly named: readonly { name: string; parts: Parts; isOptional: boolean }[];
  /** Members whose names have a prefix, such as `x-`, in an object that has no others. */
  readonly prefixed: readonly { prefix: string; parts: Parts }[];
  /** Every other member fits one of these. Empty if there are no others. */
  readonly others: readonly Parts[];
}

export function membersOf(variant: Variant, document: JsonRules, variants: Variants): JsonMembers {
  const { all } = variant;
  const keys = variants
    .listedValues(all.map(({ keywords }) => keywords.propertyNames ?? true))
    ?.filter((key) => typeof key === "string");
  const required = requiredIn(all);
  const names = [...new Set([...namesIn(all), ...(keys ?? [])])];
  const named = names.map((name) => ({
    name,
    parts: all.map((each) => propertyOf(each, name) ?? unnamedIn(each, document)),
    isOptional: !required.has(name),
  }));
  const isListed = keys !== undefined && !(document.isFromLibrary && all.length > 1);
  return { named, prefixed: [], others: [], ...(!isListed && othersOf(variant, document)) };
}

/**
 * Returns a schema's rule for a member that only other schemas name. Patterns are never run,
 * because one can take unbounded time.
 */
function unnamedIn(rules: Rules, { isFromLibrary }: JsonRules): Part {
  const { additionalProperties = true } = rules.keywords;
  // In an intersection, zod accepts a member that either side accepts.
  const isOverruled = isFromLibrary && additionalProperties === false;
  return patternsOf(rules).length > 0 || isOverruled ? true : additionalProperties;
}

function othersOf({ all, isPartial }: Variant, document: JsonRules): Partial<JsonMembers> {
  const patterns = all.flatMap(patternsOf);
  const limiting = all.filter(({ keywords }) => keywords.additionalProperties !== undefined);
  let rest: Parts = limiting.map(({ keywords }) => keywords.additionalProperties ?? true);
  if (limiting.length === 0 && !isPartial) {
    // Of several `unevaluatedProperties`, the innermost consumes all remaining members.
    const unevaluated = new Set(all.flatMap((each) => each.unevaluatedProperties ?? []));
    rest = unevaluated.size === 1 ? [...unevaluated] : [];
    const isNamed = namesIn(all).length > 0;
    // A misspelt name should not compile if the program would ignore it. A map with patterns is
    // assumed to have no other names.
    if (
      unevaluated.size === 0 &&
      (patterns.length > 0 ? !isNamed : isNamed && document.isFromLibrary)
    )
      rest = [false];
  }
  if (!rest.includes(false)) return { others: [...patterns.map(([, part]) => [part]), rest] };
  const prefixed = patterns.flatMap(([pattern, part]) => {
    const prefix = hasExactPatterns(document) ? prefixOf(pattern) : undefined;
    return prefix === undefined ? [] : [{ prefix, parts: [part] }];
  });
  if (prefixed.length < patterns.length) return { others: patterns.map(([, part]) => [part]) };
  return { prefixed };
}

function patternsOf({ keywords }: Rules): readonly [string, Part][] {
  return Object.entries(keywords.patternProperties ?? {});
}

/** Returns the literal prefix of every match of a simple pattern. */
function prefixOf(pattern: string): string | undefined {
  if (pattern.includes("|")) return undefined;
  // A quantifier may make the last character optional.
  return /^\^([\w/:@-]+)(?![?*{])/.exec(pattern)?.[1];
}

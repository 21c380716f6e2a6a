/**
 * Selects the JSON Schema keywords that a validator can check without being stricter than their
 * author.
 */
import { isPattern, type JsonRules, type Keywords, type Part, type Rules } from "./json-rules.ts";

/** The keywords that the hint `ownLimits` is about. */
const limits = /^(?:(?:min|max|exclusive).*|pattern|multipleOf|enum|const|allOf)$/;
/** Matches text with a character that takes two UTF-16 units. */
const astral: Rules = { keywords: { pattern: "[\\u{10000}-\\u{10ffff}]" }, isOwn: true };

/** @param unchecked Receives the names of the omitted keywords. */
export function checkedKeywordsOf(
  rules: Rules,
  document: JsonRules,
  unchecked: Set<string>,
): Keywords {
  if (rules.isOwn === true) return rules.keywords;
  const keywords = { ...rules.keywords };
  for (const name of rules.omitted ?? []) unchecked.add(name);
  for (const name of Object.keys(keywords)) {
    if (isCheckable(name, rules, document)) continue;
    delete keywords[name];
    unchecked.add(name);
  }
  // Without this, Ajv 8 throws for a name that matches a pattern if the other schemas name no
  // property.
  const isCombined = [keywords.$ref, keywords.anyOf, keywords.allOf].some(Boolean);
  if (isCombined && keywords.patternProperties) keywords.additionalProperties ??= true;
  return document.isFromLibrary ? asLibrariesCheck(keywords, unchecked) : keywords;
}

export function isLenient(rules: Rules): boolean {
  return rules.hints?.includes("lenient") === true;
}

/**
 * Libraries omit the flags of a pattern, so a pattern is exact only with the hint that it has none.
 */
export function hasExactPatterns({ root, isFromLibrary }: JsonRules): boolean {
  return !isFromLibrary || (typeof root === "object" && root.hints?.includes("noFlags") === true);
}

function isCheckable(name: string, rules: Rules, document: JsonRules): boolean {
  const { keywords, hints = [], target, instanceOf } = rules;
  if (name === "$defs" || name === "definitions") return true;
  if (isLenient(rules) || (hints.includes("ownLimits") && limits.test(name))) return false;
  switch (name) {
    case "$ref":
      return target !== undefined;
    case "type":
      return instanceOf !== "BigInt" && instanceOf !== "undefined";
    case "pattern":
      return hasExactPatterns(document);
    case "patternProperties":
    case "additionalProperties": {
      const patterns = Object.keys(keywords.patternProperties ?? {});
      // Validators reject a schema with a named property that also matches one of its patterns.
      // This code does not test for a match, because a pattern can take unbounded time.
      const hasNames = Object.keys(keywords.properties ?? {}).length > 0;
      if (patterns.length === 0) return true;
      return !hasNames && patterns.every(isPattern) && hasExactPatterns(document);
    }
    case "multipleOf":
      // Each library rounds quotients in its own way.
      return !document.isFromLibrary || Number.isInteger(keywords[name]);
    case "allOf":
      // In an intersection, zod accepts a member that either side accepts.
      return !document.isFromLibrary || !keywords.allOf?.some((each) => limitsNames(each));
    default:
      return true;
  }
}

function limitsNames(part: Part | undefined, levelsLeft = 4): boolean {
  if (typeof part !== "object") return false;
  const { additionalProperties, propertyNames, anyOf = [] } = part.keywords;
  if (additionalProperties === false || propertyNames !== undefined) return true;
  const inner = [part.target, ...anyOf];
  return levelsLeft > 0 && inner.some((each) => limitsNames(each, levelsLeft - 1));
}

function asLibrariesCheck(given: Keywords, unchecked: Set<string>): Keywords {
  const keywords = { ...given };
  const { required, properties = {}, allOf = [], minLength, pattern } = given;
  const needed = required?.filter((name) => !mayBeAbsent(properties[name]));
  if (needed !== undefined && needed.length !== required?.length) {
    keywords.required = needed;
    unchecked.add("required");
  }
  // For arktype, an array is an object.
  if (given.type === "object" && Object.keys(given).length === 1)
    return { type: ["object", "array"] };
  // The libraries may count UTF-16 units, where validators count characters.
  const counting: Keywords = {
    ...(Number(minLength) > 1 && { minLength }),
    ...(typeof pattern === "string" && matchesHalves(pattern) && { pattern }),
  };
  if (Object.keys(counting).length === 0) return keywords;
  for (const name of Object.keys(counting)) delete keywords[name];
  const anyOf = [{ keywords: counting, isOwn: true }, astral];
  if (keywords.anyOf === undefined) return { ...keywords, anyOf };
  return { ...keywords, allOf: [...allOf, { keywords: { anyOf } }] };
}

/** Libraries list a member as required although a fallback replaces it, or it may be `undefined`. */
function mayBeAbsent(part: Part | undefined): boolean {
  if (typeof part !== "object") return false;
  const isOpen = (each: Part | undefined): boolean =>
    typeof each === "object" &&
    (isLenient(each) || (Object.keys(each.keywords).length === 0 && each.instanceOf === undefined));
  const choices = [part, part.target, ...(part.keywords.anyOf ?? [])];
  return part.hasDefault === true || choices.some(isOpen);
}

/** Whether a pattern without the flag `u` may match half of a character. */
function matchesHalves(pattern: string): boolean {
  const bare = pattern.replace(/\\[^SWDu]/g, "");
  const isWide = /\[\^|\\[SWD]|\\u[d-f]|[^\0-\ud7ff]/i;
  return isWide.test(bare) || bare.replace(/\[[^\]]*\]/g, "").includes(".");
}

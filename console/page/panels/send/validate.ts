/** Checks a value against a JSON Schema, and words the problems for the fields of a form. */
import { type OutputUnit, type Schema, Validator } from "@cfworker/json-schema";
import type { Problems } from "./draft.ts";

/** These only report that a part has a problem, which has a report of its own. */
const summaries = new Set(["properties", "items", "prefixItems", "$ref", "allOf"]);

/** @param json Must be valid JSON. */
export function problemsOf(json: string, schemaText: string): Problems {
  const problems = new Map<string, string>();
  const errors = errorsOf(json, schemaText);
  for (const error of errors) {
    const isInUnion = /\/(?:anyOf|oneOf)\/\d/.test(error.keywordLocation);
    if (summaries.has(error.keyword) || isInUnion) continue;
    // The validator also reports a declared property as additional if its value is wrong.
    if (error.keyword === "additionalProperties") continue;
    const pointer = decodeURI(error.instanceLocation.slice(1));
    const isConsequence =
      error.keyword === "false" &&
      errors.some(({ keyword, instanceLocation }) => {
        return (
          keyword !== "false" && `${instanceLocation}/`.startsWith(`${error.instanceLocation}/`)
        );
      });
    if (!isConsequence && !problems.has(pointer)) problems.set(pointer, sentenceOf(error));
  }
  if (problems.size === 0 && errors[0] !== undefined) problems.set("", errors[0].error);
  return problems;
}

function errorsOf(json: string, schemaText: string): readonly OutputUnit[] {
  try {
    // "as": the validator throws on anything else.
    const schema = JSON.parse(schemaText) as Schema;
    const draft = String(schema.$schema).includes("draft-04") ? "4" : "2020-12";
    return new Validator(schema, draft, false).validate(JSON.parse(json)).errors;
  } catch {
    // Another program's broken schema must not block sending; its own codec still checks the value.
    return [];
  }
}

function sentenceOf({ keyword, error }: OutputUnit): string {
  const limit = /(-?[\d.e+-]*\d)\)?\.$/.exec(error)?.[1]?.replace(/^-/, "−");
  const isExclusive = error.includes("or equal to") || keyword.startsWith("exclusive");
  switch (keyword) {
    case "minimum":
    case "exclusiveMinimum":
      return `Must be ${isExclusive ? "above" : "at least"} ${limit}.`;
    case "maximum":
    case "exclusiveMaximum":
      return `Must be ${isExclusive ? "below" : "at most"} ${limit}.`;
    case "minLength":
      return `Too short: the minimum length is ${limit}.`;
    case "maxLength":
      return `Too long: the maximum length is ${limit}.`;
    case "type":
      return error.endsWith('"integer".')
        ? "Must be a whole number."
        : error.replace(/^.*Expected/, "Must be of type");
    case "required":
      return error.replace(/^.*property (".*")\.$/s, "The field $1 is missing.");
    case "false":
      return "The schema has no such field.";
    case "anyOf":
    case "oneOf":
      return "Must fit one of the permitted types.";
    default:
      return error.replace(/^Instance/, "The value");
  }
}

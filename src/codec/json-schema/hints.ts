/**
 * Hints about what a program accepts beyond its JSON Schema. They are sentences in `$comment`, so
 * validators ignore them. Other programs match these texts: never
 * change one.
 */
import { isObject } from "../../util/checks/is-object.ts";
import { isSameData } from "./deep-equal.ts";
import { namesKeyword, withoutNames } from "./enum-names.ts";

export const hints = {
  /** A fallback or a coercion replaces other values, or nothing is validated. */
  lenient: "The program accepts other values too.",
  /** It trims the text first, for example. */
  ownLimits: "The program checks the limits of this value in its own way.",
  /** A `Map`, a custom check, or the limits of a date, for example. */
  stricter: "The program checks more than this schema says.",
  /** In the outermost schema. JSON Schema cannot show the flags of a regular expression. */
  noFlags: "No pattern in this schema has flags.",
  /** In the outermost schema. Comparisons ignore it, because they cannot compare code. */
  refined: "The program also checks values with its own code.",
  /** The codec has `int64: "bigint"`. */
  bigints: "Every 64-bit integer is a bigint.",
  /** In place of a `default` that differs each time, such as a random id. */
  computed: "The program computes a default.",
} as const;

export type Hint = keyof typeof hints;

/** A JSON Schema that a validation library is still generating. */
export type Draft = Record<string, unknown>;

export function addHint(schema: Draft, hint: Hint): void {
  const { $comment } = schema;
  if (typeof $comment !== "string") schema["$comment"] = hints[hint];
  else if (!$comment.includes(hints[hint])) schema["$comment"] = `${$comment} ${hints[hint]}`;
}

export function hasHint({ $comment }: Readonly<Draft>, hint: Hint): boolean {
  return typeof $comment === "string" && $comment.includes(hints[hint]);
}

export function hasDefault(schema: Readonly<Draft>): boolean {
  return "default" in schema || hasHint(schema, "computed");
}

/** The schema without the hint `refined`, which makes no new version: stored schemas may lack it. */
export function comparableFormOf<Schema>(schema: Schema): Schema | Draft {
  if (!isObject(schema)) return schema;
  const { $comment, ...others } = schema;
  if (typeof $comment !== "string") return schema;
  if ($comment === hints.refined) return others;
  return { ...schema, $comment: $comment.replace(` ${hints.refined}`, "") };
}

/** Up to 0.10, only a bigint had the hint `bigints`. Now the outermost schema has it if there is none. */
export function withoutOuterBigintsHint(text: string): string {
  if (!text.includes(hints.bigints)) return text;
  const schema: unknown = JSON.parse(text);
  if (!isObject(schema) || schema["instanceOf"] === "BigInt" || !hasHint(schema, "bigints"))
    return text;
  const comment = String(schema["$comment"]);
  const rest = comment.replace(` ${hints.bigints}`, "").replace(hints.bigints, "").trimStart();
  return JSON.stringify({ ...schema, $comment: rest || undefined }, undefined, 2);
}

/**
 * Whether two schema texts are of the same version. A stored schema may also lack the names of its
 * enums. @throws {SyntaxError}
 */
export function isSameVersion(one: string, other: string): boolean {
  const isInOnlyOne = (text: string): boolean => one.includes(text) !== other.includes(text);
  const ignoresNames = isInOnlyOne(namesKeyword);
  if (!ignoresNames && !isInOnlyOne(hints.refined)) return one === other;
  const parse = (text: string): unknown => JSON.parse(ignoresNames ? withoutNames(text) : text);
  return isSameData(comparableFormOf(parse(one)), comparableFormOf(parse(other)));
}

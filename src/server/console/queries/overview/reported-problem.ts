/** The problem that a program reports in a text field whose schema has `problem: true`. */
import type { SchemaField } from "plexo/schemas";
import { formatLine } from "../../format.ts";
import { listOf } from "../../history/schema-hints.ts";
import { type Current, textIn } from "./current.ts";

/** The overview reads many values of one schema, several times a second. */
const namesBySchema = new WeakMap<SchemaField, readonly string[]>();

/** Only top-level fields count. A marked field of another type stays an ordinary row. */
export function problemFieldsOf({ reading }: Current): readonly string[] {
  const schema = reading.message?.format.schema?.hints;
  if (schema === undefined) return [];
  const names =
    namesBySchema.get(schema) ??
    [...schema.fields()].flatMap(([name, field]) => (isProblemField(field) ? name : []));
  namesBySchema.set(schema, names);
  return names;
}

/** Undefined while no such field has a text. */
export function reportedProblemOf(current: Current): string | undefined {
  const texts = problemFieldsOf(current).flatMap((name) => textIn(current.value, name) ?? []);
  return texts.length === 0 ? undefined : formatLine(texts.join("; "));
}

function isProblemField({ keywords, types }: SchemaField): boolean {
  const choices = listOf(keywords["enum"]);
  const isText = types.includes("string") || choices.some((each) => typeof each === "string");
  return keywords["problem"] === true && isText;
}

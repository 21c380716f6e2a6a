/** Finds the unit of a field: in the sender's JSON Schema, or in a sibling field named `unit`. */
import { readFields } from "../../../codec/json-schema/fields.ts";
import type { SchemaText } from "../../../plexus/network/description.ts";

type Members = Readonly<Record<string, unknown>>;

const unitLengthMax = 32;

/** Returns the `unit` keyword at a path. The schema may be malformed. */
export function declaredUnitOf(schema: SchemaText, path: readonly string[]): string | undefined {
  const unit = schema.text.includes('"unit"') ? readFields(schema)?.at(path).unit : undefined;
  return isUnit(unit) ? unit : undefined;
}

/** A member `unit` belongs to `value` and its limits, or else to the object's only number. */
export function siblingUnitOf(members: Members, name: string): string | undefined {
  const { unit } = members;
  if (!isUnit(unit)) return undefined;
  const isMeant = Object.hasOwn(members, "value")
    ? /^(?:value|min|max|step)$/.test(name)
    : Object.keys(members).every((each) => (typeof members[each] === "number") === (each === name));
  return isMeant ? unit : undefined;
}

function isUnit(value: unknown): value is string {
  return typeof value === "string" && value !== "" && value.length <= unitLengthMax;
}

/** Restores the dates, bytes and bigints of a MessagePack or CBOR value from JSON, by its JSON Schema. */
import type { SchemaField } from "../../codec/json-schema/fields.ts";
import type { Keywords } from "../../codec/json-schema/subschema.ts";
import { asBigint, asBytes, asFloat, withMembers } from "./json-to-value.ts";

/** RFC 3339, and the years of six digits that `toISOString` writes. */
const timePattern =
  /^((?:\d{4}|[+-]\d{6})-\d\d-\d\d)T\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)$/i;

/** The fields that one value has needed so far. Finding a field costs more than converting it. */
type Children = Map<SchemaField, Map<string, SchemaField>>;

/** A part stays as it is if the schema allows its JSON type, or if it fits nothing. */
export function packedValueOf(
  field: SchemaField,
  json: unknown,
  children: Children = new Map(),
): unknown {
  const { variants } = field;
  if (variants.length === 0) return json;
  if (Array.isArray(json)) {
    const isTuple = variants.some(({ prefixItems, items }) => Array.isArray(prefixItems ?? items));
    const element = isTuple ? undefined : childOf(field, "0", children);
    return json.map((each, index) =>
      packedValueOf(element ?? field.at([`${index}`]), each, children),
    );
  }
  if (typeof json === "object")
    return withMembers(
      json,
      (key) => childOf(field, key, children),
      (child, each) => packedValueOf(child, each, children),
    );
  const allows = (kind: string): boolean =>
    variants.some(
      ({ type, instanceOf }) =>
        instanceOf === kind || type === kind || (Array.isArray(type) && type.includes(kind)),
    );
  const allowsNumber = allows("number") || allows("integer");
  if (typeof json === "number") return allows("BigInt") && !allowsNumber ? asBigint(json) : json;
  // JavaScript writes the double 2^63 as 9223372036854776000.
  if (typeof json === "bigint")
    return allowsNumber && !allows("BigInt") && `${Number(json)}` === `${json}`
      ? Number(json)
      : json;
  if (typeof json !== "string" || variants.some((each) => allowsText(each, json))) return json;
  if (allows("Date") && isTime(json)) return new Date(json);
  if (allows("Uint8Array")) return asBytes(json);
  if (allows("BigInt") && /^-?\d{1,400}$/.test(json)) return BigInt(json);
  return allowsNumber ? asFloat(json) : json;
}

function childOf(field: SchemaField, name: string, children: Children): SchemaField {
  const known = children.get(field) ?? new Map<string, SchemaField>();
  const child = known.get(name) ?? field.at([name]);
  children.set(field, known.set(name, child));
  return child;
}

function allowsText({ type, const: only, enum: choices }: Keywords, text: string): boolean {
  if (only !== undefined) return only === text;
  return Array.isArray(choices) ? choices.includes(text) : [type].flat().includes("string");
}

function isTime(text: string): boolean {
  const [, day] = timePattern.exec(text) ?? [];
  if (day === undefined || Number.isNaN(Date.parse(text))) return false;
  // `Date` turns 30 February into a day in March.
  return new Date(day).getUTCDate() === Number(day.slice(-2));
}

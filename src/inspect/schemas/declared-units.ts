/** Reads the units that a JSON Schema or an Avro schema declares. The schema may be malformed. */
import { listOf } from "../../codec/json-schema/children.ts";
import { readFields, type SchemaField } from "../../codec/json-schema/fields.ts";
import type { SchemaText } from "../../plexus/network/description.ts";
import { isObject } from "../../util/checks/is-object.ts";

const depthMax = 64;
const jsonTypes = new Map([
  ...["null", "boolean", "string"].map((name) => [name, name] as const),
  ...["int", "long", "float", "double"].map((name) => [name, "number"] as const),
  ...["bytes", "fixed", "enum"].map((name) => [name, "string"] as const),
]);
/** By the end of a logical type, such as `timestamp-millis`. */
const timeUnits = new Map([
  ["millis", "ms"],
  ["micros", "µs"],
  ["nanos", "ns"],
]);

/** The whole value as a field, of which only the units are complete. Undefined if there are none. */
export function readUnits(schema: SchemaText | undefined): SchemaField | undefined {
  if (schema === undefined || !/"(?:unit|logicalType)"/.test(schema.text)) return undefined;
  if (schema.notation !== "avro") return readFields(schema);
  try {
    const named = new Map<string, object>();
    const root = jsonSchemaOf(JSON.parse(schema.text), "", named, 0);
    const text = JSON.stringify({ ...root, $defs: Object.fromEntries(named) });
    return readFields({ notation: "json-schema", text });
  } catch {
    // A peer can announce any text.
    return undefined;
  }
}

/** @param named Collects the named types, by their full names. */
function jsonSchemaOf(
  node: unknown,
  namespace: string,
  named: Map<string, object>,
  depth: number,
): object {
  if (depth > depthMax) return {};
  const inner = (type: unknown, space = namespace): object =>
    jsonSchemaOf(type, space, named, depth + 1);
  if (Array.isArray(node)) return { anyOf: node.map((each) => inner(each)) };
  if (typeof node === "string") {
    const type = jsonTypes.get(node);
    return type === undefined ? { $ref: `#/$defs/${fullNameOf(node, namespace)}` } : { type };
  }
  if (!isObject(node)) return {};
  const { type, name, logicalType, items, values, fields, namespace: space = namespace } = node;
  const unit = node["unit"] ?? timeUnits.get(String(logicalType).replace(/.*-/, ""));
  if (type === "array") return { type, items: inner(items), unit };
  if (type === "map") return { type: "object", additionalProperties: inner(values), unit };
  if (type !== "record" && type !== "enum" && type !== "fixed")
    return { allOf: [inner(type)], unit };
  const fullName = fullNameOf(String(name), String(space));
  const ownSpace = fullName.split(".").slice(0, -1).join(".");
  const members = listOf(fields).filter(isObject);
  const properties = Object.fromEntries(
    members.map((each) => [String(each["name"]), inner(each, ownSpace)]),
  );
  const required = Object.keys(properties);
  named.set(fullName, type === "record" ? { type: "object", properties, required } : inner(type));
  return { $ref: `#/$defs/${fullName}`, unit };
}

function fullNameOf(name: string, namespace: string): string {
  return name.includes(".") || namespace === "" ? name : `${namespace}.${name}`;
}

/** Finds the scalar fields in the JSON Schema of a neuron. */
import { readFields, type SchemaField } from "../../codec/json-schema/fields.ts";
import type { Keywords } from "../../codec/json-schema/subschema.ts";
import type { Neuron } from "../../core/neuron.ts";

type FieldKind = "number" | "boolean" | "string" | "enum" | "timestamp";

export interface Field {
  /** The property names that lead to the field. Empty if the whole value is a scalar. */
  readonly path: readonly string[];
  readonly kind: FieldKind;
  /** The field's subschema, with references and nullability resolved. */
  readonly keywords: Keywords;
}

export interface SchemaFields {
  /** By dotted path. */
  readonly scalars: ReadonlyMap<string, Field>;
  /** All top-level properties, including those that are not scalar. */
  readonly properties: readonly string[];
  readonly required: readonly string[];
}

/** The same depth as in the type `FieldsOf`. */
const depthMax = 4;

/** @returns undefined if the codec has no JSON Schema. */
export function schemaFieldsOf({ codec: { schema } }: Neuron): SchemaFields | undefined {
  const root = readFields(schema);
  if (root === undefined) return undefined;
  const scalars = new Map<string, Field>();
  const visit = (field: SchemaField, path: readonly string[], outer: readonly unknown[]): void => {
    const kind = kindOf(field);
    if (kind !== undefined) {
      const { keywords, unit = keywords["unit"] } = field;
      scalars.set(path.join(".") || "value", { path, kind, keywords: { ...keywords, unit } });
      return;
    }
    const own = field.variants.flatMap(({ properties }) => properties ?? []);
    const isRecursive = own.every((properties) => outer.includes(properties));
    if (isRecursive || path.length === depthMax) return;
    for (const [name, child] of field.fields()) visit(child, [...path, name], [...outer, ...own]);
  };
  visit(root, [], []);
  return { scalars, properties: [...root.fields().keys()], required: root.required };
}

/** The value at `path`; undefined if it is absent. */
export function valueAt(value: unknown, path: readonly string[]): unknown {
  let found = value;
  for (const name of path) {
    if (typeof found !== "object" || found === null) return undefined;
    found = Reflect.get(found, name);
  }
  // An absent field with a name like `constructor` finds a method.
  return typeof found === "function" ? undefined : found;
}

function kindOf({ keywords, types: declared }: SchemaField): FieldKind | undefined {
  const { format, instanceOf } = keywords;
  if (instanceOf === "Date") return "timestamp";
  if (instanceOf === "BigInt") return "number";
  const members: readonly unknown[] = [keywords["enum"] ?? keywords["const"] ?? []].flat();
  const given = members.filter((member) => member !== null).map((member) => typeof member);
  const types = new Set((declared.length > 0 ? declared : given).filter((each) => each !== "null"));
  if (types.delete("integer")) types.add("number");
  const [only, other] = types;
  if (other !== undefined) return undefined;
  if (only === "number" || only === "boolean") return only;
  if (only !== "string") return undefined;
  if ("enum" in keywords) return "enum";
  return format === "date-time" ? "timestamp" : "string";
}

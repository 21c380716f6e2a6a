/** Finds the scalar fields in the JSON Schema of a neuron. */
import {
  type Keywords,
  lookUp,
  type Part,
  partsByName,
  partsIn,
  without,
} from "../../codec/json-schema/subschema.ts";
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
const referencesMax = 16;

/** @returns undefined if the codec has no JSON Schema. */
export function schemaFieldsOf({ codec: { schema } }: Neuron): SchemaFields | undefined {
  if (schema?.notation !== "json-schema") return undefined;
  // "as": the notation says so.
  const root = JSON.parse(schema.text) as Part;
  const scalars = new Map<string, Field>();
  const visit = (part: Part, path: readonly string[], parents: readonly unknown[]): void => {
    const keywords = resolved(root, part);
    const kind = kindOf(keywords);
    if (kind !== undefined) scalars.set(path.join(".") || "value", { path, kind, keywords });
    const { properties } = keywords;
    if (kind !== undefined || path.length === depthMax || parents.includes(properties)) return;
    for (const [name, child] of partsByName(keywords, "properties")) {
      visit(child, [...path, name], [...parents, properties]);
    }
  };
  visit(root, [], []);
  const top = resolved(root, root);
  const properties = [...partsByName(top, "properties").keys()];
  return { scalars, properties, required: stringsIn(top["required"]) };
}

/** The strings of an array, such as that of `enum` or `required`. */
export function stringsIn(list: unknown): readonly string[] {
  return Array.isArray(list) ? list.filter((each) => typeof each === "string") : [];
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

/** Follows `$ref`, unwraps a union with null, and turns a union of constants into an `enum`. */
function resolved(root: Part, part: Part, depth = 0): Keywords {
  if (typeof part === "boolean" || depth > referencesMax) return {};
  const own = without(part, "$ref", "anyOf", "oneOf");
  const { $ref } = part;
  if (typeof $ref === "string") {
    return { ...resolved(root, lookUp(root, $ref) ?? true, depth + 1), ...own };
  }
  const variants = (partsIn(part, "anyOf") ?? partsIn(part, "oneOf") ?? [])
    .map((variant) => resolved(root, variant, depth + 1))
    .filter(({ type }) => type !== "null");
  if (variants.length <= 1) return { ...variants[0], ...own };
  const isEnum = variants.every((variant) => "const" in variant);
  return isEnum ? { enum: variants.map((variant) => variant["const"]), ...own } : own;
}

function kindOf(keywords: Keywords): FieldKind | undefined {
  const { type, format, instanceOf } = keywords;
  if (instanceOf === "Date") return "timestamp";
  if (instanceOf === "BigInt") return "number";
  const members: readonly unknown[] = [keywords["enum"] ?? keywords["const"] ?? []].flat();
  const given = members.filter((member) => member !== null).map((member) => typeof member);
  const types = new Set([type ?? given].flat().filter((each) => each !== "null"));
  if (types.delete("integer")) types.add("number");
  const [only, other] = types;
  if (other !== undefined) return undefined;
  if (only === "number" || only === "boolean") return only;
  if (only !== "string") return undefined;
  if ("enum" in keywords) return "enum";
  return format === "date-time" ? "timestamp" : "string";
}

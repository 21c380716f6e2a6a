/** Turns the fields of a JSON Schema into the rows of the schema tab and the controls of the form. */
import { readFields, type SchemaField } from "plexo/schemas";

export interface Shape {
  /** The property names from the root to here; `[]` stands for the items of an array. */
  readonly path: readonly string[];
  /** `other` is whatever has no control of its own: arrays, unions, records and recursion. */
  readonly kind: "object" | "choice" | "number" | "integer" | "string" | "other";
  /** For people: `number`, `array of string`, `string or null`. */
  readonly typeText: string;
  readonly isOptional: boolean;
  readonly unit: string | undefined;
  readonly description: string | undefined;
  /** `−2 to 30`, `at most 80 characters`. */
  readonly range: string | undefined;
  /** The JSON of each permitted value of a `choice`. */
  readonly choices: readonly string[];
  readonly children: readonly Shape[];
}

type Schema = SchemaField["keywords"];

const depthMax = 6;
/** References can make a short schema expand exponentially. */
const fieldCountMax = 300;

/** Returns undefined if `text` is not a JSON object. */
export function shapeOf(text: string): Shape | undefined {
  const root = readFields({ notation: "json-schema", text });
  if (root === undefined || root.variants.length === 0) return undefined;
  let fieldCount = 0;

  const read = (field: SchemaField, path: readonly string[], isOptional: boolean): Shape => {
    const { keywords, required, description } = field;
    const items = field.read(keywords.items);
    const fitsIn = (): boolean => path.length < depthMax && fieldCount <= fieldCountMax * 2;
    const fields = fitsIn() ? [...field.fields()] : [];
    fieldCount += fields.length + 1;
    const hasRoom = fitsIn();
    const children = (hasRoom ? fields : []).map(([name, child]) => {
      return read(child, [...path, name], !required.includes(name));
    });
    const choices = choicesOf(keywords);
    const kind = kindOf(field, children.length > 0, choices.length > 0);
    if (hasRoom && "properties" in items.keywords) {
      children.push(...read(items, [...path, "[]"], false).children);
    }
    return {
      path,
      kind,
      typeText: typeTextOf(field, 2),
      isOptional,
      unit: field.unit ?? ("prefixItems" in keywords ? undefined : items.unit),
      description,
      range: rangeOf(keywords),
      choices,
      children,
    };
  };
  return read(root, [], false);
}

/** Returns a choice without the quotes of a string. */
export function choiceText(json: string): string {
  return json.startsWith('"') && json !== '""' ? String(JSON.parse(json)) : json;
}

function kindOf(field: SchemaField, hasChildren: boolean, hasChoices: boolean): Shape["kind"] {
  // Only JSON text can hold null.
  if (field.isNullable) return "other";
  if (hasChoices) return "choice";
  if (hasChildren) return "object";
  const { type } = field.keywords;
  return type === "number" || type === "integer" || type === "string" ? type : "other";
}

function choicesOf(schema: Schema): readonly string[] {
  if (schema.type === "boolean" && !("const" in schema)) return ["false", "true"];
  const values = "const" in schema ? [schema.const] : listOf(schema.enum);
  return values.length > 500 ? [] : [...new Set(values.map((value) => JSON.stringify(value)))];
}

function typeTextOf(field: SchemaField, depth: number): string {
  const { anyOf, oneOf, type, items, format } = field.keywords;
  const inner = (each: unknown) => typeTextOf(field.read(each), depth - 1);
  const variants = listOf(anyOf ?? oneOf).slice(0, 10);
  if (variants.length > 0 && depth > 0) return [...new Set(variants.map(inner))].join(" or ");
  if (type === "array" && field.read(items).variants.length > 0 && depth > 0) {
    return `array of ${inner(items)}`;
  }
  const names = field.isNullable ? [] : field.types;
  const suffix = typeof format === "string" && format !== "" ? ` (${format})` : "";
  return `${names.join(" or ") || "any"}${suffix}`;
}

function rangeOf(schema: Schema): string | undefined {
  if (schema.type === "string") return spanOf(schema.minLength, schema.maxLength, " characters");
  if (schema.type === "array") return spanOf(schema.minItems, schema.maxItems, " items");
  const [above, below] = [boundOf(schema.exclusiveMinimum), boundOf(schema.exclusiveMaximum)];
  const parts = [
    above && `above ${above}`,
    spanOf(schema.minimum, schema.maximum, ""),
    below && `below ${below}`,
  ];
  return parts.filter(Boolean).join(", ") || undefined;
}

function spanOf(minimum: unknown, maximum: unknown, suffix: string): string | undefined {
  const [low, high] = [boundOf(minimum), boundOf(maximum)];
  if (low && high) return `${low} to ${high}${suffix}`;
  if (low) return `at least ${low}${suffix}`;
  return high && `at most ${high}${suffix}`;
}

/** zod bounds every integer by the safe range, which tells a reader nothing. */
function boundOf(value: unknown): string | undefined {
  if (typeof value !== "number" || Math.abs(value) >= Number.MAX_SAFE_INTEGER) return undefined;
  return String(value).replace(/^-/, "−");
}

function listOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}

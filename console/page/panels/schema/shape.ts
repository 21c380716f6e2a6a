/** Reads a JSON Schema as a tree of fields. The schema comes from the network, so nothing in it is trusted. */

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

type Schema = Readonly<Record<string, unknown>>;

const depthMax = 6;
/** References can make a short schema expand exponentially. */
const fieldCountMax = 300;

/** Returns undefined if `text` is not a JSON object. */
export function shapeOf(text: string): Shape | undefined {
  let root: unknown;
  try {
    root = JSON.parse(text);
  } catch {
    return undefined;
  }
  if (!isSchema(root)) return undefined;
  let fieldCount = 0;

  const read = (source: unknown, path: readonly string[], isOptional: boolean): Shape => {
    const schema = resolve(source, root);
    const items = resolve(schema.items, root);
    const properties = Object.entries(isSchema(schema.properties) ? schema.properties : {});
    fieldCount += properties.length + 1;
    const hasRoom = path.length < depthMax && fieldCount <= fieldCountMax * 2;
    const required = listOf(schema.required);
    const children = (hasRoom ? properties : []).map(([name, child]) => {
      return read(child, [...path, name], !required.includes(name));
    });
    const choices = choicesOf(schema);
    const kind = kindOf(schema, children.length > 0, choices.length > 0);
    if (hasRoom && isSchema(items.properties)) {
      children.push(...read(items, [...path, "[]"], false).children);
    }
    return {
      path,
      kind,
      typeText: typeTextOf(schema, root, 2),
      isOptional,
      unit: textOf(schema.unit),
      description: textOf(schema.description),
      range: rangeOf(schema),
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

function kindOf({ type }: Schema, hasChildren: boolean, hasChoices: boolean): Shape["kind"] {
  if (hasChoices) return "choice";
  if (hasChildren) return "object";
  return type === "number" || type === "integer" || type === "string" ? type : "other";
}

function choicesOf(schema: Schema): readonly string[] {
  if (schema.type === "boolean" && !("const" in schema)) return ["false", "true"];
  const values = "const" in schema ? [schema.const] : listOf(schema.enum);
  return values.length > 500 ? [] : [...new Set(values.map((value) => JSON.stringify(value)))];
}

function typeTextOf(schema: Schema, root: unknown, depth: number): string {
  const inner = (each: unknown) => typeTextOf(resolve(each, root), root, depth - 1);
  const variants = listOf(schema.anyOf ?? schema.oneOf).slice(0, 10);
  if (variants.length > 0 && depth > 0) return [...new Set(variants.map(inner))].join(" or ");
  if (schema.type === "array" && isSchema(schema.items) && depth > 0) {
    return `array of ${inner(schema.items)}`;
  }
  const names = [schema.type].flat().filter((each) => typeof each === "string");
  const format = textOf(schema.format);
  return `${names.join(" or ") || "any"}${format === undefined ? "" : ` (${format})`}`;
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

/** Follows references within the document. */
function resolve(source: unknown, root: unknown): Schema {
  let schema = isSchema(source) ? source : {};
  for (let count = 0; count < depthMax; count++) {
    const { $ref, ...rest } = schema;
    if (typeof $ref !== "string" || !$ref.startsWith("#")) break;
    let target = root;
    for (const part of $ref.split("/").slice(1)) {
      const name = part.replaceAll("~1", "/").replaceAll("~0", "~");
      target = isSchema(target) ? target[name] : undefined;
    }
    schema = { ...(isSchema(target) ? target : {}), ...rest };
  }
  return schema;
}

function isSchema(value: unknown): value is Schema {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function listOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}

function textOf(value: unknown): string | undefined {
  return typeof value === "string" && value !== "" ? value : undefined;
}

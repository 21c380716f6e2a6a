/** Restates the keywords of one schema in the forms that generators of clients understand. */
import { listOf } from "../../codec/json-schema/children.ts";
import { type Keywords, memberOf, without } from "../../codec/json-schema/subschema.ts";
import { typesIn } from "../../codec/json-schema/variants.ts";
import { bytes, time } from "../catalog/json-forms.ts";

/** The JSON forms of the classes that MessagePack and CBOR carry. */
const classes = new Map<unknown, Keywords>([
  ["Date", time],
  ["Uint8Array", bytes],
  ["BigInt", { type: "integer" }],
]);
/** These belong to the document from which the schema came. */
export const ofDocument: readonly string[] = [
  "$schema",
  "$id",
  "id",
  "$defs",
  "definitions",
  "$comment",
  "discriminator",
];

/** Leaves the subschemas as they are. */
export function forGenerators(part: Keywords): Keywords {
  const json = {
    ...without(part, "instanceOf", ...ofDocument),
    ...classes.get(part["instanceOf"]),
  };
  return withDescription(withLiterals(withEnum(withItems(withFormat(withOneType(json))))));
}

function withFormat(part: Keywords): Keywords {
  const { format, pattern } = part;
  const types = typesIn(part) ?? [];
  // Without a format, Go has float32, and an int that has 32 bits on some machines.
  if (types.includes("number")) return { ...part, format: format === "float" ? format : "double" };
  if (types.includes("integer")) return { format: "int64", ...part };
  // The date classes of Python and Go write an offset, so a client needs a string for this pattern.
  if (format === "date-time" && typeof pattern === "string" && pattern.endsWith("(?:Z))$"))
    return {
      description: "A time in UTC, such as 2026-01-31T10:00:00Z",
      ...without(part, "format"),
    };
  return part;
}

/** Gives every array a schema in `items`. The Python generator refuses `false`; Go's reads nothing else. */
function withItems(part: Keywords): Keywords {
  if (!typesIn(part)?.includes("array")) return part;
  const isDraft7 = Array.isArray(part["items"]);
  const prefixItems = listOf(part[isDraft7 ? "items" : "prefixItems"]);
  const rest = part[isDraft7 ? "additionalItems" : "items"] ?? {};
  const { length } = prefixItems;
  const array = {
    ...without(part, "additionalItems", "prefixItems"),
    ...(length > 0 && { prefixItems }),
  };
  const maxItems = Math.min(
    Number(part["maxItems"] ?? Infinity),
    rest === false ? length : Infinity,
  );
  if (length === 0)
    return rest === false ? { ...array, items: {}, maxItems } : { ...array, items: rest };
  if (maxItems <= length) return { ...array, items: choiceOf(prefixItems), maxItems };
  // No generator has tuples with a rest. They get a list, and ignore the exact rule under `not`.
  const violations = [
    { not: { prefixItems, items: rest } },
    ...("not" in part ? [part["not"]] : []),
  ];
  return {
    ...without(array, "prefixItems"),
    items: choiceOf([...prefixItems, rest]),
    not: choiceOf(violations),
  };
}

function choiceOf(parts: readonly unknown[]): unknown {
  const distinct = [...new Map(parts.map((each) => [JSON.stringify(each), each])).values()];
  return distinct.length > 1 ? { anyOf: distinct } : distinct[0];
}

/** Go has no type for a list of types, but it has one for a union. */
function withOneType(part: Keywords): Keywords {
  const types = listOf(part["type"]);
  const isPlain = !["anyOf", "enum", "const"].some((keyword) => keyword in part);
  const isScalar = !types.includes("object") && !types.includes("array");
  if (!isPlain || !isScalar || types.filter((type) => type !== "null").length < 2) return part;
  return { ...without(part, "type"), anyOf: types.map((type) => ({ type })) };
}

/** The Python generator needs strings or integers, whose names differ in more than case and punctuation. */
function withEnum(part: Keywords): Keywords {
  const values = listOf(part["enum"]);
  if (values.every(Number.isInteger)) return part;
  if (!values.every((each) => typeof each === "string")) {
    const anyOf = values.map((each) => ({ const: each }));
    return { ...without(part, "enum", "x-enum-varnames", "type", "format"), anyOf };
  }
  const names = values.map((each) => each.replace(/[^a-z\d]/gi, "").toLowerCase());
  if (new Set(names).size === names.length) return part;
  return { "x-enum-varnames": names.map((name, index) => `Value${index}_${name}`), ...part };
}

/** A Python client raises at the first `const` of a union that does not match, but goes on after other branches. */
function withLiterals(part: Keywords): Keywords {
  const keyword = "anyOf" in part ? "anyOf" : "oneOf";
  const branches = listOf(part[keyword]);
  const literals = branches.map((branch) => memberOf(branch, "const"));
  if (literals.every((each) => each === undefined)) return part;
  const strings = [...new Set(literals.filter((each) => typeof each === "string"))];
  const others = literals.flatMap((value, index) => {
    if (typeof value === "string") return [];
    if (typeof value === "number") return [{ type: "number", minimum: value, maximum: value }];
    if (typeof value === "boolean") return [{ type: "boolean", not: { const: !value } }];
    return [value === null ? { type: "null" } : branches[index]];
  });
  const names = strings.length > 0 ? [{ type: "string", enum: strings }] : [];
  return { ...part, [keyword]: [...names, ...others] };
}

/**
 * Generated models show only the description. The Python generator would name a class after its
 * title, and drop a model whose default is an object.
 */
function withDescription(part: Keywords): Keywords {
  const { title, description, unit, default: fallback } = part;
  const isComposite = typeof fallback === "object" && fallback !== null;
  const lines = [
    description ?? title,
    typeof unit === "string" && `Unit: ${unit}`,
    isComposite && `Default: ${JSON.stringify(fallback)}`,
  ].filter((line) => typeof line === "string");
  return {
    ...without(part, "title", "description", ...(isComposite ? ["default"] : [])),
    ...(lines.length > 0 && { description: lines.join("\n") }),
  };
}

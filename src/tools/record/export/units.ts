/** Finds the unit of a field: in the sender's JSON Schema, or in a sibling field named `unit`. */
import type { SchemaText } from "../../../plexus/network/description.ts";

type Members = Readonly<Record<string, unknown>>;

/** Bounds the work for schemas with many alternatives, or with cycles. */
const variantsMax = 64;
const unitLengthMax = 32;

/** Returns the `unit` keyword at a path. The schema may be malformed. */
export function declaredUnitOf(schema: SchemaText, path: readonly string[]): string | undefined {
  if (schema.notation !== "json-schema" || !schema.text.includes('"unit"')) return undefined;
  let root: unknown;
  try {
    root = JSON.parse(schema.text);
  } catch {
    // A peer can announce any text. It then describes nothing.
    return undefined;
  }
  let nodes = variantsOf([root], root);
  for (const name of path) {
    const children = nodes.map(
      ({ properties, prefixItems, items, additionalProperties }) =>
        memberOf(properties, name) ??
        memberOf(prefixItems, name) ??
        (Array.isArray(items) ? memberOf(items, name) : items) ??
        additionalProperties,
    );
    nodes = variantsOf(children, root);
  }
  return nodes.map(({ unit }) => unit).find(isUnit);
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

/** Returns the schemas, and those that they refer to or combine. */
function variantsOf(schemas: readonly unknown[], root: unknown): readonly Members[] {
  const found = new Set(schemas.filter(isObject));
  for (const { allOf, anyOf, oneOf, $ref } of found) {
    for (const part of [resolve($ref, root), allOf, anyOf, oneOf].flat()) {
      if (isObject(part) && found.size < variantsMax) found.add(part);
    }
  }
  return [...found];
}

function resolve(reference: unknown, root: unknown): unknown {
  if (typeof reference !== "string" || !/^#(?:\/|$)/.test(reference)) return undefined;
  const names = reference.split("/").slice(1);
  return names.reduce(
    (node, name) => memberOf(node, name.replaceAll("~1", "/").replaceAll("~0", "~")),
    root,
  );
}

function memberOf(value: unknown, name: string): unknown {
  return isObject(value) && Object.hasOwn(value, name) ? value[name] : undefined;
}

function isObject(value: unknown): value is Members {
  return typeof value === "object" && value !== null;
}

function isUnit(value: unknown): value is string {
  return typeof value === "string" && value !== "" && value.length <= unitLengthMax;
}

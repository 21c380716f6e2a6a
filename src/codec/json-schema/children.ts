/** Finds the subschemas directly below a JSON Schema, which may be malformed. */
import { type Keywords, memberOf } from "./subschema.ts";

/** The subschema for a property name or an array index. */
export function childOf(node: Keywords, name: string): unknown {
  const { properties, prefixItems, items, additionalProperties } = node;
  return (
    memberOf(properties, name) ??
    memberOf(prefixItems, name) ??
    (Array.isArray(items) ? memberOf(items, name) : items) ??
    additionalProperties
  );
}

export function branchesOf(node: unknown): readonly unknown[] {
  return [...listOf(memberOf(node, "anyOf")), ...listOf(memberOf(node, "oneOf"))];
}

export function listOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}

/** What a plot takes from the schema of a field: unit, description and enumeration. */
import type { SchemaField } from "plexo/schemas";

export interface Hint {
  readonly hasUnit: boolean;
  readonly description: string | undefined;
  /** The strings of an enumeration. */
  readonly states: readonly string[] | undefined;
  /** True if any string is allowed. */
  readonly isFreeText: boolean;
}

const statesMax = 64;

export function hintOf({ units, description, variants }: SchemaField): Hint {
  const choices = variants.flatMap((each) => [...listOf(each["enum"]), each["const"]]);
  const states = [...new Set(choices.filter((each) => typeof each === "string"))];
  const isText = variants.some(({ type }) => [type].flat().includes("string"));
  return {
    hasUnit: units.length > 0,
    description: description?.slice(0, 500),
    states: states.length > 0 ? states.slice(0, statesMax) : undefined,
    isFreeText: isText && states.length === 0,
  };
}

/** Reads only own members, so that names such as `__proto__` and `constructor` are harmless. */
export function memberOf(value: unknown, name: string): unknown {
  if (typeof value !== "object" || value === null || !Object.hasOwn(value, name)) return undefined;
  return Reflect.get(value, name);
}

export function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

export function listOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}

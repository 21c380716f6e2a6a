/** Lists the fields of a value with their units. */
import type { SchemaField } from "../../codec/json-schema/fields.ts";
import { unitChange } from "../../codec/units.ts";
import { isObject } from "../../util/checks/is-object.ts";
import { siblingUnitOf } from "./sibling-unit.ts";

/** A field that is not an object. */
export interface Leaf {
  /** Such as `probe.celsius`; empty for the whole value. */
  readonly name: string;
  readonly value: unknown;
  readonly unit: string | undefined;
}

const depthMax = 8;
/** The first elements of a long array stand for all. */
const elementsMax = 16;

/** @param whole The value of the message, on which the units in a union depend. */
export function leavesOf(
  value: unknown,
  field?: SchemaField,
  whole: unknown = value,
  path: readonly string[] = [],
  siblingUnit?: string,
): Leaf[] {
  if (!isObject(value) || Array.isArray(value) || path.length >= depthMax)
    return [
      { name: path.join("."), value, unit: siblingUnit ?? (field && unitOf(value, field, whole)) },
    ];
  return Object.entries(value).flatMap(([name, each]) =>
    leavesOf(each, field?.at([name]), whole, [...path, name], siblingUnitOf(value, name)),
  );
}

/** An array has the unit on which its elements agree. */
function unitOf(value: unknown, field: SchemaField, whole: unknown): string | undefined {
  const own = field.unitIn(whole);
  if (own !== undefined || !Array.isArray(value)) return own;
  const length = Math.min(Math.max(value.length, 1), elementsMax);
  const units = Array.from({ length }, (_, index) => field.at([`${index}`]).unitIn(whole));
  return new Set(units).size === 1 ? units[0] : undefined;
}

/** The fields to which the readings of one value give different units. */
export function disputedIn(readings: readonly (readonly Leaf[])[]): Set<string> {
  const leaves = readings.flat().filter(({ unit }) => unit !== undefined);
  const units = new Map(leaves.map(({ name, unit }) => [name, unit]));
  return new Set(
    leaves.flatMap(({ name, unit }) =>
      unitChange(units.get(name), unit).length === 0 ? [] : name,
    ),
  );
}

/** Flattens the values of one type into cells, and adds a column for each new field and unit. */

import type { SchemaField } from "../../codec/json-schema/fields.ts";
import { readUnits } from "../../inspect/schemas/declared-units.ts";
import { isUnit, siblingUnitOf } from "../../inspect/schemas/sibling-unit.ts";
import { jsonOfValue } from "../../inspect/schemas/value-to-json.ts";
import type { SchemaText } from "../../plexus/network/description.ts";
import type { Cell } from "./row.ts";

export const columnsMax = 250;
const nodesMax = 4 * columnsMax;
const elementsMax = 16;
const depthMax = 8;
const nameLengthMax = 200;

/** A position in the values, such as `cone.celsius`. */
class FieldNode {
  readonly path: readonly string[];
  readonly children = new Map<string, FieldNode>();
  /** The column for each unit. Values of different units never share one. */
  readonly columns = new Map<string | undefined, number>();
  readonly declared = new Map<SchemaText, SchemaField | undefined>();

  constructor(path: readonly string[]) {
    this.path = path;
  }
}

export interface Column {
  readonly name: string;
  readonly unit?: string | undefined;
}

export class Fields {
  /** One for each column, in the order of their appearance. */
  readonly columns: Column[] = [];
  /** True if the unit of some field depends on the variant of a union. */
  hasVariantUnits = false;
  readonly #columnsByName = new Map<string, number[]>();
  readonly #root = new FieldNode([]);
  #nodeCount = 0;
  #restColumn: number | undefined;
  // The state of the current call of `flatten`.
  #cells: Cell[] = [];
  #schema: SchemaText | undefined;
  #value: unknown;
  #rest: [string, unknown][] = [];

  /** True if some fields have no column of their own. */
  get hasOverflowed(): boolean {
    return this.#restColumn !== undefined;
  }

  /** Returns a sparse array, indexed like `columns`. */
  flatten(value: unknown, schema: SchemaText | undefined): Cell[] {
    this.#cells = [];
    if (this.#rest.length > 0) this.#rest = [];
    this.#schema = schema;
    this.#value = value;
    this.#visit(this.#root, value, undefined);
    if (this.#rest.length > 0) {
      this.#restColumn ??= this.columns.push({ name: "other fields" }) - 1;
      this.#cells[this.#restColumn] = jsonOfValue(Object.fromEntries(this.#rest));
    }
    return this.#cells;
  }

  /** Returns the columns of a field, one for each unit. */
  columnsOf(name: string): readonly number[] {
    return this.#columnsByName.get(name) ?? [];
  }

  #visit(node: FieldNode, value: unknown, siblingUnit: string | undefined): void {
    if (value === null) return;
    const isLong = Array.isArray(value) && value.length > elementsMax;
    if (typeof value !== "object" || isLong || node.path.length >= depthMax) {
      const column = this.#columnOf(node, this.#declaredUnitOf(node) ?? siblingUnit);
      if (column === undefined) this.#rest.push([node.path.join("."), value]);
      else this.#cells[column] = cellOf(value);
      return;
    }
    // "as": any object can be read by its own keys.
    const members = value as Readonly<Record<string, unknown>>;
    // The unit of an array is that of its elements.
    const arrayUnit = Array.isArray(value)
      ? (this.#declaredUnitOf(node) ?? siblingUnit)
      : undefined;
    for (const name of Object.keys(members)) {
      const child = node.children.get(name) ?? this.#addChild(node, name);
      if (child === undefined) this.#rest.push([[...node.path, name].join("."), members[name]]);
      else this.#visit(child, members[name], arrayUnit ?? siblingUnitOf(members, name));
    }
  }

  #addChild(parent: FieldNode, name: string): FieldNode | undefined {
    if (this.#nodeCount >= nodesMax || name.length > nameLengthMax) return undefined;
    const child = new FieldNode([...parent.path, name]);
    parent.children.set(name, child);
    this.#nodeCount += 1;
    return child;
  }

  #declaredUnitOf({ declared, path }: FieldNode): string | undefined {
    const schema = this.#schema;
    if (schema === undefined) return undefined;
    if (!declared.has(schema)) declared.set(schema, declaredFieldOf(schema, path));
    const field = declared.get(schema);
    this.hasVariantUnits ||= field !== undefined && field.unit === undefined;
    const unit = field?.unitIn(this.#value);
    return isUnit(unit) ? unit : undefined;
  }

  #columnOf(node: FieldNode, unit: string | undefined): number | undefined {
    let column = node.columns.get(unit);
    if (column === undefined && this.columns.length < columnsMax) {
      const name = node.path.join(".") || "value";
      column = this.columns.push({ name, unit }) - 1;
      this.#columnsByName.set(name, [...this.columnsOf(name), column]);
      node.columns.set(unit, column);
    }
    return column;
  }
}

/** Spreadsheets show 15 digits of a number, so longer integers become text. */
function cellOf(value: unknown): Cell {
  if (typeof value === "string" || typeof value === "boolean") return value;
  if (typeof value === "bigint") return Math.abs(Number(value)) < 1e15 ? Number(value) : `${value}`;
  if (typeof value !== "number") return jsonOfValue(value);
  if (!Number.isFinite(value)) return String(value);
  const size = Math.abs(value);
  return size >= 1e15 && size <= 2 ** 64 && Number.isInteger(value) ? `${BigInt(value)}` : value;
}

/** Returns the field at a path, if it can have a unit. The schema may be malformed. */
function declaredFieldOf(schema: SchemaText, path: readonly string[]): SchemaField | undefined {
  const field = readUnits(schema)?.at(path);
  return field?.units.length === 0 ? undefined : field;
}

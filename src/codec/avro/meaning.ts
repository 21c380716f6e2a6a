/** Finds changed units and renamed fields between two Avro schemas. */
import { isObject } from "../../util/checks/is-object.ts";
import { below, changeOf, type Outline, renames } from "../changes.ts";
import { pointerOf } from "../data/validation-error.ts";
import { hasContent, RecordRules } from "../record-rules.ts";
import type { Obstacle } from "../schema.ts";
import { unitChange, unitsInFields } from "../units.ts";
import { shortNameOf } from "./schema-resolution.ts";

/** A type or a field, of a schema that avsc has accepted. */
interface Node {
  readonly name: string;
  readonly aliases?: readonly string[];
  readonly fields?: readonly Node[];
  readonly [attribute: string]: unknown;
}

/** Copies the attributes that avsc drops, and that give a number its meaning, into its export. */
export function withUnits(exported: unknown, given: unknown): unknown {
  if (Array.isArray(exported) && Array.isArray(given)) {
    return exported.map((each, index) => withUnits(each, given[index]));
  }
  if (!isObject(given)) return exported;
  const node: Record<string, unknown> = isObject(exported) ? { ...exported } : { type: exported };
  for (const name of ["type", "items", "values", "fields"]) {
    if (name in node) node[name] = withUnits(node[name], given[name]);
  }
  for (const name of ["unit", "logicalType", "precision", "scale"]) {
    if (given[name] !== undefined) node[name] = given[name];
  }
  return Object.keys(node).length > 1 ? node : exported;
}

export interface ChangesOfMeaning {
  readonly obstacles: readonly Obstacle[];
  /** Those of the obstacles that harm every payload. */
  readonly outsideRecords: readonly Obstacle[];
  /** Finds the others in a payload, by the short names of the writer's records. */
  readonly rules: RecordRules<string | undefined>;
}

/** Another default is no change, because a writer sends every field that it has. */
export function changesOfMeaning(reader: unknown, writer: unknown): ChangesOfMeaning {
  const rules = new RecordRules<string | undefined>();
  const taken = recordsIn(reader, []);
  const inRecords = recordsIn(writer, []).flatMap(({ record, path }) => {
    const sent = record.fields ?? [];
    // Records of several namespaces may share a short name.
    const alike = taken.filter((each) => isFor(each.record, record));
    const match = alike.find((each) => each.record.name === record.name) ?? alike[0];
    if (match === undefined) return [];
    const fields = match.record.fields ?? [];
    const sourceOf = (field: Node): Node | undefined => sent.find((each) => isFor(field, each));
    const inFields = fields.flatMap((field) => {
      const source = sourceOf(field);
      if (source === undefined) return [];
      return below([source.name], unitChanges(field, source));
    });
    const named = fields.map((each) => ({ ...each, name: (sourceOf(each) ?? each).name }));
    const outlines = [outlineOf(named), outlineOf(sent)] as const;
    return [...inFields, ...renames(...outlines), ...unitsInFields(...outlines)].map((change) => {
      const [, name = ""] = change.path.split("/");
      const obstacle = { ...change, path: pointerOf(path) + change.path };
      rules.add(shortNameOf(record.name), (value) =>
        name in value && !hasContent(value[name]) ? undefined : obstacle,
      );
      return obstacle;
    });
  });
  const outsideRecords = unitChanges(reader, writer);
  return { obstacles: [...outsideRecords, ...inRecords], outsideRecords, rules };
}

/** Whether the reader's record or field reads the writer's, by its name or by an alias. */
function isFor({ name, aliases = [] }: Node, writer: Node): boolean {
  return [name, ...aliases].some(
    (each) => each?.split(".").at(-1) === writer.name?.split(".").at(-1),
  );
}

/** A field or a type, and the types inside it, except for those of a record's fields. */
function layersOf(node: unknown): readonly unknown[] {
  if (Array.isArray(node)) return node.flatMap(layersOf);
  if (!isObject(node)) return node === undefined ? [] : [node];
  return [node, ...layersOf([node["type"], node["items"], node["values"]])];
}

function recordsIn(
  type: unknown,
  path: readonly string[],
): { record: Node; path: readonly string[] }[] {
  const layers = layersOf(type);
  const here = [
    ...path,
    ...layers.flatMap((each) => (each === "array" || each === "map" ? "*" : [])),
  ];
  return (layers.filter(isObject) as Node[]).flatMap((record) => {
    const inner = record.fields?.flatMap((field) => recordsIn(field, [...here, field.name]));
    return inner === undefined ? [] : [{ record, path: here }, ...inner];
  });
}

/** A logical type is a unit too: `timestamp-millis`, or a decimal with its scale. */
function unitChanges(reader: unknown, writer: unknown): readonly Obstacle[] {
  const taken = leavesOf(reader, {});
  return leavesOf(writer, {}).flatMap(({ type, unit, logical }) => {
    // A union reads a value by its branch of the same type, or else promotes it.
    const match =
      taken.find((each) => each.type === type) ??
      taken.find((each) => isNumeric(each.type) === isNumeric(type));
    return [...unitChange(match?.unit, unit), ...changeOf("unit", match?.logical, logical)];
  });
}

interface Leaf {
  readonly type?: string;
  readonly unit?: unknown;
  readonly logical?: unknown;
}

/** The types in a field's unions, arrays and maps, each with the attributes that apply to it. */
function leavesOf(node: unknown, outer: Leaf): readonly Leaf[] {
  if (Array.isArray(node)) return node.flatMap((each) => leavesOf(each, outer));
  if (typeof node === "string") return node === "null" ? [] : [{ ...outer, type: node }];
  if (!isObject(node)) return [];
  const { unit = outer.unit, logicalType = outer.logical, scale = 0, type, items, values } = node;
  const logical = logicalType === "decimal" ? `decimal, scale ${Number(scale)}` : logicalType;
  return leavesOf(items ?? values ?? type, { unit, logical });
}

function isNumeric(type = ""): boolean {
  return /^(?:int|long|float|double)$/.test(type);
}

function outlineOf(fields: readonly Node[]): Outline {
  const entries = fields.map((field) => {
    const layers = layersOf(field);
    const type = layers.filter((each) => typeof each === "string" && each !== "null").join();
    const nested = (layers.filter(isObject) as Node[]).find((each) => each.fields)?.fields;
    const outline = {
      type,
      elementType: /^array,(.+)/.exec(type)?.[1],
      unit: leavesOf(field, {})[0]?.unit,
      default: field["default"],
      inner: nested && (() => outlineOf(nested)),
    };
    return [field.name, outline] as const;
  });
  return new Map(entries);
}

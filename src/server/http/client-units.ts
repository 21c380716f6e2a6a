/**
 * The header in which an HTTP client names the units that it sends, as in `probe/degrees=%C2%B0F`.
 * A schema id would not do: the gateway could not tell a harmless change from another unit.
 */
import type { SchemaField } from "../../codec/json-schema/fields.ts";
import type { SchemaText } from "../../codec/schema.ts";
import { unitChange } from "../../codec/units.ts";
import { readUnits } from "../../inspect/schemas/declared-units.ts";
import { isObject } from "../../util/checks/is-object.ts";
import { Problem } from "./problem.ts";

/** A recursive schema has no last field. */
const depthMax = 8;
const fieldsMax = 1_000;
/** Proxies refuse long headers. */
const lengthMax = 4_000;

/** The header for a client of this schema, outer fields first. Empty if the schema has no units. */
export function unitsHeaderOf(schema: SchemaText | undefined): string {
  const root = readUnits(schema);
  if (root === undefined) return "";
  const header = new URLSearchParams();
  const paths: string[][] = [[]];
  for (const path of paths) {
    const field = root.at(path);
    for (const unit of field.units) header.append(path.map(escapeName).join("/"), unit);
    if (header.toString().length > lengthMax) break;
    if (path.length === depthMax) continue;
    for (const name of childNamesOf(field))
      if (paths.length < fieldsMax) paths.push([...path, name]);
  }
  return header.toString();
}

/** @throws {Problem} if the header gives a field a unit that the type certainly does not have. */
export function checkUnits(header: string, root: SchemaField | undefined, topic: string): void {
  for (const [name, sent] of new URLSearchParams(header)) {
    const path = name === "" ? [] : name.split("/", depthMax).map(unescapeName);
    const expected = root?.at(path).units ?? [];
    const differs = (unit: string): boolean => unitChange(unit, sent).some((each) => !each.isDoubt);
    if (expected.length === 0 || !expected.every(differs)) continue;
    const text = `the client sends ${name || "the value"} in ${sent}, but ${topic} has ${expected.join(" or ")}; convert the value, and generate the client again`;
    throw new Problem(409, "conflict", text);
  }
}

/** The name `0` stands for all elements of an array or a record. */
function childNamesOf({ variants }: SchemaField): Set<string> {
  const names = variants.flatMap(({ properties, prefixItems, items, additionalProperties }) => [
    ...Object.keys(properties ?? {}),
    ...Object.keys(prefixItems ?? (Array.isArray(items) ? items : [])),
    ...(isObject(items ?? additionalProperties) ? ["0"] : []),
  ]);
  return new Set(names);
}

/** As in a JSON pointer. */
function escapeName(name: string): string {
  return name.replaceAll("~", "~0").replaceAll("/", "~1");
}

function unescapeName(name: string): string {
  return name.replaceAll("~1", "/").replaceAll("~0", "~");
}

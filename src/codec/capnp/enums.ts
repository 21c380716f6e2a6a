/** Adds the names of enum values to a layout. A generated class shows an enum only as `UInt16`. */
import { wrongArgument } from "../../util/checks/arguments.ts";
import { isObject } from "../../util/checks/is-object.ts";
import { UsageError } from "../../util/errors.ts";
import type { ElementType, Field, FieldType, StructLayout } from "./layout.ts";

/** @throws {UsageError} if a path leads to no enum, or its constants are not those of an enum. */
export function nameEnums(root: StructLayout, enums: Readonly<Record<string, unknown>>): void {
  for (const [path, constants] of Object.entries(enums)) {
    const field = enumFieldAt(root, path.split("."));
    if (field === undefined) {
      throw new UsageError(
        `the option enums names ${path}, which is no enum field of ${root.name}`,
        {
          details: { path },
        },
      );
    }
    const entries = isObject(constants) ? Object.entries(constants) : [];
    entries.sort(([, one], [, other]) => Number(one) - Number(other));
    const isEnum = entries.every(([name, number], at) => number === at && /^\w+$/.test(name));
    if (entries.length === 0 || !isEnum) {
      throw wrongArgument(`enums.${path}`, constants, "the constants of a generated enum");
    }
    field.enumerants = entries.map(([name]) => name);
  }
}

/** Follows groups, structs and lists. Undefined unless the field has the form of an enum. */
export function enumFieldAt(
  { fields }: StructLayout,
  [name, ...rest]: readonly string[],
): Field | undefined {
  const field = fields.find((each) => each.name === name);
  if (field === undefined) return undefined;
  const type = innermostOf(field);
  if (rest.length > 0) return "layout" in type ? enumFieldAt(type.layout, rest) : undefined;
  return mayBeEnum(type) ? field : undefined;
}

/** @throws {UsageError} if a field may be an enum, whose renumbered values would go unnoticed. */
export function checkNoEnums(root: StructLayout): void {
  const paths = enumPathsIn(root, new Set());
  if (paths.length === 0) return;
  throw new UsageError(
    `capnpCodec cannot tell an enum from a UInt16 in ${paths.join(", ")} of ${root.name}; ` +
      "name each enum in the option enums, as in { mode: Mode }, or pass enums: {} if there is none",
    { details: { paths } },
  );
}

/** @param seen A struct can contain itself. */
function enumPathsIn(layout: StructLayout, seen: Set<StructLayout>): readonly string[] {
  if (seen.has(layout)) return [];
  seen.add(layout);
  return layout.fields.flatMap((field) => {
    const type = innermostOf(field);
    if (!("layout" in type)) return mayBeEnum(type) ? field.name : [];
    return enumPathsIn(type.layout, seen).map((path) => `${field.name}.${path}`);
  });
}

/** The type of a field, or of the elements of its list. */
function innermostOf(field: Field): FieldType | ElementType {
  let type: FieldType | ElementType = field.kind === "pointer" ? field.to : field;
  while (type.kind === "list") type = type.of;
  return type;
}

function mayBeEnum(type: FieldType | ElementType): boolean {
  return type.kind === "number" && type.number.name === "UInt16";
}

/**
 * Flattens a struct into its leaf fields: those with their own position in a message, including
 * fields of groups.
 */
import type { Field, StructLayout } from "./layout.ts";

export interface Leaf {
  /** The field names from the struct to this field. */
  readonly path: readonly string[];
  readonly field: Extract<Field, { kind: "boolean" | "number" | "pointer" }>;
  /**
   * The union members that must be selected for the field to exist, by the offset of the
   * discriminant.
   */
  readonly selected: ReadonlyMap<number, number>;
  /** True for the discriminant of a union, which is no member of a value. */
  readonly isDiscriminant?: true;
}

export function leavesOf(
  { union, fields }: StructLayout,
  path: readonly string[] = [],
  selected: ReadonlyMap<number, number> = new Map(),
): readonly Leaf[] {
  const leaves = fields.flatMap((field): readonly Leaf[] => {
    const here = [...path, field.name];
    const { member } = field;
    const then =
      union === undefined || member === undefined
        ? selected
        : new Map([...selected, [union.start, member]]);
    if (field.kind === "void") return [];
    if (field.kind === "group") return leavesOf(field.layout, here, then);
    return [{ path: here, field, selected: then }];
  });
  if (union === undefined) return leaves;
  // The discriminant is also on the wire, and is read in every message.
  const which = { name: "which", member: undefined, kind: "number", ...union } as const;
  return [{ path: [...path, which.name], field: which, selected, isDiscriminant: true }, ...leaves];
}

/** Whether both fields can exist in one message and overlap. */
export function collide(one: Leaf, other: Leaf): boolean {
  for (const [union, member] of one.selected) {
    if ((other.selected.get(union) ?? member) !== member) return false;
  }
  const [here, there] = [extentOf(one), extentOf(other)];
  return here.section === there.section && here.from < there.to && there.from < here.to;
}

/** The range that a field occupies: bits of the data section, or pointer indexes. */
function extentOf({ field }: Leaf): { section: "data" | "pointers"; from: number; to: number } {
  switch (field.kind) {
    case "boolean":
      return { section: "data", from: field.bitIndex, to: field.bitIndex + 1 };
    case "number": {
      const from = field.start * 8;
      return { section: "data", from, to: from + field.number.bitCount };
    }
    case "pointer":
      return { section: "pointers", from: field.index, to: field.index + 1 };
  }
}

/** Collects the Python classes that a codec accepts from its shape. */
import { UsageError } from "../../util/errors.ts";
import { type ClassShape, type EnumShape, shapeOf } from "../shape/structure.ts";
import type { Shape } from "../shape.ts";

/**
 * Keyed by "module:Class". An Enum is also keyed by "module:Class.MEMBER", which some Python
 * versions write.
 */
export type Names = ReadonlyMap<string, ClassShape | EnumShape>;

/** @throws {UsageError} if a class has no name in Python, or two have the same. */
export function namesIn(shape: Shape): Names {
  const names = new Map<string, ClassShape | EnumShape>();
  const waiting = [shape];
  const seen = new Set<Shape>(waiting);
  for (const each of waiting) {
    if (typeof each === "string") continue;
    const { making: structure } = each;
    if (structure.kind === "class" || structure.kind === "enum") note(names, structure);
    for (const part of partsOf(each)) {
      if (!seen.has(part)) waiting.push(part);
      seen.add(part);
    }
  }
  return names;
}

function note(names: Map<string, ClassShape | EnumShape>, structure: ClassShape | EnumShape): void {
  const { python } = structure;
  if (python === undefined) {
    if (structure.kind === "enum") return;
    throw new UsageError(
      `pickleCodec needs the Python name of the class ${structure.name}: ` +
        `give dataClass the option { python: "module:${structure.name}" }`,
      { details: { name: structure.name } },
    );
  }
  if (names.has(python)) {
    throw new UsageError(`two of the classes given to pickleCodec are ${python} in Python`, {
      details: { python },
    });
  }
  names.set(python, structure);
  if (structure.kind === "class") return;
  for (const member of structure.members.keys()) names.set(`${python}.${member}`, structure);
}

function partsOf(shape: Exclude<Shape, string>): readonly Shape[] {
  const { making: structure } = shape;
  switch (structure.kind) {
    case "class":
      return [...structure.fields.values()].map(shapeOf);
    case "list":
    case "set":
      return [structure.element];
    case "tuple":
      return structure.elements;
    case "map":
      return [structure.key, structure.value];
    case "record":
      return [structure.value];
    case "or":
      return [structure.shape];
    case "enum":
      return [];
  }
}

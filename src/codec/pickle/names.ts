/** Collects the Python classes that a codec accepts from its shape. */
import { UsageError } from "../../errors.ts";
import { type ClassShape, type EnumShape, shapeOf } from "../shape/making.ts";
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
    const { making } = each;
    if (making.kind === "class" || making.kind === "enum") note(names, making);
    for (const part of partsOf(each)) {
      if (!seen.has(part)) waiting.push(part);
      seen.add(part);
    }
  }
  return names;
}

function note(names: Map<string, ClassShape | EnumShape>, making: ClassShape | EnumShape): void {
  const { python } = making;
  if (python === undefined) {
    if (making.kind === "enum") return;
    throw new UsageError(
      `pickleCodec needs the Python name of the class ${making.name}: ` +
        `give dataClass the option { python: "module:${making.name}" }`,
      { details: { name: making.name } },
    );
  }
  if (names.has(python)) {
    throw new UsageError(`two of the classes given to pickleCodec are ${python} in Python`, {
      details: { python },
    });
  }
  names.set(python, making);
  if (making.kind === "class") return;
  for (const member of making.members.keys()) names.set(`${python}.${member}`, making);
}

function partsOf(shape: Exclude<Shape, string>): readonly Shape[] {
  const { making } = shape;
  switch (making.kind) {
    case "class":
      return [...making.fields.values()].map(shapeOf);
    case "list":
    case "set":
      return [making.element];
    case "tuple":
      return making.elements;
    case "map":
      return [making.key, making.value];
    case "record":
      return [making.value];
    case "or":
      return [making.shape];
    case "enum":
      return [];
  }
}

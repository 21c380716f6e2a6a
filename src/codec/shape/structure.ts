/** The structure of a composite shape, as the codecs read it. */
import type { DataClass, Shape } from "../shape.ts";

export type ShapeStructure =
  | ClassShape
  | EnumShape
  | { readonly kind: "list"; readonly element: Shape }
  | { readonly kind: "tuple"; readonly elements: readonly Shape[] }
  | { readonly kind: "set"; readonly element: Shape }
  | { readonly kind: "map"; readonly key: Shape; readonly value: Shape }
  | { readonly kind: "record"; readonly value: Shape }
  | { readonly kind: "or"; readonly absent: null | undefined; readonly shape: Shape };

export interface ClassShape {
  readonly kind: "class";
  readonly type: DataClass<object>;
  readonly name: string;
  readonly python: string | undefined;
  /** Whether the Python class has `__slots__`. */
  readonly slots: boolean;
  /** In the order in which they are written. */
  readonly fields: ReadonlyMap<string, Shape | (() => Shape)>;
}

export interface EnumShape {
  readonly kind: "enum";
  /** The Python value of each member name. */
  readonly members: ReadonlyMap<string, string | number>;
  /** The name of the Python Enum; undefined if the string itself is sent. */
  readonly python: string | undefined;
}

/** Resolves the shape of a field, which may be given lazily as a function. */
export function shapeOf(field: Shape | (() => Shape)): Shape {
  return typeof field === "function" ? field() : field;
}

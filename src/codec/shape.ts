/**
 * Shapes describe values for the codecs that send class instances (`plexo/pickle`,
 * `plexo/structured-clone`). Sender and receiver validate against the shape, and the shape
 * determines `T`.
 *
 * A shape is the name of a scalar ("string", "uuid" …) or consists of other shapes:
 * `listOf("uuid")`, `dataClass(Foo, { message: "string" })`. The same description works for both
 * codecs.
 */

import { wrongArgument } from "../util/checks/arguments.ts";
import { UsageError } from "../util/errors.ts";
import { checkShape } from "./shape/check-shape.ts";
import type { ScalarName, Scalars } from "./shape/scalar.ts";
import type { EnumShape, ShapeStructure } from "./shape/structure.ts";

export type { ScalarName, Scalars };

/** The name of a scalar, or a shape that consists of other shapes. */
export type Shape = ScalarName | Composite;

/** A shape that consists of other shapes, with values of type `T`. */
export interface Composite<T = unknown> {
  /** The structure of the shape, which the codecs read. */
  readonly making: ShapeStructure;
  /** Carries the type; never set. */
  readonly "~type"?: T | undefined;
}

/** The type of the values that a shape describes. */
export type TypeOf<S extends Shape> = S extends ScalarName
  ? Scalars[S]
  : S extends Composite<infer T>
    ? T
    : never;

/** The shapes that fit a field of type `T`. */
export type ShapeFor<T> = ScalarFor<T> | Composite<T>;

type ScalarFor<T> = {
  [Name in ScalarName]: [Exact<Scalars[Name]>] extends [T]
    ? [T] extends [Wide<Scalars[Name]>]
      ? Name
      : never
    : never;
}[ScalarName];

/**
 * Decoded bytes are never in shared memory. Since TypeScript 5.7, `slice` returns the type that
 * expresses this, as does `new Uint8Array(16)`.
 */
type Exact<T> = T extends Uint8Array ? ReturnType<Uint8Array["slice"]> : T;

/** A UUID has its own type, but also fits a field of type string. */
type Wide<T> = T extends string ? string : T;

type AnyFunction = (...args: never[]) => unknown;

/**
 * The shape of each field that is sent. Use a function for a shape that is defined later, as in a
 * class that contains itself.
 */
export type Fields<T> = {
  readonly [Name in keyof T as T[Name] extends AnyFunction ? never : Name]?:
    | ShapeFor<T[Name]>
    | (() => ShapeFor<T[Name]>);
};

/** A class whose instances are sent. */
export interface DataClass<T> {
  readonly name: string;
  readonly prototype: T;
}

/** Options of `dataClass`. */
export interface DataClassOptions {
  /** The matching Python class, for `plexo/pickle`: "module:Class", such as `__main__:Foo`. */
  readonly python?: string | undefined;
  /**
   * Whether the Python class has `__slots__`, as `@dataclass(slots=True)` gives it. Without this
   * option Python cannot set its attributes, or, if the class is frozen, sets them to their names.
   */
  readonly slots?: boolean | undefined;
}

/**
 * Describes a class, so that its instances arrive as instances. As in Python, no constructor runs
 * on arrival: the fields are set on an object with the class's prototype. Private fields (#name)
 * are not sent. An instance with other fields of its own is refused, rather than sent incomplete.
 *
 * @throws {UsageError} if `type` is not a class, a field is a method or getter, or a shape is
 *   invalid.
 */
export function dataClass<T extends object>(
  type: DataClass<T>,
  fields: Fields<T>,
  options: DataClassOptions = {},
): Composite<T> {
  // The interface `DataClass` does not guarantee a function.
  if (typeof (type as unknown) !== "function") {
    throw wrongArgument("the class given to dataClass", type, "a class");
  }
  if (typeof (fields as unknown) !== "object" || (fields as unknown) === null) {
    throw wrongArgument(
      `the fields of ${type.name} given to dataClass`,
      fields,
      "the shape of each field",
    );
  }
  const { python, slots = false } = options;
  if (python !== undefined) checkPythonName(python);
  const entries = Object.entries(fields as Readonly<Record<string, Shape | (() => Shape)>>);
  for (const [name, shape] of entries) {
    if (name in type.prototype) {
      throw new UsageError(`${name} is not a field of ${type.name}, but a method or getter`, {
        details: { name },
      });
    }
    if (typeof shape !== "function") checkShape(shape, `the field ${name} of ${type.name}`);
  }
  return {
    making: { kind: "class", type, name: type.name, python, slots, fields: new Map(entries) },
  };
}

/** An array; in Python a list. Also reads a tuple. */
export function listOf<const S extends Shape>(element: S): Composite<TypeOf<S>[]> {
  checkShape(element, "the element given to listOf");
  return { making: { kind: "list", element } };
}

/** An array of fixed length with a shape for each element; in Python a tuple. Also reads a list. */
export function tupleOf<const S extends readonly Shape[]>(
  ...elements: S
): Composite<{ -readonly [Index in keyof S]: TypeOf<S[Index]> }> {
  for (const element of elements) checkShape(element, "an element given to tupleOf");
  return { making: { kind: "tuple", elements } };
}

/** A `Set`; in Python a set. Also reads a frozenset. */
export function setOf<const S extends Shape>(element: S): Composite<Set<TypeOf<S>>> {
  checkShape(element, "the element given to setOf");
  return { making: { kind: "set", element } };
}

/** A `Map`; in Python a dict. */
export function mapOf<const K extends Shape, const V extends Shape>(
  key: K,
  value: V,
): Composite<Map<TypeOf<K>, TypeOf<V>>> {
  checkShape(key, "the key given to mapOf");
  checkShape(value, "the value given to mapOf");
  return { making: { kind: "map", key, value } };
}

/** A plain object with any keys; in Python a dict with string keys. */
export function recordOf<const S extends Shape>(value: S): Composite<Record<string, TypeOf<S>>> {
  checkShape(value, "the value given to recordOf");
  return { making: { kind: "record", value } };
}

/** The shape or `null`; in Python None. */
export function nullable<const S extends Shape>(shape: S): Composite<TypeOf<S> | null> {
  checkShape(shape, "the shape given to nullable");
  return { making: { kind: "or", absent: null, shape } };
}

/** The shape or `undefined`; in Python None. On arrival the attribute may be missing. */
export function optional<const S extends Shape>(shape: S): Composite<TypeOf<S> | undefined> {
  checkShape(shape, "the shape given to optional");
  return { making: { kind: "or", absent: undefined, shape } };
}

/**
 * One of these strings. In Python it is the same string or, with `python`, the Enum member of that
 * name: `oneOf({ RED: 1, GREEN: 2 }, { python: "paint:Color" })` is "RED" or "GREEN" in TypeScript.
 */
export function oneOf<const Name extends string>(names: readonly Name[]): Composite<Name>;
export function oneOf<const Name extends string>(
  members: Readonly<Record<Name, string | number>>,
  options: { readonly python: string },
): Composite<Name>;
export function oneOf(
  given: readonly string[] | Readonly<Record<string, string | number>>,
  options?: { readonly python: string },
): Composite<string> {
  if (typeof (given as unknown) !== "object" || (given as unknown) === null) {
    throw wrongArgument("the argument of oneOf", given, 'the names, as in ["a", "b"]');
  }
  if (options !== undefined) checkPythonName(options.python);
  const members: EnumShape["members"] = Array.isArray(given)
    ? new Map(given.map((name: string) => [name, name]))
    : new Map(Object.entries(given));
  return { making: { kind: "enum", members, python: options?.python } };
}

const pythonName = /^[^\s:.]+(\.[^\s:.]+)*:[^\s:.]+(\.[^\s:.]+)*$/;

function checkPythonName(name: string): void {
  if (typeof name === "string" && pythonName.test(name)) return;
  throw wrongArgument("the name of a Python class", name, '"module:Class", such as "__main__:Foo"');
}

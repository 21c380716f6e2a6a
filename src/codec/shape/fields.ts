/** Reads the fields of a class instance for sending, and sets them on a received instance. */
import { isObjectPrototype, isPlainInstance } from "../../util/plain-instances.ts";
import type { Shape } from "../shape.ts";
import type { ShapePath } from "./shape-path.ts";
import { type ClassShape, shapeOf } from "./structure.ts";

/** A callback for one field, with its name and shape. */
type FieldUse<Result> = (name: string, shape: Shape) => Result;

/**
 * Calls `use` for each field that is sent, in the order of the shape.
 * @throws {CodecError} if `value` is not an instance of exactly this class, or has another field.
 *   Either would be changed silently.
 */
export function eachField(
  { type, name: className, fields }: ClassShape,
  value: unknown,
  trail: ShapePath,
  use: (name: string, shape: Shape, field: unknown) => void,
): void {
  if (!isOfPrototype(value, type.prototype)) {
    throw trail.typeError(value, `an instance of ${className} itself`);
  }
  for (const name of Object.keys(value)) {
    if (!fields.has(name)) {
      throw trail.error(`${className} has the field ${name}, which was not given to dataClass`);
    }
  }
  for (const [name, field] of fields) use(name, shapeOf(field), value[name]);
}

/**
 * Creates an empty instance without calling its constructor. `fillFields` sets the fields
 * afterwards, so that their values can refer to the instance.
 */
export function emptyInstance({ type }: ClassShape): Record<string, unknown> {
  // "as": `fillFields` sets these properties.
  return Object.create(type.prototype) as Record<string, unknown>;
}

/** @throws {CodecError} if a field that is not optional is missing. */
export function fillFields(
  instance: Record<string, unknown>,
  { name: className, fields }: ClassShape,
  trail: ShapePath,
  { has, read }: { readonly has: (name: string) => boolean; readonly read: FieldUse<unknown> },
): void {
  for (const [name, field] of fields) {
    const shape = shapeOf(field);
    // dataClass has checked that the prototype has no property of this name.
    if (!has(name) && !isOptional(shape)) throw trail.error(`${className} without ${name}`);
    // A missing optional field is set to undefined, as if the class had declared it.
    instance[name] = has(name) ? read(name, shape) : undefined;
  }
}

/** Also true for an object of another realm: within Jest, for example, those that `node:v8` makes. */
export function isPlainObject(value: unknown): value is Record<string, unknown> {
  if (typeof value !== "object" || value === null) return false;
  const prototype = Reflect.getPrototypeOf(value);
  return prototype === null || isObjectPrototype(prototype) || isPlainInstance(value);
}

/** Sets a property even if its key is `__proto__`, which an assignment would use as the prototype. */
export function setProperty(object: Record<string, unknown>, key: string, value: unknown): void {
  if (key !== "__proto__") object[key] = value;
  else {
    const property = { value, configurable: true, enumerable: true, writable: true };
    Object.defineProperty(object, key, property);
  }
}

function isOfPrototype(value: unknown, prototype: object | null): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && Reflect.getPrototypeOf(value) === prototype;
}

function isOptional(shape: Shape): boolean {
  if (typeof shape === "string") return false;
  return shape.making.kind === "or" && shape.making.absent === undefined;
}

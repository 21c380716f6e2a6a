/** Recognises an instance that would arrive as its base class. */
import { isObjectPrototype } from "./plain-instances.ts";

/**
 * Whether the class of `value` extends the class with the prototype `base`. Built-in kinds do not
 * count, because a `Buffer` is expected to arrive as a `Uint8Array`.
 */
export function isOfSubclass(value: unknown, base: object | null): value is object {
  if (typeof value !== "object" || value === null || base === null) return false;
  const own = Reflect.getPrototypeOf(value);
  if (own === base || own === null || isObjectPrototype(base)) return false;
  const isOrdinary = Object.prototype.toString.call(value) === "[object Object]";
  return isOrdinary && Object.prototype.isPrototypeOf.call(base, own);
}

export function subclassReason({ constructor: { name } }: object): string {
  return `${name || "a subclass"} would arrive as its base class; give it its own neuron or z.codec, or send an instance of the base class`;
}

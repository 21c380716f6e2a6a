/**
 * Recognizes built-in objects, also those of another realm, without `node:util`. A built-in method
 * throws for any other receiver, so an object cannot pass by its prototype or tag alone.
 */
/* oxlint-disable typescript/unbound-method -- Each method is called with the value as its receiver. */

const typedArrayPrototype = Object.getPrototypeOf(Uint8Array.prototype) as object;

export function isUint8Array(value: unknown): value is Uint8Array {
  return (
    ArrayBuffer.isView(value) &&
    Reflect.get(typedArrayPrototype, Symbol.toStringTag, value) === "Uint8Array"
  );
}

export function isDate(value: unknown): value is Date {
  return isBuiltIn(value, Date, "[object Date]", Date.prototype.getTime);
}

export function isMap(value: unknown): value is Map<unknown, unknown> {
  return isBuiltIn(value, Map, "[object Map]", Map.prototype.has);
}

export function isSet(value: unknown): value is Set<unknown> {
  return isBuiltIn(value, Set, "[object Set]", Set.prototype.has);
}

function isBuiltIn(
  value: unknown,
  type: new () => object,
  tag: string,
  method: (key?: unknown) => unknown,
): boolean {
  // Throwing is slow, so other objects are sorted out first.
  if (!(value instanceof type) && Object.prototype.toString.call(value) !== tag) return false;
  try {
    method.call(value);
    return true;
  } catch {
    return false;
  }
}

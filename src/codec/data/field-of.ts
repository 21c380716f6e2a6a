/**
 * Reads the field `name` of a data object. Returns undefined for properties inherited from
 * `Object.prototype`, such as `constructor` and `toString`.
 */
export function fieldOf(object: object, name: string): unknown {
  if (name in Object.prototype && !Object.hasOwn(object, name)) return undefined;
  // "as": any key can be read from an object.
  return (object as Readonly<Record<string, unknown>>)[name];
}

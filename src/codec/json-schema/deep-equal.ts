import { isMembers } from "../../util/collections/is-same.ts";

/**
 * Deep equality of JSON values, bigints and bytes, ignoring property order. `isDeepStrictEqual` would
 * import `node:util`, which browsers lack and which loads socket modules (Node 22).
 */
export function isSameData(one: unknown, other: unknown): boolean {
  if (!isMembers(one) || !isMembers(other)) return Object.is(one, other);
  if (Array.isArray(one) !== Array.isArray(other)) return false;
  const keys = Object.keys(one);
  return (
    keys.length === Object.keys(other).length &&
    keys.every((key) => Object.hasOwn(other, key) && isSameData(one[key], other[key]))
  );
}

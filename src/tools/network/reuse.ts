/** Structural sharing, so that UI frameworks can compare descriptions by identity. */

/** Returns `before` if it equals `now`, and otherwise `now`. Both are plain data, with dates. */
function reuse<T>(before: T | undefined, now: T): T {
  return before !== undefined && isEqual(before, now) ? before : now;
}

/** Like `reuse`, but also reuses each unchanged element of a list that has changed. */
export function reuseEach<T>(
  before: readonly T[],
  now: readonly T[],
  idOf: (element: T) => string,
): readonly T[] {
  const byId = new Map(before.map((element) => [idOf(element), element]));
  return reuse(
    before,
    now.map((element) => reuse(byId.get(idOf(element)), element)),
  );
}

function isEqual(one: unknown, other: unknown): boolean {
  if (Object.is(one, other)) return true;
  if (typeof one !== "object" || typeof other !== "object" || !one || !other) return false;
  if (one instanceof Date) return other instanceof Date && one.getTime() === other.getTime();
  const keys = Object.keys(one);
  return (
    keys.length === Object.keys(other).length &&
    keys.every((key) => key in other && isEqual(Reflect.get(one, key), Reflect.get(other, key)))
  );
}

/** Compares two versions of a list of distinct items. */

/** The items of `before` that `after` lacks. Fast if the lists share most of their start and end. */
export function missingFrom<T>(after: readonly T[], before: readonly T[]): T[] {
  const sharedMax = Math.min(before.length, after.length);
  let head = 0;
  while (head < sharedMax && before[head] === after[head]) head += 1;
  let tail = 0;
  while (head + tail < sharedMax && before.at(-1 - tail) === after.at(-1 - tail)) tail += 1;
  const remaining = new Set(after.slice(head, after.length - tail));
  return before.slice(head, before.length - tail).filter((item) => !remaining.has(item));
}

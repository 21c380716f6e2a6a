/**
 * Limits the nesting of announced schemas. Parsers, compilers and validators recurse for each
 * level, and would overflow the stack.
 */

/** Ajv can compile twice as many levels. */
export const depthMax = 200;

/** @returns undefined if the text is not JSON, or deeper than `depthMax`. */
export function jsonOf(text: string): unknown {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return undefined;
  }
  return isDeeperThan(depthMax, value) ? undefined : value;
}

function isDeeperThan(levelsMax: number, value: unknown): boolean {
  if (typeof value !== "object" || value === null) return false;
  return (
    levelsMax === 0 || Object.values(value).some((inner) => isDeeperThan(levelsMax - 1, inner))
  );
}

/** Counts the levels of nested declarations. */
export class Depth {
  #count = 0;

  /** @throws {Error} if this is too deep. */
  inner<T>(read: () => T): T {
    if (this.#count === depthMax) throw new Error(`the schema has more than ${depthMax} levels`);
    this.#count += 1;
    try {
      return read();
    } finally {
      this.#count -= 1;
    }
  }
}

/** Compares names that are sent as numbers: the values of enums, and the fields of Protocol Buffers. */
import type { Obstacle } from "./schema.ts";

export type Numbers = ReadonlyMap<string, number>;

/** An obstacle without its path. */
export type Problem = Omit<Obstacle, "path">;

export interface NumberChange {
  /** The numbers that the reader misreads. */
  readonly numbers: readonly number[];
  readonly problem: Problem;
}

export function renumbered(reader: Numbers, writer: Numbers): (NumberChange & { name: string })[] {
  return [...writer].flatMap(([name, sent]) => {
    const taken = reader.get(name) ?? sent;
    if (taken === sent) return [];
    const reason = `${name} is number ${sent} for the writer and ${taken} for the reader`;
    return { name, numbers: [sent, taken], problem: { reason, change: "field" } };
  });
}

export function otherName(number: number, reader: string, writer: string): Problem {
  const names = `${writer} for the writer and ${reader} for the reader`;
  const reason = `number ${number} is ${names}: renamed, or something else`;
  return { reason, isDoubt: true, change: "field" };
}

/** Lists the mismatches before the doubts. */
export function enumChanges(reader: Numbers, writer: Numbers): NumberChange[] {
  const names = new Map([...reader].map(([name, number]) => [number, name]));
  const renamed = [...writer].flatMap(([name, number]) => {
    const other = names.get(number);
    if (other === undefined || reader.has(name) || writer.has(other)) return [];
    return { numbers: [number], problem: otherName(number, other, name) };
  });
  return [...renumbered(reader, writer), ...renamed];
}

/**
 * Returns a function that finds the index of the first change that harms one of the values, or
 * `changes.length` if none does. Its time does not depend on the number of changes.
 */
export function changeFinder(
  changes: readonly NumberChange[],
): (values: readonly unknown[]) => number {
  const indexes = new Map<unknown, number>();
  for (const [index, { numbers }] of changes.entries()) {
    for (const number of numbers) if (!indexes.has(number)) indexes.set(number, index);
  }
  return (values) =>
    values.reduce<number>(
      (first, value) => Math.min(first, indexes.get(value) ?? first),
      changes.length,
    );
}

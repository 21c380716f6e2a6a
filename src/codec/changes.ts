/** Describes changes of meaning: the reader accepts a value, but does not get what the writer meant. */
import { pointerOf } from "./data/validation-error.ts";
import { isSameData } from "./json-schema/deep-equal.ts";
import type { Obstacle } from "./schema.ts";

/** A unit or a default that only one version has is no change. */
export function changeOf(change: "unit" | "default", reader: unknown, writer: unknown): Obstacle[] {
  if (reader === undefined || writer === undefined || isSameData(reader, writer)) return [];
  const [taken, sent] = [JSON.stringify(reader), JSON.stringify(writer)];
  const reason = `the ${change} is ${sent} for the writer and ${taken} for the reader`;
  return [{ path: "", reason, change }];
}

/**
 * Pairs each field that only the writer has with one of the same type that only the reader has.
 * @param reader The type of each field, by name.
 */
export function renames(
  reader: ReadonlyMap<string, string>,
  writer: ReadonlyMap<string, string>,
): Obstacle[] {
  const unsent = new Map([...reader].filter(([name]) => !writer.has(name)));
  return [...writer].flatMap(([name, type]) => {
    const other = reader.has(name) ? undefined : [...unsent].find(([, each]) => each === type)?.[0];
    if (other === undefined) return [];
    unsent.delete(other);
    const reason = `the writer has ${name} and the reader has ${other} instead: probably renamed`;
    return { path: pointerOf([name]), reason, isDoubt: true, change: "field" };
  });
}

/** Prefixes the paths of the obstacles. */
export function below(path: readonly string[], obstacles: readonly Obstacle[]): Obstacle[] {
  return obstacles.map((each) => ({ ...each, path: pointerOf(path) + each.path }));
}

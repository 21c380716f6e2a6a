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

export const tooLarge = "the schemas are too large to compare";

/** The result of a comparison that has failed, or has reached a limit. */
export function incomparable(reason: string): Obstacle {
  return { path: "", reason, isDoubt: true, change: "type" };
}

/** The fields of an object by name. */
export type Outline = ReadonlyMap<string, OutlineField>;

export interface OutlineField {
  /** Equal for fields that can hold the same values. */
  readonly type: string;
  /** The fields of a nested object. */
  readonly inner?: (() => Outline) | undefined;
}

/** How many levels, and how many fields in them, are searched for a moved field. */
const levelsMax = 3;
const searchedMax = 500;

/**
 * Pairs each field that only the writer has with one of the same type that only the reader has:
 * beside it under another name, or in another object under the same name.
 */
export function renames(reader: Outline, writer: Outline): Obstacle[] {
  const unsent = new Map([...reader].filter(([name]) => !writer.has(name)));
  const renamed = [...writer].flatMap(([name, { type }]) => {
    if (reader.has(name)) return [];
    const [other] = [...unsent].find(([, each]) => each.type === type) ?? [];
    if (other === undefined) return [];
    unsent.delete(other);
    return guess([name], [other], "renamed");
  });
  return renamed.length > 0 ? renamed : moves(reader, writer);
}

/** Leaves the moves inside one nested object to the comparison of that object. */
function moves(reader: Outline, writer: Outline): Obstacle[] {
  const [taken, sent] = [nestedFieldsOf(reader), nestedFieldsOf(writer)];
  const unsent = [...taken].flatMap(([pointer, field]) => (sent.has(pointer) ? [] : field));
  return [...sent].flatMap(([pointer, { path, type }]) => {
    if (taken.has(pointer)) return [];
    const other = unsent.find(
      (each) => each.type === type && each.path[0] !== path[0] && areNamedAlike(each.path, path),
    );
    return other === undefined ? [] : guess(path, other.path, "moved");
  });
}

type Path = readonly string[];

function nestedFieldsOf(outline: Outline): ReadonlyMap<string, OutlineField & { path: Path }> {
  const found = new Map<string, OutlineField & { path: Path }>();
  const add = (parent: Path, fields: Outline): void => {
    for (const [name, field] of fields) {
      const path = [...parent, name];
      found.set(pointerOf(path), { ...field, path });
    }
  };
  add([], outline);
  for (const { path, inner } of found.values()) {
    if (inner && path.length < levelsMax && found.size < searchedMax) add(path, inner());
  }
  return found;
}

/** `band.low` is like `low`, `bandLow` and `band_low`. */
function areNamedAlike(one: Path, other: Path): boolean {
  const joined = (path: Path): string => path.join("").replaceAll("_", "").toLowerCase();
  return one.at(-1) === other.at(-1) || joined(one) === joined(other);
}

function guess(sent: Path, taken: Path, how: string): Obstacle {
  const reason = `the writer has ${sent.join(".")} and the reader has ${taken.join(".")} instead: probably ${how}`;
  return { path: pointerOf(sent), reason, isDoubt: true, change: "field" };
}

/** Prefixes the paths of the obstacles. */
export function below(path: readonly string[], obstacles: readonly Obstacle[]): Obstacle[] {
  return obstacles.map((each) => ({ ...each, path: pointerOf(path) + each.path }));
}

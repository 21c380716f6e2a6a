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
  /** For an array, the `type` of its elements. */
  readonly elementType?: string | undefined;
  readonly unit?: unknown;
  /** What a reader gets if a value lacks the field. */
  readonly default?: unknown;
  /** True if a writer may omit the field, and has no default for it. */
  readonly isOptional?: boolean;
  /** The fields of a nested object. */
  readonly inner?: (() => Outline) | undefined;
}

/** How many levels, and how many fields in them, are searched for a moved field. */
const levelsMax = 3;
const searchedMax = 500;

/**
 * Pairs each field that only the writer has with one of the same type that only the reader has:
 * beside it under another name, or in another object under a related name. A field of the reader
 * that has a default needs neither the same type nor the same name.
 */
export function renames(reader: Outline, writer: Outline): Obstacle[] {
  const unsent = new Map([...reader].filter(([name]) => !writer.has(name)));
  const renamed = [...writer].flatMap(([name, field]) => {
    if (reader.has(name)) return [];
    const [other] = [...unsent].find((each) => mayBeRenamed([name, field], each)) ?? [];
    if (other === undefined) return [];
    unsent.delete(other);
    return guess([name], [other], "renamed");
  });
  if (renamed.length > 0) return renamed;
  const [taken, sent] = [nestedFieldsOf(reader), nestedFieldsOf(writer)];
  const moved = moves(taken, sent);
  return moved.length > 0 ? moved : replacements(taken, sent);
}

/** The findings of `renames` affect only a value that has an ignored field, and lacks a wanted one. */
export function fieldsInDoubt(
  reader: Outline,
  writer: Outline,
): Record<"ignored" | "wanted", readonly Path[]> {
  const [taken, sent] = [nestedFieldsOf(reader), nestedFieldsOf(writer)];
  const ignored = [...sent].flatMap(([pointer, { path }]) => {
    if (taken.has(pointer)) return [];
    // A field with a default has a value whenever its parent is present.
    const defaulted = path.findIndex(
      (_, index) => sent.get(pointerOf(path.slice(0, index + 1)))?.default !== undefined,
    );
    return [defaulted < 0 ? path : path.slice(0, defaulted)];
  });
  const wanted = [...taken].flatMap(([pointer, field]) =>
    sent.has(pointer) && field.default === undefined ? [] : [field.path],
  );
  return { ignored, wanted };
}

type Named = readonly [name: string, field: OutlineField];

/** The fields have the same type, or one is a list of the other, as with `hop` and `hops`. */
function mayBeRenamed(one: Named, other: Named): boolean {
  const isListOf = ([name, { elementType }]: Named, [single, { type }]: Named): boolean =>
    elementType === type && name.toLowerCase().includes(single.toLowerCase().replace(/y$/, ""));
  return one[1].type === other[1].type || isListOf(one, other) || isListOf(other, one);
}

/** Leaves the moves inside one nested object to the comparison of that object. */
function moves(taken: NestedFields, sent: NestedFields): Obstacle[] {
  const [unsent, ignored] = [fieldsOnlyIn(taken, sent), fieldsOnlyIn(sent, taken)];
  return ignored.flatMap((field) => {
    const { path, type } = field;
    const candidates = unsent.filter((each) => each.type === type && each.path[0] !== path[0]);
    const other =
      candidates.find((each) => areNamedAlike(each.path, path)) ??
      candidates.find((each) => mentions(each, field) || mentions(field, each));
    return other === undefined ? [] : guess(path, other.path, "moved");
  });
}

type WordedField = OutlineField & {
  readonly path: Path;
  readonly words: ReadonlySet<string>;
  /** The first word of each name in the path. */
  readonly subjects: readonly string[];
};

function fieldsOnlyIn(own: NestedFields, other: NestedFields): WordedField[] {
  return [...own].flatMap(([pointer, field]) => {
    if (other.has(pointer)) return [];
    const words = field.path.map(wordsOf);
    return {
      ...field,
      words: new Set(words.flat()),
      subjects: words.flatMap(([first]) => first ?? []),
    };
  });
}

/** In lower case and singular. Short words, such as `id` and `is`, relate no fields. */
function wordsOf(name: string): string[] {
  return name
    .split(/[\s_-]|(?<=\p{Ll})(?=\P{Ll})/u)
    .filter((word) => word.length > 2)
    .map((word) => word.toLowerCase().replace(/s$/, ""));
}

/** `discountCents` mentions `discount.amount`, but `retryCount` does not mention `stats.errorCount`. */
function mentions({ words }: WordedField, { subjects }: WordedField): boolean {
  return subjects.some((subject) => words.has(subject));
}

/** Finds a default that the reader gets, while it ignores a field that may have the real value. */
function replacements(taken: NestedFields, sent: NestedFields): Obstacle[] {
  const ignored = [...sent].flatMap(([pointer, field]) => (taken.has(pointer) ? [] : field));
  return [...taken].flatMap(([pointer, { path, default: fallback }]) => {
    const parent = path.slice(0, -1);
    const isOmitted = sent.has(pointer)
      ? sent.get(pointer)?.isOptional === true
      : parent.length === 0 || sent.has(pointerOf(parent));
    // Null shows that the value is missing.
    if (!isOmitted || fallback === undefined || fallback === null) return [];
    const other = ignored.find((each) => each.path[0] !== path[0]);
    if (other === undefined) return [];
    const reason = `the writer has ${other.path.join(".")}, and the reader uses its default of ${path.join(".")} instead: possibly replaced`;
    return { path: pointerOf(other.path), reason, isDoubt: true, change: "field" };
  });
}

type Path = readonly string[];
/** By pointer. */
type NestedFields = ReadonlyMap<string, OutlineField & { path: Path }>;

function nestedFieldsOf(outline: Outline): NestedFields {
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

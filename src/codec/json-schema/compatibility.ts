/** Checks whether a reader's JSON Schema accepts every value that a writer's schema allows. */

import { pointerOf } from "../data/validation-error.ts";
import type { Obstacle } from "../schema.ts";
import { isSameData } from "./deep-equal.ts";
import { comparableFormOf, hasHint } from "./hints.ts";
import { type Int64, int64Obstacles } from "./int64.ts";
import { limitObstacles } from "./limits.ts";
import {
  elementAt,
  elementsOf,
  isOpen,
  matches,
  type Properties,
  propertiesOf,
  propertyAt,
} from "./members.ts";
import {
  type Keywords,
  lookUp,
  type Part,
  partsByName,
  partsIn,
  resolve,
  UnsupportedSchema,
} from "./subschema.ts";
import {
  includes,
  isAmong,
  TooComplex,
  typesIn,
  type Variant,
  valuesIn,
  variantsOf,
} from "./variants.ts";

/** The constraints that only a validator can evaluate. An unknown keyword is an annotation. */
const opaque =
  /^(?:not|if|then|else|pattern|format(?:\w+imum)?|uniqueItems|contains|m..Contains|propertyNames|dependent(?:Required|Schemas)|dependencies|unevaluated\w+|\$\w+Ref|instanceOf)$/;
export const tooIntricate: Obstacle = {
  path: "",
  reason: "the schemas are too intricate to compare",
  isDoubt: true,
};
/** A limit, because unions inside unions are compared branch by branch. */
const checksMax = 100_000;
/** Schemas nested deeper than this refer to themselves without a value in between. */
const depthMax = 500;

/** Use a new instance for each direction, because it remembers the pairs that it has compared. */
export class Comparison {
  readonly #reader: Part;
  readonly #writer: Part;
  readonly #changedInt64: Int64 | undefined;
  #depth = 0;
  #checkCount = 0;
  /** Pairs that were or are being compared. A recursive type returns to them. */
  readonly #seen = new Set<string>();
  /** The same pairs in the order of comparison. */
  readonly #seenInOrder: string[] = [];

  /** @param changedInt64 The reader's option `int64`, if the writer's differs. */
  constructor(reader: Part, writer: Part, changedInt64?: Int64) {
    this.#changedInt64 = changedInt64;
    this.#reader = reader;
    this.#writer = writer;
  }

  /** The obstacles; none if the reader accepts everything. */
  obstacles(): readonly Obstacle[] {
    // Equal schemas are compatible, whatever they contain.
    if (isSameData(comparableFormOf(this.#reader), comparableFormOf(this.#writer))) return [];
    try {
      return unique(this.#compare(this.#reader, this.#writer, []));
    } catch (error) {
      if (!(error instanceof TooComplex)) throw error;
      return [tooIntricate];
    }
  }

  /** Whether a part of the reader accepts a variant of the writer. @throws {TooComplex} */
  accepts(reader: Part, variant: Variant): boolean {
    return this.#checkBranch(reader, variant, []).length === 0;
  }

  #compare(reader: Part, writer: Part, path: readonly string[]): readonly Obstacle[] {
    if (isOpen(reader)) return [];
    const pair = JSON.stringify([reader, writer]);
    if (this.#seen.has(pair)) return [];
    this.#seen.add(pair);
    this.#seenInOrder.push(pair);
    return orDoubt(path, () =>
      variantsOf(writer, this.#writer).flatMap((variant) => this.#check(reader, variant, path)),
    );
  }

  /** The reasons why `reader` rejects values of this variant. */
  #check(reader: Part, variant: Variant, path: readonly string[]): readonly Obstacle[] {
    this.#depth += 1;
    this.#checkCount += 1;
    if (this.#depth > depthMax || this.#checkCount > checksMax) throw new TooComplex();
    const obstacles = orDoubt(path, () => this.#checkKeywords(reader, variant, path));
    this.#depth -= 1;
    return obstacles;
  }

  #checkKeywords(reader: Part, variant: Variant, path: readonly string[]): readonly Obstacle[] {
    const at = (reason: string): Obstacle => ({ path: pointerOf(path), reason });
    if (reader === true) return [];
    if (reader === false)
      return [
        at(`the reader ${path.length > 0 ? "does not allow this member" : "takes no value"}`),
      ];
    const types = typesIn(reader);
    if (types !== undefined && !types.some((type) => includes(type, variant.type))) {
      return [at(`the reader takes ${types.join(" or ")}, not ${variant.type}`)];
    }
    const { $ref: reference } = reader;
    return [
      ...(typeof reference === "string"
        ? this.#check(resolve(this.#reader, reference), variant, path)
        : []),
      ...(partsIn(reader, "allOf") ?? []).flatMap((part) => this.#check(part, variant, path)),
      ...["anyOf", "oneOf"].flatMap((name) =>
        this.#checkUnion(partsIn(reader, name), variant, path),
      ),
      ...constantObstacles(reader, variant).map(at),
      ...limitObstacles(reader, variant).map(at),
      ...int64Obstacles(reader, variant, this.#changedInt64).map(at),
      ...(variant.type === "array" ? this.#checkElements(reader, variant, path) : []),
      ...(variant.type === "object" ? this.#checkProperties(reader, variant, path) : []),
      ...doubts(reader, variant, this.#reader).map((reason) => ({ ...at(reason), isDoubt: true })),
    ];
  }

  /**
   * A single branch must accept the whole variant. Partial matches of several branches are not
   * combined.
   */
  #checkUnion(
    branches: readonly Part[] | undefined,
    variant: Variant,
    path: readonly string[],
  ): readonly Obstacle[] {
    if (branches === undefined) return [];
    const sent = new Map(variant.parts.flatMap(tagsIn));
    const likely = branches.filter((branch) => isLikely(this.#named(branch), variant, sent));
    // If the tags exclude all branches, they are the reason to report.
    const compared =
      likely.length > 0 ? likely : branches.map((branch) => onlyTags(this.#named(branch)));
    let closest: readonly Obstacle[] | undefined;
    for (const branch of compared) {
      const obstacles = this.#checkBranch(branch, variant, path);
      if (obstacles.length === 0) return [];
      if (closest === undefined || isCloser(obstacles, closest)) closest = obstacles;
    }
    return closest ?? [{ path: pointerOf(path), reason: "the reader takes nothing here" }];
  }

  /** Resolves a branch that is a reference. */
  #named(branch: Part): Part {
    const reference = typeof branch === "object" ? branch["$ref"] : undefined;
    return typeof reference === "string" ? (lookUp(this.#reader, reference) ?? true) : branch;
  }

  /**
   * Compares a branch on its own: a pair seen in a refused branch must not count as seen in the next
   * one.
   */
  #checkBranch(branch: Part, variant: Variant, path: readonly string[]): readonly Obstacle[] {
    const before = this.#seenInOrder.length;
    const obstacles = this.#check(branch, variant, path);
    if (obstacles.length > 0) {
      for (const pair of this.#seenInOrder.splice(before)) this.#seen.delete(pair);
    }
    return obstacles;
  }

  #checkElements(reader: Keywords, variant: Variant, path: readonly string[]): readonly Obstacle[] {
    const taken = elementsOf(reader, "reader");
    const sent = variant.parts.map((part) => elementsOf(part, "writer"));
    const placedCount = Math.max(taken.placed.length, ...sent.map(({ placed }) => placed.length));
    const most = Math.min(...variant.parts.map(({ maxItems }) => Number(maxItems ?? Infinity)));
    const placed = Array.from({ length: Math.min(placedCount, most) }, (_, index) => index);
    const atPlaces = placed.flatMap((index) =>
      this.#compare(elementAt(taken, index), allOf(sent.map((each) => elementAt(each, index))), [
        ...path,
        String(index),
      ]),
    );
    if (most <= placedCount) return atPlaces;
    const others = allOf(sent.map((each) => each.others));
    return [...atPlaces, ...this.#compare(taken.others, others, [...path, "*"])];
  }

  #checkProperties(
    reader: Keywords,
    variant: Variant,
    path: readonly string[],
  ): readonly Obstacle[] {
    const taken = propertiesOf(reader);
    const sent = variant.parts.map(propertiesOf);
    const obstacles: Obstacle[] = [];
    const required = new Set(variant.parts.flatMap(requiredIn));
    const named = new Set([...sent.flatMap((each) => [...each.named.keys()]), ...required]);
    for (const name of new Set([...taken.named.keys(), ...named])) {
      const parts = sent.flatMap((each) => propertyAt(each, name));
      if (!named.has(name) && !parts.some((part) => isSentUnnamed(part, variant))) continue;
      for (const part of propertyAt(taken, name)) {
        obstacles.push(...this.#compare(part, allOf(parts), [...path, name]));
      }
    }
    for (const name of requiredIn(reader)) {
      if (required.has(name)) continue;
      const reason = "the reader requires it, and the writer may leave it out";
      obstacles.push({ path: pointerOf([...path, name]), reason });
    }
    return [...obstacles, ...this.#checkOtherProperties(taken, variant, path)];
  }

  /**
   * Compares properties that no schema names, such as those of maps, whose values all have one type.
   */
  #checkOtherProperties(
    { patterned, others: rest = true }: Properties,
    variant: Variant,
    path: readonly string[],
  ): readonly Obstacle[] {
    const obstacles: Obstacle[] = [];
    const sent = variant.parts.map(propertiesOf);
    const others = sent.flatMap(({ others: part }) =>
      part !== undefined && isSentUnnamed(part, variant) ? [part] : [],
    );
    const any = [...path, "*"];
    if (others.length > 0) {
      for (const part of [rest, ...patterned.values()]) {
        obstacles.push(...this.#compare(part, allOf(others), any));
      }
    }
    for (const [pattern, part] of sent.flatMap((each) => [...each.patterned])) {
      obstacles.push(...this.#compare(patterned.get(pattern) ?? rest, part, any));
      if ([...patterned.keys()].some((key) => !sent.some((each) => each.patterned.has(key)))) {
        const reason = "names by different patterns cannot be compared";
        obstacles.push({ path: pointerOf(any), reason, isDoubt: true });
      }
    }
    return obstacles;
  }
}

/**
 * Whether the writer may send properties that it does not name, as `part` allows them. A writer that
 * names some is assumed to send no others, even if its schema is open. A map names none.
 */
function isSentUnnamed(part: Part, { parts }: Variant): boolean {
  return !isOpen(part) || !parts.some((each) => "properties" in each);
}

/**
 * The discriminators: properties with a single possible value, which quickly identify a branch of a
 * union.
 */
export function tagsIn(part: Keywords): (readonly [name: string, value: unknown])[] {
  return [...partsByName(part, "properties")].flatMap(([name, each]) => {
    const values = typeof each === "object" ? valuesIn(each) : undefined;
    return values?.length === 1 ? [[name, values[0]] as const] : [];
  });
}

function onlyTags(branch: Part): Part {
  if (typeof branch === "boolean") return branch;
  const tags = tagsIn(branch).map(([name, value]) => [name, { const: value }] as const);
  return { type: branch["type"], properties: Object.fromEntries(tags) };
}

/**
 * Whether types and discriminators allow a match. A fast filter, because hundreds of branches may
 * be compared with as many variants.
 */
export function isLikely(
  branch: Part,
  { type }: Variant,
  sent: ReadonlyMap<string, unknown>,
): boolean {
  if (typeof branch === "boolean") return branch;
  if (typesIn(branch)?.some((each) => includes(each, type)) === false) return false;
  return tagsIn(branch).every(
    ([name, value]) => !sent.has(name) || isSameData(sent.get(name), value),
  );
}

/** Reports an unsupported part as an uncertain obstacle, and continues with the rest. */
function orDoubt(path: readonly string[], check: () => readonly Obstacle[]): readonly Obstacle[] {
  try {
    return check();
  } catch (error) {
    if (!(error instanceof UnsupportedSchema)) throw error;
    return [{ path: pointerOf(path), reason: error.message, isDoubt: true }];
  }
}

function constantObstacles(reader: Keywords, { constant, type }: Variant): readonly string[] {
  const taken = valuesIn(reader);
  if (taken === undefined) return [];
  if (constant !== undefined && isAmong(taken, constant.value)) return [];
  const sent = constant === undefined ? `any ${type}` : JSON.stringify(constant.value);
  const shown = taken.map((each) => JSON.stringify(each)).join(", ");
  return [`the reader takes only ${shown}, not ${sent}`];
}

/**
 * Keywords that this comparison does not interpret are accepted only if the writer has the same
 * ones.
 */
function doubts(
  reader: Keywords,
  { parts, type, constant }: Variant,
  root: Part,
): readonly string[] {
  return Object.entries(reader).flatMap(([keyword, value]) => {
    if (keyword === "$comment" && hasHint(reader, "stricter")) {
      // Code cannot be compared, so a check that both versions have counts as unchanged.
      const isShared = parts.some(
        (part) => hasHint(part, "stricter") && part["instanceOf"] === reader["instanceOf"],
      );
      return isShared ? [] : ["the reader checks more than its schema says"];
    }
    if (!opaque.test(keyword)) return [];
    // Every name is a string, except in a Map.
    const isOfNames = keyword === "propertyNames" && reader["instanceOf"] !== "Map";
    if (isOfNames && isSameData(value, { type: "string" })) return [];
    if (parts.some((part) => isSameData(part[keyword], value))) {
      if (!keyword.startsWith("unevaluated")) return [];
      // It applies to the members that the schema does not name, so these must be the same.
      const taken = namesIn(variantsOf(reader, root).flatMap((each) => each.parts));
      const sent = namesIn(parts);
      const isSame = [...sent, ...(value === false ? [] : taken)].every(
        (name) => taken.includes(name) && sent.includes(name),
      );
      return isSame ? [] : [`${keyword} applies to other members for the reader`];
    }
    if ((keyword === "pattern" || keyword === "format") && type !== "string") return [];
    if (keyword === "pattern" && typeof constant?.value === "string") {
      return matches(constant.value, String(value))
        ? []
        : [`the reader takes text like ${String(value)}, not ${JSON.stringify(constant.value)}`];
    }
    return [`the reader has ${keyword} ${JSON.stringify(value)}, which does not bind the writer`];
  });
}

function namesIn(parts: readonly Keywords[]): readonly string[] {
  return parts.flatMap((part) =>
    ["prefixItems", "properties", "patternProperties"].flatMap((keyword) => [
      ...partsByName(part, keyword).keys(),
    ]),
  );
}

export function requiredIn({ required }: Keywords): readonly string[] {
  return Array.isArray(required) ? (required as readonly string[]) : [];
}

/** Returns a single part unchanged, so that recursion is detected. */
function allOf(parts: readonly Part[]): Part {
  const restrictive = parts.filter((part) => !isOpen(part));
  const [only = true, ...others] = restrictive;
  return others.length === 0 ? only : { allOf: restrictive };
}

function isCloser(left: readonly Obstacle[], right: readonly Obstacle[]): boolean {
  const depth = (obstacles: readonly Obstacle[]): number =>
    Math.max(...obstacles.map(({ path }) => path.length));
  return depth(left) > depth(right) || (depth(left) === depth(right) && left.length < right.length);
}

export function unique(obstacles: readonly Obstacle[]): readonly Obstacle[] {
  return [...new Map(obstacles.map((each) => [`${each.path} ${each.reason}`, each])).values()];
}

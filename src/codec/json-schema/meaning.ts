/** Finds the differences between two JSON Schemas that the reader's validation does not catch. */
import {
  below,
  changeOf,
  fieldsInDoubt,
  incomparable,
  type Outline,
  type OutlineField,
  renames,
} from "../changes.ts";
import { pointerOf } from "../data/validation-error.ts";
import type { Obstacle } from "../schema.ts";
import { unitChange, unitsInFields } from "../units.ts";
import { computed, type Difference, noDifference, type Pairing } from "./affected-values.ts";
import { Comparison, isLikely, requiredIn, tagsIn, tooIntricate, unique } from "./compatibility.ts";
import { isSameData } from "./deep-equal.ts";
import { Discriminators, isPrimitive } from "./discriminators.ts";
import { hasDefault, hasHint, isSameVersion } from "./hints.ts";
import { elementsOf } from "./members.ts";
import { renumbering } from "./renumbering.ts";
import { type Keywords, memberOf, type Part, partsByName, UnsupportedSchema } from "./subschema.ts";
import { parseUntrusted } from "./untrusted.ts";
import { isAmong, TooComplex, type Variant, valuesIn, variantsOf } from "./variants.ts";

/** Shared definitions can multiply the paths to one change. */
const changesMax = 100;
const depthMax = 200;
/** How many levels of an array are searched for its unit. */
const dimensionsMax = 3;
/** The steps that the comparison of one value counts as. */
const comparisonCost = 20;

/** Takes a bounded time, and runs no pattern of the writer. */
export function changesOfMeaning(readerText: string, writerText: string): readonly Obstacle[] {
  if (isSameVersion(readerText, writerText)) return [];
  try {
    return new MeaningComparison(readerText, writerText).difference().changes;
  } catch (error) {
    if (error instanceof TooComplex) return [incomparable(tooIntricate.reason)];
    throw error;
  }
}

/** As `changesOfMeaning`, with the values that each change affects. @throws {TooComplex} */
export function differenceOf(readerText: string, writerText: string): Difference {
  return new MeaningComparison(readerText, writerText).difference();
}

/** How one variant of the reader reads one of the writer. `changes` are for the worst value. */
type Reading = Omit<Pairing, "mayHold"> & { readonly changes: readonly Obstacle[] };

class MeaningComparison {
  readonly #reader: Part;
  readonly #writer: Part;
  /** Undefined if it would run a pattern that only the writer has. */
  readonly #comparison: Comparison | undefined;
  /** True if the reader validates nothing, or converts the whole value first. */
  readonly #isUnchecked: boolean;
  /** Empty while a pair is being compared, because a recursive type returns to it. */
  readonly #results = new Map<string, Difference>();
  readonly #discriminators = new WeakMap<Variant, Discriminators>();

  constructor(readerText: string, writerText: string) {
    const { root, namePatterns } = parseUntrusted(writerText);
    this.#reader = JSON.parse(readerText) as Part;
    this.#writer = root;
    const isSafe = namePatterns.every((each) => readerText.includes(`${JSON.stringify(each)}:`));
    this.#comparison = isSafe ? new Comparison(this.#reader, root) : undefined;
    this.#isUnchecked = typeof this.#reader === "object" && isLenient(this.#reader);
  }

  difference(): Difference {
    return this.#compare(this.#reader, this.#writer, 0);
  }

  #compare(reader: Part, writer: Part, depth: number): Difference {
    if (reader === true || writer === true) return noDifference;
    if (depth > depthMax) throw new TooComplex();
    const [readerText, writerText] = [JSON.stringify(reader), JSON.stringify(writer)];
    if (readerText === writerText && !readerText.includes('"$ref"')) return noDifference;
    const pair = readerText + writerText;
    const known = this.#results.get(pair);
    if (known !== undefined) return known;
    const pairings: Pairing[] = [];
    const difference: Difference = { changes: [], pairings };
    this.#results.set(pair, difference);
    const [taken, sent] = [
      knownVariants(reader, this.#reader),
      knownVariants(writer, this.#writer),
    ];
    const changes = sent.flatMap((variant) => {
      // Beside a variant that fits, one that the reader refuses is no rename, but another shape.
      const branches = this.#branchesFor(variant, taken).filter(
        (one) => !this.#refuses(one, variant) || !sent.some((other) => hasFieldsOf(one, other)),
      );
      const each = branches.map((one) => this.#read(one, variant, depth + 1));
      // Validators take the first branch that fits, unless the writer distinguishes them too.
      const isUnion = sent.some((other) => other !== variant && other.type === variant.type);
      const unchanged = isUnion ? each.find((one) => one.changes.length === 0) : undefined;
      const readings = unchanged ? [unchanged] : each;
      const unrefused = this.#unrefused(reader, taken, variant, sent);
      const discriminators = this.#discriminatorsOf(variant, this.#writer);
      const mayHold = (value: unknown): boolean => discriminators.mayHold(value);
      const isNeeded = unrefused.length > 0 || readings.length === 0;
      const others = isNeeded ? [this.#readUnrefused(reader, unrefused, variant)] : [];
      for (const one of [...readings, ...others]) {
        pairings.push({ ...one, mayHold, cost: one.cost + discriminators.count });
      }
      return [...(readings[0]?.changes ?? []), ...unrefused];
    });
    // Certain changes come first, so that the limit drops none of them in favour of a doubt.
    difference.changes = unique(changes)
      .toSorted((one, other) => Number(one.isDoubt ?? false) - Number(other.isDoubt ?? false))
      .slice(0, changesMax);
    return difference;
  }

  #discriminatorsOf(variant: Variant, root: Part): Discriminators {
    const discriminators = this.#discriminators.get(variant) ?? new Discriminators(variant, root);
    this.#discriminators.set(variant, discriminators);
    return discriminators;
  }

  /** The reader's variants that may receive the writer's. */
  #branchesFor(variant: Variant, taken: readonly Variant[]): readonly Variant[] {
    const tags = new Map(variant.parts.flatMap(tagsIn));
    const sent = variant.constant ? [variant.constant.value] : undefined;
    const alike = taken.filter(
      ({ type, constant, parts }) =>
        kindOf(type) === kindOf(variant.type) &&
        (!constant || !sent || isAmong(sent, constant.value)) &&
        parts.every(({ properties }) => isLikely({ properties }, variant, tags)),
    );
    const ofWriter = this.#discriminatorsOf(variant, this.#writer);
    const likely = alike.filter(
      (branch) =>
        this.#isUnchecked || !this.#discriminatorsOf(branch, this.#reader).excludes(ofWriter),
    );
    if (likely.length < 2 || likely.every(({ constant }) => constant)) return likely.slice(0, 1);
    const accepting = likely.filter(({ parts }) => this.#accepts({ allOf: parts }, variant));
    if (accepting.length > 0) return accepting;
    // A branch with narrower limits still accepts some of the values.
    return likely.filter(
      (branch) => unsentOf(branch, variant).length === 0 && !excludes(branch, variant),
    );
  }

  /** Whether the writer lacks a property that the reader neither does without nor replaces. */
  #refuses(reader: Variant, writer: Variant): boolean {
    const isChecked = (name: string): boolean =>
      !knownVariants(membersOf(reader).get(name) ?? true, this.#reader).some(({ parts }) =>
        parts.some((part) => isLenient(part) || hasDefault(part)),
      );
    return !this.#isUnchecked && unsentOf(reader, writer).some(isChecked);
  }

  #accepts(reader: Part, variant: Variant): boolean {
    if (this.#comparison === undefined) throw new TooComplex();
    return this.#comparison.accepts(reader, variant);
  }

  #read(reader: Variant, writer: Variant, depth: number): Reading {
    const taken = membersOf(reader);
    const members = new Map<string, Difference>();
    for (const [name, part] of membersOf(writer)) {
      members.set(name, this.#compare(taken.get(name) ?? taken.get("*") ?? true, part, depth));
    }
    const ofUnit = unitChange(unitOf(reader, this.#reader), unitOf(writer, this.#writer));
    const ofValue = [...ofUnit, ...renumbering(reader, writer)];
    const ofDefault = changeOf(
      "default",
      annotationOf(reader, "default"),
      annotationOf(writer, "default"),
    );
    // The fallback of a lenient schema also replaces values that are present.
    const ofFallback = [...reader.parts, ...writer.parts].some(isLenient) ? ofDefault : [];
    const ofFields = writer.type === "object" ? this.#readFields(reader, writer) : undefined;
    const inMembers = [...members].flatMap(([name, { changes }]) => below([name], changes));
    return {
      changes: [...ofValue, ...ofDefault, ...inMembers, ...(ofFields?.changes ?? [])],
      changesFor: (value) => [
        ...(value === null ? [] : ofValue),
        ...ofFallback,
        ...(ofFields?.changesFor(value) ?? []),
      ],
      members,
      ...fallbackOf(writer, ofDefault),
      cost: ofFields?.cost ?? 0,
    };
  }

  #readFields(reader: Variant, writer: Variant): Omit<Reading, "members"> {
    const outlines = [outlineOf(reader, this.#reader), outlineOf(writer, this.#writer)] as const;
    const guesses = renames(...outlines);
    const others = [
      ...unitsInFields(...outlines),
      ...(this.#isUnchecked ? unsentOf(reader, writer) : []).map((name) =>
        doubt(pointerOf([name]), "the writer lacks it, and the reader does not check that"),
      ),
    ];
    const changes = [...guesses, ...others];
    if (guesses.length === 0) return { changes, changesFor: () => changes, cost: 0 };
    const { ignored, wanted } = fieldsInDoubt(...outlines);
    const changesFor = (value: unknown): readonly Obstacle[] => {
      const at = (path: readonly string[]): unknown => path.reduce(memberOf, value);
      const hasIgnored = ignored.some((path) => at(path) !== undefined);
      return hasIgnored && wanted.map(at).includes(undefined) ? changes : others;
    };
    return { changes, changesFor, cost: ignored.length + wanted.length };
  }

  /** A lenient reader leaves a value as it is if its schema allows that value. */
  #readUnrefused(reader: Part, changes: readonly Obstacle[], writer: Variant): Reading {
    const isAllowed = (value: unknown): boolean =>
      isPrimitive(value) &&
      variantsOf({ const: value }, true).every((only) =>
        new Comparison(this.#reader, true).accepts(reader, only),
      );
    return {
      changes,
      changesFor: (value) => (changes.length === 0 || isAllowed(value) ? [] : changes),
      members: new Map(),
      ...fallbackOf(writer, []),
      cost: changes.length * comparisonCost,
    };
  }

  /** A lenient reader passes on or replaces the values that its schema forbids. */
  #unrefused(
    reader: Part,
    taken: readonly Variant[],
    variant: Variant,
    sent: readonly Variant[],
  ): readonly Obstacle[] {
    const isReplacing = taken.some(({ parts }) =>
      parts.some((part) => isLenient(part) && (reader !== this.#reader || hasDefault(part))),
    );
    if (!isReplacing && !this.#isUnchecked) return [];
    const alike = taken.filter(({ type }) => kindOf(type) === kindOf(variant.type));
    if (alike.length === 0) {
      return [
        doubt("", `the writer sends ${variant.type}, which the reader neither expects nor refuses`),
      ];
    }
    // The fallback of an enum is meant for new values.
    const isEnum = variant.constant !== undefined && alike.every(({ constant }) => constant);
    if (isReplacing && isEnum) return renamedValue(alike, variant, sent);
    if (!isReplacing || this.#accepts(reader, variant)) return [];
    return [doubt("", "the reader may replace values of the writer that its schema forbids")];
  }
}

export function isLenient(part: Keywords): boolean {
  return hasHint(part, "lenient");
}

function defaultOf(variant: Variant): unknown {
  const part = variant.parts.findLast(hasDefault);
  return part && ("default" in part ? part["default"] : computed);
}

/** Copies the default, because reading an untrusted schema is limited. */
function fallbackOf(writer: Variant, changes: readonly Obstacle[]): Pick<Pairing, "fallback"> {
  const meant = defaultOf(writer);
  if (meant === undefined) return {};
  const value: unknown = meant === computed ? meant : JSON.parse(JSON.stringify(meant));
  return { fallback: { value, changes } };
}

function doubt(path: string, reason: string): Obstacle {
  return { path, reason, isDoubt: true, change: "type" };
}

/** A value that the reader replaces by its fallback, while it has another that the writer lacks. */
function renamedValue(
  taken: readonly Variant[],
  variant: Variant,
  sent: readonly Variant[],
): readonly Obstacle[] {
  const has = (variants: readonly Variant[], { constant }: Variant): boolean =>
    variants.some((each) => each.constant && isSameData(each.constant.value, constant?.value));
  if (has(taken, variant)) return [];
  const unsent = taken.find(
    (each) => !isSameData(each.constant?.value, annotationOf(each, "default")) && !has(sent, each),
  );
  if (unsent === undefined) return [];
  const [value, other] = [variant, unsent].map(({ constant }) => JSON.stringify(constant?.value));
  return [
    doubt("", `the writer has ${value} and the reader has ${other} instead: probably renamed`),
  ];
}

/** The properties that the reader requires, and the writer never sends. */
function unsentOf(reader: Variant, writer: Variant): readonly string[] {
  const sent = membersOf(writer);
  return reader.parts.flatMap(requiredIn).filter((name) => !sent.has(name) && !sent.has("*"));
}

function hasFieldsOf(reader: Variant, writer: Variant): boolean {
  return writer.type === "object" && unsentOf(reader, writer).length === 0;
}

/** Whether a property's type or its listed values keep the reader's branch from every value. */
function excludes(reader: Variant, writer: Variant): boolean {
  const sent = membersOf(writer);
  return [...membersOf(reader)].some(([name, taken]) => {
    const other = sent.get(name);
    if (typeof taken !== "object" || typeof other !== "object") return false;
    const [values, others] = [valuesIn(taken), valuesIn(other)];
    if (values && others) return !others.some((each) => isAmong(values, each));
    const [type, otherType] = [taken["type"], other["type"]];
    return (
      typeof type === "string" &&
      typeof otherType === "string" &&
      kindOf(type) !== kindOf(otherType)
    );
  });
}

/** The comparison of the accepted values reports an unsupported reference. */
function knownVariants(part: Part, root: Part): readonly Variant[] {
  try {
    return variantsOf(part, root);
  } catch (error) {
    if (error instanceof UnsupportedSchema) return [];
    throw error;
  }
}

/** The last part is the outermost, which overrides the definition that it refers to. */
function annotationOf({ parts }: Variant, keyword: string): unknown {
  return parts.findLast((part) => keyword in part)?.[keyword];
}

/** The unit of an array may stand at the array, or at its elements. */
function unitOf(variant: Variant, root: Part, depth = 0): unknown {
  const own = annotationOf(variant, "unit");
  if (own !== undefined || variant.type !== "array" || depth === dimensionsMax) return own;
  const elements = knownVariants(membersOf(variant).get("*") ?? true, root);
  // Elements with several units are compared one by one.
  const units = new Set(elements.map((each) => unitOf(each, root, depth + 1)));
  units.delete(undefined);
  return units.size === 1 ? [...units][0] : undefined;
}

/** The properties or elements by name or index, and all others as `*`. */
function membersOf({ type, parts }: Variant): ReadonlyMap<string, Part> {
  const members = new Map<string, Part>();
  const add = (name: string, part: Part): void => {
    const known = members.get(name);
    if (part !== false) members.set(name, known === undefined ? part : { allOf: [known, part] });
  };
  for (const part of parts) {
    if (type === "array") {
      const { placed, others } = elementsOf(part, "reader");
      for (const [name, each] of [...placed.entries(), ["*", others] as const])
        add(`${name}`, each);
    } else if (type === "object") {
      for (const [name, each] of partsByName(part, "properties")) add(name, each);
      for (const each of partsByName(part, "patternProperties").values()) add("*", each);
      add("*", (part["additionalProperties"] as Part | undefined) ?? false);
    }
  }
  return members;
}

/** The type of each property, regardless of null and of limits. */
function outlineOf(object: Variant, root: Part): Outline {
  const outline = new Map<string, OutlineField>();
  const required = new Set(object.parts.flatMap(requiredIn));
  const variantsIn = (part: Part): readonly Variant[] =>
    knownVariants(part, root).filter(({ type }) => type !== "null");
  for (const [name, part] of membersOf(object)) {
    if (name === "*") continue;
    const variants = variantsIn(part);
    const [first] = variants;
    const only = variants.length === 1 ? first : undefined;
    const element = only?.type === "array" ? membersOf(only).get("*") : undefined;
    const fallback = first && defaultOf(first);
    outline.set(name, {
      type: typeOf(variants),
      elementType: element === undefined ? undefined : typeOf(variantsIn(element)),
      unit: first && unitOf(first, root),
      default: fallback,
      isOptional: fallback === undefined && !required.has(name),
      inner: only?.type === "object" ? () => outlineOf(only, root) : undefined,
    });
  }
  return outline;
}

function typeOf(variants: readonly Variant[]): string {
  const kinds = variants.map(
    (variant) => `${kindOf(variant.type)} ${String(annotationOf(variant, "instanceOf"))}`,
  );
  return [...new Set(kinds)].sort().join();
}

function kindOf(type: string): string {
  return type === "integer" ? "number" : type;
}

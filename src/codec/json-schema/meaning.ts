/** Finds changed units, changed defaults and renamed properties between two JSON Schemas. */
import { below, changeOf, renames } from "../changes.ts";
import type { Obstacle } from "../schema.ts";
import { Comparison, isLikely, tagsIn, tooIntricate, unique } from "./compatibility.ts";
import { elementsOf } from "./members.ts";
import { type Part, partsByName, UnsupportedSchema } from "./subschema.ts";
import { isAmong, TooComplex, type Variant, variantsOf } from "./variants.ts";

/** Shared definitions can multiply the paths to one change. */
const changesMax = 100;
const depthMax = 200;
/** A timestamp or a UUID: the result of a function such as `Date.now`, which differs in each run. */
const generated = /^(?:\d{4}-\d\d-\d\dT|[\da-f]{8}-[\da-f]{4}-|\d{13}$)/;

export function changesOfMeaning(readerText: string, writerText: string): readonly Obstacle[] {
  if (readerText === writerText) return [];
  const [readerRoot, writerRoot] = [JSON.parse(readerText) as Part, JSON.parse(writerText) as Part];
  const comparison = new Comparison(readerRoot, writerRoot);
  /** Empty while a pair is being compared, because a recursive type returns to it. */
  const results = new Map<string, readonly Obstacle[]>();

  function compare(reader: Part, writer: Part, depth: number): readonly Obstacle[] {
    if (reader === true || writer === true) return [];
    if (depth > depthMax) throw new TooComplex();
    const pair = JSON.stringify([reader, writer]);
    const known = results.get(pair);
    if (known !== undefined) return known;
    results.set(pair, []);
    const [taken, sent] = [knownVariants(reader, readerRoot), knownVariants(writer, writerRoot)];
    const changes = sent.flatMap((variant) => {
      const each = branchesFor(variant, taken).map((one) => changesIn(one, variant, depth + 1));
      // Validators take the first branch that fits, unless the writer distinguishes them too.
      const isUnion = sent.some((other) => other !== variant && other.type === variant.type);
      return isUnion && each.some(({ length }) => length === 0) ? [] : (each[0] ?? []);
    });
    const result = unique(changes).slice(0, changesMax);
    results.set(pair, result);
    return result;
  }

  /** The reader's variants that may receive the writer's. */
  function branchesFor(variant: Variant, taken: readonly Variant[]): readonly Variant[] {
    const tags = new Map(variant.parts.flatMap(tagsIn));
    const sent = variant.constant ? [variant.constant.value] : undefined;
    const likely = taken.filter(
      ({ type, constant, parts }) =>
        kindOf(type) === kindOf(variant.type) &&
        (!constant || !sent || isAmong(sent, constant.value)) &&
        parts.every(({ properties }) => isLikely({ properties }, variant, tags)),
    );
    if (likely.length < 2) return likely;
    return likely.filter(({ parts }) => comparison.accepts({ allOf: parts }, variant));
  }

  function changesIn(reader: Variant, writer: Variant, depth: number): readonly Obstacle[] {
    const [taken, sent] = [membersOf(reader), membersOf(writer)];
    const defaults = [annotationOf(reader, "default"), annotationOf(writer, "default")];
    const isGenerated = defaults.every((each) =>
      generated.test(JSON.stringify(each ?? null).replace('"', "")),
    );
    return [
      ...changeOf("unit", unitOf(reader, readerRoot), unitOf(writer, writerRoot)),
      ...(isGenerated ? [] : changeOf("default", defaults[0], defaults[1])),
      ...[...sent].flatMap(([name, part]) =>
        below([name], compare(taken.get(name) ?? taken.get("*") ?? true, part, depth)),
      ),
      ...(writer.type === "object"
        ? renames(typesOf(taken, readerRoot), typesOf(sent, writerRoot))
        : []),
    ];
  }

  try {
    return compare(readerRoot, writerRoot, 0);
  } catch (error) {
    if (error instanceof TooComplex) return [tooIntricate];
    throw error;
  }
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
function unitOf(variant: Variant, root: Part): unknown {
  const own = annotationOf(variant, "unit");
  if (own !== undefined || variant.type !== "array") return own;
  const elements = knownVariants(membersOf(variant).get("*") ?? true, root);
  return elements.map((each) => annotationOf(each, "unit")).find((unit) => unit !== undefined);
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
function typesOf(members: ReadonlyMap<string, Part>, root: Part): ReadonlyMap<string, string> {
  const types = new Map<string, string>();
  for (const [name, part] of members) {
    const kinds = knownVariants(part, root).flatMap((variant) =>
      variant.type === "null"
        ? []
        : `${kindOf(variant.type)} ${String(annotationOf(variant, "instanceOf"))}`,
    );
    if (name !== "*") types.set(name, [...new Set(kinds)].sort().join());
  }
  return types;
}

function kindOf(type: string): string {
  return type === "integer" ? "number" : type;
}

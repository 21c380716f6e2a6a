/** Declares TypeScript types for a JSON Schema. */

import type { Checkable } from "./checkable-schema.ts";
import {
  anyOf,
  anything,
  arrayOf,
  type Declarations,
  enclosed,
  type Member,
  mapOf,
  type TypeUnion,
  unionOf,
} from "./declarations.ts";
import { depthMax } from "./depth-limit.ts";
import { quoted } from "./escape.ts";
import { camelJoin, capitalize } from "./identifiers.ts";
import { type JsonMembers, membersOf } from "./json-members.ts";
import type { JsonRules, Part, Rules } from "./json-rules.ts";
import { hasShape, stepsMax, typesOf, type Variant, Variants, valuesOf } from "./json-variants.ts";

/** The position of a subschema. */
interface Place {
  /** The name to use if the type at this position needs one. */
  readonly name: string;
  /** The position in a value, as a JSON pointer with `*` for any name or element. */
  readonly path: string;
}

/** The cached type of a combination of schemas. `type` is absent while it is being built. */
interface Entry {
  type?: TypeUnion;
  /** The name under which it must be declared. */
  name?: string;
  readonly comments?: () => readonly string[];
}

/** The values of `instanceOf` that MessagePack and CBOR carry. */
const classes = new Map<unknown, string>([
  ["BigInt", "bigint"],
  ["Date", "Date"],
  ["Uint8Array", "Uint8Array"],
]);
/** A longer type gets a name, because it may be repeated in others. */
const charactersMax = 2_000;
/** Schemas that refer to each other can be combined in very many ways. Further ones are `unknown`. */
const combinationsMax = 4_000;

export class JsonTypes {
  readonly #declarations: Declarations;
  readonly #document: JsonRules;
  readonly #variants = new Variants();
  readonly #entries = new Map<string, Entry>();
  readonly #ids = new Map<Rules, number>();
  readonly #open = new Set<string>();
  #rootName = "";
  #depth = 0;
  #combinationCount = 0;

  constructor(declarations: Declarations, { rules }: Checkable) {
    this.#declarations = declarations;
    this.#document = rules;
  }

  /** The places where the schema allows anything. */
  get open(): readonly string[] {
    return [...this.#open];
  }

  /**
   * Declares the root type.
   * @param name Already taken from `Names`.
   * @param comments Returns its doc comment; called when all nested types are known.
   */
  declare(name: string, comments: () => readonly string[]): void {
    this.#declarations.reserve(name);
    this.#rootName = name;
    const parts = relevant([this.#document.root]);
    // Many libraries put the root type into a definition, and make the root a reference to it.
    const target = referenceIn(parts)?.target;
    const entry = { name, comments };
    this.#entries.set(this.#keyOf(parts), entry);
    this.#make(target === undefined ? parts : relevant([target]), { name, path: "" }, entry);
  }

  /** Returns the type of the values that satisfy all of the schemas. */
  #typeOf(given: readonly Part[], place: Place): TypeUnion {
    const parts = relevant(given);
    if (parts.includes(false)) return [];
    if (parts.length === 0) return this.#anythingAt(place);
    const known = this.#entries.get(this.#keyOf(parts));
    if (known?.type !== undefined) return known.type;
    if (known !== undefined) {
      // The type is recursive.
      known.name ??= this.#declarations.name(place.name);
      return [known.name];
    }
    if (parts.length > 1) this.#combinationCount += 1;
    const isOverBudget =
      this.#combinationCount > combinationsMax || this.#variants.stepCount > stepsMax;
    if (this.#depth > 2 * depthMax || (isOverBudget && parts.length > 1))
      return this.#anythingAt(place);
    return this.#make(parts, place, {});
  }

  #make(parts: readonly Part[], place: Place, entry: Entry): TypeUnion {
    this.#entries.set(this.#keyOf(parts), entry);
    this.#depth += 1;
    const type = this.#choicesOf(parts, place, entry);
    this.#depth -= 1;
    if (entry.type !== undefined) return entry.type;
    if (unionOf(type).length > charactersMax) entry.name ??= this.#declarations.name(place.name);
    const { name, comments } = entry;
    if (name !== undefined) this.#declarations.alias(name, type, comments?.() ?? []);
    entry.type = name === undefined ? type : [name];
    return entry.type;
  }

  #choicesOf(parts: readonly Part[], place: Place, entry: Entry): TypeUnion {
    const reference = referenceIn(parts);
    if (reference !== undefined) return this.#referenceTo(reference, place);
    const branches = branchesIn(parts);
    if (branches !== undefined) {
      return anyOf(branches.map((each) => this.#typeOf([each], choiceAt(place, [each]))));
    }
    const variants = this.#variants.of(parts);
    const [only, ...others] = variants;
    if (only !== undefined && others.length === 0) return this.#variantOf(only, place, entry);
    return anyOf(variants.map((each) => this.#variantOf(each, choiceAt(place, each.all))));
  }

  #referenceTo({ keywords: { $ref = "" }, target = true }: Rules, place: Place): TypeUnion {
    const parts = relevant([target]);
    const isKnown = this.#entries.has(this.#keyOf(parts));
    if (isKnown || typeof target === "boolean") return this.#typeOf(parts, place);
    const wanted = $ref.slice($ref.lastIndexOf("/") + 1);
    const name = this.#declarations.name(capitalize(camelJoin([this.#rootName, wanted])));
    const comments = (): readonly string[] => [target.description ?? ""];
    return this.#make(parts, { name, path: place.path }, { name, comments });
  }

  /** @param entry Given if the variant is the only one: an interface can then take its name. */
  #variantOf(variant: Variant, place: Place, entry?: Entry): TypeUnion {
    const { all } = variant;
    const instance = all.map((each) => classes.get(each.instanceOf)).find(Boolean);
    if (instance !== undefined) return [instance];
    const values = valuesOf(all);
    if (values !== undefined) return anyOf(values.map((each) => [literalTypeOf(each)]));
    const types = typesOf(all) ?? likelyTypesOf(all);
    if (types === undefined) return this.#anythingAt(place);
    return anyOf(
      types.map((type) => {
        if (type === "array") return this.#listOf(all, place);
        if (type !== "object") return [type];
        return this.#objectOf(variant, place, types.length === 1 ? entry : undefined);
      }),
    );
  }

  #listOf(all: readonly Rules[], place: Place): TypeUnion {
    const lists = all.map(({ keywords }) => keywords);
    const most = (counts: number[]): number => counts.reduce((a, b) => Math.max(a, b), 0);
    const placedCount = most(lists.map(({ prefixItems = [] }) => prefixItems.length));
    const minItems = most(lists.map((each) => each.minItems ?? 0));
    const typeAt = (at: number, step: string): TypeUnion => {
      const parts = lists.map((each) => each.prefixItems?.[at] ?? each.items ?? true);
      return this.#partOf(parts, place, step);
    };
    const isWhole =
      placedCount > 0 && lists.some(({ maxItems = Infinity }) => maxItems <= placedCount);
    const items = isWhole ? [] : typeAt(placedCount, "*");
    const rest = items.length === 0 ? [] : arrayOf(items);
    if (placedCount === 0) return rest.length === 0 ? ["[]"] : rest;
    const placed = Array.from({ length: placedCount }, (_, at) => {
      const type = typeAt(at, `${at}`);
      return at < minItems ? unionOf(type) : `${enclosed(type)}?`;
    });
    return [`[${[...placed, ...rest.map((each) => `...${each}`)].join(", ")}]`];
  }

  #objectOf(variant: Variant, place: Place, entry: Entry = {}): TypeUnion {
    const members = membersOf(variant, this.#document, this.#variants);
    if (members.named.length + members.prefixed.length === 0) {
      return mapOf(anyOf(members.others.map((parts) => this.#partOf(parts, place, "*"))));
    }
    const name = entry.name ?? this.#declarations.name(place.name);
    entry.type = [name];
    this.#declareRecord(members, { ...place, name }, entry);
    return entry.type;
  }

  #declareRecord({ named, prefixed, others }: JsonMembers, place: Place, entry: Entry): void {
    const members = named.map(({ name, parts, isOptional }): Member => {
      const comment = parts.map((each) => each !== true && each !== false && each.description);
      const type = this.#partOf(parts, place, name);
      return { name, type, isOptional, comment: comment.find(Boolean) || undefined };
    });
    // The compiler requires that an index signature allows the members that it covers.
    const signature = (prefix: string, choices: readonly (readonly Part[])[]): TypeUnion => {
      if (choices.some((parts) => relevant(parts).length === 0)) return anything;
      const covered = members.filter(({ name }) => name.startsWith(prefix));
      return anyOf([
        ...choices.map((parts) => this.#partOf(parts, place, "*")),
        ...covered.map(({ type }) => type),
        covered.some(({ isOptional }) => isOptional) ? ["undefined"] : [],
      ]);
    };
    const prefixes = prefixed
      .map(({ prefix }) => prefix)
      .filter((own, _, all) => !all.some((other) => other !== own && own.startsWith(other)));
    const signatureOf = (own: string): [string, TypeUnion] => {
      const choices = prefixed.filter(({ prefix }) => prefix.startsWith(own));
      return [
        own,
        signature(
          own,
          choices.map(({ parts }) => parts),
        ),
      ];
    };
    this.#declarations.object(
      place.name,
      {
        members,
        prefixed: new Map(prefixes.map(signatureOf)),
        others: others.length === 0 ? undefined : signature("", others),
      },
      entry.comments?.() ?? [],
    );
  }

  /** Returns the type of a property or an element. */
  #partOf(parts: readonly Part[], { name, path }: Place, step: string): TypeUnion {
    const inner = step === "*" ? "item" : step;
    return this.#typeOf(parts, {
      name: capitalize(camelJoin([name, inner])),
      path: `${path}/${step}`,
    });
  }

  #anythingAt({ path }: Place): TypeUnion {
    this.#open.add(path === "" ? "/" : path);
    return anything;
  }

  #keyOf(parts: readonly Part[]): string {
    const ids = parts.map((part) => {
      if (typeof part === "boolean") return -1;
      if (!this.#ids.has(part)) this.#ids.set(part, this.#ids.size);
      return this.#ids.get(part) ?? -1;
    });
    return ids.sort((one, other) => one - other).join();
  }
}

/**
 * Returns the distinct schemas that affect a type. A schema with only `allOf` is replaced by its
 * parts.
 */
function relevant(parts: readonly Part[]): readonly Part[] {
  const flat = parts.flatMap((part): readonly Part[] => {
    if (typeof part === "boolean") return part ? [] : [part];
    const { allOf, required, minItems } = part.keywords;
    if (allOf !== undefined && hasOnly(part, "allOf")) return relevant(allOf);
    return hasShape(part) || required !== undefined || minItems !== undefined ? [part] : [];
  });
  return [...new Set(flat)];
}

/** Whether nothing but this keyword affects the type. */
function hasOnly(rules: Rules, keyword: "$ref" | "allOf" | "anyOf"): boolean {
  const { [keyword]: _, ...keywords } = rules.keywords;
  return !hasShape({ ...rules, keywords }) && keywords["required"] === undefined;
}

/** Returns the only schema if it is just a reference. Its target then keeps its name. */
function referenceIn([only, ...others]: readonly Part[]): Rules | undefined {
  const isSingle = typeof only === "object" && others.length === 0;
  return isSingle && only.target !== undefined && hasOnly(only, "$ref") ? only : undefined;
}

/** Returns the branches of the only schema if it is just a union. */
function branchesIn([only, ...others]: readonly Part[]): readonly Part[] | undefined {
  if (typeof only !== "object" || others.length > 0) return undefined;
  const { type, ...keywords } = only.keywords;
  if (!keywords.anyOf?.every(hasShape) || (type !== undefined && type !== "object"))
    return undefined;
  return hasOnly({ ...only, keywords }, "anyOf") ? keywords.anyOf : undefined;
}

/** Names a branch of a union after its discriminator, if it has one. */
function choiceAt(place: Place, parts: readonly Part[]): Place {
  const members = parts
    .flatMap((part) =>
      typeof part === "object" ? Object.values(part.keywords.properties ?? {}) : [],
    )
    .flatMap((member) => (typeof member === "object" ? [member.keywords] : []));
  const words = members.map((each) => {
    const isTag = parts.length === 1 || each.enum?.length === 1;
    return each.const ?? (isTag ? each.enum?.[0] : undefined);
  });
  const word = words.find((each) => typeof each === "string");
  return word === undefined ? place : { ...place, name: camelJoin([place.name, word]) };
}

/** The types that schemas most likely mean if they only have keywords for objects or arrays. */
function likelyTypesOf(all: readonly Rules[]): readonly string[] | undefined {
  const has = (...names: string[]): boolean =>
    all.some(({ keywords }) => names.some((name) => (keywords[name] ?? true) !== true));
  const types = [
    ...(has("properties", "additionalProperties") ? ["object"] : []),
    ...(has("items", "prefixItems") ? ["array"] : []),
  ];
  return types.length === 0 ? undefined : types;
}

function literalTypeOf(value: unknown): string {
  if (typeof value === "string") return quoted(value);
  return typeof value === "object" && value !== null ? "unknown" : JSON.stringify(value);
}

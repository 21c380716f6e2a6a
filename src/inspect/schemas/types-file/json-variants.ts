/**
 * Expands a combination of JSON Schemas into variants. A variant contains no further choice, so it
 * becomes one TypeScript type. Intersection types cannot do this: the compiler would reject in one
 * part the nested members that another part names.
 */
import type { Condition, Part, Rules } from "./json-rules.ts";

export interface Variant {
  /** A value satisfies the direct keywords of all these schemas. */
  readonly all: readonly Rules[];
  /** True if schemas were left out that may name further members. */
  readonly isPartial: boolean;
}

/** Each branch is a list of schemas that apply together. */
type Choice = readonly (readonly Part[])[];

interface Draft extends Variant {
  readonly choices: readonly Choice[];
}

/** Choices multiply. Those that would make more variants are left out, which only widens the type. */
const variantsMax = 64;
/** Each variant repeats the common members. */
const repeatedMembersMax = 10_000;

export class Variants {
  readonly #negations = new Map<Part, Part>();
  /** Counts the schemas that were visited, so that the caller can limit the work. */
  stepCount = 0;

  of(parts: readonly Part[]): readonly Variant[] {
    const first = this.#extended({ all: [], choices: [], isPartial: false }, parts);
    if (first === undefined) return [];
    const repeatsMax = repeatedMembersMax / namesIn(first.all).length;
    const variants: Variant[] = [];
    const drafts = [first];
    for (let draft = drafts.pop(); draft !== undefined; draft = drafts.pop()) {
      const [choice, ...choices] = draft.choices;
      if (choice === undefined) {
        variants.push(draft);
        continue;
      }
      const rest = { ...draft, choices };
      const otherCount = variants.length + drafts.length;
      const branches = choice
        .flatMap((branch) => this.#extended(rest, branch) ?? [])
        .filter(({ all }) => this.#isPossible(all));
      // The first choice is only as long as the schema itself, apart from the common members.
      const limit = draft === first ? repeatsMax : Math.min(variantsMax, repeatsMax / 10);
      const fits = branches.length <= 1 || otherCount + branches.length <= limit;
      if (fits) for (const branch of branches.toReversed()) drafts.push(branch);
      else drafts.push({ ...rest, isPartial: true });
      if (this.stepCount > stepsMax) return [{ all: first.all, isPartial: true }];
    }
    return variants;
  }

  /** The values that the schemas allow; undefined unless they list them. */
  listedValues(parts: readonly Part[]): readonly unknown[] | undefined {
    const draft = this.#extended({ all: [], choices: [], isPartial: false }, parts);
    return draft === undefined ? [] : valuesOf(draft.all);
  }

  /** @returns undefined if one of the parts allows nothing. */
  #extended(draft: Draft, parts: readonly Part[]): Draft | undefined {
    const all = new Set(draft.all);
    const [unions, conditions]: [Choice[], Choice[]] = [[], []];
    let { isPartial } = draft;
    const pending = parts.toReversed();
    for (let part = pending.pop(); part !== undefined; part = pending.pop()) {
      if (part === false) return undefined;
      if (part === true || all.has(part)) continue;
      all.add(part);
      const { $ref, allOf = [], anyOf } = part.keywords;
      for (const each of [...allOf.toReversed(), part.target ?? true]) pending.push(each);
      if (anyOf?.some(hasShape)) unions.push(anyOf.map((each) => [each]));
      for (const each of part.conditions ?? []) conditions.push(this.#choiceOf(each));
      isPartial ||= $ref !== undefined && part.target === undefined;
      isPartial ||= part.omitted?.some((name) => name.endsWith("Ref")) === true;
    }
    this.stepCount += all.size + parts.length + draft.choices.length;
    return { all: [...all], choices: [...unions, ...draft.choices, ...conditions], isPartial };
  }

  #choiceOf({ test, met, unmet }: Condition): Choice {
    const negation = this.#negations.get(test) ?? negationOf(test);
    this.#negations.set(test, negation);
    return [
      [test, met],
      [negation, unmet],
    ];
  }

  /** False if the types or the tags of the schemas exclude each other. */
  #isPossible(all: readonly Rules[]): boolean {
    const types = typesOf(all);
    if (types?.length === 0 || valuesOf(all)?.length === 0) return false;
    if (types?.some((type) => type !== "object")) return true;
    return [...requiredIn(all)].every(
      (name) => this.listedValues(all.map((each) => propertyOf(each, name) ?? true))?.length !== 0,
    );
  }
}

/** Far more than the largest schemas of SchemaStore need. */
export const stepsMax = 1_000_000;

/**
 * Returns a schema that allows at least the values that fail `test`. It is exact if `test` checks
 * the value of one member.
 */
function negationOf(test: Part): Part {
  if (typeof test === "boolean") return !test;
  const { properties = {}, required = [], type = "object", ...others } = test.keywords;
  const [name, ...more] = new Set([...Object.keys(properties), ...required]);
  if (name === undefined || more.length > 0 || type !== "object") return true;
  if (Object.keys(others).length > 0 || !isPlain(test)) return true;
  const member = propertyOf(test, name);
  if (member === undefined) return { keywords: { properties: { [name]: false } } };
  if (typeof member === "boolean" || !isPlain(member)) return true;
  if (!Object.keys(member.keywords).every((each) => /^(const|enum|type)$/.test(each))) return true;
  const excluded = valuesOf([member]);
  if (excluded === undefined) return true;
  const keywords = { properties: { [name]: { keywords: {}, excluded } } };
  // An absent member passes the test, unless the test requires it.
  return { keywords: { ...keywords, required: required.length > 0 ? [] : [name] } };
}

function isPlain({ omitted = [] }: Rules): boolean {
  return omitted.length === 0;
}

/** Whether a schema constrains a type by more than its required members. */
export function hasShape(part: Part): boolean {
  if (typeof part === "boolean") return !part;
  const { allOf = [], anyOf = [] } = part.keywords;
  const refers = part.keywords.$ref !== undefined || (part.conditions ?? []).length > 0;
  return refers || hasOwnShape(part) || allOf.some(hasShape) || anyOf.some(hasShape);
}

const shaping =
  /^(type|enum|const|(p|patternP|additionalP)roperties|propertyNames|items|prefixItems)$/;

function hasOwnShape({ keywords, excluded, unevaluatedProperties, instanceOf }: Rules): boolean {
  if ([excluded, unevaluatedProperties, instanceOf].some((each) => each !== undefined)) return true;
  return Object.keys(keywords).some((name) => shaping.test(name));
}

/** The types that all schemas allow, with `number` for integers; undefined if none names a type. */
export function typesOf(all: readonly Rules[]): readonly string[] | undefined {
  let types: readonly string[] | undefined;
  for (const { type } of all.map((each) => each.keywords)) {
    if (type === undefined) continue;
    const own = [type].flat().map((each) => (each === "integer" ? "number" : each));
    types = (types ?? [...new Set(own)]).filter((each) => own.includes(each));
  }
  return types;
}

/** The values that all schemas allow; undefined if they do not list them. */
export function valuesOf(all: readonly Rules[]): readonly unknown[] | undefined {
  const types = typesOf(all);
  let values: readonly unknown[] | undefined;
  for (const { keywords } of all) {
    const own = "const" in keywords ? [keywords.const] : keywords.enum;
    if (own === undefined) continue;
    const allowed = new Set(own);
    // Objects and arrays are kept without comparison.
    values = values?.filter((each) => allowed.has(each) || isComposite(each)) ?? own;
  }
  const excluded = new Set(all.flatMap((each) => each.excluded ?? []));
  if (excluded.size > 0 && types?.join() === "boolean") values ??= [true, false];
  return values?.filter(
    (each) => isComposite(each) || (!excluded.has(each) && types?.includes(typeOf(each)) !== false),
  );
}

function isComposite(value: unknown): boolean {
  return typeof value === "object" && value !== null;
}

function typeOf(value: unknown): string {
  return value === null ? "null" : typeof value;
}

export function propertyOf({ keywords }: Rules, name: string): Part | undefined {
  const { properties = {} } = keywords;
  return Object.hasOwn(properties, name) ? properties[name] : undefined;
}

export function requiredIn(all: readonly Rules[]): ReadonlySet<string> {
  return new Set(all.flatMap(({ keywords }) => keywords.required ?? []));
}

/** The members that the schemas name. */
export function namesIn(all: readonly Rules[]): readonly string[] {
  const named = all.flatMap(({ keywords }) => Object.keys(keywords.properties ?? {}));
  return [...new Set([...named, ...requiredIn(all)])];
}

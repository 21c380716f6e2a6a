/** Reads the fields of a JSON Schema, with their types, units and ranges. The schema may be malformed. */
import { wrongArgument } from "../../util/checks/arguments.ts";
import { isObject } from "../../util/checks/is-object.ts";
import { branchesOf, childOf, listOf } from "./children.ts";
import { type Keywords, lookUp, memberOf } from "./subschema.ts";
import { anyValue, type Finding, searchUnits } from "./unit-search.ts";

/** What a JSON Schema declares about a value, or about one of its fields. */
export interface SchemaField {
  /** The JSON types, such as `number`. Empty if the schema names none, or has several alternatives. */
  readonly types: readonly string[];
  /** True for a union with null. `types`, `keywords` and `fields` then describe the other values. */
  readonly isNullable: boolean;
  /**
   * The unit of every number in this field; undefined if the variants of a union disagree. An element
   * without one has the unit of its array.
   */
  readonly unit: string | undefined;
  /** The distinct units that the field has in the variants of unions. */
  readonly units: readonly string[];
  /** The first `description` among the `variants`. */
  readonly description: string | undefined;
  /**
   * The keywords that apply to every value, such as `minimum` and `maximum`, including those behind
   * `$ref` and `allOf`. A union of constants has an `enum`.
   */
  readonly keywords: Readonly<Record<string, unknown>>;
  /** The field's schema, followed by at most 63 that it refers to or combines, in unions too. */
  readonly variants: readonly Readonly<Record<string, unknown>>[];
  /** The names of the required fields. */
  readonly required: readonly string[];
  /**
   * The field's unit in one value; undefined if the value fits variants that disagree.
   * @param whole The value that `readFields` or `read` describes, since any member may decide its variant.
   */
  unitIn(whole: unknown): string | undefined;
  /** Lists the fields of an object by name. In a recursive schema, their depth has no end. */
  fields(): ReadonlyMap<string, SchemaField>;
  /** Finds a nested field by property names and array indexes, also in unions and records. */
  at(path: readonly string[]): SchemaField;
  /** Reads a subschema of the same document, such as `keywords.items`. */
  read(subschema: unknown): SchemaField;
}

/**
 * Reads the fields of an announced JSON Schema. It follows references within the document, and never
 * throws: a malformed schema declares nothing.
 * @returns The whole value, as a field; undefined if the schema has another notation.
 * @example
 * ```ts
 * import { readFields } from "plexo/schemas";
 *
 * const text = '{"properties":{"depth":{"type":"number","unit":"m","minimum":0}}}';
 * for (const [name, field] of readFields({ notation: "json-schema", text })?.fields() ?? []) {
 *   console.log(name, field.types, field.unit, field.keywords["minimum"]);
 * }
 * ```
 */
export function readFields(
  schema: { readonly notation: string; readonly text: string } | undefined,
): SchemaField | undefined {
  if (schema?.notation !== "json-schema") return undefined;
  let root: unknown;
  try {
    root = JSON.parse(schema.text);
  } catch {
    // A peer can announce any text.
  }
  return new Field(root, [root], [root], { schema: root, path: [] });
}

/** Bounds the work for schemas with many alternatives, or with cycles. */
const variantsMax = 64;

/** Where a field is, within the schema of the whole value. */
interface Place {
  readonly schema: unknown;
  readonly path: readonly string[];
  /** Present for an element. */
  readonly array?: Field | undefined;
}

class Field implements SchemaField {
  readonly variants: readonly Keywords[];
  readonly description: string | undefined;
  readonly #root: unknown;
  /** The variants that apply to every value except null. */
  readonly #common: readonly Keywords[];
  readonly #place: Place;
  #keywords: Keywords | undefined;
  #allFindings: readonly Finding[] | undefined;

  /** @param all The field's schemas in all alternatives of its parents. @param common Those that always apply. */
  constructor(root: unknown, all: unknown[], common: unknown[], place: Place) {
    this.#root = root;
    this.variants = this.#expand(all, branchesOf);
    this.#common = this.#expand(common, (node) => this.#onlyBranchOf(node));
    this.#place = place;
    this.description = firstTextOf(this.variants, "description");
  }

  get unit(): string | undefined {
    return agreedUnitOf(this.#findings);
  }

  get units(): readonly string[] {
    return stringsIn(this.#findings).filter((unit) => unit !== "");
  }

  get #findings(): readonly Finding[] {
    this.#allFindings ??= this.#search(anyValue);
    return this.#allFindings;
  }

  get types(): readonly string[] {
    return stringsIn([this.keywords["type"]].flat());
  }

  get isNullable(): boolean {
    return this.#common.some((node) => branchesOf(node).some((branch) => this.#isNull(branch)));
  }

  get required(): readonly string[] {
    return [...new Set(this.#common.flatMap(({ required }) => stringsIn(required)))];
  }

  get keywords(): Keywords {
    if (this.#keywords !== undefined) return this.#keywords;
    const merged = new Map<string, unknown>();
    for (const node of this.#common) {
      for (const [name, value] of [...Object.entries(node), ...this.#enumOf(node)]) {
        if (!merged.has(name) || isNarrower(name, value, merged.get(name))) merged.set(name, value);
      }
    }
    this.#keywords = Object.fromEntries(merged);
    return this.#keywords;
  }

  unitIn(whole: unknown): string | undefined {
    const findings = this.#findings;
    const dependsOnValue = findings.length > 1 && findings.some(Boolean);
    return agreedUnitOf(dependsOnValue ? this.#search(whole) : findings);
  }

  fields(): ReadonlyMap<string, SchemaField> {
    const names = this.#common.flatMap(({ properties }) =>
      isObject(properties) ? Object.keys(properties) : [],
    );
    return new Map(names.map((name) => [name, this.#child(name)]));
  }

  at(path: readonly string[]): SchemaField {
    const isList: boolean = Array.isArray(path);
    if (!isList) throw wrongArgument("the path given to at", path, 'an array, such as ["tank"]');
    return path.reduce<Field>((field, name) => field.#child(name), this);
  }

  read(subschema: unknown): SchemaField {
    return new Field(this.#root, [subschema], [subschema], { schema: subschema, path: [] });
  }

  #child(name: string): Field {
    const below = (node: Keywords): unknown => childOf(node, name);
    const isArray = this.variants.some(({ type }) => [type].flat().includes("array"));
    const array = isArray && /^\d+$/.test(name) ? this : undefined;
    const place = { schema: this.#place.schema, path: [...this.#place.path, name], array };
    return new Field(this.#root, this.variants.map(below), this.#common.map(below), place);
  }

  #search(whole: unknown): readonly Finding[] {
    const { schema, path, array } = this.#place;
    const own = searchUnits(this.#root, schema, path, whole);
    const inherits = array !== undefined && (own.includes("") || !own.some(Boolean));
    if (!inherits) return own;
    const inherited = array.#search(whole);
    return inherited.some(Boolean) ? [...new Set([...own.filter(Boolean), ...inherited])] : own;
  }

  /** Adds what the schemas refer to, their `allOf`, and the chosen branches of their unions. */
  #expand(schemas: unknown[], choose: (node: Keywords) => readonly unknown[]): readonly Keywords[] {
    const found = new Set(schemas.filter(isObject));
    for (const node of found) {
      const parts = [lookUp(this.#root, node["$ref"]), ...listOf(node["allOf"]), ...choose(node)];
      for (const part of parts) if (isObject(part) && found.size < variantsMax) found.add(part);
    }
    return [...found];
  }

  /** The branch of a union that has only one besides null; otherwise nothing. */
  #onlyBranchOf(node: unknown): readonly unknown[] {
    const branches = branchesOf(node).filter((branch) => !this.#isNull(branch));
    return branches.length === 1 ? branches : [];
  }

  /** The keyword `enum` for a union of constants; otherwise nothing. */
  #enumOf(node: Keywords): [string, unknown][] {
    const constants = branchesOf(node)
      .filter((branch) => !this.#isNull(branch))
      .map((branch) => this.#keywordOf(this.#onlyBranchOf(branch)[0] ?? branch, "const"));
    return constants.length > 1 && !constants.includes(undefined) ? [["enum", constants]] : [];
  }

  #isNull(branch: unknown): boolean {
    return this.#keywordOf(branch, "type") === "null";
  }

  /** Follows only one reference, because a union may have thousands of branches. */
  #keywordOf(branch: unknown, name: string): unknown {
    const own = memberOf(branch, name);
    return own === undefined ? memberOf(lookUp(this.#root, memberOf(branch, "$ref")), name) : own;
  }
}

function agreedUnitOf(findings: readonly Finding[]): string | undefined {
  const [unit, other] = findings.filter((each) => each !== undefined);
  return unit === "" || other !== undefined ? undefined : unit;
}

/** Whether `keyword` is a limit, such as `minimum` or `maxLength`, and `value` allows less than `other`. */
function isNarrower(keyword: string, value: unknown, other: unknown): boolean {
  if (typeof value !== "number" || typeof other !== "number") return false;
  if (/^(?:min|exclusiveMin)/.test(keyword)) return value > other;
  return /^(?:max|exclusiveMax)/.test(keyword) && value < other;
}

function firstTextOf(nodes: readonly Keywords[], keyword: string): string | undefined {
  return stringsIn(nodes.map((node) => node[keyword])).find((text) => text !== "");
}

/** The strings of an array, such as that of `enum` or `required`. */
export function stringsIn(list: unknown): readonly string[] {
  return listOf(list).filter((each) => typeof each === "string");
}

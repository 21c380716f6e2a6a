/** Turns JSON Schemas into the named components of an OpenAPI document, which become a client's models. */
import { branchesOf, listOf } from "../../codec/json-schema/children.ts";
import { type Keywords, lookUp, memberOf, without } from "../../codec/json-schema/subschema.ts";
import { valuesIn } from "../../codec/json-schema/variants.ts";
import { camelJoin, capitalize } from "../../inspect/schemas/types-file/identifiers.ts";
import { isObject } from "../../util/checks/is-object.ts";
import { forGenerators } from "./openapi-keywords.ts";
import { referenceTo, unionOf } from "./openapi-schemas.ts";

/** A peer can announce any schema. These limits bound the time and the stack that it takes. */
const depthMax = 200;
const stepsMax = 100_000;
/** Generators use a name for a file. */
const nameLengthMax = 120;

const hasSchema = /^(?:items|contains|not|if|then|else|propertyNames|contentSchema)$/;
const hasSchemaOrFlag = /^(?:additionalProperties|unevaluatedProperties|unevaluatedItems)$/;
const hasSchemaList = /^(?:anyOf|oneOf|allOf|prefixItems)$/;
const hasSchemasByName = /^(?:properties|patternProperties|dependentSchemas|dependencies)$/;

export class Components {
  readonly schemas: Map<string, object> = new Map();
  /** The names of the definitions that several types may share, by their content. */
  readonly #shared = new Map<string, string>();
  /** The last suffix of each name in use. Generators ignore case and punctuation. */
  readonly #taken = new Map<string, number>();
  /** Rewrites the keywords of one subschema for the generator that reads them. */
  readonly restate: (part: Keywords) => Keywords;

  constructor(restate: Components["restate"] = forGenerators) {
    this.restate = restate;
  }

  /** Reserves a name for a schema or an operation. OpenAPI allows only ASCII. */
  take(wanted: string): string {
    const base = wanted
      .normalize("NFKD")
      .replace(/\p{M}/gu, "")
      .replaceAll("ß", "ss")
      .replace(/(?!\w)\p{L}/gu, (letter) => `U${letter.codePointAt(0)?.toString(16)}`)
      .replace(/[^\w.-]/g, "_")
      .slice(0, nameLengthMax);
    const folded = base.replace(/[_.-]/g, "").toLowerCase();
    for (let count = this.#taken.get(folded) ?? 1; ; count += 1) {
      const suffix = count === 1 ? "" : count;
      if (this.#taken.has(folded + suffix)) continue;
      this.#taken.set(folded + suffix, 1).set(folded, count);
      return base + suffix;
    }
  }

  define(wanted: string, schema: object): { readonly $ref: string } {
    const name = this.take(wanted);
    this.schemas.set(name, schema);
    return referenceTo(name);
  }

  /**
   * Adds a JSON Schema with its objects, enumerations and definitions.
   * @param name From `take`.
   * @throws {Error} if the schema is too complex. Then nothing is added.
   */
  add(name: string, root: unknown): void {
    const conversion = new Conversion(root, this, this.#shared);
    conversion.run(name);
    for (const [each, schema] of conversion.schemas) this.schemas.set(each, schema);
    for (const [content, each] of conversion.definitions) this.#shared.set(content, each);
  }
}

class Conversion {
  readonly schemas = new Map<string, object>();
  readonly definitions = new Map<string, string>();
  readonly #root: unknown;
  readonly #components: Components;
  readonly #shared: ReadonlyMap<string, string>;
  readonly #names = new Map<unknown, string>();
  #depth = 0;
  #stepCount = 0;

  constructor(root: unknown, components: Components, shared: ReadonlyMap<string, string>) {
    this.#root = root;
    this.#components = components;
    this.#shared = shared;
  }

  run(name: string): void {
    // Writing it once proves that it is not too deep for that.
    JSON.stringify(this.#root);
    const root = isObject(this.#root) ? this.#root : {};
    const target = this.#targetOf(root);
    const isAlias = isObject(target) && root["type"] === undefined;
    this.#names.set(root, name);
    this.#define(name, isAlias ? target : root);
  }

  #define(name: string, part: Keywords): string {
    this.#names.set(part, name);
    this.schemas.set(name, this.#convert(part, name));
    return name;
  }

  /** Names every model, because the names that a generator invents can clash with ours. */
  #inner(part: unknown, wanted: string): Keywords {
    if (!isObject(part)) return part === false ? { not: {} } : {};
    const isModel = part["type"] === "object" || (part["type"] === "string" && "enum" in part);
    return isModel ? this.#named(part, wanted) : this.#convert(part, wanted);
  }

  #named(part: Keywords, wanted: string): { readonly $ref: string } {
    return referenceTo(this.#names.get(part) ?? this.#define(this.#components.take(wanted), part));
  }

  #convert(given: Keywords, name: string): Keywords {
    if (this.#isAnyJson(given)) return { description: "Any JSON value" };
    this.#depth += 1;
    this.#step();
    const part = this.#components.restate(given);
    const union = this.#taggedUnionOf(part, name);
    const keywords = Object.entries(without(part, "$ref", ...(union ? ["anyOf", "oneOf"] : [])));
    const converted = keywords.map(
      ([key, value]) => [key, this.#keyword(key, value, name)] as const,
    );
    const reference = this.#reference(part["$ref"], name);
    this.#depth -= 1;
    return { ...Object.fromEntries(converted), ...union, ...reference };
  }

  /** The suffixes are those that openapi-python-client gives to unnamed models. */
  #keyword(key: string, value: unknown, name: string): unknown {
    if (hasSchema.test(key))
      return this.#inner(value, joined(name, key === "items" ? "item" : key));
    if (hasSchemaOrFlag.test(key))
      return isObject(value) ? this.#inner(value, `${name}AdditionalProperty`) : value;
    if (hasSchemaList.test(key)) {
      const parts = [...listOf(value).entries()];
      // A client takes the first branch that fits, and would drop the fields of a larger one.
      if (key === "anyOf" || key === "oneOf")
        parts.sort(
          ([, one], [, other]) => this.#fieldsOf(other).length - this.#fieldsOf(one).length,
        );
      return parts.map(([index, each]) => this.#inner(each, `${name}Type${index}`));
    }
    if (!hasSchemasByName.test(key) || !isObject(value)) return value;
    const members = Object.entries(value).map(([field, each]) => [
      field,
      Array.isArray(each) ? each : this.#inner(each, joined(name, field)),
    ]);
    return Object.fromEntries(members);
  }

  /** Drops a reference to another document, which a generator would download. */
  #reference(pointer: unknown, wanted: string): { readonly $ref: string } | undefined {
    const target = lookUp(this.#root, pointer);
    if (!isObject(target)) return undefined;
    const id = /^#\/(?:\$defs|definitions)\/(\p{L}[^/]*)$/u.exec(String(pointer))?.[1];
    if (id === undefined || this.#names.has(target)) return this.#named(target, wanted);
    const content = `${id} ${this.#contentOf(target)}`;
    const name = this.#shared.get(content) ?? this.#define(this.#components.take(id), target);
    this.#names.set(target, name);
    this.definitions.set(content, name);
    return referenceTo(name);
  }

  /** The text of a definition, and of all that it refers to. */
  #contentOf(definition: Keywords): string {
    const parts = new Set<unknown>([definition]);
    const collect = (key: string, value: unknown): unknown => {
      if (isObject(value)) this.#step();
      if (key === "$ref") parts.add(lookUp(this.#root, value));
      return value;
    };
    return Array.from(parts, (part) => JSON.stringify(part, collect)).join();
  }

  /** Undefined unless a required field has different strings in all branches. */
  #taggedUnionOf(part: Keywords, name: string): object | undefined {
    const branches = branchesOf(part).filter(isObject);
    if (branches.length < 2 || ("anyOf" in part && "oneOf" in part)) return undefined;
    for (const field of this.#fieldsOf(branches[0])) {
      const tags = branchesOf(part).map((branch) => this.#tagsOf(branch, field));
      const all = tags.flat();
      if (tags.some(({ length }) => length === 0) || new Set(all).size < all.length) continue;
      const variants = branches.flatMap((branch, index) => {
        const own = tags[index] ?? [];
        const wanted = joined(name, own.join("_"));
        const variant = this.#reference(branch["$ref"], wanted) ?? this.#named(branch, wanted);
        return own.map((tag) => [tag, variant] as const);
      });
      return unionOf(field, Object.fromEntries(variants));
    }
    return undefined;
  }

  #tagsOf(branch: unknown, field: string): readonly string[] {
    this.#step();
    const object = this.#targetOf(branch);
    const tag = this.#targetOf(memberOf(memberOf(object, "properties"), field));
    if (!isObject(tag) || !listOf(memberOf(object, "required")).includes(field)) return [];
    const values = valuesIn(tag) ?? [];
    return values.every((each) => typeof each === "string") ? values : [];
  }

  /** Recognizes `z.json()`, whose recursion without a model the generators cannot express. */
  #isAnyJson(part: Keywords): boolean {
    const types = branchesOf(part).map((branch) => {
      if (!isObject(branch)) return undefined;
      const { type, items, additionalProperties, ...rest } = without(branch, "propertyNames");
      const isOpen = this.#targetOf(items ?? additionalProperties ?? part) === part;
      return isOpen && Object.keys(rest).length === 0 ? type : undefined;
    });
    return ["null", "boolean", "number", "string", "array", "object"].every((each) =>
      types.includes(each),
    );
  }

  #fieldsOf(part: unknown): readonly string[] {
    const properties = memberOf(this.#targetOf(part), "properties");
    return isObject(properties) ? Object.keys(properties) : [];
  }

  #targetOf(part: unknown): unknown {
    return lookUp(this.#root, memberOf(part, "$ref")) ?? part;
  }

  #step(): void {
    this.#stepCount += 1;
    if (this.#depth > depthMax || this.#stepCount > stepsMax) throw new Error("it is too complex");
  }
}

function joined(name: string, word: string): string {
  return name + capitalize(camelJoin([word]));
}

/**
 * Reduces an announced JSON Schema to a subset that every validator compiles, and that rejects no
 * value which the announcing program accepts. A schema that does not compile would make the
 * generated file fail on import.
 */

import { hints } from "../../../codec/json-schema/hints.ts";
import { isObject } from "../../../util/checks/is-object.ts";
import { checkedKeywordsOf, isLenient } from "./checkable-keywords.ts";
import { depthMax, jsonOf } from "./depth-limit.ts";
import { type JsonRules, type Part, type Rules, rulesOf } from "./json-rules.ts";

/** A schema of draft 2020-12. */
type JsonSchema = Record<string, unknown>;

export interface Checkable {
  readonly schema: JsonSchema | boolean;
  readonly description: string | undefined;
  /** The keywords that were left out, in alphabetical order. */
  readonly unchecked: readonly string[];
  /** The whole schema, for types. */
  readonly rules: JsonRules;
}

const maps = new Set(["properties", "patternProperties", "$defs", "definitions"]);
const lists = new Set(["anyOf", "allOf", "prefixItems"]);
const singles = new Set(["items", "additionalProperties", "propertyNames"]);

/** @returns undefined if the text is not JSON, or is too deep. */
export function checkablePartOf(text: string): Checkable | undefined {
  const rules = rulesOf(text);
  return rules && new Selection(rules).result();
}

/**
 * Removes the schemas that come from an earlier generated file. Its neurons announce only the
 * reduced form of another schema, which would give less precise types.
 */
export function originalsAmong<Known extends { readonly text?: string | undefined }>(
  schemas: readonly Known[],
): readonly Known[] {
  if (schemas.length < 2) return schemas;
  const textOf = (schema: unknown): string =>
    JSON.stringify(isObject(schema) ? { ...schema, $schema: undefined } : schema);
  const own = schemas.map(({ text = "" }) => textOf(jsonOf(text)));
  const derived = schemas
    .map(({ text = "" }) => textOf(checkablePartOf(text)?.schema))
    .filter((copy, at) => copy !== undefined && copy !== own[at]);
  const copies = new Set(derived);
  const originals = schemas.filter((_, at) => !copies.has(own[at] ?? ""));
  return originals.length > 0 ? originals : schemas;
}

class Selection {
  readonly #rules: JsonRules;
  readonly #unchecked = new Set<string>();
  /** The JSON pointer of each written schema; undefined if no reference can name that position. */
  readonly #pointers = new Map<Part, string | undefined>();
  readonly #references: [JsonSchema, Part][] = [];
  /** For each schema, the subschemas that a validator compiles with it. */
  readonly #inner = new Map<Part, Part[]>();

  constructor(rules: JsonRules) {
    this.#rules = rules;
  }

  result(): Checkable | undefined {
    const rules = this.#rules;
    const { root } = rules;
    const schema = this.#schema(root, "#");
    if (typeof schema === "object") this.#link(schema);
    const description = typeof root === "object" ? root.description : undefined;
    if (this.#isTooDeep()) return undefined;
    return { schema, description, unchecked: [...this.#unchecked].sort(), rules };
  }

  #schema(part: Part, pointer: string | undefined): JsonSchema | boolean {
    if (typeof part === "boolean") return part;
    this.#pointers.set(part, this.#pointers.get(part) ?? pointer);
    const keywords = checkedKeywordsOf(part, this.#rules, this.#unchecked);
    const inner: Part[] = [];
    this.#inner.set(part, inner);
    const schema: JsonSchema = isLenient(part) ? { $comment: hints.lenient } : {};
    for (const [name, value] of Object.entries(keywords)) {
      const write = (each: unknown, ...steps: string[]): unknown => {
        // "as": these keywords hold schemas.
        const held = each as Part;
        // Definitions only count where a reference names them.
        if (name !== "$defs" && name !== "definitions") inner.push(held);
        return this.#schema(held, pointerTo(pointer, [name, ...steps]));
      };
      const entries = (): [string, unknown][] =>
        Object.entries(value ?? {}).map(([key, each]) => [key, write(each, key)]);
      if (singles.has(name)) schema[name] = write(value);
      else if (lists.has(name)) schema[name] = entries().map(([, each]) => each);
      else schema[name] = maps.has(name) ? Object.fromEntries(entries()) : value;
    }
    if (keywords.$ref !== undefined && part.target !== undefined) {
      inner.push(part.target);
      this.#references.push([schema, part.target]);
    }
    return Object.assign(schema, part.meaning);
  }

  /** Makes each reference a JSON pointer. A target that was left out becomes a definition. */
  #link(root: JsonSchema): void {
    // "as": it was written above.
    const definitions = (root["$defs"] ?? {}) as JsonSchema;
    let count = 0;
    // The list grows during the loop.
    for (const [schema, target] of this.#references) {
      if (this.#pointers.get(target) === undefined) {
        do count += 1;
        while (Object.hasOwn(definitions, `part${count}`));
        const pointer = `#/$defs/part${count}`;
        this.#pointers.set(target, pointer);
        definitions[`part${count}`] = this.#schema(target, pointer);
        root["$defs"] = definitions;
      }
      schema["$ref"] = this.#pointers.get(target);
    }
  }

  /**
   * Whether the nesting exceeds `depthMax`. Referenced schemas count as nested, as they do for a
   * validator.
   */
  #isTooDeep(): boolean {
    const depths = new Map<Rules, number>();
    const depthOf = (part: Part, outerCount: number): number => {
      if (typeof part === "boolean") return 0;
      const known = depths.get(part);
      if (known !== undefined) return known;
      if (outerCount === depthMax) return Number.POSITIVE_INFINITY;
      // A validator does not compile a recursive schema again inside itself.
      depths.set(part, 0);
      let depth = 0;
      for (const inner of this.#inner.get(part) ?? []) {
        depth = Math.max(depth, depthOf(inner, outerCount + 1));
      }
      depths.set(part, depth + 1);
      return depth + 1;
    };
    return depthOf(this.#rules.root, 0) > depthMax;
  }
}

/** @returns undefined unless every step is the same in a URL and in a JSON pointer. */
function pointerTo(outer: string | undefined, steps: readonly string[]): string | undefined {
  const arePlain = steps.every((step) => /^[\w$.-]+$/.test(step) && step !== "__proto__");
  return outer !== undefined && arePlain ? [outer, ...steps].join("/") : undefined;
}

/** Reads units, descriptions and enumerations from a JSON Schema, which may be malformed. */

export interface Hint {
  readonly unit: string | undefined;
  readonly description: string | undefined;
  /** The strings of an enumeration. */
  readonly states: readonly string[] | undefined;
  /** True if any string is allowed. */
  readonly isFreeText: boolean;
}

export type SchemaNode = Readonly<Record<string, unknown>>;

/** Bounds the work for schemas with many alternatives, or with cycles. */
const variantsMax = 64;

export class SchemaHints {
  readonly root: unknown;

  constructor(text: string) {
    try {
      this.root = JSON.parse(text);
    } catch {
      // A peer can announce any text. It then describes nothing.
      this.root = undefined;
    }
  }

  /** @param names The path of a field. */
  of(names: readonly string[]): Hint {
    let nodes = this.variantsOf([this.root]);
    for (const name of names) nodes = this.variantsOf(nodes.map((each) => childOf(each, name)));
    const textOf = (keyword: string, lengthMax: number): string | undefined =>
      nodes
        .map((each) => each[keyword])
        .find(isString)
        ?.slice(0, lengthMax);
    const choices = nodes.flatMap((each) => [...listOf(each["enum"]), each["const"]]);
    const states = [...new Set(choices.filter(isString))].slice(0, variantsMax);
    return {
      unit: textOf("unit", 32),
      description: textOf("description", 500),
      states: states.length > 0 ? states : undefined,
      isFreeText: states.length === 0 && nodes.some(({ type }) => [type].flat().includes("string")),
    };
  }

  /** Returns the schemas, and those that they refer to or combine. */
  variantsOf(schemas: readonly unknown[]): readonly SchemaNode[] {
    const found = new Set(schemas.filter(isObject));
    for (const node of found) {
      const parts = ["allOf", "anyOf", "oneOf"].flatMap((keyword) => listOf(node[keyword]));
      for (const part of [this.#resolve(node["$ref"]), ...parts]) {
        if (isObject(part) && found.size < variantsMax) found.add(part);
      }
    }
    return [...found];
  }

  #resolve(reference: unknown): unknown {
    if (!isString(reference) || !/^#(?:\/|$)/.test(reference)) return undefined;
    const names = reference.split("/").slice(1);
    return names.reduce<unknown>(
      (node, name) => memberOf(node, name.replaceAll("~1", "/").replaceAll("~0", "~")),
      this.root,
    );
  }
}

function childOf(node: SchemaNode, name: string): unknown {
  const { properties, prefixItems, items, additionalProperties } = node;
  const element =
    memberOf(prefixItems, name) ?? (Array.isArray(items) ? memberOf(items, name) : items);
  return memberOf(properties, name) ?? element ?? additionalProperties;
}

/** Reads only own members, so that names such as `__proto__` and `constructor` are harmless. */
export function memberOf(value: unknown, name: string): unknown {
  if (typeof value !== "object" || value === null || !Object.hasOwn(value, name)) return undefined;
  return Reflect.get(value, name);
}

export function isObject(value: unknown): value is SchemaNode {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

export function listOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}

function isString(value: unknown): value is string {
  return typeof value === "string";
}

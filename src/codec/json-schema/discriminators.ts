/** Distinguishes the variants of a union by their types, required properties and listed values. */
import { isObject } from "../../util/checks/is-object.ts";
import { branchesOf } from "./children.ts";
import { requiredIn } from "./compatibility.ts";
import { hasHint } from "./hints.ts";
import { lookUp, memberOf, type Part, partsByName } from "./subschema.ts";
import { type Variant, valuesIn } from "./variants.ts";

/** How many references and unions are followed to the values of a property. */
const depthMax = 4;

/** Copies what it needs, because reading an untrusted schema is limited. */
export class Discriminators {
  readonly #type: string;
  readonly #constant: unknown;
  readonly #required: ReadonlySet<string>;
  readonly #valuesByName = new Map<string, ReadonlySet<unknown>>();

  constructor({ type, constant, parts }: Variant, root: Part) {
    this.#type = type === "integer" ? "number" : type;
    this.#constant = isPrimitive(constant?.value) ? constant?.value : undefined;
    const isChecked = type === "object" && !parts.some((part) => hasHint(part, "lenient"));
    const checked = isChecked ? parts : [];
    this.#required = new Set(checked.flatMap(requiredIn));
    for (const [name, part] of checked.flatMap((each) => [...partsByName(each, "properties")])) {
      const values = listedIn(part, root, 0);
      if (values?.every(isPrimitive)) this.#valuesByName.set(name, new Set(values));
    }
  }

  get count(): number {
    return 1 + this.#required.size + this.#valuesByName.size;
  }

  /** True only if no value is of both variants. */
  excludes(other: Discriminators): boolean {
    return [...this.#valuesByName].some(([name, values]) => {
      const others = other.#valuesByName.get(name);
      const isRequired = this.#required.has(name) || other.#required.has(name);
      return isRequired && others !== undefined && ![...values].some((each) => others.has(each));
    });
  }

  /** False only if the value is not of this variant. */
  mayHold(value: unknown): boolean {
    const type = value === null ? "null" : Array.isArray(value) ? "array" : typeof value;
    if (type !== this.#type) return false;
    if (this.#constant !== undefined) return this.#constant === value;
    for (const [name, values] of this.#valuesByName) {
      const member = memberOf(value, name);
      if (isPrimitive(member) && !values.has(member)) return false;
    }
    return [...this.#required].every((name) => memberOf(value, name) !== undefined);
  }
}

/** Undefined if the program may accept further values. */
function listedIn(part: unknown, root: Part, depth: number): readonly unknown[] | undefined {
  if (!isObject(part) || depth > depthMax || hasHint(part, "lenient")) return undefined;
  const own = part["type"] === "null" ? [null] : valuesIn(part);
  if (own !== undefined) return own;
  const branches = "$ref" in part ? [lookUp(root, part["$ref"])] : branchesOf(part);
  const lists = branches.map((each) => listedIn(each, root, depth + 1));
  return lists.length === 0 || lists.includes(undefined) ? undefined : lists.flat();
}

export function isPrimitive(value: unknown): boolean {
  return value === null || ["string", "number", "boolean"].includes(typeof value);
}

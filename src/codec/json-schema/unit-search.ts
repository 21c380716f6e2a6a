/** Searches a JSON Schema for the units at one path, in all variants or in those of one value. */
import { isObject } from "../../util/checks/is-object.ts";
import { branchesOf, childOf, listOf } from "./children.ts";
import { type Keywords, lookUp, memberOf } from "./subschema.ts";

/** A variant's unit. Without one: empty if the variant may hold a quantity, otherwise undefined. */
export type Finding = string | undefined;

/** Stands for the value in a search of all variants. */
export const anyValue: unique symbol = Symbol("any value");

/** Schemas come from other programs, and unions in unions can take exponential time. */
const stepsMax = 20_000;
const depthMax = 64;

/** @returns The distinct findings; none if the schema is too complex. */
export function searchUnits(
  root: unknown,
  schema: unknown,
  path: readonly string[],
  value: unknown,
): readonly Finding[] {
  const search = new UnitSearch(root);
  const findings = search.find(schema, path, value, 0);
  return search.isExhausted ? [] : [...new Set(findings)];
}

class UnitSearch {
  readonly #root: unknown;
  #stepCount = 0;

  constructor(root: unknown) {
    this.#root = root;
  }

  get isExhausted(): boolean {
    return this.#stepCount > stepsMax;
  }

  find(node: unknown, path: readonly string[], value: unknown, depth: number): readonly Finding[] {
    if (!isObject(node) || !this.#tryStep(depth)) return [];
    const [name] = path;
    const { unit } = node;
    if (name === undefined && typeof unit === "string" && unit !== "") return [unit];
    // Each part applies to the value, so the outermost one with a unit decides.
    const parts: (readonly Finding[])[] = [];
    if (name !== undefined) {
      const member = value === anyValue ? anyValue : memberOf(value, name);
      parts.push(this.find(childOf(node, name), path.slice(1), member, depth + 1));
    }
    for (const part of this.#partsOf(node)) parts.push(this.find(part, path, value, depth + 1));
    const branches = branchesOf(node);
    if (branches.length > 0) {
      const possible = branches.filter(
        (branch) => value === anyValue || this.#mayAccept(branch, value, depth + 1),
      );
      parts.push(possible.flatMap((branch) => this.find(branch, path, value, depth + 1)));
    }
    if (parts.length === 0) return findingsWithoutUnit(node);
    return parts.find((findings) => findings.some(Boolean)) ?? parts.flat();
  }

  /** False only if `node` certainly refuses the value. It ignores patterns, formats and lengths. */
  #mayAccept(node: unknown, value: unknown, depth: number): boolean {
    if (!isObject(node) || !this.#tryStep(depth)) return node !== false;
    if (!hasType(node, value) || !hasConstant(node, value) || !isInRange(node, value)) return false;
    if (typeof value === "object" && value !== null) {
      const isMissing = (name: unknown): boolean => !Object.hasOwn(value, String(name));
      if (!Array.isArray(value) && listOf(node["required"]).some(isMissing)) return false;
      const isRefused = (name: string): boolean =>
        !this.#mayAccept(childOf(node, name), memberOf(value, name), depth + 1);
      if (!("patternProperties" in node) && namesToCheck(value).some(isRefused)) return false;
    }
    const accepts = (part: unknown): boolean => this.#mayAccept(part, value, depth + 1);
    const branches = branchesOf(node);
    return this.#partsOf(node).every(accepts) && (branches.length === 0 || branches.some(accepts));
  }

  #partsOf(node: Keywords): readonly unknown[] {
    return [lookUp(this.#root, node["$ref"]), ...listOf(node["allOf"])].filter(isObject);
  }

  #tryStep(depth: number): boolean {
    this.#stepCount += 1;
    return depth < depthMax && !this.isExhausted;
  }
}

/** The first elements of a long array are enough to tell variants apart. */
function namesToCheck(value: object): readonly string[] {
  if (ArrayBuffer.isView(value)) return [];
  return Object.keys(Array.isArray(value) ? value.slice(0, 16) : value);
}

/** Null needs no unit. A constant, a text or a flag does not contradict the unit of a number. */
function findingsWithoutUnit(node: Keywords): readonly Finding[] {
  if (node["type"] === "null") return [];
  const isQuantity = !("const" in node) && (hasType(node, 0) || hasType(node, []));
  return [isQuantity ? "" : undefined];
}

function hasType({ type, nullable }: Keywords, value: unknown): boolean {
  if (type === undefined) return true;
  const types = [type].flat();
  if (value === null) return nullable === true || types.includes("null");
  if (typeof value === "bigint" || Number.isInteger(value)) {
    return types.includes("integer") || types.includes("number");
  }
  return types.includes(Array.isArray(value) ? "array" : typeof value);
}

function hasConstant(node: Keywords, value: unknown): boolean {
  const allowed = "const" in node ? [node["const"]] : node["enum"];
  const isComparable = typeof value !== "object" && typeof value !== "bigint";
  return !Array.isArray(allowed) || !isComparable || allowed.includes(value);
}

function isInRange({ minimum, maximum }: Keywords, value: unknown): boolean {
  if (typeof value !== "number") return true;
  const isBelow = typeof minimum === "number" && value < minimum;
  const isAbove = typeof maximum === "number" && value > maximum;
  return !isBelow && !isAbove;
}

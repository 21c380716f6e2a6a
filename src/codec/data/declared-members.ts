/**
 * Finds the members of a value that a JSON Schema does not name. It serves the validators whose
 * output does not show them: ajv and arktype return their input.
 */

import { isMembers } from "../../util/collections/is-same.ts";
import { isSameList } from "../../util/collections/same-list.ts";
import type { Path } from "../../util/encoding-context.ts";
import { lookUp } from "../json-schema/subschema.ts";

type Part = Readonly<Record<string, unknown>>;

/** What the subschemas for one position in a value declare together. */
export class DeclaredMembers {
  readonly #root: object;
  /** Shared by all positions, so that a recursive schema has a finite number of them. */
  readonly #known: DeclaredMembers[];
  readonly #given: readonly unknown[];
  readonly #parts = new Set<Part>();
  readonly #names: Set<unknown>;
  readonly #children = new Map<string | undefined, DeclaredMembers>();
  /** The declared names in the order of the last value. Comparing costs less than a look-up. */
  readonly #lastNames: string[] = [];
  /** True if any name is declared, as in a map, or if the schema cannot tell. */
  #isOpen = false;

  constructor(root: object, parts: unknown[] = [root], known: DeclaredMembers[] = []) {
    this.#root = root;
    this.#known = known;
    this.#given = parts;
    known.push(this);
    for (const part of parts) this.#add(part, parts.length > 1);
    const properties = this.#all("properties");
    this.#names = new Set([...properties.flatMap(Object.keys), ...this.#all("required").flat()]);
    this.#isOpen ||= properties.length === 0 || this.#others().length > 0;
  }

  /** Returns undefined if `value` has only declared members. */
  undeclaredIn(value: unknown): Path[] | undefined {
    if (!isMembers(value) || this.#parts.size === 0) return undefined;
    let found: Path[] | undefined;
    if (Array.isArray(value)) {
      const elements = this.#childAt(undefined);
      for (let index = 0; index < value.length; index += 1) {
        const paths = elements.undeclaredIn(value[index]);
        if (paths !== undefined) found = addUnder(index, paths, found);
      }
      return found;
    }
    const lastNames = this.#lastNames;
    let index = 0;
    for (const key in value) {
      const member = value[key];
      if (this.#isOpen || lastNames[index++] === key || this.#isNamed(key, index - 1)) {
        if (!isMembers(member)) continue;
        const paths = this.#childAt(this.#names.has(key) ? key : undefined).undeclaredIn(member);
        if (paths !== undefined) found = addUnder(key, paths, found);
      } else if (member !== undefined && Object.hasOwn(value, key)) (found ??= []).push([key]);
    }
    return found;
  }

  #isNamed(key: string, index: number): boolean {
    const isNamed = this.#names.has(key);
    if (isNamed && index <= this.#lastNames.length) this.#lastNames[index] = key;
    return isNamed;
  }

  /** @param name Undefined for elements, and for the members of a map. */
  #childAt(name: string | undefined): DeclaredMembers {
    return this.#children.get(name) ?? this.#addChild(name);
  }

  #addChild(name: string | undefined): DeclaredMembers {
    const parts =
      name === undefined
        ? [...this.#all("items", "prefixItems", "additionalItems").flat(), ...this.#others()]
        : this.#all("properties").flatMap((properties) => properties[name] ?? []);
    const child =
      this.#known.find((each) => isSameList(each.#given, parts)) ??
      new DeclaredMembers(this.#root, parts, this.#known);
    this.#children.set(name, child);
    return child;
  }

  #add(part: unknown, isAlternative: boolean): void {
    if (!isMembers(part)) {
      this.#isOpen ||= part !== false;
      return;
    }
    if (this.#parts.has(part)) return;
    this.#parts.add(part);
    const { $ref, $dynamicRef, anyOf, oneOf, allOf, type, properties } = part;
    const reference = $ref ?? $dynamicRef;
    if (typeof reference === "string") this.#add(lookUp(this.#root, reference), isAlternative);
    for (const each of [anyOf ?? [], oneOf ?? []].flat()) this.#add(each, true);
    const dependent = Object.values(part["dependentSchemas"] ?? part["dependencies"] ?? {});
    const others = [allOf, part["if"], part["then"], part["else"], dependent].flat();
    for (const each of others.filter(isMembers)) this.#add(each, false);
    // An alternative that takes any object.
    const names = properties ?? reference ?? anyOf ?? oneOf ?? allOf ?? part["required"];
    const takesObjects = type === "object" || Object.keys(part).length === 0;
    this.#isOpen ||= isAlternative && takesObjects && names === undefined;
  }

  #others(): unknown[] {
    const patterned = this.#all("patternProperties").flatMap((all) => Object.values(all));
    return [...this.#all("additionalProperties", "unevaluatedProperties"), ...patterned];
  }

  /** The values of these keywords, except `false`. */
  #all(...keywords: string[]): Part[] {
    // "as": the callers read members only of the keywords whose values are objects.
    const all = [...this.#parts].flatMap((part) => keywords.map((keyword) => part[keyword]));
    return all.filter(Boolean) as Part[];
  }
}

function addUnder(key: string | number, paths: readonly Path[], found: Path[] = []): Path[] {
  for (const path of paths) found.push([key, ...path]);
  return found;
}

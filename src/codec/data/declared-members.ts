/**
 * Finds the members of a value that a JSON Schema does not name. It serves senders that do not
 * validate, and validators whose output does not show them: ajv and arktype return their input.
 */

import { isMembers } from "../../util/collections/is-same.ts";
import { isSameList } from "../../util/collections/same-list.ts";
import type { Path } from "../../util/encoding-context.ts";
import { lookUp, memberOf } from "../json-schema/subschema.ts";

type Part = Readonly<Record<string, unknown>>;

/** A member whose value selects among the alternatives of a union. */
interface Tag {
  readonly name: string;
  readonly value: unknown;
}

/** What the subschemas for one position in a value declare together. */
export class DeclaredMembers {
  readonly #root: object;
  /** Shared by all positions, so that a recursive schema has a finite number of them. */
  readonly #known: DeclaredMembers[];
  readonly #given: readonly unknown[];
  readonly #parts = new Set<Part>();
  readonly #names: Set<string>;
  readonly #children = new Map<string | undefined, DeclaredMembers>();
  /** The declared names in the order of the last value. Comparing costs less than a look-up. */
  readonly #lastNames: string[] = [];
  /** True if any name is declared, as in a map. */
  readonly #isOpen: boolean;
  /** True if any member is declared at any depth, or if the schema cannot tell. */
  #takesAnything = false;
  /** True if an alternative is a list of anything. */
  #takesAnyItems = false;
  readonly #tag: Tag | undefined;
  /** The member in which the alternatives have different constants, if there is one. */
  readonly #tagName: string | undefined;
  /** By the value of that member. */
  readonly #variants = new Map<unknown, DeclaredMembers>();

  /** @param tag Excludes the alternatives that have another constant. */
  constructor(root: object, parts: unknown[] = [root], known: DeclaredMembers[] = [], tag?: Tag) {
    this.#tag = tag;
    this.#root = root;
    this.#known = known;
    this.#given = parts;
    known.push(this);
    for (const part of parts) this.#add(part, parts.length > 1);
    const properties = this.#all("properties");
    const required = this.#all("required").flat().map(String);
    this.#names = new Set([...properties.flatMap(Object.keys), ...required]);
    this.#isOpen = properties.length === 0 || this.#others().length > 0;
    if (tag !== undefined) return;
    const constantsOf = (name: string): Set<unknown> =>
      new Set([...this.#parts].flatMap((part) => constantsIn(part, name) ?? []));
    const isTag = (name: string): boolean =>
      [...this.#parts].filter((part) => constantsIn(part, name)).length > 1 &&
      constantsOf(name).size > 1;
    const name = [...this.#names].find(isTag);
    if (name === undefined) return;
    this.#tagName = name;
    for (const value of constantsOf(name))
      this.#variants.set(value, new DeclaredMembers(root, parts, known, { name, value }));
  }

  /** Returns undefined if `value` has only declared members. */
  undeclaredIn(value: unknown): Path[] | undefined {
    if (!isMembers(value) || this.#takesAnything || this.#parts.size === 0) return undefined;
    let found: Path[] | undefined;
    if (Array.isArray(value)) {
      if (this.#takesAnyItems) return undefined;
      const elements = this.#childAt(undefined);
      for (let index = 0; index < value.length; index += 1) {
        const paths = elements.undeclaredIn(value[index]);
        if (paths !== undefined) found = addUnder(index, paths, found);
      }
      return found;
    }
    const variant = this.#tagName && this.#variants.get(value[this.#tagName]);
    if (variant) return variant.undeclaredIn(value);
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

  /** The names that are declared for the object at `path`. */
  namesAt([key, ...rest]: Path): Iterable<string> {
    if (key === undefined) return this.#names;
    const isNamed = typeof key === "string" && this.#names.has(key);
    return this.#childAt(isNamed ? key : undefined).namesAt(rest);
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
        : [...this.#parts].flatMap(
            // Another alternative of a union may take the member as part of a map.
            (part) => memberOf(part["properties"], name) ?? (part["additionalProperties"] || []),
          );
    const child =
      this.#known.find((each) => isSameList(each.#given, parts)) ??
      new DeclaredMembers(this.#root, parts, this.#known);
    this.#children.set(name, child);
    return child;
  }

  #add(part: unknown, isAlternative: boolean): void {
    if (!isMembers(part)) {
      this.#takesAnything ||= part !== false;
      return;
    }
    if (this.#parts.has(part)) return;
    const tag = this.#tag;
    if (tag && isAlternative && constantsIn(part, tag.name)?.includes(tag.value) === false) return;
    this.#parts.add(part);
    const { $ref, $dynamicRef, anyOf, oneOf, allOf, properties } = part;
    const reference = $ref ?? $dynamicRef;
    if (typeof reference === "string") this.#add(lookUp(this.#root, reference), isAlternative);
    for (const each of [anyOf ?? [], oneOf ?? []].flat()) this.#add(each, true);
    const dependent = Object.values(part["dependentSchemas"] ?? part["dependencies"] ?? {});
    const others = [allOf, part["if"], part["then"], part["else"], dependent].flat();
    for (const each of others.filter(isMembers)) this.#add(each, false);
    // An alternative that takes any object, or any list.
    if (!isAlternative || (reference ?? anyOf ?? oneOf ?? allOf) !== undefined) return;
    const names = properties ?? part["required"];
    const isMap = isMembers(part["additionalProperties"] ?? part["patternProperties"]);
    const items = part["items"] ?? part["prefixItems"];
    this.#takesAnything ||= mayBeObject(part) && (names ?? items) === undefined && !isMap;
    this.#takesAnyItems ||= [part["type"]].flat().includes("array") && items === undefined;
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

function mayBeObject(part: Part): boolean {
  const constants = "const" in part ? [part["const"]] : part["enum"];
  if (Array.isArray(constants)) return constants.some(isMembers);
  return "type" in part ? [part["type"]].flat().includes("object") : !("not" in part);
}

/** The values that a subschema allows for a member; undefined if it does not list them. */
function constantsIn(part: Part, name: string): unknown[] | undefined {
  const member = memberOf(part["properties"], name);
  if (!isMembers(member)) return undefined;
  const constants = "const" in member ? [member["const"]] : member["enum"];
  return Array.isArray(constants) ? constants : undefined;
}

function addUnder(key: string | number, paths: readonly Path[], found: Path[] = []): Path[] {
  for (const path of paths) found.push([key, ...path]);
  return found;
}

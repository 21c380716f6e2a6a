/** Helpers for reading a JSON Schema or subschema, and for resolving `$ref`. */
import { isObject } from "../../util/checks/is-object.ts";

/** Thrown for a subschema that the comparison does not support. The message says why. */
export class UnsupportedSchema extends Error {}

/** An object of keywords; or true, which accepts any value, or false, which accepts none. */
export type Part = boolean | Keywords;

export interface Keywords {
  readonly [keyword: string]: unknown;
}

/** The keywords of `part`, except the named ones. */
export function without(part: Keywords, ...names: readonly string[]): Keywords {
  return Object.fromEntries(Object.entries(part).filter(([name]) => !names.includes(name)));
}

/** The subschemas under `keyword`; undefined if it is absent or not an array. */
export function partsIn(part: Keywords, keyword: string): readonly Part[] | undefined {
  const parts = part[keyword];
  // "as": ajv has checked the schema, or a library has made it, so these are schemas.
  return Array.isArray(parts) ? (parts as readonly Part[]) : undefined;
}

/** Subschemas by name, as under `properties`. */
export function partsByName(part: Keywords, keyword: string): ReadonlyMap<string, Part> {
  const parts = part[keyword];
  return new Map(
    typeof parts === "object" && parts !== null ? Object.entries(parts as Keywords as never) : [],
  );
}

/**
 * What `reference` names in `root`: `#`, or a JSON pointer after it.
 * @throws {UnsupportedSchema} if it names nothing there, like a reference by `$id` or to another document.
 */
export function resolve(root: Part, reference: string): Part {
  const found = lookUp(root, reference);
  if (found !== undefined) return found;
  throw new UnsupportedSchema(`$ref ${JSON.stringify(reference)} is not followed, only "#/..." is`);
}

/** As `resolve`, but undefined if it names no schema. Both arguments may be malformed. */
export function lookUp(root: unknown, reference: unknown): Part | undefined {
  if (typeof reference !== "string" || !/^#(?:\/|$)/.test(reference)) return undefined;
  let found = root;
  for (const step of reference.split("/").slice(1)) {
    // Zod does not percent-encode ids in references, so a step such as `50%` is also tried as it is.
    found = memberOf(found, unescaped(percentDecoded(step))) ?? memberOf(found, unescaped(step));
  }
  return isObject(found) || typeof found === "boolean" ? found : undefined;
}

/** Reads only own members, so that names such as `__proto__` and `constructor` are harmless. */
export function memberOf(value: unknown, name: string): unknown {
  const isThere = typeof value === "object" && value !== null && Object.hasOwn(value, name);
  return isThere ? Reflect.get(value, name) : undefined;
}

/** Source: RFC 6901, section 4. */
function unescaped(step: string): string {
  return step.replaceAll("~1", "/").replaceAll("~0", "~");
}

function percentDecoded(step: string): string {
  try {
    return decodeURIComponent(step);
  } catch {
    // The percent sign is part of the name.
    return step;
  }
}

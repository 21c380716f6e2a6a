/** Reads the schemas of object properties and array elements from a JSON Schema. */
import { reasonOf } from "../../util/text/failure-reason.ts";
import { type Keywords, type Part, partsByName, partsIn, UnsupportedSchema } from "./subschema.ts";

/** The schemas of an array's positional elements, and the schema of all further ones. */
export interface Elements {
  readonly placed: readonly Part[];
  readonly others: Part;
}

/** In draft 07 `items` may be an array; later drafts call that `prefixItems`. */
export function elementsOf(part: Keywords, side: "reader" | "writer"): Elements {
  const placed = partsIn(part, "prefixItems") ?? partsIn(part, "items") ?? [];
  const others = Array.isArray(part["items"]) ? part["additionalItems"] : part["items"];
  // A writer with a tuple schema is assumed to send no further elements, although a validator
  // accepts them.
  const unnamed = side === "reader" || placed.length === 0;
  return { placed, others: (others as Part | undefined) ?? unnamed };
}

export function elementAt({ placed, others }: Elements, index: number): Part {
  return placed[index] ?? others;
}

/** The schema of properties, by name, by pattern, and that of all others. */
export interface Properties {
  readonly named: ReadonlyMap<string, Part>;
  readonly patterned: ReadonlyMap<string, Part>;
  /** Undefined if the schema says nothing about others, which allows any. */
  readonly others: Part | undefined;
}

export function propertiesOf(part: Keywords): Properties {
  return {
    named: partsByName(part, "properties"),
    patterned: partsByName(part, "patternProperties"),
    others: part["additionalProperties"] as Part | undefined,
  };
}

/** The parts for the property `name`: those that name it, or else the one for all other properties. */
export function propertyAt({ named, patterned, others }: Properties, name: string): Part[] {
  const found = [...patterned].flatMap(([pattern, part]) => (matches(name, pattern) ? [part] : []));
  const own = named.get(name);
  if (own !== undefined) found.push(own);
  return found.length === 0 && others !== undefined ? [others] : found;
}

/** @throws {UnsupportedSchema} if `pattern` is invalid in JSON Schema, even though a validator may accept it. */
export function matches(text: string, pattern: string): boolean {
  let expression: RegExp;
  try {
    expression = new RegExp(pattern, "u");
  } catch (error) {
    throw new UnsupportedSchema(reasonOf(error));
  }
  return expression.test(text);
}

/** Whether the part is `true` or `{}`, which accept anything. */
export function isOpen(part: Part): boolean {
  return part === true || (typeof part === "object" && Object.keys(part).length === 0);
}

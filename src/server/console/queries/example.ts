/** Makes a value to start from out of a JSON Schema. */
import { readFields, type SchemaField } from "plexo/schemas";
import { isObject, listOf } from "../history/schema-hints.ts";

const depthMax = 6;
/** A small schema with references can describe a vast value. */
const valuesMax = 500;
const charactersMax = 16 * 1024;
const cachedMax = 16;

/** By the text of the schema, because the page asks several times a second. */
const cache = new Map<string, string | undefined>();

/** Returns JSON; undefined if the value would be too large or too deeply nested. */
export function exampleOf(schemaText: string): string | undefined {
  if (cache.has(schemaText)) return cache.get(schemaText);
  let example: string | undefined;
  try {
    const root = readFields({ notation: "json-schema", text: schemaText });
    example = root && jsonOf(root);
  } catch (error) {
    // Also what `JSON.stringify` throws when it runs out of stack.
    if (!(error instanceof RangeError)) throw error;
  }
  if (cache.size >= cachedMax) cache.clear();
  cache.set(schemaText, example);
  return example;
}

/** @throws {RangeError} if the value exceeds the limits. */
function jsonOf(root: SchemaField): string {
  let valuesLeft = valuesMax;
  let charactersLeft = charactersMax;
  const charged = <T>(part: T): T => {
    charactersLeft -= JSON.stringify(part).length;
    if (charactersLeft < 0) throw new RangeError("the example is too large");
    return part;
  };
  const valueOf = (schema: unknown, depth: number): unknown => {
    valuesLeft -= 1;
    if (depth > depthMax || valuesLeft < 0) return charged(null);
    const nodes = root.read(schema).variants;
    const read = (keyword: string): unknown => nodes.find((each) => keyword in each)?.[keyword];
    const given = [
      read("default"),
      read("const"),
      listOf(read("examples"))[0],
      listOf(read("enum"))[0],
    ];
    const first = given.find((each) => each !== undefined);
    if (first !== undefined) return charged(first);
    const [properties, required] = [read("properties"), new Set(listOf(read("required")))];
    if (isObject(properties)) {
      const members = Object.entries(properties).filter(([name]) => required.has(name));
      return Object.fromEntries(
        members.map(([name, each]) => [charged(name), valueOf(each, depth + 1)]),
      );
    }
    const type = nodes
      .flatMap((each) => [each["type"]].flat())
      .find((each) => each && each !== "null");
    if (type === "array")
      return listOf(read("prefixItems")).map((each) => valueOf(each, depth + 1));
    if (type === "number" || type === "integer") return numberOf(read);
    if (type === "object") return {};
    return type === "string" ? "" : type === "boolean" ? false : null;
  };
  return JSON.stringify(valueOf(root.variants[0], 0));
}

/** Returns the allowed number that is nearest to 0. */
function numberOf(read: (keyword: string) => unknown): number {
  const bound = (keyword: string, offset: number): number[] => {
    const value = read(keyword);
    return typeof value === "number" ? [value + offset] : [];
  };
  const least = Math.max(0, ...bound("minimum", 0), ...bound("exclusiveMinimum", 1));
  return Math.min(least, ...bound("maximum", 0), ...bound("exclusiveMaximum", -1));
}

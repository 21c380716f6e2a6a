/** Matches a type against the text of the search box. */

import type { SchemaText } from "plexo/network";
import { readFields } from "plexo/schemas";
import { isObject } from "../history/schema-hints.ts";
import type { Context, KnownType } from "./context.ts";
import { entityNamesOf } from "./devices.ts";

/** Returns undefined if the type does not match, and an empty string if its name does. */
export type Matcher = (type: KnownType) => string | undefined;

/** A type matches if every word does. Case is ignored. */
export function matcherOf(context: Context, search: string): Matcher {
  const words = search.toLowerCase().split(/\s+/).filter(Boolean);
  return (type) => {
    const reasons = new Set<string>();
    for (const word of words) {
      const reason = reasonOf(context, type, word);
      if (reason === undefined) return undefined;
      if (reason !== "") reasons.add(reason);
    }
    return [...reasons].join(", ");
  };
}

function reasonOf(context: Context, type: KnownType, word: string): string | undefined {
  const { past, live } = type;
  const topic = type.topic.toLowerCase();
  if (/[*>]/.test(word)) return matchesPattern(word, topic) ? "" : undefined;
  if (topic.includes(word)) return "";
  const has = (text: string | undefined): boolean => text?.toLowerCase().includes(word) === true;
  const key = past?.lines.unsorted.find((line) => has(line.key) && line.existsAt(Infinity))?.key;
  if (key !== undefined) return `key ${key}`;
  const name = past && entityNamesOf(past).find(has);
  if (name !== undefined) return `name ${name}`;
  const seen = past?.plots.fields.map(({ path }) => path) ?? [];
  const field = seen.find(has) ?? declaredFieldsOf(past?.schema?.text ?? live?.schema).find(has);
  if (field !== undefined) return `field ${field}`;
  const users = [...(live?.senders ?? []), ...(live?.listeners ?? [])].map(({ node }) => node);
  const ids = [...(past?.lines.senders.keys() ?? []), ...users];
  const program = ids.map((id) => context.nameOf(id)).find(has);
  return program === undefined ? undefined : `program ${program}`;
}

/** `*` is one part and `>` the rest, as in a subscription. The codec may be left out. */
function matchesPattern(pattern: string, topic: string): boolean {
  const [wanted, parts] = [pattern.split("."), topic.split(".")];
  const isOpen = wanted.at(-1) === ">";
  if (wanted.length > parts.length || (!isOpen && wanted.length < parts.length - 1)) return false;
  return (isOpen ? wanted.slice(0, -1) : wanted).every(
    (part, at) => part === "*" || part === parts[at],
  );
}

const declared = new WeakMap<SchemaText, readonly string[]>();

/** The top-level fields of a JSON Schema, so that a type is found before its first message. */
function declaredFieldsOf(schema: SchemaText | undefined): readonly string[] {
  if (schema?.notation !== "json-schema") return [];
  let names = declared.get(schema);
  if (names === undefined) {
    names = (readFields(schema)?.variants ?? []).flatMap(({ properties }) =>
      isObject(properties) ? Object.keys(properties) : [],
    );
    declared.set(schema, names);
  }
  return names;
}

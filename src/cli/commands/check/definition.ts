/** Describes the types that modules export as plain data, in the form of the lock file. */
import { isDeepStrictEqual } from "node:util";
import { type Neuron, type Question, UsageError } from "plexo";
import { markComputed, partsWithDefault } from "../../../codec/json-schema/computed-defaults.ts";
import { comparableFormOf, hasHint } from "../../../codec/json-schema/hints.ts";
import { fieldsReadBy } from "../../../util/fields-read.ts";
import { isNeuron, typesIn } from "../../input/types-module.ts";

/** One version of a topic. A question is the definition of its request, with `reply`. */
export interface Definition {
  readonly topic: string;
  /** True for a single kept value; otherwise the fields of the key, as far as they are known. */
  readonly keep?: true | readonly string[] | undefined;
  readonly schema?: StoredSchema | undefined;
  readonly reply?: string | undefined;
  /** The key field of a question. */
  readonly key?: string | undefined;
  readonly failure?: { readonly codec: string; readonly schema?: StoredSchema | undefined };
}

/** The text of a schema as `json` or as `lines`, so that a diff shows the field that has changed. */
export interface StoredSchema {
  readonly notation: string;
  readonly json?: object;
  readonly lines?: readonly string[];
}

type Text = { readonly notation: string; readonly text: string };

/** @throws {UsageError} (rejects) if a module has no types, or a topic has two definitions. */
export async function definitionsIn(paths: readonly string[]): Promise<Map<string, Definition>> {
  const all = (await typesIn(paths)).flatMap(definitionsOf);
  const byTopic = new Map<string, Definition>();
  for (const each of all) {
    const known = byTopic.get(each.topic) ?? each;
    // The request of a question may be exported as a neuron too.
    const [merged, reversed] = [Object.assign({}, known, each), Object.assign({}, each, known)];
    if (!isSame(merged, reversed)) {
      throw new UsageError(`${each.topic} is exported with two definitions; export only one`);
    }
    byTopic.set(each.topic, merged);
  }
  return byTopic;
}

function definitionsOf(type: Neuron | Question): Definition[] {
  if (isNeuron(type)) return [definitionOf(type)];
  const { asked, answered, failure: codec, keyField: key } = type;
  const failure = codec && { failure: { codec: codec.name, schema: storedFormOf(codec) } };
  return [
    { ...definitionOf(asked), reply: answered.name, key, ...failure },
    definitionOf(answered),
  ];
}

function definitionOf(neuron: Neuron): Definition {
  const keep = neuron.hasKeys ? fieldsReadBy((value) => neuron.keyOf(value)) : neuron.isKept;
  return { topic: neuron.name, keep: keep || undefined, schema: storedFormOf(neuron.codec) };
}

export function storedFormOf(owner: {
  readonly schema?: Text | undefined;
}): StoredSchema | undefined {
  try {
    const { notation = "", text = "" } = owner.schema ?? {};
    if (text.startsWith("{"))
      return { notation, json: comparableFormOf(JSON.parse(text) as object) };
    return text === "" ? undefined : { notation, lines: text.split(/\r?\n/) };
  } catch {
    // Some schemas can validate values, but have no text.
    return undefined;
  }
}

/** Ignores the order of members, and those that only the lock file has. */
export function isSame(older: Definition, newer: Definition): boolean {
  const dataOf = ({ keep, schema, reply, key, failure }: Definition): unknown =>
    JSON.parse(JSON.stringify({ keep, schema, reply, key, failure }));
  const [recorded, current] = [dataOf(older), dataOf(newer)];
  // Up to 0.5, plexo recorded one result of a computed default.
  for (const [part, now] of partsWithDefault(recorded, current)) {
    if (hasHint(now, "computed")) markComputed(part);
  }
  return isDeepStrictEqual(recorded, current);
}

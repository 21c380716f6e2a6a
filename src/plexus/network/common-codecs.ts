/** Finds the codec whose schema is announced for a topic that several neurons may share. */

import type { Neuron } from "../../core/neuron.ts";
import type { PlexusSynapse } from "../plexus-synapse.ts";
import type { SchemaText } from "./description.ts";

type Codec = Neuron["codec"];

/** What an announcement needs of a codec. */
export interface AnnouncedCodec {
  readonly isSecret?: boolean | undefined;
  readonly schema?: Pick<SchemaText, "notation" | "text"> | undefined;
}

/**
 * A program may have several neurons for one topic, perhaps to read an older version. If their
 * schemas differ, none is announced, because decoding with the wrong schema may give a wrong value.
 * JSON messages name their members, so a JSON Schema only loses the units that may differ.
 */
export class CommonCodecs {
  /** By the set of other codecs, which only grows. Serializing a schema can be slow. */
  readonly #cache = new WeakMap<
    object,
    { codec: Codec; size: number; common: AnnouncedCodec | undefined }
  >();

  of({
    neuron,
    otherCodecs,
  }: Pick<PlexusSynapse, "neuron" | "otherCodecs">): AnnouncedCodec | undefined {
    const codec = neuron?.codec;
    if (codec === undefined || otherCodecs === undefined || codec.isSecret === true) return codec;
    let cached = this.#cache.get(otherCodecs);
    if (cached?.codec !== codec || cached.size !== otherCodecs.size) {
      cached = { codec, size: otherCodecs.size, common: commonOf(codec, [...otherCodecs]) };
      this.#cache.set(otherCodecs, cached);
    }
    return cached.common;
  }
}

function commonOf(codec: Codec, otherCodecs: readonly Codec[]): AnnouncedCodec | undefined {
  const [own, others] = [schemaOf(codec), otherCodecs.map(schemaOf)];
  if (others.some(({ text }) => text !== own.text)) return undefined;
  const units = new Map(unitsIn(own.json));
  const disputed = others.flatMap(({ json }) => {
    const theirs = new Map(unitsIn(json));
    // A version that only lacks a field or its unit disputes nothing.
    if ([...theirs.keys()].every((id) => units.has(id))) return [];
    return [...units].flatMap(([id, field]) => (theirs.has(id) ? [] : [field]));
  });
  if (disputed.length === 0) return codec;
  for (const field of disputed) delete field.unit;
  return { schema: { notation: "json-schema", text: JSON.stringify(own.json) } };
}

/** A parsed JSON Schema, or the text of another schema. */
function schemaOf(codec: Codec): { json?: unknown; text?: string | undefined } {
  try {
    const { schema } = codec;
    if (schema?.notation !== "json-schema") return { text: schema?.text };
    return { json: JSON.parse(schema.text) };
  } catch {
    // Some schemas can validate values, but have no text.
    return {};
  }
}

/** The parts of a JSON Schema that have a unit, by their path and that unit. */
function* unitsIn(part: unknown, path = ""): Generator<[string, { unit?: unknown }]> {
  if (typeof part !== "object" || part === null) return;
  if ("unit" in part && typeof part.unit === "string") yield [`${path} ${part.unit}`, part];
  for (const [name, inner] of Object.entries(part)) yield* unitsIn(inner, `${path}/${name}`);
}

/** Finds the codec whose schema is announced for a topic that several neurons may share. */
import type { Neuron } from "../../core/neuron.ts";
import type { PlexusSynapse } from "../plexus-synapse.ts";

type Codec = Neuron["codec"];

/**
 * A program may have several neurons for one topic, perhaps to read an older version. If their
 * schemas differ, none is announced, because decoding with the wrong schema may give a wrong value.
 * JSON Schemas are exempt, since JSON messages name their members.
 */
export class CommonCodecs {
  /** A cache, because serializing a schema can be slow. */
  readonly #texts = new WeakMap<Codec, string>();

  of({ neuron, otherCodecs }: Pick<PlexusSynapse, "neuron" | "otherCodecs">): Codec | undefined {
    const codec = neuron?.codec;
    if (codec === undefined || otherCodecs === undefined || codec.isSecret === true) return codec;
    const text = this.#textOf(codec);
    return [...otherCodecs].every((other) => this.#textOf(other) === text) ? codec : undefined;
  }

  /** Empty if the codec has no schema, or a JSON Schema. */
  #textOf(codec: Codec): string {
    let text = this.#texts.get(codec);
    if (text === undefined) {
      text = textOf(codec);
      this.#texts.set(codec, text);
    }
    return text;
  }
}

function textOf(codec: Codec): string {
  try {
    const { schema } = codec;
    return schema === undefined || schema.notation === "json-schema" ? "" : schema.text;
  } catch {
    // Some schemas can validate values, but have no text.
    return "";
  }
}

/** Stores each announced schema once, and loads one decoder for each codec and schema. */
import type { SchemaText } from "plexo/network";
import { idOfSchema, readFields, type SchemaField } from "plexo/schemas";
import { type PayloadFormat } from "../../../inspect/schemas/payload-format.ts";
import { Decoding } from "./decoding.ts";

export interface KnownSchema {
  readonly text: SchemaText;
  /** Present for a JSON Schema. */
  readonly hints: SchemaField | undefined;
}

/** How the messages of one type and schema are read. */
export interface Format {
  /** The id that the messages name. */
  readonly schemaId: string | undefined;
  readonly schema: KnownSchema | undefined;
  /** Undefined if the codec is encrypted, or needs a schema and there is none. */
  readonly decoding: Decoding | undefined;
}

export class Schemas {
  readonly #known = new Map<string, KnownSchema>();
  readonly #decodings = new Map<KnownSchema | undefined, Map<string, Decoding>>();
  readonly #loading = new Set<Promise<void>>();
  readonly #bytesMax: number;
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Returns undefined if there is no room for another schema. */
  intern(text: SchemaText): KnownSchema | undefined {
    const id = idOfSchema(text);
    let known = this.#known.get(id);
    if (known !== undefined) return known;
    // The text, and its parsed form.
    const bytes = 4 * (text.text.length + (text.descriptorSet?.length ?? 0)) + 700;
    if (this.#bytes + bytes > this.#bytesMax) return undefined;
    this.#bytes += bytes;
    known = { text, hints: readFields(text) };
    this.#known.set(id, known);
    return known;
  }

  /** Returns undefined if the codec is encrypted, or needs a schema and there is none. */
  decodingOf(codec: PayloadFormat, schema: KnownSchema | undefined): Decoding | undefined {
    if (codec.isEncrypted || (codec.needsSchema && schema === undefined)) return undefined;
    const needed = codec.needsSchema ? schema : undefined;
    const byCodec = this.#decodings.get(needed) ?? new Map<string, Decoding>();
    this.#decodings.set(needed, byCodec);
    const name = codec.compression ? `${codec.codecName}_${codec.compression}` : codec.codecName;
    let decoding = byCodec.get(name);
    if (decoding === undefined) {
      decoding = new Decoding(name, needed?.text);
      byCodec.set(name, decoding);
      const loading: Promise<void> = decoding.settled.then(
        () => void this.#loading.delete(loading),
      );
      this.#loading.add(loading);
    }
    return decoding;
  }

  get isLoading(): boolean {
    return this.#loading.size > 0;
  }

  /** Resolves when the decoders that are loading now have loaded or failed. */
  async settled(): Promise<void> {
    await Promise.all(this.#loading);
  }
}

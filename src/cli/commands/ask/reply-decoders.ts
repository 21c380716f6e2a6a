/** Decodes each reply of `plexo ask` by the schema that its id names. */
import type { Plexus } from "plexo";
import { type Decoder, loadDecoder, payloadFormatOf } from "plexo/schemas";
import { obtain } from "../../../util/collections/obtain.ts";
import { loadSchemalessDecoder } from "../../payload/print-payload.ts";

export class ReplyDecoders {
  readonly #plexus: Plexus;
  readonly #topic: string;
  readonly #schemaless: Decoder | undefined;
  readonly #byId = new Map<string, Promise<Decoder | undefined>>();
  readonly #byReply = new WeakMap<Uint8Array, Promise<Decoder | undefined>>();

  private constructor(plexus: Plexus, topic: string, schemaless: Decoder | undefined) {
    this.#plexus = plexus;
    this.#topic = topic;
    this.#schemaless = schemaless;
  }

  /** @throws {UsageError} (rejects) if the library of a codec without schemas is not installed. */
  static async load(plexus: Plexus, topic: string): Promise<ReplyDecoders> {
    return new ReplyDecoders(plexus, topic, await loadSchemalessDecoder(topic));
  }

  /** The option of `ask`. */
  readonly onSchemaId = (reply: unknown, id?: string): void => {
    if (id === undefined) return;
    if (!(reply instanceof Uint8Array) || !payloadFormatOf(this.#topic).needsSchema) return;
    this.#byReply.set(
      reply,
      obtain(this.#byId, id, () => this.#find(id)),
    );
  };

  /** Undefined if the reply is printed as bytes. */
  async decoderOf(reply: Uint8Array): Promise<Decoder | undefined> {
    return this.#schemaless ?? (await this.#byReply.get(reply));
  }

  async #find(id: string): Promise<Decoder | undefined> {
    try {
      const { schemas } = await this.#plexus.internals.control.load();
      await schemas.find(this.#topic, id);
      const schema = schemas.get(id);
      return schema && (await loadDecoder(this.#topic, schema));
    } catch {
      // The handler has run, so a missing library must not cost its reply.
      return undefined;
    }
  }
}

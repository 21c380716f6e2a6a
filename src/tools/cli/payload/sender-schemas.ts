/** Provides a decoder for each sender's messages, if their codec needs a schema or a library. */
import { ClosedError, type Impulse, type Plexus } from "plexo";
import type { Network, NetworkType, SchemaText } from "plexo/network";
import { reasonOf } from "../../../util/text/failure-reason.ts";
import { RepeatSuppressor } from "../../../util/text/repeat-suppressor.ts";
import { type Decoder, isDecodable, makeDecoder, needsSchema } from "./decoder.ts";
import { codecNameOf } from "./payload-text.ts";

export interface Decoding {
  /** Resolves when the decoder is loaded or known to be unavailable; undefined from then on. */
  readonly ready: Promise<void> | undefined;
  /**
   * Undefined if there is no decoder, so that the name of the codec decides how payloads are
   * printed.
   */
  readonly decode: Decoder | undefined;
}

const plain: Decoding = { ready: undefined, decode: undefined };

/** How long messages wait for the schema of their sender. */
const lookupMsMax = 1_000;
/** Beyond this count, the oldest decoder is evicted, and created again when it is needed. */
const decodingsMax = 10_000;

export class SenderSchemas {
  readonly #plexus: Plexus;
  readonly #report: (line: string) => void;
  readonly #bySender = new Map<string, LazyDecoding>();
  readonly #repeats = new RepeatSuppressor();
  #network: Promise<Network> | undefined;

  /** @param report Called once for each topic whose payloads cannot be decoded, with the remedy. */
  constructor(plexus: Plexus, report: (line: string) => void) {
    this.#plexus = plexus;
    this.#report = report;
  }

  /**
   * Returns the decoding for a message. A sender's first message starts the lookup of its schema.
   * @param senderId The sender of a kept value that has no message id.
   */
  of({ topic, id }: Pick<Impulse, "topic" | "id">, senderId?: string): Decoding {
    const codecName = codecNameOf(topic);
    if (!isDecodable(codecName)) return plain;
    // A schema is valid only for the sender that announces it. The schema of another sender may
    // decode the bytes to a wrong value.
    const sender = needsSchema(codecName)
      ? (id?.origin.toString(16).padStart(16, "0") ?? senderId)
      : "";
    const key = keyOf(topic, sender);
    let reading = this.#bySender.get(key);
    if (reading === undefined) {
      reading = new LazyDecoding(codecName, (why) => this.#reportOnce(topic, why));
      this.#add(key, reading);
      if (sender === "") reading.load();
      else if (sender === undefined) reading.giveUp();
      else void this.#lookUpSchema(topic, reading);
    }
    return reading;
  }

  #add(key: string, reading: LazyDecoding): void {
    const [oldest] = this.#bySender.keys();
    if (oldest !== undefined && this.#bySender.size >= decodingsMax) this.#bySender.delete(oldest);
    this.#bySender.set(key, reading);
  }

  async #lookUpSchema(topic: string, reading: LazyDecoding): Promise<void> {
    this.#network ??= this.#openNetwork();
    try {
      const network = await this.#network;
      setTimeout(() => reading.giveUp(), lookupMsMax).unref();
      this.#load(topic, network.type(topic));
    } catch (cause) {
      // The command has ended meanwhile.
      if (!(cause instanceof ClosedError)) throw cause;
    }
  }

  async #openNetwork(): Promise<Network> {
    const { Network } = await import("plexo/network");
    const network = new Network(this.#plexus);
    network.on("change", (change) => {
      if (change.kind === "type") this.#load(change.topic, change.type);
    });
    return network;
  }

  #load(topic: string, type: NetworkType | undefined): void {
    for (const { node, schema } of type?.senders ?? []) {
      const reading = this.#bySender.get(keyOf(topic, node));
      // A different notation belongs to an unknown codec with the same name.
      if (schema?.notation === codecNameOf(topic)) reading?.load(schema);
      else reading?.forget();
    }
  }

  #reportOnce(topic: string, why: string): void {
    if (this.#repeats.isNew("undecoded", topic))
      this.#report(`${topic} is printed as bytes: ${why}`);
  }
}

function keyOf(topic: string, sender = "nobody"): string {
  return `${topic} ${sender}`;
}

class LazyDecoding implements Decoding {
  ready: Promise<void> | undefined;
  decode: Decoder | undefined;
  readonly #codecName: string;
  readonly #report: (why: string) => void;
  #hasSchema = false;
  #isForgotten = false;
  #decide = (): void => {};

  constructor(codecName: string, report: (why: string) => void) {
    this.#codecName = codecName;
    this.#report = report;
    this.ready = new Promise((resolve) => {
      this.#decide = () => {
        this.ready = undefined;
        resolve();
      };
    });
  }

  /** Accepts the schema even after `giveUp`, because a slow network may deliver it late. */
  load(schema?: SchemaText): void {
    // A sender never changes its schema while it runs; it can only stop announcing one.
    if (this.#hasSchema) return;
    this.#hasSchema = true;
    void makeDecoder(this.#codecName, schema)
      .then(
        (decode) => {
          if (!this.#isForgotten) this.decode = decode;
        },
        (cause: unknown) => this.#report(reasonOf(cause)),
      )
      .then(this.#decide);
  }

  /**
   * Drops the decoder: the sender has stopped announcing its schema, because it now uses several.
   */
  forget(): void {
    if (!this.#hasSchema || this.#isForgotten) return;
    this.#isForgotten = true;
    this.decode = undefined;
    this.#report("its sender has several schemas for it; give each version a type of its own");
  }

  /** Prints bytes from now on, until a schema is known. */
  giveUp(): void {
    if (this.#hasSchema) return;
    this.#report(
      "its sender does not provide the schema; programs with plexo 0.2 or later do, unless they set " +
        "visibility or have several schemas for one type",
    );
    this.#decide();
  }
}

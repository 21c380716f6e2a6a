/** Prints the events of `plexo echo` and `plexo play` in order, decoded by each sender's schema. */
import type { MessageEvent, MonitorEvent, StatusEvent, TypeEvent } from "plexo/monitor";
import type { SchemaText } from "plexo/network";
import { type Decoder, loadDecoder, payloadFormatOf, textDecoderOf } from "plexo/schemas";
import { evictOldest } from "../../../util/collections/evict-oldest.ts";
import { reasonOf } from "../../../util/text/failure-reason.ts";
import { RepeatSuppressor } from "../../../util/text/repeat-suppressor.ts";
import { keyOfSchema } from "../payload/schema-key.ts";
import { messageAsJson, statusAsJson, statusAsText } from "./event-lines.ts";
import type { LineOutput } from "./line-output.ts";

export interface PrinterOptions {
  readonly output: LineOutput;
  /** Prints a line on standard error. */
  readonly notify: (line: string) => void;
  /** True if the events come from a network, where a schema may follow its first messages. */
  readonly isLive: boolean;
  /** True if status changes go to the output as JSON, and not to `notify`. */
  readonly printsStatuses?: boolean;
}

/** How one sender's messages of one topic are decoded. */
interface Decoding {
  /** Undefined if the payloads are printed as bytes. */
  decoder: Decoder | undefined;
  /** Resolves when `decoder` is final; undefined from then on. */
  loading?: Promise<void> | undefined;
}

/** How long live messages wait for the schema of their sender. */
const schemaWaitMs = 1_000;
/** If more bytes are held back, the source of live events has to wait. */
const heldBytesMax = 64 * 1024 * 1024;
/** The approximate overhead of a held event. */
const heldBytesEach = 500;
/** The limit for each of schemas, decoders and names. */
const rememberedMax = 100_000;

export class EventPrinter {
  readonly #options: PrinterOptions;
  /** These three have the keys of `keyOf`. */
  readonly #schemas = new Map<string, SchemaText>();
  readonly #decodings = new Map<string, Decoding>();
  readonly #schemaArrived = new Map<string, () => void>();
  readonly #names = new Map<string | undefined, string>();
  readonly #repeats = new RepeatSuppressor();
  /** A message that waits for its decoder, followed by all later lines. */
  readonly #held = new Map<MessageEvent | StatusEvent, Decoding | undefined>();
  #heldBytes = 0;
  #caughtUp: Promise<void> | undefined;

  constructor(options: PrinterOptions) {
    this.#options = options;
  }

  /** Resolves when all events so far are printed; undefined if they already are. */
  get caughtUp(): Promise<void> | undefined {
    return this.#caughtUp;
  }

  /** @returns A promise if the caller should wait before the next event. */
  print(event: MonitorEvent): Promise<void> | undefined {
    if (event.kind === "message") return this.#writeInOrder(event, this.#decodingOf(event));
    if (event.kind === "type") this.#learnSchema(event);
    else if (event.kind === "program") setLimited(this.#names, event.id, event.name);
    else if (event.kind === "status") {
      const status = { ...event, senderName: event.senderName ?? this.#names.get(event.sender) };
      if (this.#options.printsStatuses === true) return this.#writeInOrder(status);
      this.#options.notify(statusAsText(status));
    }
    return undefined;
  }

  #writeInOrder(event: MessageEvent | StatusEvent, decoding?: Decoding): Promise<void> | undefined {
    if (this.#caughtUp === undefined && decoding?.loading === undefined) {
      return this.#write(event, decoding);
    }
    // Copy the bytes, because the transport reuses its buffer.
    const copy =
      event.kind === "message" ? { ...event, payload: new Uint8Array(event.payload) } : event;
    this.#held.set(copy, decoding);
    this.#heldBytes += heldBytesOf(event);
    this.#caughtUp ??= this.#catchUp();
    // Live events wait only at the limit, because the awaited schema is one of them.
    return this.#options.isLive && this.#heldBytes <= heldBytesMax ? undefined : this.#caughtUp;
  }

  async #catchUp(): Promise<void> {
    for (const [event, decoding] of this.#held) {
      await decoding?.loading;
      await this.#write(event, decoding);
      this.#held.delete(event);
      this.#heldBytes -= heldBytesOf(event);
    }
    this.#caughtUp = undefined;
  }

  #write(event: MessageEvent | StatusEvent, decoding?: Decoding): Promise<void> | undefined {
    return this.#options.output.write(
      event.kind === "message" ? messageAsJson(event, decoding?.decoder) : statusAsJson(event),
    );
  }

  #decodingOf(event: MessageEvent): Decoding {
    const { topic } = event;
    const known = this.#decodings.get(topic) ?? this.#decodings.get(keyOf(event));
    if (known !== undefined) return known;
    const decoding: Decoding = { decoder: textDecoderOf(topic) };
    setLimited(this.#decodings, keyOf(event), decoding);
    if (decoding.decoder === undefined && payloadFormatOf(topic).isDecodable) {
      decoding.loading = this.#load(event).then((decoder) => {
        decoding.decoder = decoder;
        decoding.loading = undefined;
      });
    }
    return decoding;
  }

  async #load(event: MessageEvent): Promise<Decoder | undefined> {
    const { topic, sender } = event;
    const key = keyOf(event);
    const { isLive } = this.#options;
    const isMissing = (): boolean => payloadFormatOf(topic).needsSchema && !this.#schemas.has(key);
    if (isMissing() && isLive && sender !== undefined) {
      await new Promise<void>((resolve) => {
        this.#schemaArrived.set(key, resolve);
        setTimeout(resolve, schemaWaitMs).unref();
      });
      this.#schemaArrived.delete(key);
    }
    try {
      if (!isMissing()) return await loadDecoder(topic, this.#schemas.get(key));
      this.#reportUndecoded(
        topic,
        isLive
          ? "its sender does not provide the schema; programs with plexo 0.2 or later do, unless " +
              "they set visibility or have several schemas for one type"
          : "the recording does not have the schema of its sender",
      );
    } catch (cause) {
      this.#reportUndecoded(topic, reasonOf(cause));
    }
    return undefined;
  }

  #learnSchema(event: TypeEvent): void {
    const { topic, sender, schema } = event;
    const { isLive } = this.#options;
    const { codecName, needsSchema } = payloadFormatOf(topic);
    if (!needsSchema || (isLive && sender === undefined)) return;
    const key = keyOf(event);
    const known = this.#schemas.get(key);
    // A different notation belongs to an unknown codec with the same name.
    if (schema?.notation === codecName) {
      if (known !== undefined && keyOfSchema(known) === keyOfSchema(schema)) return;
      setLimited(this.#schemas, key, schema);
      const arrived = this.#schemaArrived.get(key);
      if (arrived === undefined) this.#decodings.delete(key);
      else arrived();
    } else if (isLive && this.#schemas.delete(key) && this.#decodings.has(key)) {
      this.#decodings.set(key, { decoder: undefined });
      const why = "its sender has several schemas for it; give each version a type of its own";
      this.#reportUndecoded(topic, why);
    }
  }

  #reportUndecoded(topic: string, why: string): void {
    if (!this.#repeats.isNew("undecoded", topic)) return;
    this.#options.notify(`${topic} is printed as bytes: ${why}`);
  }
}

/** A schema is valid only for its sender. That of another may decode the bytes to a wrong value. */
function keyOf({ topic, sender }: MessageEvent | TypeEvent): string {
  return payloadFormatOf(topic).needsSchema ? `${topic} ${sender}` : topic;
}

function heldBytesOf(event: MonitorEvent): number {
  return heldBytesEach + (event.kind === "message" ? event.payload.length : 0);
}

function setLimited<Key, Value>(map: Map<Key, Value>, key: Key, value: Value): void {
  evictOldest(map.set(key, value), rememberedMax);
}

/** Prints the events of `plexo echo` and `plexo play`, and decodes each message by its schema. */
import type { MessageEvent, MonitorEvent } from "plexo/monitor";
import { type Decoder, idOfSchema, loadDecoder } from "plexo/schemas";
import { textDecoderOf } from "../../inspect/schemas/payload-decoder.ts";
import { payloadFormatOf } from "../../inspect/schemas/payload-format.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { reasonOf } from "../../util/text/failure-reason.ts";
import { RepeatSuppressor } from "../../util/text/repeat-suppressor.ts";
import { messageAsJson, statusAsJson, statusAsText } from "./event-lines.ts";
import type { LineOutput } from "./line-output.ts";

export interface PrinterOptions {
  readonly output: LineOutput;
  /** Prints a line on standard error. */
  readonly notify: (line: string) => void;
  /** True if the events come from a network, and not from a recording. */
  readonly isLive: boolean;
  /** True if status changes go to the output as JSON, and not to `notify`. */
  readonly printsStatuses?: boolean;
}

/** The limit for each of decoders and names. */
const rememberedMax = 100_000;

export class EventPrinter {
  readonly #options: PrinterOptions;
  /** By topic and, if the codec needs one, by schema. Undefined if the payloads are printed as bytes. */
  readonly #decoders = new Map<string, Decoder | undefined>();
  readonly #names = new Map<string | undefined, string>();
  readonly #repeats = new RepeatSuppressor();

  constructor(options: PrinterOptions) {
    this.#options = options;
  }

  /** @returns A promise if the caller must wait before the next event. */
  print(event: MonitorEvent): Promise<void> | undefined {
    const { output, printsStatuses } = this.#options;
    if (event.kind === "message") return this.#printMessage(event);
    if (event.kind === "program") evictOldest(this.#names.set(event.id, event.name), rememberedMax);
    else if (event.kind === "status") {
      const status = { ...event, senderName: event.senderName ?? this.#names.get(event.sender) };
      if (printsStatuses === true) return output.write(statusAsJson(status));
      this.#notify(statusAsText(status));
    }
    return undefined;
  }

  #printMessage(event: MessageEvent): Promise<void> | undefined {
    const { output } = this.#options;
    const key = this.#decoders.has(event.topic) ? event.topic : keyOf(event);
    if (this.#decoders.has(key)) return output.write(messageAsJson(event, this.#decoders.get(key)));
    // Copy the bytes, because the transport reuses its buffer.
    const copy = { ...event, payload: new Uint8Array(event.payload) };
    return this.#load(event).then((decoder) => {
      evictOldest(this.#decoders.set(key, decoder), rememberedMax);
      return output.write(messageAsJson(copy, decoder));
    });
  }

  async #load({ topic, schema }: MessageEvent): Promise<Decoder | undefined> {
    const { isDecodable, needsSchema } = payloadFormatOf(topic);
    if (!isDecodable) return undefined;
    try {
      if (!needsSchema) return textDecoderOf(topic) ?? (await loadDecoder(topic));
      if (schema !== undefined) return await loadDecoder(topic, schema);
      this.#reportUndecoded(
        topic,
        this.#options.isLive
          ? "its sender does not provide the schema"
          : "the recording does not have the schema of its sender",
      );
    } catch (cause) {
      this.#reportUndecoded(topic, reasonOf(cause));
    }
    return undefined;
  }

  #reportUndecoded(topic: string, why: string): void {
    if (!this.#repeats.isNew("undecoded", topic)) return;
    this.#notify(`${topic} is printed as bytes: ${why}`);
  }

  /** A terminal shows both streams, so the earlier lines go first. */
  #notify(line: string): void {
    this.#options.output.flush();
    this.#options.notify(line);
  }
}

function keyOf({ topic, schema }: MessageEvent): string {
  return payloadFormatOf(topic).needsSchema ? `${topic} ${schema && idOfSchema(schema)}` : topic;
}

/** Prints recorded events in the form of `plexo echo`, decoded by the recorded schemas. */
import type { ImpulseId } from "plexo";
import type { SchemaText } from "plexo/network";
import type { MonitorEvent } from "plexo/record";
import { reasonOf } from "../../../../util/text/failure-reason.ts";
import { RepeatSuppressor } from "../../../../util/text/repeat-suppressor.ts";
import type { LineOutput } from "../../output/line-output.ts";
import { type Decoder, isDecodable, makeDecoder, needsSchema } from "../../payload/decoder.ts";
import { codecNameOf } from "../../payload/payload-text.ts";
import { formatMessage } from "../echo/format-message.ts";
import { eventAsText } from "../echo/kept-event.ts";

type EventOf<Kind> = Extract<MonitorEvent, { kind: Kind }>;

/** How one sender's messages of one topic are decoded. */
interface Decoding {
  readonly schema?: SchemaText | undefined;
  isLoaded?: boolean;
  decode?: Decoder | undefined;
}

const rememberedMax = 100_000;

export class EventPrinter {
  readonly #output: LineOutput;
  readonly #notify: (line: string) => void;
  readonly #decodings = new Map<string, Decoding>();
  readonly #names = new Map<string | undefined, string>();
  readonly #repeats = new RepeatSuppressor();

  /** @param notify Gets what happens to kept values, and why payloads cannot be decoded. */
  constructor(output: LineOutput, notify: (line: string) => void) {
    this.#output = output;
    this.#notify = notify;
  }

  /** @returns A promise while a decoder loads, or the reader of the output is slow. */
  print(event: MonitorEvent): Promise<void> | undefined {
    if (event.kind === "message") return this.#printMessage(event);
    if (event.kind === "status") this.#printStatus(event);
    else if (event.kind === "program") setLimited(this.#names, event.id, event.name);
    else if (event.kind === "type" && event.schema?.notation === codecNameOf(event.topic)) {
      this.#remember(event, { schema: event.schema });
    }
    return undefined;
  }

  #printMessage(event: EventOf<"message">): Promise<void> | undefined {
    const { topic, payload, key, sentAtMs, timeMs } = event;
    let decoding: Decoding | undefined;
    if (isDecodable(codecNameOf(topic))) {
      decoding = this.#decodings.get(keyOf(event)) ?? this.#remember(event, {});
      if (decoding.isLoaded !== true) {
        return this.#load(topic, decoding).then(() => this.#printMessage(event));
      }
    }
    const sentAt = sentAtMs === undefined ? undefined : new Date(sentAtMs);
    const metadata = { topic, id: idOf(event), key, sentAt };
    return this.#output.write(formatMessage(payload, metadata, new Date(timeMs), decoding?.decode));
  }

  async #load(topic: string, decoding: Decoding): Promise<void> {
    let why = "the recording does not have the schema of its sender";
    try {
      decoding.decode = await makeDecoder(codecNameOf(topic), decoding.schema);
    } catch (cause) {
      why = reasonOf(cause);
    }
    decoding.isLoaded = true;
    if (decoding.decode === undefined && this.#repeats.isNew("undecoded", topic)) {
      this.#notify(`${topic} is printed as bytes: ${why}`);
    }
  }

  #printStatus({ topic, key, sender, status, sinceMs, timeMs }: EventOf<"status">): void {
    const kept = { topic, key, sender, senderName: this.#names.get(sender), id: undefined };
    const since = new Date(sinceMs ?? timeMs);
    this.#notify(
      status === "fresh" || status === "withdrawn"
        ? eventAsText({ ...kept, event: status, stale: undefined })
        : eventAsText({ ...kept, event: "stale", stale: { reason: status, since } }),
    );
  }

  #remember(event: EventOf<"message" | "type">, decoding: Decoding): Decoding {
    setLimited(this.#decodings, keyOf(event), decoding);
    return decoding;
  }
}

function setLimited<Key, Value>(map: Map<Key, Value>, key: Key, value: Value): void {
  const [oldest] = map.set(key, value).keys();
  if (oldest !== undefined && map.size > rememberedMax) map.delete(oldest);
}

/** The schema of another sender may decode the bytes to a wrong value. */
function keyOf({ topic, sender }: EventOf<"message" | "type">): string {
  return needsSchema(codecNameOf(topic)) ? `${topic} ${sender}` : topic;
}

function idOf({ sender, sequence }: EventOf<"message">): ImpulseId | undefined {
  if (sequence === undefined || !/^[\da-f]{16}$/.test(sender ?? "")) return undefined;
  return { origin: BigInt(`0x${sender}`), sequence, hops: 0 };
}

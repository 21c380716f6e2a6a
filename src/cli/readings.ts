/** Readings: how the messages of each sender are read, if their codec needs its schema or a library. */
import { ClosedError, type Impulse, type Plexus } from "plexo";
import type { Network, NetworkType, SchemaText } from "plexo/network";
import { reasonOf } from "../text/cause.ts";
import { News } from "../text/news.ts";
import { type Decoder, isDecodable, makeDecoder, needsSchema } from "./decoder.ts";
import { codecNameOf } from "./payload.ts";

export interface Reading {
  /** Resolves when it is decided how to read the messages; undefined from then on. */
  readonly ready: Promise<void> | undefined;
  /** Undefined if only the codec's name says what payloads are. */
  readonly decode: Decoder | undefined;
}

const plain: Reading = { ready: undefined, decode: undefined };

/** How long messages wait for the schema of their sender. */
const lookMsMax = 1_000;
/** Beyond it the oldest is forgotten, and made again when it is needed. */
const readingsMax = 10_000;

export class Readings {
  readonly #plexus: Plexus;
  readonly #tell: (line: string) => void;
  readonly #learning = new Map<string, LearnedReading>();
  readonly #news = new News();
  #network: Promise<Network> | undefined;

  /** @param tell Called once for each topic whose payloads cannot be decoded, with the remedy. */
  constructor(plexus: Plexus, tell: (line: string) => void) {
    this.#plexus = plexus;
    this.#tell = tell;
  }

  /** How to read a message. With the first one of a sender, it begins to look for the schema. */
  of({ topic, id }: Pick<Impulse, "topic" | "id">): Reading {
    const codecName = codecNameOf(topic);
    if (!isDecodable(codecName)) return plain;
    // A schema is only valid for the sender that provides it: another one may turn bytes into a wrong
    // value.
    const sender = needsSchema(codecName) ? id?.origin.toString(16).padStart(16, "0") : "";
    const key = keyOf(topic, sender);
    let reading = this.#learning.get(key);
    if (reading === undefined) {
      reading = new LearnedReading(codecName, (why) => this.#tellOnce(topic, why));
      this.#add(key, reading);
      if (sender === "") reading.learn();
      else if (sender === undefined) reading.giveUp();
      else void this.#look(topic, reading);
    }
    return reading;
  }

  #add(key: string, reading: LearnedReading): void {
    const [oldest] = this.#learning.keys();
    if (oldest !== undefined && this.#learning.size >= readingsMax) this.#learning.delete(oldest);
    this.#learning.set(key, reading);
  }

  async #look(topic: string, reading: LearnedReading): Promise<void> {
    this.#network ??= this.#openNetwork();
    try {
      const network = await this.#network;
      setTimeout(() => reading.giveUp(), lookMsMax).unref();
      this.#learn(topic, network.type(topic));
    } catch (cause) {
      // The command has ended meanwhile.
      if (!(cause instanceof ClosedError)) throw cause;
    }
  }

  async #openNetwork(): Promise<Network> {
    const { Network } = await import("plexo/network");
    const network = new Network(this.#plexus);
    network.on("change", (change) => {
      if (change.kind === "type") this.#learn(change.topic, change.type);
    });
    return network;
  }

  #learn(topic: string, type: NetworkType | undefined): void {
    for (const { node, schema } of type?.senders ?? []) {
      const reading = this.#learning.get(keyOf(topic, node));
      // Another notation is that of a codec with the same name, which is not known here.
      if (schema?.notation === codecNameOf(topic)) reading?.learn(schema);
      else reading?.forget();
    }
  }

  #tellOnce(topic: string, why: string): void {
    if (this.#news.isNew("undecoded", topic)) this.#tell(`${topic} is printed as bytes: ${why}`);
  }
}

function keyOf(topic: string, sender = "nobody"): string {
  return `${topic} ${sender}`;
}

class LearnedReading implements Reading {
  ready: Promise<void> | undefined;
  decode: Decoder | undefined;
  readonly #codecName: string;
  readonly #tell: (why: string) => void;
  #hasLearned = false;
  #isForgotten = false;
  #decide = (): void => {};

  constructor(codecName: string, tell: (why: string) => void) {
    this.#codecName = codecName;
    this.#tell = tell;
    this.ready = new Promise((resolve) => {
      this.#decide = () => {
        this.ready = undefined;
        resolve();
      };
    });
  }

  /** Takes the schema, even after it was given up, because a slow network may bring it later. */
  learn(schema?: SchemaText): void {
    // A sender provides the same one as long as it runs, or stops providing any.
    if (this.#hasLearned) return;
    this.#hasLearned = true;
    void makeDecoder(this.#codecName, schema)
      .then(
        (decode) => {
          if (!this.#isForgotten) this.decode = decode;
        },
        (cause: unknown) => this.#tell(reasonOf(cause)),
      )
      .then(this.#decide);
  }

  /** The sender no longer provides its schema, because it also uses another one now. */
  forget(): void {
    if (!this.#hasLearned || this.#isForgotten) return;
    this.#isForgotten = true;
    this.decode = undefined;
    this.#tell("its sender has several schemas for it; give each version a type of its own");
  }

  /** Prints bytes from now on, until a schema is known. */
  giveUp(): void {
    if (this.#hasLearned) return;
    this.#tell(
      "its sender does not provide the schema; programs with plexo 0.2 or later do, unless they set " +
        "visibility or have several schemas for one type",
    );
    this.#decide();
  }
}

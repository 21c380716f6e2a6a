/** One sender of one type. */
import type { KeptDescription } from "plexo/network";
import type { Decoding } from "./decoding.ts";
import { limits } from "./limits.ts";
import { Rate } from "./rate.ts";
import type { KnownSchema } from "./schemas.ts";
import { lastAt } from "./sorted.ts";

export interface Description {
  readonly schema: KnownSchema | undefined;
  readonly kept: KeptDescription | undefined;
  readonly answerTopic: string | undefined;
}

/** The schema that gives a sender's values their units, from `timeMs` on. */
export interface Meaning {
  readonly timeMs: number;
  /** The first description also applies to the values that preceded it. */
  schema: KnownSchema | undefined;
}

/** An estimate, with its `Rate`. */
export const senderBytes = 2_000;

export class Sender {
  /** Undefined for non-plexo clients. Their description comes from the type's subscribers. */
  readonly id: string | undefined;
  /** Its first event. */
  readonly firstMs: number;
  readonly serial: number;
  readonly rate: Rate = new Rate(128);
  lastMs: number;
  /** True once it has sent a value with a key. */
  hasKeys = false;
  description: Description | undefined;
  meaning: Meaning = { timeMs: -Infinity, schema: undefined };
  readonly #meanings: Meaning[] = [this.meaning];
  /** Undefined while its codec needs a schema, and none is known. */
  decoding: Decoding | undefined;

  constructor(id: string | undefined, firstMs: number, serial: number) {
    this.id = id;
    this.firstMs = firstMs;
    this.lastMs = firstMs;
    this.serial = serial;
  }

  useSchema(schema: KnownSchema, timeMs: number): void {
    this.meaning.schema ??= schema;
    if (this.meaning.schema === schema) return;
    this.meaning = { timeMs, schema };
    if (this.#meanings.push(this.meaning) > limits.meaningsMax) this.#meanings.shift();
  }

  schemaAt(atMs: number): KnownSchema | undefined {
    return lastAt(this.#meanings, atMs)?.schema;
  }
}

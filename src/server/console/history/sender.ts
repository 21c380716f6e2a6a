/** One sender of one type. */
import type { KeptDescription } from "plexo/network";
import { Rate } from "./rate.ts";
import type { KnownSchema } from "./schemas.ts";

export interface Description {
  readonly schema: KnownSchema | undefined;
  readonly kept: KeptDescription | undefined;
  readonly answerTopic: string | undefined;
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
  /** True once the message log has been charged for it. */
  isLogged = false;
  description: Description | undefined;
  /** The sequence numbers of its latest plotted messages, among which none is missing. */
  readonly run: { first: number; last: number } = { first: Number.NaN, last: Number.NaN };

  constructor(id: string | undefined, firstMs: number, serial: number) {
    this.id = id;
    this.firstMs = firstMs;
    this.lastMs = firstMs;
    this.serial = serial;
  }
}

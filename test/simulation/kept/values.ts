/** The facts about values that only the simulation knows. The code under test never reads them. */

/** What a program with an older schema cannot read: the payload alone, or also the key. */
export type Unreadable = "payload" | "key";

export interface SentValue {
  /** The payload, which is unique in its world. */
  readonly number: number;
  readonly key: string;
  /** The program that first sent it. */
  readonly origin: string;
  /** Undefined where changes travel only in control messages. */
  readonly version: number | undefined;
  /** By the true time. */
  readonly sentMs: number;
  readonly clockErrorMs: number;
  readonly unreadable: Unreadable | undefined;
}

/** A value as one sender serves it. After a restart, another sender serves the same value. */
export interface ServedValue {
  readonly sent: SentValue;
  readonly sender: string;
  /** True if it has a durable id: it was restored, or its sender has taken back `isReplaced`. */
  isRestored: boolean;
  /** True if the sender's clock has stepped between sending and restoring the value. */
  readonly hasWrongAge: boolean;
  /** True if the application has marked it as stale. */
  isMarked: boolean;
  /** True while its sender marks it because of a newer value. */
  isReplaced: boolean;
  /** True if `isReplaced` has ever been set. */
  wasReplaced: boolean;
}

import type { Serializable } from "../data/serializable.ts";

/**
 * Checks at compile time that `T` survives a round trip through JSON. An unsupported part is
 * replaced by a string literal type that gives the reason, so that `T extends Jsonable<T>` fails
 * there. A property may be `undefined`, because it is omitted; an array element may not.
 */
export type Jsonable<T> = Serializable<T, string | number | boolean | null, NotJson>;

interface NotJson {
  readonly primitive: "JSON has no bigint, symbol or undefined";
  readonly function: "JSON has no functions";
  readonly toJSON: "toJSON makes this something else: use a schema that reads it back, and toWire";
}

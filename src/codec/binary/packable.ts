import type { Serializable } from "../data/serializable.ts";

/**
 * Checks at compile time that `T` survives a round trip through MessagePack or CBOR: like
 * `Jsonable`, but also allows `bigint`, `Date` and `Uint8Array`. An unsupported part is replaced by
 * a string literal type that gives the reason.
 */
export type Packable<T> = Serializable<
  T,
  string | number | boolean | null | bigint | Date | Uint8Array,
  NotPackable
>;

interface NotPackable {
  readonly primitive: "this format has no symbol and no undefined";
  readonly function: "this format has no functions";
  readonly toJSON: "toJSON makes this something else: use a schema that reads it back, and toWire";
}

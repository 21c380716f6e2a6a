/**
 * What a caller of `Codec.encode` and the schema's steps tell each other. It is module state, so
 * that it passes through codecs that wrap other codecs. Encoding is synchronous.
 */
import { shareState } from "./package-copies.ts";

/** The member names and element indexes from the root of a value to one of its parts. */
export type Path = readonly (string | number)[];

export const encoding: {
  /** Set by the caller: the value is raw data, which the schema has yet to convert. */
  isInput: boolean;
  /** Set by the codec: the undeclared members that it has omitted, unless the user expects that. */
  undeclared: readonly Path[] | undefined;
  /** Set by the codec: the schema turns the value into another one at the receiver. */
  isConverted: boolean;
} = shareState("encoding", { isInput: false, undeclared: undefined, isConverted: false });

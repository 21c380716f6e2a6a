import { capnpCodec } from "../../../src/codec/capnp.ts";
import { Specimen } from "../../support/capnp/specimen.capnp.ts";
import { codecTarget } from "../codec-target.ts";
import { asciiTokens, type FuzzTarget, hexTokens } from "../target.ts";

/** A struct with a field of each kind. */
export const capnp: FuzzTarget = codecTarget(capnpCodec(Specimen, { enums: {} }), [
  ...asciiTokens("a\0", "\0"),
  // Pointers: null, to structs of 1 to 10 words, and to lists of bits, bytes, words and pointers.
  ...hexTokens("0000000000000000", "0000000001000200", "fcffffff00000000", "000000000a001400"),
  ...hexTokens("0100000009000000", "0100000012000000", "010000000d000000", "010000000e000000"),
  // A pointer to a list of structs, and the tag of such a list.
  ...hexTokens("0100000027000000", "0400000001000200", "0100000007000000", "fcffffff01000000"),
  // Far and double far pointers, and numbers.
  ...hexTokens("0200000001000000", "0600000001000000", "ffffffffffffffff", "0000c07f", "01"),
]);

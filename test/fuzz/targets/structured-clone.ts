import { inspect } from "node:util";
import { structuredCloneCodec } from "../../../src/codec/structured-clone.ts";
import { CodecError } from "../../../src/util/errors.ts";
import { codecTarget } from "../codec-target.ts";
import { asciiTokens, type FuzzTarget, hexTokens } from "../target.ts";

const codec = structuredCloneCodec();
const allOfIt = { depth: Infinity, maxArrayLength: Infinity, maxStringLength: Infinity };

/** Without a shape, so that the codec accepts everything that V8 can read. */
const comparable: typeof codec = {
  ...codec,
  decode(bytes) {
    const value = codec.decode(bytes);
    // Two invalid dates are never considered equal.
    if (!inspect(value, allOfIt).includes("Invalid Date")) return value;
    throw new CodecError("an invalid Date, which is left out here");
  },
};

export const structuredClone: FuzzTarget = codecTarget(comparable, [
  // The tags that begin and end values with content.
  ...asciiTokens("o", "{", "A", "$", "a", "@", ";", ":", "'", ",", "r", ".", "_", "0", "T", "-"),
  ...hexTokens("6f7b00", "4100240000", "6101400101", "3b3a00", "272c00", "722e"),
  // References, numbers, dates, bigints, text, regular expressions, buffers, and views of buffers.
  ...hexTokens(
    "5e00",
    "5e01",
    "4902",
    "4e000000000000f03f",
    "44000000000000f03f",
    "5a1001",
    "5a02",
  ),
  ...hexTokens("220161", "63026100", "5222016101", "420101", "5c010101", "7e0101", "732200"),
  ...hexTokens("ff0f", "ff0d", "feffffff0f", "00"),
]);

/** Text, with the bytes of the Python original. */
import { stringCodec } from "../../../../src/codec/string.ts";
import type { CodecSubject } from "../../../../src/testing/codec-cases.ts";
import { bytesFrom, filled, golden, textFrom } from "../values.ts";

interface StringVector {
  readonly name: string;
  readonly hex: string;
  readonly expected?: string;
  readonly expected_verdict?: "reject";
}

// "as": golden files are part of this repository, so their form is known.
const stringVectors = (golden("string-codec.json") as { entries: readonly StringVector[] }).entries;

export const stringSubject: CodecSubject<string> = {
  codec: stringCodec,
  samples: ["", "a", "a\0b", "hé …", "📡😀", "\ufeffa", "x".repeat(70_000), "�"],
  generate: textFrom,
  invalidValues: ["\ud800", "a\udc00b", 5, undefined, null, ["a"]],
  invalidBytes: filled(
    stringVectors
      .filter(({ expected_verdict }) => expected_verdict === "reject")
      .map(({ hex }) => bytesFrom(hex)),
  ),
  golden: filled(
    stringVectors.flatMap(({ name, hex, expected: value }) =>
      value === undefined ? [] : [{ name, bytes: bytesFrom(hex), value, canonical: true }],
    ),
  ),
};

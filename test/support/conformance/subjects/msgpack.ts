/** MessagePack, with bytes of Python's msgpack. */
import { msgpackCodec } from "../../../../src/codec/msgpack.ts";
import type { CodecSubject } from "../../../../src/testing/codec-cases.ts";
import { bytesFrom, filled, goldenData } from "../values.ts";
import { binarySubject } from "./binary.ts";

export const msgpackSubject: CodecSubject<unknown> = {
  ...binarySubject(msgpackCodec<unknown>()),
  invalidBytes: filled(
    [
      "", // nothing
      "c1", // no type of the format
      "0101", // two values
      "d40000", // undefined, as msgpackr writes it
      "91d40000", // the same in an array
      "d47240920102", // a record of msgpackr's
      "d6690000000190", // a reference of msgpackr's
      "c70c7892a128612b292ba167", // a regular expression of msgpackr's
      "81a95f5f70726f746f5f5f01", // a key __proto__
      "81c001", // a key null
      "a1ff", // no UTF-8
      "d7ffffffffffffffff", // a timestamp cut short
      "c70cff000000007fffffffffffffff", // a timestamp beyond all dates
      "ddffffffff", // 2^32 - 1 elements
    ].map(bytesFrom),
  ),
  golden: [
    ...goldenData("msgpack.json", [
      "null",
      "booleans",
      "small integers",
      "negative integers",
      "fractions",
      "text",
      "bytes",
      "a reading",
      "an array of 20 and a map of 20",
    ]),
    ...goldenData("msgpack-elsewhere.json", []),
  ],
};

/** CBOR, with bytes of Python's cbor2. */
import { cborCodec } from "../../../../src/codec/cbor.ts";
import type { CodecSubject } from "../../../../src/testing/codec-cases.ts";
import { bytesFrom, filled, goldenData } from "../values.ts";
import { binarySubject } from "./binary.ts";

export const cborSubject: CodecSubject<unknown> = {
  ...binarySubject(cborCodec<unknown>()),
  invalidBytes: filled(
    [
      "", // nothing
      "0101", // two items
      "f7", // undefined
      "1c", // reserved
      "ff", // a break that ends nothing
      "9f01", // an array without an end
      "7f4161ff", // text with a piece of bytes
      "7f7f6161ffff", // text with a piece that is in pieces
      "81f7", // undefined that is no field
      "c482206161", // a decimal fraction of text
      "c4821903e801", // one beyond all numbers
      "c4823a3b9ac9ff01", // one with a billion digits
      "d8254101", // a UUID of one byte
      "d81b826545727261616161", // an object of a class
      "d81c80", // a reference
      "d9010280", // a set
      "c1c100", // a date of a date
      "c1fb7fefffffffffffff", // a date beyond all dates
      "c06161", // a date that is none
      "c2590101", // a bignum of 257 bytes
      "a1695f5f70726f746f5f5f01", // a key __proto__
      "a1f601", // a key null
      "61ff", // no UTF-8
      "9affffffff", // 2^32 - 1 elements
      "9b00ffffffffffffff", // 2^56 - 1 elements
    ].map(bytesFrom),
  ),
  golden: [
    ...goldenData("cbor.json", [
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
    ...goldenData("cbor-elsewhere.json", []),
  ],
};

/** Properties of text and JSON, checked with random values, and the original's messages. */
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { jsonCodec } from "../../../src/codec/json.ts";
import { stringCodec } from "../../../src/codec/string.ts";
import { CodecError } from "../../../src/util/errors.ts";
import { anything, asKept } from "../../support/conformance/strange-values.ts";
import {
  isAccepted,
  jsonCodecsOfFoo,
  jsonVectors,
} from "../../support/conformance/subjects/json.ts";
import { bytesFrom, utf8 } from "../../support/conformance/values.ts";

describe.each(jsonCodecsOfFoo)("the original's messages in %s", (_name, codec) => {
  test.each(jsonVectors.decoding.filter(isAccepted))("$name is read", ({ hex, value }) => {
    const decoded = codec.decode(bytesFrom(hex));
    expect(Object.getPrototypeOf(decoded)).toBe(Object.prototype);
    for (const [key, expected] of Object.entries(value ?? { self: 1 })) {
      // zod and valibot omit this key, which is also safe.
      if (key === "__proto__" && !Object.hasOwn(decoded, key)) continue;
      expect(Object.getOwnPropertyDescriptor(decoded, key)?.value).toEqual(expected);
    }
  });
});

describe("laws", () => {
  const json = jsonCodec<unknown>();
  test("any text stays the same, and is encoded like by TextEncoder", { tags: "long" }, () => {
    fc.assert(
      fc.property(fc.string({ unit: "binary", maxLength: 2_000 }), (text) => {
        const bytes = stringCodec.encode(text);
        expect(Buffer.compare(bytes, utf8(text))).toBe(0);
        expect(stringCodec.decode(bytes)).toBe(text);
      }),
    );
  });

  test("stringCodec accepts bytes exactly if they are UTF-8", () => {
    fc.assert(
      fc.property(fc.uint8Array(), (bytes) => {
        const text = Buffer.from(bytes).toString("utf8");
        const isUtf8 = Buffer.compare(Buffer.from(text, "utf8"), bytes) === 0;
        if (isUtf8) expect(stringCodec.decode(bytes)).toBe(text);
        else expect(() => stringCodec.decode(bytes)).toThrow(CodecError);
      }),
    );
  });

  test("any JSON value stays the same, except for the sign of zero", () => {
    fc.assert(
      fc.property(fc.jsonValue({ maxDepth: 6 }), (value) => {
        expect(json.decode(json.encode(value))).toEqual(asKept(value));
      }),
    );
  });

  test("any JSON text is read like by JSON.parse, with any white space", () => {
    fc.assert(
      fc.property(fc.json({ maxDepth: 6 }), fc.nat(10), (text, indent) => {
        const laidOut = JSON.stringify(JSON.parse(text), undefined, indent);
        expect(json.decode(utf8(laidOut))).toEqual(JSON.parse(laidOut));
      }),
    );
  });

  test("an integer is read if a number represents it exactly, or is written with the same digits", () => {
    fc.assert(
      fc.property(fc.bigInt({ min: -(2n ** 80n), max: 2n ** 80n }), (integer) => {
        const literal = String(integer);
        const number = Number(literal);
        if (BigInt(number) === integer || String(number) === literal) {
          expect(json.decode(utf8(literal))).toBe(number);
        } else {
          expect(() => json.decode(utf8(literal))).toThrow(CodecError);
        }
      }),
    );
  });

  test("any value either stays the same or is refused, but never changes silently", () => {
    let survived = 0;
    fc.assert(
      fc.property(anything, (value) => {
        let bytes: Uint8Array;
        try {
          bytes = json.encode(value);
        } catch (error) {
          expect(error).toBeInstanceOf(CodecError);
          return;
        }
        survived += 1;
        expect(json.decode(bytes)).toStrictEqual(asKept(value));
      }),
      { numRuns: 1_000 },
    );
    expect(survived).toBeGreaterThan(20);
  });
});

/** Properties of MessagePack and CBOR, checked with random values. */
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { cborCodec } from "../../../src/codec/cbor.ts";
import { msgpackCodec } from "../../../src/codec/msgpack.ts";
import { CodecError } from "../../../src/util/errors.ts";
import { anything, asKept } from "../../support/conformance/strange-values.ts";

describe.each([
  ["msgpackCodec", msgpackCodec],
  ["cborCodec", cborCodec],
])("%s", (_name, makeCodec) => {
  test.each(["auto", "bigint"] as const)(
    "with int64 %s any value either stays the same or is refused, but never changes silently",
    (int64) => {
      const codec = makeCodec<unknown>(undefined, { int64 });
      let survived = 0;
      fc.assert(
        fc.property(anything, (value) => {
          let bytes: Uint8Array;
          try {
            bytes = codec.encode(value);
          } catch (error) {
            expect(error).toBeInstanceOf(CodecError);
            return;
          }
          survived += 1;
          const shown = int64 === "auto" ? (part: unknown) => part : withBigints;
          expect(shown(codec.decode(bytes))).toStrictEqual(shown(asKept(value, isDateOrBytes)));
        }),
        { numRuns: 1_000 },
      );
      expect(survived).toBeGreaterThan(20);
    },
  );

  test("an integer of up to 64 bits stays the same, number or bigint", () => {
    const [auto, bigint] = [
      makeCodec<unknown>(),
      makeCodec<unknown>(undefined, { int64: "bigint" }),
    ];
    fc.assert(
      fc.property(
        fc.bigInt({ min: -(2n ** 63n), max: 2n ** 64n - 1n }),
        fc.maxSafeInteger(),
        (large, safe) => {
          expect(bigint.decode(bigint.encode(large))).toBe(large);
          expect(withBigints(bigint.decode(bigint.encode(safe)))).toBe(BigInt(safe));
          expect(auto.decode(auto.encode(safe))).toBe(safe);
        },
      ),
    );
  });

  test("any date stays the same, to the millisecond", () => {
    const codec = makeCodec<Date>();
    fc.assert(
      fc.property(fc.date({ noInvalidDate: true }), (date) => {
        expect(codec.decode(codec.encode(date))).toEqual(date);
      }),
    );
  });
});

/** Returns `value` with a bigint for each integer, which may arrive as either with int64 "bigint". */
function withBigints(value: unknown): unknown {
  if (typeof value === "number") return Number.isSafeInteger(value) ? BigInt(value) : value;
  if (Array.isArray(value)) return value.map(withBigints);
  if (typeof value !== "object" || value === null || isDateOrBytes(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([key, field]) => [key, withBigints(field)]));
}

function isDateOrBytes(object: object): boolean {
  return object instanceof Date || object instanceof Uint8Array;
}

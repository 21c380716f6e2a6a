import fc from "fast-check";
import { expect, test } from "vitest";
import { bytesOf } from "../../../test/support/envelope/vectors.ts";
import { PeerError } from "../../util/errors.ts";
import { decodeFields, encodeFields, schemaIdIn } from "./fields.ts";

test("what is encoded is decoded alike", () => {
  const given = fc.record(
    {
      traceparent: fc.constant("cc-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01-more"),
      baggage: fc.stringMatching(/^[ -~]*$/),
      tracestate: fc.stringMatching(/^[ -~]*$/),
      sentAtMs: fc.maxSafeNat(),
    },
    { requiredKeys: [] },
  );
  fc.assert(
    fc.property(given, (fields) => {
      expect(decodeFields(encodeFields(fields))).toEqual(fields);
    }),
  );
});

test("unknown fields are passed on, and a traceparent that is too short is dropped", () => {
  const fields = decodeFields(bytesOf("0a 6301aa 0101bb 0302ff01".replaceAll(" ", "")));
  expect(fields).toEqual({ sentAtMs: 255, unknownFields: bytesOf("6301aa") });
  expect(encodeFields(fields)).toEqual(bytesOf("070302ff016301aa"));
});

test.each([
  [{}, "0a0b08ff0123456789abcd"],
  [{ version: 1 }, "0d0901010b08ff0123456789abcd"],
])("a schema id is field 11, beside %o", (others, hex) => {
  const fields = { ...others, schemaId: "ff0123456789abcd" };
  expect(encodeFields(fields)).toEqual(bytesOf(hex));
  expect(decodeFields(bytesOf(hex))).toMatchObject(fields);
  expect(schemaIdIn(bytesOf(hex))).toBe(fields.schemaId);
});

test.each([
  ["nothing", ""],
  ["a length that is cut off", "80"],
  ["less than their length", "0403022a"],
  ["more than their length", "0303012a00"],
  ["a value that is cut off", "0303022a"],
  ["a time without a byte", "020300"],
  ["a time that goes on behind its value", "0603018001012a"],
  ["a time above 2^53-1", "0a0308ffffffffffffff1f"],
])("%s is refused", (_, hex) => {
  expect(() => decodeFields(bytesOf(hex))).toThrow(PeerError);
});

test("encoded fields are not changed by later ones, and contain nothing of earlier ones", () => {
  const first = encodeFields({ key: "a" });
  encodeFields({ key: "ü".repeat(200), version: 2 ** 40 });
  const second = encodeFields({ key: "b" });
  expect([...first]).toEqual([3, 5, 1, 97]);
  expect([...second]).toEqual([3, 5, 1, 98]);
});

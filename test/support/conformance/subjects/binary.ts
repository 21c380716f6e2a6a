/** What MessagePack and CBOR have in common as subjects of the suite. */
import type { Codec } from "../../../../src/codec/codec.ts";
import type { CodecSubject } from "../../../../src/testing/codec-cases.ts";
import { textFrom } from "../values.ts";

type Generated = Record<string, unknown>;

function dataFrom(random: () => number): Generated {
  return {
    [textFrom(random)]: random() < 0.5,
    integer: Math.floor((random() - 0.5) * 2 ** Math.floor(random() * 54)),
    fraction: (random() - 0.5) * 1e9,
    at: new Date(Math.floor((random() - 0.5) * 8e12)),
    bytes: Uint8Array.from({ length: random() * 40 }, () => random() * 256),
    list: [null, textFrom(random), { deep: [[random()]] }],
  };
}

export function binarySubject(
  codec: Codec<unknown>,
): Omit<CodecSubject<unknown>, "golden" | "invalidBytes"> {
  return {
    codec,
    samples: [
      null,
      true,
      "",
      "hé 📡",
      0,
      -1,
      -33,
      127,
      128,
      2 ** 32 - 1,
      2 ** 32,
      -(2 ** 31) - 1,
      Number.MAX_SAFE_INTEGER,
      Number.MIN_SAFE_INTEGER,
      2 ** 63,
      1.5,
      -1.5e-300,
      Number.NaN,
      Number.NEGATIVE_INFINITY,
      2n ** 53n,
      2n ** 64n - 1n,
      -(2n ** 63n),
      [],
      {},
      { 1: "a", constructor: 1, hasOwnProperty: 2, toString: null },
      new Date(0),
      new Date(-1),
      new Date(1_715_000_000_123),
      new Date("9999-12-31T23:59:59.999Z"),
      new Date("0001-01-01T00:00:00.001Z"),
      new Uint8Array(0),
      [Uint8Array.of(1, 2, 3), new Uint8Array(70_000)],
      Array.from({ length: 20 }, (_, index) => ({ index, name: `row ${index}` })),
      "x".repeat(70_000),
      "é".repeat(200),
    ],
    generate: dataFrom,
    invalidValues: [
      undefined,
      [undefined],
      Symbol("s"),
      () => 1,
      5n,
      2n ** 1024n,
      -(2n ** 1024n) - 1n,
      new Date(Number.NaN),
      new Map(),
      new Set(),
      /a/,
      new Error("no data"),
      new Float64Array(1),
      new ArrayBuffer(1),
      "\ud800",
      { "\udc00": 1 },
      JSON.parse('{"__proto__":1}'),
      { a: [{ toJSON: () => 1 }] },
    ],
  };
}

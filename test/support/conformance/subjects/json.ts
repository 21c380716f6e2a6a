/** JSON, with and without a schema, and the messages of the Python original. */
import { Ajv2020 } from "ajv/dist/2020.js";
import { type } from "arktype";
import * as v from "valibot";
import * as z from "zod";
import type { Codec } from "../../../../src/codec/codec.ts";
import { jsonCodec } from "../../../../src/codec/json.ts";
import { jsonSchemaCodec } from "../../../../src/codec/json-schema.ts";
import type { CodecSubject, GoldenBytes } from "../../../../src/testing/codec-cases.ts";
import { bytesFrom, filled, golden, textFrom, utf8 } from "../values.ts";

interface Foo {
  message: string;
  message_id: string;
  message_num: number;
  node_id: string;
  extra?: unknown;
}

interface JsonVectors {
  readonly schemas: { readonly foo: object };
  readonly entries: readonly {
    readonly name: string;
    readonly hex: string;
    readonly text: string;
    readonly expected: unknown;
  }[];
  readonly decoding: readonly {
    readonly name: string;
    readonly hex: string;
    readonly observed: string;
    readonly value: Readonly<Record<string, unknown>> | null;
  }[];
}

// "as": golden files are part of this repository, so their form is known.
export const jsonVectors = golden("json-codec.json") as JsonVectors;

/** Vectors that differ from the output of `JSON.stringify`, but are valid JSON. */
const notCanonical = new Set([
  "json/foo-escapes",
  "json/foo-float",
  "json/foo-exponent",
  "json/foo-big-int",
  "json/foo-small",
  "json/foo-extra",
]);

function goldenFoos(): GoldenBytes<Foo>[] {
  return jsonVectors.entries
    .filter(({ name }) => name.startsWith("json/foo"))
    .map(({ name, hex, expected }) => ({
      name,
      bytes: bytesFrom(hex),
      // "as": all vectors are of this type, except one number that the golden file contains as text.
      value: (name === "json/foo-big-int"
        ? { ...(expected as Foo), message_num: 2 ** 63 }
        : expected) as Foo,
      canonical: !notCanonical.has(name),
    }));
}

/**
 * Where plexo deliberately decides differently than the original. The original accepts UTF-16 and NaN,
 * which are not JSON, and fails for a key with the name of a Python parameter.
 */
const ownVerdicts: Readonly<Record<string, "accept" | "reject">> = {
  "json-decode/utf16": "reject",
  "json-decode/nan": "reject",
  "json-decode/key-named-self": "accept",
};

export function isAccepted({ name, observed }: JsonVectors["decoding"][number]): boolean {
  return (ownVerdicts[name] ?? observed) === "accept";
}

function fooFrom(random: () => number): Foo {
  return {
    message: textFrom(random),
    message_id: textFrom(random),
    message_num: random() < 0.5 ? Math.floor(random() * 2e9) : (random() - 0.5) * 1e9,
    node_id: textFrom(random),
  };
}

const foo: Foo = { message: "Hello", message_id: "6f1e", message_num: 1, node_id: "one" };

export const fooSubject: Omit<CodecSubject<Foo>, "codec"> = {
  samples: [
    foo,
    { ...foo, message: "\ud800 lone, whole 😀", message_num: 2 ** 63 },
    { ...foo, message_num: -1.5e-300, extra: [{ deep: [null, true] }] },
  ],
  generate: fooFrom,
  invalidValues: [
    undefined,
    null,
    [],
    "text",
    {},
    { ...foo, message: 5 },
    { ...foo, message_num: "5" },
    { ...foo, message_num: true },
    { ...foo, message_num: Number.NaN },
    { ...foo, message_num: 1n },
    { ...foo, extra: new Date(0) },
  ],
  invalidBytes: filled(
    jsonVectors.decoding.filter((entry) => !isAccepted(entry)).map(({ hex }) => bytesFrom(hex)),
  ),
  golden: filled(goldenFoos()),
};

const fooSchema = {
  type: "object",
  properties: {
    message: { type: "string" },
    message_id: { type: "string" },
    message_num: { type: "number" },
    node_id: { type: "string" },
  },
  required: ["message", "message_id", "message_num", "node_id"],
  additionalProperties: true,
} as const;

export const jsonCodecsOfFoo: readonly [string, Codec<Foo>][] = [
  [
    "jsonCodec with zod",
    jsonCodec(
      z.looseObject({
        message: z.string(),
        message_id: z.string(),
        message_num: z.number(),
        node_id: z.string(),
      }),
    ),
  ],
  [
    "jsonCodec with valibot",
    jsonCodec(
      v.looseObject({
        message: v.string(),
        message_id: v.string(),
        message_num: v.number(),
        node_id: v.string(),
      }),
    ),
  ],
  [
    "jsonCodec with arktype",
    jsonCodec(
      type({
        message: "string",
        message_id: "string",
        message_num: "number",
        node_id: "string",
        "[string]": "unknown",
      }),
    ),
  ],
  ["jsonSchemaCodec", jsonSchemaCodec(fooSchema)],
  [
    "jsonSchemaCodec with the original's schema",
    jsonSchemaCodec<Foo>(jsonVectors.schemas.foo, { stripUndeclared: false }),
  ],
  ["jsonSchemaCodec with an Ajv", jsonSchemaCodec(fooSchema, { ajv: new Ajv2020() })],
];

export const untypedJsonSubject: CodecSubject<unknown> = {
  codec: jsonCodec<unknown>(),
  samples: [
    null,
    true,
    "",
    0,
    -1.5e-300,
    2 ** 63,
    [],
    {},
    [[[]], { a: { b: [null, "\ud800"] } }],
    "x".repeat(70_000),
    JSON.parse('{"__proto__":{"polluted":true},"constructor":1}'),
  ],
  generate: (random) => [fooFrom(random), { [textFrom(random)]: random() < 0.5 }],
  invalidValues: [
    undefined,
    Number.NaN,
    Number.POSITIVE_INFINITY,
    1n,
    Symbol("s"),
    () => 1,
    new Date(0),
    new Map(),
    new Uint8Array(1),
    [undefined],
    { a: { b: Number.NEGATIVE_INFINITY } },
  ],
  invalidBytes: [
    utf8(""),
    utf8("NaN"),
    utf8("[1,]"),
    utf8('{"a":1'),
    utf8("9007199254740993"),
    utf8("1e309"),
    utf8("[".repeat(100_000) + "]".repeat(100_000)),
    Uint8Array.of(0x22, 0xff, 0x22),
  ],
  golden: filled(
    jsonVectors.entries
      .filter(({ name }) => name === "json/bar" || name === "json/foo")
      .map(({ name, hex, expected: value }) => ({
        name,
        bytes: bytesFrom(hex),
        value,
        canonical: true,
      })),
  ),
};

export const momentSubject: CodecSubject<{ at: Date }> = {
  codec: jsonCodec(z.object({ at: z.iso.datetime().transform((text) => new Date(text)) }), {
    toWire: ({ at }) => ({ at: at.toISOString() }),
  }),
  samples: [{ at: new Date(0) }, { at: new Date(1_715_000_000_123) }],
  generate: (random) => ({ at: new Date(Math.floor(random() * 4e12)) }),
  invalidValues: [{ at: new Date(Number.NaN) }, { at: "1970-01-01T00:00:00.000Z" }, {}, null],
  invalidBytes: [utf8('{"at":0}'), utf8('{"at":"yesterday"}'), utf8("null")],
  golden: [
    {
      name: "by hand",
      bytes: utf8('{"at":"1970-01-01T00:00:00Z"}'),
      value: { at: new Date(0) },
      canonical: false,
    },
  ],
};

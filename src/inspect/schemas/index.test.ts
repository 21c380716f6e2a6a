import { type Codec, CodecError, Namespace, Neuron, Plexus, stringCodec, UsageError } from "plexo";
import { avroCodec } from "plexo/avro";
import { capnpCodec } from "plexo/capnp";
import { cborCodec } from "plexo/cbor";
import { compressedCodec } from "plexo/compressed";
import { jsonCodec } from "plexo/json";
import { jsonSchemaCodec } from "plexo/json-schema";
import { msgpackCodec } from "plexo/msgpack";
import { Network, type NetworkType, type SchemaText } from "plexo/network";
import { pickleCodec } from "plexo/pickle";
import { messageSchema, protobufCodec } from "plexo/protobuf";
import { generateTypes, loadSchema, loadTranscoder, type Transcoder } from "plexo/schemas";
import { structuredCloneCodec } from "plexo/structured-clone";
import { describe, expect, test, vi } from "vitest";
import { z } from "zod";
import { SpecimenSchema } from "../../../test/support/protobuf/specimen_pb.ts";
import { everything } from "../../../test/support/protobuf/specimens.ts";

/** The type of a codec, as `plexo/network` lists it. */
async function announce(codec: Codec<unknown>): Promise<NetworkType> {
  const plexus = new Plexus();
  try {
    const neuron = new Neuron("Reading", new Namespace("dev.brewery"), codec);
    plexus.react(neuron, () => {});
    const network = new Network(plexus);
    await network.ready;
    return await vi.waitUntil(() => network.type(neuron.name), 30_000);
  } finally {
    await plexus.close();
  }
}

async function transcoderOf(codec: Codec<unknown>): Promise<Transcoder> {
  const { topic, schema } = await announce(codec);
  return await loadTranscoder(topic, schema);
}

async function schemaOf(codec: Codec<unknown>): Promise<SchemaText> {
  const { schema } = await announce(codec);
  if (schema === undefined) throw new Error(`${codec.name} has announced no schema`);
  return schema;
}

function avroWith(fields: Readonly<Record<string, unknown>>): Codec<unknown> {
  const list = Object.entries(fields).map(([name, type]) => ({ name, type }));
  return avroCodec({ type: "record", name: "Reading", fields: list }, { int64: "bigint" });
}

function capnpWith(type: string): Codec<unknown> {
  return capnpCodec(`struct Reading {  # 1 words, 0 pointers\n  count :${type};  # from bit 0\n}`);
}

function protobufWith(type: string): Codec<unknown> {
  const text = `// Reading\nsyntax = "proto3";\n\nmessage Reading {\n  ${type} count = 1;\n}\n`;
  return protobufCodec(messageSchema(text));
}

const reading = z.object({ count: z.number() });
const properties = { count: { type: "number" } } as const;
const big = 2n ** 62n + 1n;

describe("loadTranscoder", () => {
  test.each<[Codec<unknown>, unknown, string]>([
    [jsonCodec(reading), { count: 3 }, '{"count":3}'],
    [jsonSchemaCodec({ type: "object", properties }), { count: 3 }, '{"count":3}'],
    [stringCodec, 'a "b"', '"a \\"b\\""'],
    [msgpackCodec(reading), { count: 3 }, '{"count":3}'],
    [cborCodec(reading), { count: 3 }, '{"count":3}'],
    [
      avroWith({ all: { type: "array", items: "long" }, text: "string", raw: "bytes", x: "float" }),
      { all: [1n, big], text: String(big), raw: Uint8Array.of(1, 2, 255), x: Number.NaN },
      `{"all":[1,${big}],"text":"${big}","raw":"AQL/","x":"NaN"}`,
    ],
    [capnpWith("Int64"), { count: big }, `{"count":${big}}`],
    [protobufWith("int64"), { $typeName: "Reading", count: big }, `{"count":"${big}"}`],
  ])("converts in both directions: %#", async (codec, value, json) => {
    const { decode, toJson, fromJson } = await transcoderOf(codec);
    const payload = codec.encode(value);
    expect(decode(payload)).toEqual(value);
    expect(toJson(payload)).toBe(json);
    expect(codec.decode(fromJson(json))).toEqual(value);
  });

  test("converts every kind of protobuf field", async () => {
    const codec = protobufCodec(SpecimenSchema);
    const { toJson, fromJson } = await transcoderOf(codec);
    expect(codec.decode(fromJson(toJson(codec.encode(everything))))).toEqual(everything);
  });

  test("reads a recorded protobuf schema that has only a text", async () => {
    const { notation, text } = await schemaOf(protobufWith("int32"));
    const { toJson } = await loadTranscoder("dev.Reading.protobuf", { notation, text });
    expect(toJson(Uint8Array.of(8, 3))).toBe('{"count":3}');
  });

  test("converts long byte strings, and takes only canonical base64", async () => {
    const codec = avroWith({ raw: "bytes" });
    const { toJson, fromJson } = await transcoderOf(codec);
    const raw = new Uint8Array(300_001).map((_, at) => at * 7);
    const json = toJson(codec.encode({ raw }));
    expect(json).toBe(`{"raw":"${Buffer.from(raw).toString("base64")}"}`);
    expect(toJson(fromJson(json))).toBe(json);
    for (const text of ["AQ", "AQ ==", "AR==", "*", "ü"]) {
      expect(() => fromJson(`{"raw":"${text}"}`)).toThrow(/at \/raw/);
    }
  });

  test("does not need Buffer to convert bytes", async () => {
    const { toJson } = await loadTranscoder("dev.Reading.msgpack");
    vi.stubGlobal("Buffer", undefined);
    let json: string;
    try {
      json = toJson(Uint8Array.of(0xc4, 3, 1, 2, 3));
    } finally {
      vi.unstubAllGlobals();
    }
    expect(json).toBe('"AQID"');
  });

  const codecs = [
    jsonCodec(reading),
    stringCodec,
    msgpackCodec(reading),
    cborCodec(reading),
    avroWith({ count: "long" }),
    capnpWith("Int64"),
    protobufWith("int64"),
  ];

  test.each(codecs)("$name rejects malformed payloads, texts and arguments", async (codec) => {
    const { decode, toJson, fromJson } = await transcoderOf(codec);
    for (const read of [decode, toJson]) {
      expect(() => read(Uint8Array.of(0xff, 0xff))).toThrow(CodecError);
      expect(() => read("{}" as never)).toThrow(UsageError);
    }
    for (const text of ["", "{", `{${big}:1}`]) {
      expect(() => fromJson(text)).toThrow(CodecError);
      expect(() => fromJson(text)).toThrow(/^not JSON: /);
    }
    expect(() => fromJson({} as never)).toThrow(UsageError);
  });

  test.each(codecs.slice(1))("$name rejects a deeply nested value", async (codec) => {
    const { fromJson } = await transcoderOf(codec);
    expect(() => fromJson(`${"[".repeat(1e5)}${big}${"]".repeat(1e5)}`)).toThrow(CodecError);
  });

  test.each(codecs.slice(4))("$name names a field that does not fit", async (codec) => {
    const { fromJson } = await transcoderOf(codec);
    expect(() => fromJson('{"count":true}')).toThrow(CodecError);
    expect(() => fromJson('{"count":true}')).toThrow(/count/);
  });

  test.each([msgpackCodec(), cborCodec(), protobufWith("int64")])(
    "$name rejects an integer that would be rounded",
    async (codec) => {
      const { fromJson } = await transcoderOf(codec);
      expect(() => fromJson(`{"count":${big}}`)).toThrow(/would be rounded/);
    },
  );

  test.each<[unknown, unknown, RegExp]>([
    [undefined, undefined, /give a string/],
    ["dev.Reading.toString", undefined, /no transcoder for dev\.Reading\.toString/],
    ["dev.Reading.avro", undefined, /needs a schema/],
    ["dev.Reading.avro", null, /give an object with notation and text/],
    ["dev.Reading.avro", { notation: "capnp", text: "" }, /notation capnp, not avro/],
    ["dev.Reading.avro", { notation: "avro", text: "{" }, /not JSON/],
    ["dev.Reading.avro", { notation: "avro", text: '"lung"' }, /lung/],
    ["dev.Reading.avro", { notation: "avro", text: "null" }, /./],
    ["dev.Reading.capnp", { notation: "capnp", text: "{" }, /cannot read this definition/],
    ["dev.Reading.protobuf", { notation: "protobuf", text: "{" }, /./],
    [
      "dev.Reading.protobuf",
      { notation: "protobuf", text: "", typeName: "A", descriptorSet: "*" },
      /./,
    ],
  ])("rejects %s with %j", async (topic, schema, message) => {
    const loading = loadTranscoder(topic as never, schema as never);
    await expect(loading).rejects.toThrow(UsageError);
    await expect(loading).rejects.toThrow(message);
  });

  test.each([
    pickleCodec("number"),
    structuredCloneCodec("number"),
    compressedCodec(jsonCodec(reading)),
  ])("there is none for $name, but its schema can be compared", async (codec) => {
    await expect(transcoderOf(codec)).rejects.toThrow(/no transcoder/);
    const schema = await loadSchema(await schemaOf(codec));
    expect(schema.obstaclesFrom(schema)).toEqual([]);
  });
});

describe("loadSchema", () => {
  test.each<[string, Codec<unknown>, Codec<unknown>]>([
    ["json-schema", jsonCodec(reading), jsonCodec(z.object({ count: z.string() }))],
    ["avro", avroWith({ count: "long" }), avroWith({ count: "string" })],
    ["capnp", capnpWith("Int64"), capnpWith("Float64")],
    ["protobuf", protobufWith("int64"), protobufWith("string")],
  ])("compares versions in %s", async (notation, one, other) => {
    const reader = await loadSchema(await schemaOf(one));
    expect(reader.notation).toBe(notation);
    expect(reader.obstaclesFrom(await loadSchema(await schemaOf(one)))).toEqual([]);
    const obstacles = reader.obstaclesFrom(await loadSchema(await schemaOf(other)));
    expect(JSON.stringify(obstacles)).toContain("count");
  });

  test.each(["null", "5", "[]"])("reads the JSON %s as a schema without rules", async (text) => {
    expect((await loadSchema({ notation: "json-schema", text })).text).toBe("{}");
  });

  test.each([
    undefined,
    "{}",
    { notation: "avro" },
    { notation: "xsd", text: "" },
    { notation: "__proto__", text: "" },
    ...["json-schema", "avro", "capnp", "protobuf"].map((notation) => ({ notation, text: "{" })),
  ])("rejects %j", async (schema) => {
    await expect(loadSchema(schema as never)).rejects.toThrow(UsageError);
  });
});

describe("generateTypes", () => {
  test("takes the types of a network, in any order", async () => {
    const codecs = [jsonCodec(reading), avroWith({ count: "long" }), protobufWith("string")];
    const types = await Promise.all(codecs.map(announce));
    const source = await generateTypes(types);
    for (const type of ["number", "bigint", "string"]) expect(source).toContain(`count: ${type};`);
    expect(await generateTypes(types.toReversed())).toBe(source);
    expect(await generateTypes(types.map(({ topic, schema }) => ({ topic, schema })))).toBe(source);
  });

  test("notes that the programs of a type have different schemas", async () => {
    const senders = [{ schema: await schemaOf(avroWith({ count: "long" })) }];
    const listeners = [{ schema: await schemaOf(avroWith({ count: "int" })) }, {}];
    const source = await generateTypes([{ topic: "dev.Reading.avro", senders, listeners }]);
    expect(source).toContain("2 different schemas");
  });

  test("reports an unreadable schema, and still generates the other types", async () => {
    const onUnreadable = vi.fn();
    const types = [
      { topic: "dev.Broken.avro", schema: { notation: "avro", text: "{" } },
      { topic: "dev.Note.string_UTF-8" },
    ];
    expect(await generateTypes(types, { onUnreadable })).toContain("type Note = string;");
    expect(onUnreadable.mock.calls).toEqual([["dev.Broken.avro", expect.any(String)]]);
  });

  test.each([
    [undefined, undefined],
    [[null], undefined],
    [["dev.Note.json"], undefined],
    [[{ topic: "dev.Note.json", schema: "{}" }], undefined],
    [[], { onUnreadble: () => {} }],
  ])("rejects %j with %j", async (types, options) => {
    await expect(generateTypes(types as never, options as never)).rejects.toThrow(UsageError);
  });
});

test("schemas of different notations are not reported as compatible", async () => {
  const reader = await loadSchema({ notation: "json-schema", text: "{}" });
  const writer = await loadSchema({ notation: "avro", text: '"int"' });
  expect(reader.obstaclesFrom(writer)).toEqual([
    {
      path: "",
      reason: "one schema is in avro, the other in json-schema",
      isDoubt: true,
      change: "type",
    },
  ]);
});

import { compressedCodec } from "plexo/compressed";
import { jsonCodec } from "plexo/json";
import type { SchemaText } from "plexo/network";
import { protobufCodec } from "plexo/protobuf";
import { loadTranscoder } from "plexo/schemas";
import type { OutputChunk } from "rolldown";
import { beforeAll, expect, test, vi } from "vitest";
import { SpecimenSchema } from "../../support/protobuf/specimen_pb.ts";
import { everything } from "../../support/protobuf/specimens.ts";
import { loadPage } from "../../support/runtimes/load-page.ts";

let script: OutputChunk;
/** It runs without `Buffer`, `process` and `require`. */
let page: typeof import("./schemas-page.ts");

beforeAll(async () => {
  const loaded = await loadPage("test/unit/runtimes/schemas-page.ts", vi.fn());
  [script, page] = [loaded.script, loaded.page as typeof page];
});

function objectWith(type: string): SchemaText {
  const schema = { type: "object", properties: { celsius: { type } }, required: ["celsius"] };
  return { notation: "json-schema", text: JSON.stringify(schema) };
}

const avro = { notation: "avro", text: '"long"' };

function capnpWith(type: string): SchemaText {
  const fields = `  celsius :${type};  # from bit 0\n  note :Text;  # pointer 0\n  raw :Data;  # pointer 1`;
  return { notation: "capnp", text: `struct Reading {  # 1 words, 2 pointers\n${fields}\n}` };
}

function protobufWith(type: string): SchemaText {
  const fields = `  ${type} level = 1;\n  string note = 2;\n  bytes raw = 3;`;
  const text = `// Reading\nsyntax = "proto3";\n\nmessage Reading {\n${fields}\n}\n`;
  return { notation: "protobuf", text };
}

/** The libraries write long strings in another way than short ones, with `Buffer` if there is one. */
const note = "Kölsch 🍺".repeat(2_000);
const plain = JSON.stringify({ note, list: [-1, 11.4, 2 ** 40, null, true, "ö"] });

test("plexo/schemas bundles for browsers without a module of Node", () => {
  expect(script.code).not.toMatch(/(from|import\(|require\() ?["`]node:/);
  expect(script.imports).toEqual([]);
  const packages = script.moduleIds.flatMap(
    (id) => /node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(id.replaceAll("\\", "/"))?.[1] ?? [],
  );
  expect(new Set(packages)).toEqual(
    new Set(["@bufbuild/protobuf", "cbor-x", "fflate", "msgpackr"]),
  );
  // The libraries check whether there is a `Buffer`.
  const own = Object.entries(script.modules).filter(([id]) => !id.includes("node_modules"));
  expect(own.map(([, { code }]) => code).join()).not.toMatch(/\bBuffer\./);
});

test.each([
  ["json", '{"count":9007199254740993}'],
  ["string_UTF-8", '"Kölsch"'],
])("a page converts %s", async (codecName, json) => {
  const { toJson, fromJson } = await page.loadTranscoder(`dev.Reading.${codecName}`);
  expect(toJson(fromJson(json))).toBe(json);
});

test.each([
  ["msgpack", undefined, plain],
  ["cbor", undefined, plain],
  ["capnp", capnpWith("Int64"), `{"celsius":9007199254740993,"note":"${note}","raw":"AP8="}`],
  ["protobuf", protobufWith("int64"), `{"level":"9007199254740993","note":"${note}","raw":"AP8="}`],
])("a page converts %s, with the same bytes as Node", async (codecName, schema, json) => {
  const topic = `dev.Reading.${codecName}`;
  const { toJson, fromJson } = await page.loadTranscoder(topic, schema);
  const payload = fromJson(json);
  expect(toJson(payload)).toBe(json);
  expect([...payload]).toEqual([...(await loadTranscoder(topic, schema)).fromJson(json)]);
  expect(() => toJson(payload.subarray(0, 100))).toThrow(
    expect.objectContaining({ name: "CodecError" }),
  );
});

test.each([
  ["msgpack", "92c40200ffd6ff00000005"],
  ["cbor", "824200ffc105"],
])("a page decodes bytes and dates of %s", async (codecName, hex) => {
  const { toJson } = await page.loadTranscoder(`dev.Reading.${codecName}`);
  expect(toJson(Uint8Array.from(Buffer.from(hex, "hex")))).toBe(
    '["AP8=","1970-01-01T00:00:05.000Z"]',
  );
});

test("a page converts protobuf by a descriptor set", async () => {
  const codec = protobufCodec(SpecimenSchema);
  const { text = "", typeName, descriptorSet = [] } = codec.schema ?? {};
  const base64 = Buffer.from(descriptorSet).toString("base64");
  const schema = { notation: "protobuf", text, typeName, descriptorSet: base64 };
  const { toJson, fromJson } = await page.loadTranscoder("dev.Specimen.protobuf", schema);
  const payload = codec.encode(everything);
  const json = (await loadTranscoder("dev.Specimen.protobuf", schema)).toJson(payload);
  expect(toJson(payload)).toBe(json);
  expect(toJson(fromJson(json))).toBe(json);
});

test.each([
  ["json-schema", objectWith("number"), objectWith("integer"), objectWith("string"), "/celsius"],
  ["capnp", capnpWith("Int64"), capnpWith("Int64"), capnpWith("Float64"), "/celsius"],
  ["protobuf", protobufWith("int64"), protobufWith("int32"), protobufWith("string"), "/level"],
])("a page compares schemas of %s", async (_, own, compatible, incompatible, path) => {
  const reader = await page.loadSchema(own);
  expect(reader.obstaclesFrom(await page.loadSchema(compatible))).toEqual([]);
  expect(reader.obstaclesFrom(await page.loadSchema(incompatible))).toMatchObject([{ path }]);
});

test("a page generates the types of all notations", async () => {
  const onUnreadable = vi.fn();
  const types = [
    { topic: "dev.One.json", schema: objectWith("string") },
    { topic: "dev.Two.avro", schema: avro },
    { topic: "dev.Three.capnp", schema: capnpWith("Int32") },
    { topic: "dev.Four.protobuf", schema: protobufWith("int64") },
  ];
  const source = await page.generateTypes(types, { onUnreadable });
  const lines = ["celsius: string;", "type Two = bigint;", "celsius: number;", "level: bigint;"];
  for (const line of lines) expect(source).toContain(line);
  expect(onUnreadable).not.toHaveBeenCalled();
});

test("a page generates the types of its network", async () => {
  const { Namespace, Network, Neuron, Plexus, generateTypes, stringCodec } = page;
  const plexus = new Plexus();
  try {
    plexus.react(new Neuron("Note", new Namespace("dev"), stringCodec), () => {});
    const network = new Network(plexus);
    await network.ready;
    expect(await generateTypes(network.types)).toContain("export type Note = string;");
  } finally {
    await plexus.close();
  }
});

test("in a page, avro is rejected with the reason", async () => {
  const reason = "the codec avro needs the package avsc, which needs modules of Node";
  await expect(page.loadTranscoder("dev.Reading.avro", avro)).rejects.toThrow(reason);
  await expect(page.loadSchema(avro)).rejects.toThrow(reason);
});

test("a decoder unpacks gzip up to its limit, and refuses brotli", async () => {
  const topic = "dev.Reading.json_gzip";
  const payload = compressedCodec(jsonCodec(), "gzip").encode(JSON.parse(plain));
  expect((await page.loadDecoder(topic)).toJson(payload)).toBe(plain);
  const { toJson } = await page.loadDecoder(topic, undefined, { bytesMax: 1_000 });
  expect(() => toJson(payload)).toThrow("at most 1000");
  await expect(page.loadDecoder("dev.Reading.json_brotli")).rejects.toThrow("in a browser");
});

import type { SchemaText } from "plexo/network";
import type { OutputChunk } from "rolldown";
import { beforeAll, expect, test, vi } from "vitest";
import { loadPage } from "./load-page.ts";

let script: OutputChunk;
/** It runs without `Buffer`, `process` and `require`. */
let page: typeof import("./schemas-page.ts");

beforeAll(async () => {
  const loaded = await loadPage("test/runtimes/schemas-page.ts", vi.fn());
  [script, page] = [loaded.script, loaded.page as typeof page];
});

function objectWith(type: string): SchemaText {
  const schema = { type: "object", properties: { celsius: { type } }, required: ["celsius"] };
  return { notation: "json-schema", text: JSON.stringify(schema) };
}

const avro = { notation: "avro", text: '"long"' };
const capnp = {
  notation: "capnp",
  text: "struct Reading {  # 1 words, 0 pointers\n  celsius :Int32;  # from bit 0\n}",
};
const protobuf = { notation: "protobuf", text: 'syntax = "proto3"; message Reading {}' };

test("plexo/schemas bundles for browsers without a module of Node or a library", () => {
  expect(script.code).not.toMatch(/(from|import\(|require\() ?["`]node:/);
  expect(script.imports).toEqual([]);
  expect(script.moduleIds.filter((id) => id.includes("node_modules"))).toEqual([]);
  expect(script.code).not.toMatch(/\bBuffer\./);
});

test.each([
  ["json", '{"count":9007199254740993}'],
  ["string_UTF-8", '"Kölsch"'],
])("a page converts %s", async (codecName, json) => {
  const { toJson, fromJson } = await page.loadTranscoder(`dev.Reading.${codecName}`);
  expect(toJson(fromJson(json))).toBe(json);
});

test("a page compares JSON Schemas", async () => {
  const reader = await page.loadSchema(objectWith("number"));
  expect(reader.obstaclesFrom(await page.loadSchema(objectWith("integer")))).toEqual([]);
  expect(reader.obstaclesFrom(await page.loadSchema(objectWith("string")))).toMatchObject([
    { path: "/celsius" },
  ]);
});

test("a page generates the types of all notations but protobuf", async () => {
  const onUnreadable = vi.fn();
  const types = [
    { topic: "dev.One.json", schema: objectWith("string") },
    { topic: "dev.Two.avro", schema: avro },
    { topic: "dev.Three.capnp", schema: capnp },
    { topic: "dev.Four.protobuf", schema: protobuf },
  ];
  const source = await page.generateTypes(types, { onUnreadable });
  for (const line of ["celsius: string;", "type Two = bigint;", "celsius: number;"]) {
    expect(source).toContain(line);
  }
  expect(onUnreadable.mock.calls).toEqual([
    ["dev.Four.protobuf", expect.stringContaining("needs modules of Node")],
  ]);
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

test.each([
  ["msgpack", undefined],
  ["cbor", undefined],
  ["avro", avro],
  ["capnp", capnp],
  ["protobuf", protobuf],
])("in a page, %s is rejected with the reason", async (codecName, schema) => {
  const reason = `the codec ${codecName} needs modules of Node, which a browser lacks`;
  await expect(page.loadTranscoder(`dev.Reading.${codecName}`, schema)).rejects.toThrow(reason);
  if (schema !== undefined) await expect(page.loadSchema(schema)).rejects.toThrow(reason);
});

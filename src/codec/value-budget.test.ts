import { serialize } from "node:v8";
import { create } from "@bufbuild/protobuf";
import fc from "fast-check";
import { describe, expect, test } from "vitest";
import { Tree } from "../../test/support/capnp/specimen.capnp.ts";
import { tries } from "../../test/support/tries.ts";
import { CodecError, UsageError } from "../util/errors.ts";
import { avroCodec } from "./avro.ts";
import { capnpCodec } from "./capnp.ts";
import { cborCodec } from "./cbor.ts";
import { jsonCodec } from "./json.ts";
import { jsonSchemaCodec } from "./json-schema.ts";
import { msgpackCodec } from "./msgpack.ts";
import { pickleCodec } from "./pickle.ts";
import { messageSchema, protobufCodec } from "./protobuf.ts";
import { structuredCloneCodec } from "./structured-clone.ts";

const refusal = /more than \d+ values \(valuesMax\)/;

function countOf(value) {
  if (value instanceof Uint8Array) return 10;
  if (typeof value !== "object" || value === null) return 1;
  const keyCount = Array.isArray(value) ? 0 : Object.keys(value).length;
  return Object.values(value).reduce((sum, each) => sum + countOf(each), 4 + keyCount);
}

function dataOf(...leaves) {
  return fc.letrec((tie) => ({
    value: fc.oneof(
      { depthSize: "small" },
      fc.oneof(fc.integer(), fc.string({ size: "medium" }), fc.boolean(), ...leaves),
      fc.array(tie("value")),
      fc.dictionary(fc.stringMatching(/^[a-z]{1,3}$/), tie("value"), { noNullPrototype: true }),
    ),
  })).value;
}

const binaryData = dataOf(
  fc.uint8Array(),
  fc.date({ min: new Date(0), max: new Date(1e12), noInvalidDate: true }),
);

test.each([
  ["JSON", (options) => jsonCodec(undefined, options), dataOf()],
  ["JSON Schema", (options) => jsonSchemaCodec({}, options), dataOf()],
  ["MessagePack", (options) => msgpackCodec(undefined, options), binaryData],
  ["CBOR", (options) => cborCodec(undefined, options), binaryData],
  ["a structured clone", (options) => structuredCloneCodec("any", options), binaryData],
])("%s is decoded exactly if its values fit, in each message anew", (_, codecWith, data) => {
  fc.assert(
    fc.property(fc.array(data), (value) => {
      const valuesMax = countOf(value);
      const [fitting, smaller] = [
        codecWith({ valuesMax }),
        codecWith({ valuesMax: valuesMax - 1 }),
      ];
      const bytes = smaller.encode(value);
      expect(fitting.decode(bytes)).toEqual(value);
      expect(fitting.decode(bytes)).toEqual(value);
      expect(() => smaller.decode(bytes)).toThrow(refusal);
    }),
    { numRuns: tries(30) },
  );
});

const protoTree = messageSchema(`// Tree
syntax = "proto3";
message Tree {
  string label = 1;
  repeated Tree children = 2;
  repeated int32 counts = 3;
  map<string, int32> named = 4;
}`);
const avroTree = {
  type: "record",
  name: "Tree",
  fields: [
    { name: "label", type: "string" },
    { name: "children", type: { type: "array", items: "Tree" } },
  ],
};
const { tree: trees } = fc.letrec((tie) => ({
  tree: fc.record(
    {
      label: fc.string(),
      children: fc.oneof(
        { maxDepth: 3 },
        fc.constant(0).map(() => []),
        fc.array(tie("tree")),
      ),
    },
    { noNullPrototype: true },
  ),
}));
const nodeCountOf = ({ children }) => children.reduce((sum, each) => sum + nodeCountOf(each), 1);

describe.each([
  ["Avro", (options) => avroCodec(avroTree, options)],
  ["Cap'n Proto", (options) => capnpCodec(Tree, options)],
  ["pickle", (options) => pickleCodec("any", options)],
  [
    "Protocol Buffers",
    (options) => protobufCodec(protoTree, options),
    (tree) => create(protoTree, tree),
  ],
])("%s", (_, codecWith, valueOf = (tree) => tree) => {
  test("counts the object, the text and the list of each node", () => {
    fc.assert(
      fc.property(trees, (tree) => {
        const [value, nodeCount] = [valueOf(tree), nodeCountOf(tree)];
        const bytes = codecWith({}).encode(value);
        expect(codecWith({ valuesMax: 20 * nodeCount }).decode(bytes)).toEqual(value);
        const smaller = codecWith({ valuesMax: 9 * nodeCount - 1 });
        expect(() => smaller.decode(bytes)).toThrow(refusal);
        expect(() => smaller.decode(bytes)).toThrow(CodecError);
      }),
      { numRuns: tries(30) },
    );
  });

  test("refuses an invalid valuesMax", () => {
    expect(() => codecWith({ valuesMax: 0 })).toThrow(UsageError);
  });
});

const repeated = (count, ...bytes) => Array.from({ length: count }, () => bytes).flat();
const small = { valuesMax: 100 };

test.each([
  ["packed numbers", protobufCodec(protoTree, small), [0x1a, 120, ...repeated(120, 1)]],
  ["the entries of a map", protobufCodec(protoTree, small), repeated(60, 0x22, 0)],
  ["unknown fields", protobufCodec(protoTree, small), repeated(10, 0x78, 0)],
  ["a list without a length", cborCodec(undefined, small), [0x9f, ...repeated(120, 1), 0xff]],
  ["a map without a length", cborCodec(undefined, small), [0xbf, ...repeated(60, 1, 1), 0xff]],
  ["the pieces of a text", cborCodec(undefined, small), [0x7f, ...repeated(120, 0x60), 0xff]],
  ["marks", pickleCodec("any", small), repeated(120, 0x28)],
  // A list of 20 references to one list of 20 times None.
  [
    "references",
    pickleCodec("any", small),
    [0x28, 0x28, ...repeated(20, 0x4e), 0x6c, ...repeated(19, 0x32), 0x6c, 0x2e],
  ],
  // An object with the key 1000.
  ["the gaps between numeric keys", structuredCloneCodec("any", small), serialize({ 1000: 1 })],
  // An array that announces 120 elements, and has none.
  ["announced elements", structuredCloneCodec("any", small), [0xff, 15, 0x41, 120, 0x24, 0, 120]],
])("%s count too", (_, codec, bytes) => {
  expect(() => codec.decode(Uint8Array.from(bytes))).toThrow(refusal);
});

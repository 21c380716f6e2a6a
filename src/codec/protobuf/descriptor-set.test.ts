import { Buffer } from "node:buffer";
import { create, createFileRegistry, fromBinary, toBinary, toJson } from "@bufbuild/protobuf";
import { FileDescriptorSetSchema, TimestampSchema } from "@bufbuild/protobuf/wkt";
import { expect, test } from "vitest";
import { readingSchema, sharedImports } from "../../../test/support/protobuf/shared-imports.ts";
import { SpecimenSchema } from "../../../test/support/protobuf/specimen_pb.ts";
import { everything } from "../../../test/support/protobuf/specimens.ts";
import { UsageError } from "../../util/errors.ts";
import { messageSchema, protobufCodec } from "../protobuf.ts";

test("the set stands alone, has imports first, and leaves out unused types", () => {
  const { typeName, descriptorSet } = protobufCodec(readingSchema()).schema;
  const set = fromBinary(FileDescriptorSetSchema, descriptorSet);
  expect(typeName).toBe("b.Reading");
  expect(Array.from(createFileRegistry(set), (each) => each.typeName)).toEqual([
    "a.Tank",
    "a.Cellar",
    "google.protobuf.Any",
    "b.Reading",
    "b.note",
  ]);
});

test.each([
  [SpecimenSchema, everything],
  [readingSchema(), create(readingSchema(), { tank: { name: "A" }, id: "7", marks: [1, 2] })],
  [TimestampSchema, create(TimestampSchema, { seconds: 5n })],
])("$typeName has the same bytes and JSON by its set", (type, value) => {
  const codec = protobufCodec(type);
  const restored = messageSchema(codec.schema);
  expect(protobufCodec(restored).encode(value)).toEqual(codec.encode(value));
  expect(toJson(restored, value)).toEqual(toJson(type, value));
});

test("a set may be in base64, in any order, and lack well-known files", () => {
  const set = sharedImports();
  set.file = set.file.slice(1).reverse();
  const descriptorSet = Buffer.from(toBinary(FileDescriptorSetSchema, set)).toString("base64");
  const { fields } = messageSchema({ typeName: "b.Reading", descriptorSet });
  expect(fields.flatMap(({ message }) => message?.typeName ?? [])).toEqual([
    "a.Tank",
    "a.Cellar",
    "google.protobuf.Any",
  ]);
});

test("the error says what is wrong with a set", () => {
  const { descriptorSet } = protobufCodec(readingSchema()).schema;
  const set = sharedImports();
  set.file.splice(1, 1);
  const cases = [
    [{ typeName: "b.Other", descriptorSet }, /has no message b\.Other/],
    [{ typeName: "b.Reading", descriptorSet: toBinary(FileDescriptorSetSchema, set) }, /a\.Tank/],
    [{ typeName: "b.Reading", descriptorSet: descriptorSet.slice(0, 20) }, /not a valid/],
    [{ typeName: "b.Reading", descriptorSet: "?" }, /not a valid/],
    [{ typeName: "b.Reading" }, /descriptorSet/],
    [{ descriptorSet }, /typeName/],
  ] as const;
  for (const [given, message] of cases) {
    expect(() => messageSchema(given)).toThrow(UsageError);
    expect(() => messageSchema(given)).toThrow(message);
  }
});

test.each([readingSchema(), TimestampSchema])("the text of $typeName is read, too", (type) => {
  const { text } = protobufCodec(type).schema;
  expect(protobufCodec(messageSchema(text)).schema.text).toBe(text);
});

test("in a text, well-known enums are enums, and a message may be called String", () => {
  const { fields } = messageSchema(`// Reading
syntax = "proto3";
import "google/protobuf/type.proto";
message String {
}
message Reading {
  google.protobuf.Field.Kind kind = 1;
  String name = 2;
}
`);
  expect(fields.map(({ fieldKind }) => fieldKind)).toEqual(["enum", "message"]);
});

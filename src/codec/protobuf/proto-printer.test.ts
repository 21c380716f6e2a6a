import {
  create,
  createFileRegistry,
  type DescMessage,
  type MessageInitShape,
} from "@bufbuild/protobuf";
import {
  Edition,
  FeatureSet_MessageEncoding as Encoding,
  FileDescriptorProtoSchema,
  FieldDescriptorProto_Label as Label,
  FieldDescriptorProto_Type as Type,
} from "@bufbuild/protobuf/wkt";
import { expect, test } from "vitest";
import { definitionSchema } from "./definition-schema.ts";
import { setProtobufLoader } from "./library.ts";
import { readDefinition } from "./proto-parser.ts";
import { definitionOf } from "./proto-printer.ts";
import { requireProtobuf } from "./require-library.ts";

setProtobufLoader(requireProtobuf);

type FileContents = MessageInitShape<typeof FileDescriptorProtoSchema>;

/** The first message of a file, as protoc would describe it. */
function messageIn(file: FileContents): DescMessage {
  const described = create(FileDescriptorProtoSchema, {
    name: "reading.proto",
    package: "a",
    ...file,
  });
  const [type] =
    createFileRegistry(described, () => undefined).getFile("reading.proto")?.messages ?? [];
  if (type === undefined) throw new Error("the file has no message");
  return type;
}

test("defaults are written as protoc reads them", () => {
  const defaults = [
    { name: "count", type: Type.INT32, defaultValue: "5" },
    { name: "is_on", type: Type.BOOL, defaultValue: "true" },
    { name: "text", type: Type.STRING, defaultValue: 'a "b"]\n' },
    { name: "raw", type: Type.BYTES, defaultValue: '\\377\\"' },
    { name: "colour", type: Type.ENUM, typeName: ".a.Colour", defaultValue: "BLUE" },
  ];
  const field = defaults.map((each, index) => ({
    ...each,
    number: index + 1,
    label: Label.OPTIONAL,
  }));
  const value = ["RED", "BLUE"].map((name, number) => ({ name, number }));
  const type = messageIn({
    messageType: [{ name: "Reading", field }],
    enumType: [{ name: "Colour", value }],
  });
  const text = definitionOf(type);
  expect(text).toMatchInlineSnapshot(`
    "// a.Reading
    syntax = "proto2";
    package a;
    enum Colour {
      RED = 0;
      BLUE = 1;
    }
    message Reading {
      optional int32 count = 1 [default = 5];
      optional bool is_on = 2 [default = true];
      optional string text = 3 [default = "a \\"b\\"]\\n"];
      optional bytes raw = 4 [default = "\\377\\""];
      optional a.Colour colour = 5 [default = BLUE];
    }
    "
  `);
  const schema = definitionSchema(text);
  expect(schema.obstaclesFrom(schema)).toEqual([]);
});

test("the message encoding is written", () => {
  const next = {
    name: "next",
    number: 1,
    type: Type.MESSAGE,
    typeName: ".a.Reading",
    label: Label.OPTIONAL,
  };
  const options = { features: { messageEncoding: Encoding.DELIMITED } };
  const file = { syntax: "editions", edition: Edition.EDITION_2023 };
  const type = messageIn({
    ...file,
    messageType: [{ name: "Reading", field: [{ ...next, options }] }],
  });
  expect(definitionOf(type)).toContain(
    "a.Reading next = 1 [features.message_encoding = DELIMITED];",
  );
});

test("a group of proto2 is written as one, and read as a field with its message", () => {
  const count = { name: "count", number: 1, type: Type.INT32, label: Label.OPTIONAL };
  const group = { type: Type.GROUP, typeName: ".a.Reading.Tag", label: Label.REPEATED };
  const other = { type: Type.GROUP, typeName: ".a.Reading.Mark", label: Label.OPTIONAL };
  const type = messageIn({
    messageType: [
      {
        name: "Reading",
        field: [
          { ...group, name: "tag", number: 1 },
          { ...other, name: "mark", number: 2, oneofIndex: 0 },
        ],
        nestedType: [
          { name: "Tag", field: [count] },
          { name: "Mark", field: [count] },
        ],
        oneofDecl: [{ name: "kind" }],
      },
    ],
  });
  const text = definitionOf(type);
  expect(text).toMatchInlineSnapshot(`
    "// a.Reading
    syntax = "proto2";
    package a;
    message Reading {
      repeated group Tag = 1 {
        optional int32 count = 1;
      }
      oneof kind {
        group Mark = 2 {
          optional int32 count = 1;
        }
      }
    }
    "
  `);
  const { messages } = readDefinition(text);
  expect([...messages.keys()]).toEqual(["a.Reading.Tag", "a.Reading.Mark", "a.Reading"]);
  expect(messages.get("a.Reading")?.get(1)).toMatchObject({
    name: "tag",
    type: "a.Reading.Tag",
    label: "repeated",
    isDelimited: true,
  });
  expect(messages.get("a.Reading")?.get(2)).toMatchObject({ name: "mark", oneof: "kind" });
  expect(messages.get("a.Reading.Mark")?.get(1)).toMatchObject({ name: "count" });
});

import { create, createFileRegistry, type DescMessage } from "@bufbuild/protobuf";
import {
  FieldDescriptorProto_Label,
  FieldDescriptorProto_Type,
  FileDescriptorProtoSchema,
  FileDescriptorSetSchema,
  TimestampSchema,
} from "@bufbuild/protobuf/wkt";
import { expect, test } from "vitest";
import { type Specimen, SpecimenSchema } from "../../test/support/protobuf/specimen_pb.ts";
import { empty, everything } from "../../test/support/protobuf/specimens.ts";
import { CodecError, UsageError } from "../util/errors.ts";
import { messageSchema, protobufCodec } from "./protobuf.ts";

const codec = protobufCodec(SpecimenSchema);

function nested(levels: number): Specimen {
  let specimen = empty;
  for (let level = 1; level < levels; level += 1) {
    specimen = create(SpecimenSchema, { parts: [specimen] });
  }
  return specimen;
}

test("an error names the value that does not fit, and its place", () => {
  const misfit = { ...everything, parts: [{ ...everything, names: [5] }] } as never;
  expect(() => codec.encode(misfit)).toThrow(
    /value refused at \/parts\/0\/names\/0: 5 is not text/,
  );
  expect(() => codec.decode(Uint8Array.of(0x0a))).toThrow(/payload refused at its root: /);
});

test("messages are nested as deep as depthMax says, on both sides", () => {
  expect(codec.decode(codec.encode(nested(100)))).toEqual(nested(100));
  expect(() => codec.encode(nested(101))).toThrow(/nested more than 100 levels \(depthMax\)/);
  const deep = protobufCodec(SpecimenSchema, { depthMax: 500 });
  expect(deep.decode(deep.encode(nested(500)))).toEqual(nested(500));
  expect(() => codec.decode(deep.encode(nested(101)))).toThrow(CodecError);
});

test("numbers that JSON lacks are read in a Struct, and sent on", () => {
  const odd = create(SpecimenSchema, { extras: { list: [Infinity, -Infinity, NaN] } });
  expect(codec.decode(codec.encode(odd))).toEqual(odd);
});

test("JSON in a Struct is nested only as deep as it can be read again", () => {
  const extras = (levels: number): Specimen => {
    const text = `${'{"a":'.repeat(levels)}1${"}".repeat(levels)}`;
    return create(SpecimenSchema, { extras: JSON.parse(text) });
  };
  let levels = 1;
  for (; ; levels += 1) {
    try {
      codec.encode(extras(levels));
    } catch (error) {
      expect(error).toBeInstanceOf(CodecError);
      break;
    }
    expect(codec.decode(codec.encode(extras(levels)))).toEqual(extras(levels));
  }
  expect(levels).toBeGreaterThan(40);
});

test("fields of a newer schema are kept and sent on, or left out with keepUnknown: false", () => {
  const newer = Uint8Array.of(0x0a, 1, 0x61, 0xf8, 0x07, 5);
  expect(codec.encode(codec.decode(newer))).toEqual(newer);
  const forgetful = protobufCodec(SpecimenSchema, { keepUnknown: false });
  expect(forgetful.decode(newer)).toEqual(create(SpecimenSchema, { text: "a" }));
  expect(forgetful.encode(codec.decode(newer))).toEqual(newer.subarray(0, 3));
});

test("a number that a closed enum does not name is refused, wherever it stands", () => {
  const field = { jsonName: "x", type: FieldDescriptorProto_Type.ENUM, typeName: ".Hop" };
  const { OPTIONAL, REPEATED } = FieldDescriptorProto_Label;
  const file = create(FileDescriptorProtoSchema, {
    name: "beer.proto",
    syntax: "proto2",
    enumType: [{ name: "Hop", value: [{ name: "CITRA", number: 1 }] }],
    messageType: [
      {
        name: "Beer",
        field: [
          { ...field, name: "hop", number: 1, label: OPTIONAL },
          { ...field, name: "hops", number: 2, label: REPEATED },
        ],
      },
    ],
  });
  const type = createFileRegistry(create(FileDescriptorSetSchema, { file: [file] })).getMessage(
    "Beer",
  );
  if (type === undefined) throw new Error("it is defined above");
  const beers = protobufCodec(type);
  const known = create(type, { hop: 1, hops: [1, 1] });
  expect(beers.decode(beers.encode(known))).toEqual(known);
  expect(() => beers.encode(create(type, { hop: 9 }))).toThrow(
    /refused at \/hop: 9 is not a value of the closed enum Hop/,
  );
  expect(() => beers.encode(create(type, { hops: [1, 9] }))).toThrow(/at \/hops\/1: 9/);
});

test("a wrong call is a UsageError", () => {
  expect(() => protobufCodec({} as DescMessage)).toThrow(UsageError);
  expect(() => protobufCodec(SpecimenSchema, { depthMax: 501 })).toThrow(UsageError);
  expect(() => protobufCodec(SpecimenSchema, { keepUnknown: 1 as never })).toThrow(UsageError);
});

test("the schema is the definition, which protoc takes", () => {
  expect(codec.schema?.notation).toBe("protobuf");
  expect(codec.schema?.text).toMatchInlineSnapshot(`
    "// dev.plexo.test.Specimen
    syntax = "proto3";
    package dev.plexo.test;
    import "google/protobuf/struct.proto";
    import "google/protobuf/timestamp.proto";
    import "google/protobuf/wrappers.proto";
    enum Colour {
      COLOUR_UNSPECIFIED = 0;
      COLOUR_AMBER = 1;
      COLOUR_BLACK = 2;
    }
    message Specimen {
      message Range {
        int32 low = 1;
        int32 high = 2;
      }
      string text = 1;
      bytes data = 2;
      bool flag = 3;
      int32 small = 4;
      sint32 zigzag = 5;
      uint32 count = 6;
      fixed32 fixed = 7;
      int64 wide = 8;
      uint64 wide_count = 9;
      float single = 10;
      double exact = 11;
      dev.plexo.test.Colour colour = 12;
      repeated int32 numbers = 13;
      repeated string names = 14;
      map<string, int64> totals = 15;
      map<int32, dev.plexo.test.Specimen.Range> ranges = 16;
      optional string note = 17;
      oneof shape {
        double radius = 18;
        dev.plexo.test.Specimen.Range side = 19;
      }
      repeated dev.plexo.test.Specimen parts = 20;
      google.protobuf.Timestamp at = 21;
      google.protobuf.Int32Value maybe = 22;
      google.protobuf.Struct extras = 23;
    }
    "
  `);
});

test.each([SpecimenSchema, TimestampSchema, FileDescriptorSetSchema])(
  "a reader of %s reads what a writer of it sends",
  (type) => {
    const { schema } = protobufCodec(type);
    expect(schema?.obstaclesFrom(schema)).toEqual([]);
  },
);

const codecWith = (field: string, inner = "float") =>
  protobufCodec(
    messageSchema(
      `// p.Heat\n\nsyntax = "proto3";\n\npackage p;\n\nmessage Heat {\n  ${field} a = 1;\n  string relay = 2;\n}\n\nmessage Inner {\n  ${inner} b = 1;\n}\n`,
    ),
  );
const inner = { $typeName: "p.Inner", b: 20.5 };

test.each([
  ["float", "double", 20.5, "p.Heat.a has the wire type I32 instead of I64"],
  ["float", "repeated double", 20.5, "p.Heat.a has the wire type I32 instead of I64"],
  ["string", "int32", "x", "p.Heat.a has the wire type LEN instead of VARINT"],
  ["repeated float", "repeated double", [20.5], "p.Heat.a ends within a packed element"],
  ["p.Inner", "p.Inner", inner, "p.Inner.b has the wire type I32"],
  ["repeated p.Inner", "repeated p.Inner", [inner], "p.Inner.b has the wire type I32"],
  ["map<string, p.Inner>", "map<string, p.Inner>", { k: inner }, "p.Inner.b has the wire type I32"],
  ["map<string, float>", "map<string, double>", { k: 20.5 }, "a value of p.Heat.a has the wire"],
  ["map<fixed32, bool>", "map<int32, bool>", { 1: true }, "a key of p.Heat.a has the wire"],
])("a %s is not reinterpreted as a %s of another wire type", (writer, reader, a, reason) => {
  const payload = codecWith(writer).encode({ $typeName: "p.Heat", a, relay: "on" } as never);
  const decode = () => codecWith(reader, "double").decode(payload);
  expect(decode).toThrow(CodecError);
  expect(decode).toThrow(reason);
});

test("repeated numbers may be packed or not, and an unknown group is skipped", () => {
  const [unpacked, packed, group] = [
    [0x08, 1],
    [0x0a, 2, 2, 3],
    [0x1b, 0x0d, 0, 0, 0, 0, 0x1c],
  ];
  const payload = Uint8Array.of(...unpacked, ...group, ...packed);
  expect(codecWith("repeated int32").decode(payload)).toMatchObject({ a: [1, 2, 3] });
});

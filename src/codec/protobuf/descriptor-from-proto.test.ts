import { toJson } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { SpecimenSchema } from "../../../test/support/protobuf/specimen_pb.ts";
import { everything } from "../../../test/support/protobuf/specimens.ts";
import { UsageError } from "../../util/errors.ts";
import { protobufCodec } from "../protobuf.ts";
import { messageDescriptor } from "./descriptor-from-proto.ts";
import { setProtobufLoader } from "./library.ts";
import { definitionOf } from "./proto-printer.ts";
import { requireProtobuf } from "./require-library.ts";

setProtobufLoader(requireProtobuf);

test("the message of a definition has this definition, and the same bytes", () => {
  const text = definitionOf(SpecimenSchema);
  const type = messageDescriptor(text);
  expect(definitionOf(type)).toBe(text);
  const bytes = protobufCodec(SpecimenSchema).encode(everything);
  const codec = protobufCodec(type);
  expect(codec.decode(bytes)).toEqual(everything);
  expect(codec.encode(everything)).toEqual(bytes);
  expect(toJson(type, everything)).toEqual(toJson(SpecimenSchema, everything));
});

test.each([
  `// a.Reading
syntax = "proto2";
package a;
enum Colour {
  option allow_alias = true;
  RED = 0;
  BLUE = 1;
  AZURE = 1;
}
message Reading {
  required int32 count = 1 [default = 5];
  optional string text = 2 [default = "a \\"b\\"]\\n"];
  optional bytes raw = 3 [default = "\\377\\""];
  optional a.Colour colour = 4 [default = BLUE];
  repeated group Tag = 5 {
    optional int32 count = 1;
  }
  oneof kind {
    group Mark = 6 {
      optional b.c.Other other = 1;
    }
  }
}

// other.proto
syntax = "proto3";
package b.c;
message Other {
  message Inner {
    optional bool is_on = 1;
  }
  map<string, b.c.Other.Inner> inner_ones = 1;
  repeated b.c.Other others = 2;
}
`.replace("package a;", 'package a;\nimport "other.proto";'),
  `// Reading
edition = "2023";
enum Colour {
  option features.enum_type = CLOSED;
  RED = 0;
}
message Reading {
  Reading next = 1 [features.message_encoding = DELIMITED];
  int32 count = 2 [features.field_presence = IMPLICIT];
  Colour colour = 3 [features.field_presence = LEGACY_REQUIRED];
}
`,
])("all of a definition is restored: %#", (text) => {
  expect(definitionOf(messageDescriptor(text))).toBe(text);
});

test("what is no definition is refused", () => {
  const texts = [
    "",
    "// a.B\n",
    "// a.B\npackage a;\nmessage B {\n  a.C c = 1;\n}",
    "// B\nmessage B {\n  ?\n}",
  ];
  for (const text of texts) expect(() => messageDescriptor(text)).toThrow(UsageError);
  expect(() => messageDescriptor(5)).toThrow(/a string/);
});

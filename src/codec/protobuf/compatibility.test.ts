import { expect, test } from "vitest";
import { definitionSchema } from "./definition-schema.ts";

/** A definition of the message Reading with these lines, and of what else there is. */
function reading(lines: string, others = "", syntax = "proto3") {
  const fields = lines === "" ? "" : `${lines.split("; ").join(";\n")};\n`;
  return definitionSchema(
    `// a.Reading\nsyntax = "${syntax}";\npackage a;\nmessage Reading {\n${fields}}\n${others}`,
  );
}

const colours = "enum Colour {\nRED = 0;\n}";
const more = "enum Colour {\nRED = 0;\nBLUE = 1;\n}";

test.each([
  ["a new field", "", "double celsius = 1"],
  ["a field that is gone", "double celsius = 1", ""],
  ["room for more", "int64 count = 1", "int32 count = 1"],
  ["one that may be several", "repeated string tag = 1", "string tag = 1"],
  ["text as bytes", "bytes raw = 1", "string raw = 1"],
  ["a message in itself", "a.Reading next = 1", "a.Reading next = 1"],
])("%s is not an obstacle", (_what, reader, writer) => {
  expect(reading(reader).obstaclesFrom(reading(writer))).toEqual([]);
});

test.each([
  [
    "int32 count = 1",
    "int64 count = 1",
    "the type is int64 for the writer and int32 for the reader",
    true,
  ],
  [
    "string tag = 1",
    "repeated string tag = 1",
    "the writer sends several, the reader takes the last",
    true,
  ],
  ["map<string, int32> tag = 1", "string tag = 1", "only one of the two is a map", undefined],
])("%s does not read %s", (reader, writer, reason, dependsOnValue) => {
  expect(reading(reader).obstaclesFrom(reading(writer))).toEqual([
    { path: expect.stringMatching(/^\/(count|tag)$/), reason, change: "type", dependsOnValue },
  ]);
});

test("a number with a different name makes the result uncertain", () => {
  expect(reading("double kelvin = 1").obstaclesFrom(reading("double celsius = 1"))).toEqual([
    {
      path: "/celsius",
      change: "field",
      reason:
        "number 1 is celsius for the writer and kelvin for the reader: renamed, or something else",
      isDoubt: true,
    },
  ]);
});

test("what is required has to be sent", () => {
  const reader = reading("required string tank = 1", "", "proto2");
  expect(reader.obstaclesFrom(reading("optional string tank = 1", "", "proto2"))).toEqual([
    {
      path: "/tank",
      reason: "the reader requires it, the writer may leave it out",
      change: "default",
    },
  ]);
  expect(reader.obstaclesFrom(reader)).toEqual([]);
});

const otherDefault = "the writer has another default, which it does not send";

test.each([
  ["optional int32 x = 1 [default = 5]", "optional int32 x = 1 [default = 7]"],
  ["optional int32 x = 1 [default = 5]", "optional int32 x = 1"],
  ["optional string x = 1", 'optional string x = 1 [default = "a, default = b]"]'],
  ["optional a.Colour x = 1", "optional a.Colour x = 1 [default = BLUE]"],
])("%s does not read %s where nothing is sent", (reader, writer) => {
  const [one, other] = [reading(reader, more, "proto2"), reading(writer, more, "proto2")];
  expect(one.obstaclesFrom(other)).toEqual([
    { path: "/x", reason: otherDefault, change: "default" },
  ]);
  expect(other.obstaclesFrom(one)).toEqual([
    { path: "/x", reason: otherDefault, change: "default" },
  ]);
  expect(other.obstaclesFrom(other)).toEqual([]);
});

test.each([
  ["optional int32 x = 1 [default = 0]", "optional int32 x = 1"],
  ["optional int64 x = 1 [default = 1]", "optional bool x = 1 [default = true]"],
  ["optional int32 x = 1 [default = 1]", "optional a.Colour x = 1 [default = BLUE]"],
  ["optional int32 x = 1 [default = 5]", "required int32 x = 1"],
])("%s reads %s", (reader, writer) => {
  expect(reading(reader, more, "proto2").obstaclesFrom(reading(writer, more, "proto2"))).toEqual(
    [],
  );
});

test("a message between marks is not read as one behind its length", () => {
  const marked = reading("a.Reading next = 1 [features.message_encoding = DELIMITED]");
  expect(marked.obstaclesFrom(marked)).toEqual([]);
  expect(reading("a.Reading next = 1").obstaclesFrom(marked)).toEqual([
    {
      path: "/next",
      reason: "only one of the two has the message encoding DELIMITED",
      change: "type",
    },
  ]);
});

test("an open enum takes new members, a closed one does not", () => {
  const field = "a.Colour colour = 1";
  expect(reading(field, colours).obstaclesFrom(reading(field, more))).toEqual([]);
  const closed = reading(field, colours, "proto2");
  expect(closed.obstaclesFrom(reading(field, more, "proto2"))).toEqual([
    { path: "/colour", reason: "the reader's enum has no 1", change: "default" },
  ]);
});

test("fields that come to share a oneof displace each other", () => {
  const reader = definitionSchema(
    "// a.Reading\npackage a;\nmessage Reading {\noneof shape {\ndouble radius = 1;\ndouble side = 2;\n}\n}",
  );
  expect(reader.obstaclesFrom(reading("double radius = 1; double side = 2"))).toEqual([
    {
      path: "/shape",
      reason: "the writer may send several of its fields, of which the reader keeps one",
      dependsOnValue: true,
      change: "field",
    },
  ]);
  expect(reader.obstaclesFrom(reading("double radius = 1"))).toEqual([]);
});

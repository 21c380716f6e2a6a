// @module-tag long
import { create, toBinary } from "@bufbuild/protobuf";
import { FileDescriptorSetSchema } from "@bufbuild/protobuf/wkt";
import { describe, expect, test } from "vitest";
import * as z from "zod";
import * as structs from "../../test/support/capnp/specimen.capnp.ts";
import { meetings } from "../../test/support/schema-changes.ts";
import { CodecError } from "../util/errors.ts";
import { avroCodec } from "./avro.ts";
import { capnpCodec } from "./capnp.ts";
import { jsonCodec } from "./json.ts";
import { messageSchema, protobufCodec } from "./protobuf.ts";
import { judgeSchema } from "./schema-verdict.ts";

const textOf = ({ schema: { notation, text } }) => ({ notation, text });
const kindOf = (reader, writer) => judgeSchema(reader, textOf(writer)).kind;
const times = <T>(count: number, make: (index: number) => T): T[] =>
  Array.from({ length: count }, (_, index) => make(index));

test.each(meetings.map((each) => [each.title, each]))("%s", (_, { reader, writer, outcome }) => {
  const [codec, other] = [reader.codec(), writer.codec()];
  const verdict = judgeSchema(codec, textOf(other));
  const bytes = other.encode(writer.value);
  const read = () => (verdict.decode ? verdict.decode(bytes) : codec.decode(bytes));
  if (outcome.kind === "mismatch" || outcome.kind === "doubtful") {
    expect(verdict).toMatchObject({ kind: outcome.kind, obstacle: { path: outcome.path } });
    return;
  }
  expect(verdict.kind).toBe("compatible");
  if (outcome.kind === "right") expect(read()).toMatchObject(outcome.fields);
  else expect(read).toThrow(CodecError);
});

test.each([
  ["℃", "degrees Celsius", "compatible"],
  ["L", "litres", "compatible"],
  ["m³/h", "m3/hour", "compatible"],
  ["µs", "us", "compatible"],
  ["kph", "km/h", "compatible"],
  ["EBC/l", "EBC/L", "compatible"],
  ["mW", "MW", "mismatch"],
  ["m", "ms", "mismatch"],
  ["K", "°C", "mismatch"],
  ["km/h", "m/s", "mismatch"],
  ["g/L", "kg/m³", "compatible"],
  ["°P", "°Plato", "compatible"],
  ["g/l", "g/m3", "mismatch"],
  ["l/s", "ml/ms", "compatible"],
  ["rpm", "1/min", "compatible"],
  ["°C", "Grad", "doubtful"],
  [5, "°C", "doubtful"],
])("the units %s and %s are %s", (one, other, kind) => {
  const [reader, writer] = [one, other].map((unit) => jsonCodec(z.number().meta({ unit })));
  expect(kindOf(reader, writer)).toBe(kind);
});

describe("JSON Schema", () => {
  const level = (type, options?) => jsonCodec(z.object({ level: type }), options);

  test("a reader that does not validate doubts another type or a missing field, but no wider range", () => {
    const reader = level(z.number().max(9), { validate: "none" });
    expect(kindOf(reader, level(z.string()))).toBe("doubtful");
    expect(kindOf(reader, jsonCodec(z.object({})))).toBe("doubtful");
    expect(kindOf(reader, level(z.number()))).toBe("compatible");
  });

  test("finds another unit in a union without tags, although the range has changed too", () => {
    const union = (litres) => level(z.union([z.object({ cm: z.number() }), z.object({ litres })]));
    const reader = union(z.number().max(9).meta({ unit: "l" }));
    expect(kindOf(reader, union(z.number().meta({ unit: "hl" })))).toBe("mismatch");
    expect(kindOf(reader, union(z.number().meta({ unit: "l" })))).toBe("compatible");
  });

  test("finds a field that moves into an existing object, but not one that is copied there", () => {
    const low = z.number().optional();
    const writer = jsonCodec(z.object({ low, band: z.object({}) }));
    expect(kindOf(jsonCodec(z.object({ band: z.object({ low }) })), writer)).toBe("doubtful");
    expect(kindOf(jsonCodec(z.object({ low, band: z.object({ low }) })), writer)).toBe(
      "compatible",
    );
  });

  test("a writer's old shape beside the new one is a rename only if the reader accepts it", () => {
    const shape = (celsius) => z.object({ celsius });
    const writer = jsonCodec(z.union([shape(z.number()), z.object({ target: z.number() })]));
    expect(kindOf(jsonCodec(shape(z.number())), writer)).toBe("compatible");
    expect(kindOf(jsonCodec(shape(z.number().default(4))), writer)).toBe("doubtful");
    expect(kindOf(jsonCodec(shape(z.number().catch(4))), writer)).toBe("doubtful");
  });

  test("finds another unit that has moved from a matrix to its elements", () => {
    const matrix = (element) => z.array(z.array(element));
    const reader = level(matrix(z.number().meta({ unit: "ml" })));
    expect(kindOf(reader, level(matrix(z.number()).meta({ unit: "l" })))).toBe("mismatch");
  });

  test("a large type stays within the limits", () => {
    const large = (unit) => {
      const part = (index) => z.object({ [`a${index}`]: z.number(), b: z.enum(["x", "y"]) });
      const shape = Object.fromEntries(times(200, (index) => [`f${index}`, part(index)]));
      return jsonCodec(
        z.object({ ...shape, zone: z.enum(times(600, String)), last: z.number().meta({ unit }) }),
      );
    };
    expect(kindOf(large("°C"), large("C"))).toBe("compatible");
    expect(kindOf(large("°C"), large("°F"))).toBe("mismatch");
  });
});

const proto = (body: string) => `// a.R\nsyntax = "proto3";\npackage a;\nmessage R {\n${body}\n}`;

describe("Protocol Buffers", () => {
  const reader = protobufCodec(messageSchema(proto("string tank = 1;\ndouble heat = 2;")));
  const described = (message: object) => {
    const file = {
      name: "a.proto",
      package: "a",
      syntax: "proto3",
      messageType: [{ name: "R", ...message }],
    };
    const bytes = toBinary(
      FileDescriptorSetSchema,
      create(FileDescriptorSetSchema, { file: [file] }),
    );
    const descriptorSet = Buffer.from(bytes).toString("base64");
    return { notation: "protobuf", text: "", typeName: "a.R", descriptorSet };
  };
  const tank = { name: "tank", number: 1, type: 9 };

  test("compares descriptors that come without a text", () => {
    const writer = described({ field: [tank, { name: "heat", number: 3, type: 1 }] });
    expect(judgeSchema(reader, writer)).toMatchObject({
      kind: "mismatch",
      obstacle: { path: "/heat" },
    });
  });

  test("a missing last number counts as removed only if the writer has reserved it", () => {
    expect(judgeSchema(reader, described({ field: [tank] })).kind).toBe("compatible");
    const writer = described({ field: [tank], reservedRange: [{ start: 2, end: 3 }] });
    expect(judgeSchema(reader, writer)).toMatchObject({
      kind: "doubtful",
      obstacle: { path: "/heat" },
    });
  });
});

const struct = (...lines: string[]) =>
  ["struct R {  # 1 words, 1 pointers", ...lines, "}"].join("\n");

describe("Cap'n Proto", () => {
  test("compares a struct whose pointers have defaults", () => {
    expect(kindOf(capnpCodec(structs.Sign), capnpCodec(structs.NewerSign, { enums: {} }))).toBe(
      "compatible",
    );
  });

  test("finds swapped union members without a value", () => {
    const union = (...names) =>
      capnpCodec(
        struct("union {  # chosen from bit 0", ...names.map((each) => `${each} :Void;`), "}"),
      );
    expect(kindOf(union("open", "shut"), union("shut", "open"))).toBe("mismatch");
  });
});

const record = (name: string, ...fields: object[]) => ({ type: "record", name, fields });

describe("Avro", () => {
  test("the writer's schema applies only within the verdict's decode", () => {
    const reader = avroCodec(record("R"));
    const writer = avroCodec(record("R", { name: "a", type: "int" }));
    const bytes = writer.encode({ a: 1 });
    expect(judgeSchema(reader, textOf(writer)).decode?.(bytes)).toEqual({});
    expect(() => reader.decode(bytes)).toThrow(/not among writers/);
  });

  test("compares the units of a union branch by branch", () => {
    const union = (unit) =>
      avroCodec([
        { type: "int", unit: "s" },
        { type: "double", unit },
      ]);
    expect(kindOf(union("ms"), union("msec"))).toBe("compatible");
    expect(kindOf(union("ms"), union("h"))).toBe("mismatch");
  });
});

describe("a hostile schema", () => {
  const tree = z.object({ a: z.number(), next: z.lazy(() => tree).optional() });
  const readers = {
    "json-schema": jsonCodec(z.union([tree, z.object({ [`${"a".repeat(40)}!`]: z.string() })])),
    avro: avroCodec(record("R", { name: "next", type: ["null", "R"], default: null })),
    protobuf: protobufCodec(messageSchema(proto("a.R next = 1;"))),
    capnp: capnpCodec(struct("next :R;  # pointer 0")),
  };
  const judge = (notation: string, schema: unknown) =>
    judgeSchema(readers[notation], {
      notation,
      text: typeof schema === "string" ? schema : JSON.stringify(schema),
    });
  /** Each record has two fields of the record inside it. */
  const doubling = (depth: number, more = {}): object =>
    depth === 0
      ? record("N0")
      : record(
          `N${depth}`,
          { name: "a", type: doubling(depth - 1, more), ...more },
          { name: "b", type: `N${depth - 1}`, ...more },
        );

  test.each(
    Object.keys(readers).flatMap((notation) =>
      ["", "{", "null", "5", "[".repeat(1e5), " ".repeat(1e6)].map((text, index) => [
        notation,
        index,
        text,
      ]),
    ),
  )("in %s is doubtful if it is malformed or too long: %d", (notation, _, text) => {
    expect(judge(notation, text).kind).toBe("doubtful");
  });

  test.each([
    ["refers to itself", "json-schema", { $ref: "#" }],
    ["is nested deeply", "json-schema", `${'{"items":'.repeat(9_000)}{}${"}".repeat(9_000)}`],
    [
      "has exponentially many variants",
      "json-schema",
      { allOf: times(40, () => ({ anyOf: [{}, {}] })) },
    ],
    [
      "has exponentially many dead ends",
      "json-schema",
      { allOf: [...times(40, () => ({ anyOf: [true, true] })), false] },
    ],
    ["has a huge enum", "json-schema", { enum: times(30_000, (index) => index) }],
    [
      "has a pattern that never ends",
      "json-schema",
      { type: "object", patternProperties: { "^(a+)+$": {} } },
    ],
    ["has keywords of wrong types", "json-schema", { anyOf: [null] }],
    ["has code as a name", "avro", record("R", { name: "a = process.exit(1), b", type: "int" })],
    [
      "has a union of many records",
      "avro",
      record("R", { name: "a", type: times(900, (index) => record(`N${index}`)) }),
    ],
    [
      "has a long chain of messages",
      "protobuf",
      [
        proto("a.N0 next = 1;"),
        ...times(2_000, (index) => `message N${index} {\na.N${index + 1} next = 1;\n}`),
      ].join("\n"),
    ],
    ["has deeply nested messages", "protobuf", proto("message N {\n".repeat(15_000))],
    ["has deeply nested groups", "capnp", struct(...times(9_000, () => "g :group {"))],
    [
      "has deeply nested lists",
      "capnp",
      struct(`next :${"List(".repeat(9_000)}R${")".repeat(9_000)};  # pointer 0`),
    ],
  ])("that %s is doubtful: %s", (_, notation, schema) => {
    expect(judge(notation, schema).kind).toBe("doubtful");
  });

  test("of another notation is doubtful", () => {
    expect(kindOf(readers.avro, readers.capnp)).toBe("doubtful");
  });

  test("cannot make a finding long", () => {
    const writer = jsonCodec(z.number().meta({ unit: "x".repeat(50_000) }));
    const verdict = judgeSchema(jsonCodec(z.number().meta({ unit: "l" })), textOf(writer));
    expect(verdict).toMatchObject({ obstacle: { reason: expect.stringMatching(/^.{1,400}$/) } });
  });

  test("in Avro does not get its nested defaults expanded", () => {
    const writer = record("R", { name: "a", type: doubling(50, { default: {} }) });
    expect(judge("avro", writer).kind).toBe("compatible");
  });

  test("in Avro cannot describe an endless value without bytes", () => {
    const writer = avroCodec(record("R", { name: "a", type: ["null", doubling(50)] }));
    const bytes = writer.encode({ a: null });
    bytes[bytes.length - 1] = 2;
    const { decode } = judgeSchema(readers.avro, textOf(writer));
    expect(() => decode?.(bytes)).toThrow(/more fields than its length allows/);
  });
});

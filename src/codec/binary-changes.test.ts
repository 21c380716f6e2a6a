/** What a reader makes of single values after a binary type has changed. */
import { create } from "@bufbuild/protobuf";
import { describe, expect, test } from "vitest";
import { AnyOrder, Colour, Places, Specimen } from "../../test/support/capnp/specimen.capnp.ts";
import { UsageError } from "../util/errors.ts";
import { avroCodec } from "./avro.ts";
import { capnpCodec } from "./capnp.ts";
import type { Codec } from "./codec.ts";
import { compressedCodec } from "./compressed.ts";
import { messageSchema, protobufCodec } from "./protobuf.ts";
import { judgeSchema } from "./schema-verdict.ts";

/** The root message has these fields. Its codec takes the values that `create` takes. */
function proto(fields: string, others = "", syntax = "proto3"): Codec<unknown> {
  const body = `message R { ${fields} } ${others}`.replace(/([;{}]) /g, "$1\n");
  const type = messageSchema(`// a.R\nsyntax = "${syntax}";\npackage a;\n${body}`);
  const codec = protobufCodec(type);
  return { ...codec, encode: (value) => codec.encode(create(type, value)) };
}

const one = (type: string, others?: string) => proto(`${type} x = 1;`, others);
const modes = (...names: string[]) =>
  `enum Mode { ${names.map((name, at) => `${name} = ${at}; `).join("")}}`;
const mode = (...names: string[]) => one("a.Mode", modes(...names));
const closed = (...names: string[]) => proto("optional a.Mode x = 1;", modes(...names), "proto2");
const nested = (type: string, name = "x") =>
  proto(
    "a.N first = 1; repeated a.N list = 2; map<string, a.N> byName = 3; a.R next = 4; oneof o { a.N chosen = 5; string text = 6; }",
    `message N { ${type} ${name} = 1; }`,
  );
const group = (type: string) =>
  proto(`optional group G = 1 { optional ${type} x = 2; }`, "", "proto2");
const withDefault = (value: number) =>
  proto(`optional int32 x = 1 [default = ${value}];`, "", "proto2");
const entries = one("repeated a.E", "message E { string key = 1; int32 value = 2; }");
const inner = one("a.N", "message N { int32 y = 1; }");
const apart = proto("string a = 1; string b = 2;");
const together = proto("oneof o { string a = 1; string b = 2; }");

const struct = (name: string, ...lines: string[]) =>
  [`struct ${name} {  # 2 words, 1 pointers`, ...lines, "}\n"].join("\n");
const capnp = (type: string) => capnpCodec(struct("R", `x :${type};  # from bit 0`));
const capnpList = (type: string, options = {}) =>
  capnpCodec(
    struct("R", "list :List(N);  # pointer 0") + struct("N", `x :${type};  # from bit 0`),
    options,
  );
const capnpMode = (...names: string[]) =>
  capnpList("UInt16", {
    enums: { "list.x": Object.fromEntries(names.map((name, at) => [name, at])) },
  });
const capnpUnion = (type: string) =>
  capnpCodec(
    struct(
      "R",
      "union {  # chosen from bit 0",
      "text :Text;  # pointer 0",
      `x :${type};  # from bit 64`,
      "}",
    ),
  );
const capnpVoids = (...names: string[]) =>
  capnpCodec(
    struct("R", "union {  # chosen from bit 0", ...names.map((name) => `${name} :Void;`), "}"),
  );

const record = (name: string, ...fields: object[]) => ({ type: "record", name, fields });
const avro = (field: object) =>
  avroCodec(record("R", { name: "x", type: ["null", "double"], ...field }));
const avroTwice = (unit: string) =>
  avroCodec(
    record(
      "a.R",
      { name: "first", type: ["null", record("N", { name: "x", type: "int", unit })] },
      { name: "list", type: { type: "array", items: "N" } },
    ),
  );

const large = 2n ** 32n + 5n;
type Row<Outcome> = [
  title: string,
  writer: Codec<unknown>,
  reader: Codec<unknown>,
  sent: object,
  Outcome,
];

// biome-ignore format: one change per line
const harmless: Row<object>[] = [
  ["int64 as int32", one("int64"), one("int32"), { x: -(2n ** 31n) }, { x: -(2 ** 31) }],
  ["uint32 as int32", one("uint32"), one("int32"), { x: 2 ** 31 - 1 }, { x: 2 ** 31 - 1 }],
  ["int32 as uint64", one("int32"), one("uint64"), { x: 5 }, { x: 5n }],
  ["uint64 as int64", one("uint64"), one("int64"), { x: large }, { x: large }],
  ["int32 as bool", one("int32"), one("bool"), { x: 1 }, { x: true }],
  ["int32 as an enum", one("int32"), mode("OFF", "ON"), { x: 1 }, { x: 1 }],
  ["int32 as a closed enum", one("int32"), closed("OFF", "ON"), { x: 1 }, { x: 1 }],
  ["an enum as uint32", mode("OFF", "ON"), one("uint32"), { x: 1 }, { x: 1 }],
  ["sint64 as sint32", one("sint64"), one("sint32"), { x: -(2n ** 31n) }, { x: -(2 ** 31) }],
  ["fixed32 as sfixed32", one("fixed32"), one("sfixed32"), { x: 200 }, { x: 200 }],
  ["sfixed64 as fixed64", one("sfixed64"), one("fixed64"), { x: large }, { x: large }],
  ["bytes as a string", one("bytes"), one("string"), { x: Uint8Array.of(0xc3, 0xa4) }, { x: "ä" }],
  ["a message as bytes", inner, one("bytes"), { x: { y: 5 } }, { x: Uint8Array.of(8, 5) }],
  ["bytes as a message", one("bytes"), inner, { x: Uint8Array.of(8, 5) }, { x: { y: 5 } }],
  ["a list of one string as a string", one("repeated string"), one("string"), { x: ["a"] }, { x: "a" }],
  ["packed int64 as int32", one("repeated int64"), one("repeated int32"), { x: [1n, -1n] }, { x: [1, -1] }],
  ["a narrower map", one("map<int64, int64>"), one("map<int32, int32>"), { x: { 1: 2n } }, { x: { 1: 2 } }],
  ["a map as its entries", one("map<string, int32>"), entries, { x: { a: 1 } }, { x: [{ key: "a", value: 1 }] }],
  ["entries as a map", entries, one("map<string, int32>"), { x: [{ key: "a", value: 1 }, { key: "b" }] }, { x: { a: 1, b: 0 } }],
  ["one field of a new oneof", apart, together, { b: "b" }, { o: { case: "b", value: "b" } }],
  ["a narrower field in a group", group("int64"), group("int32"), { g: { x: 5n } }, { g: { x: 5 } }],
  ["another type in an absent message", nested("float"), nested("double"), { o: { case: "text", value: "a" } }, { o: { value: "a" } }],
  ["another name in an absent message", nested("float"), nested("float", "y"), { o: { case: "text", value: "a" } }, { o: { value: "a" } }],
  ["an enum value before an inserted one", mode("OFF", "LOW", "HIGH"), mode("OFF", "LOW", "MID", "HIGH"), { x: 1 }, { x: 1 }],
  ["an old value of a closed enum", closed("OFF", "ON", "AUTO"), closed("OFF", "ON"), { x: 1 }, { x: 1 }],
  ["a sent value with another default", withDefault(1), withDefault(2), { x: 1 }, { x: 1 }],
  ["a new field below the highest number", proto("int32 b = 9;"), proto("int32 a = 1; int32 b = 9;"), { b: 1 }, { a: 0, b: 1 }],
  ["Cap'n Proto: Int64 as Int32", capnp("Int64"), capnp("Int32"), { x: -5n }, { x: -5 }],
  ["Cap'n Proto: UInt8 as Int16", capnp("UInt8"), capnp("Int16"), { x: 200 }, { x: 200 }],
  ["Cap'n Proto: another type in an empty list", capnpList("Int32"), capnpList("Float32"), { list: [] }, { list: [] }],
  ["Cap'n Proto: another type of another member", capnpUnion("Int32"), capnpUnion("Float32"), { text: "a" }, { text: "a" }],
  ["Cap'n Proto: a member before swapped ones", capnpVoids("a", "b", "c"), capnpVoids("a", "c", "b"), { a: true }, { a: true }],
  ["Cap'n Proto: a new last enum value", capnpMode("OFF", "ON"), capnpMode("OFF"), { list: [{ x: 1 }] }, { list: [{ x: 1 }] }],
  ["Cap'n Proto: an enum value before an inserted one", capnpMode("OFF", "HIGH"), capnpMode("OFF", "LOW", "HIGH"), { list: [{ x: 0 }] }, { list: [{ x: 0 }] }],
  ["Avro: another default", avro({ type: "int", default: 1 }), avro({ type: "int", default: 2 }), { x: 1 }, { x: 1 }],
  ["Avro: null in another unit", avro({ unit: "°F" }), avro({ unit: "°C" }), { x: null }, { x: null }],
  ["Avro: another unit in an absent record", avroTwice("s"), avroTwice("ms"), { first: null, list: [] }, { first: null, list: [] }],
];

// biome-ignore format: one change per line
const harmful: Row<string>[] = [
  ["int64 as int32", one("int64"), one("int32"), { x: 2n ** 31n }, "mismatch /x"],
  ["uint32 as int32", one("uint32"), one("int32"), { x: 2 ** 31 }, "mismatch /x"],
  ["int32 as uint64", one("int32"), one("uint64"), { x: -1 }, "mismatch /x"],
  ["int32 as bool", one("int32"), one("bool"), { x: 2 }, "mismatch /x"],
  ["int32 as a closed enum", one("int32"), closed("OFF", "ON"), { x: 2 }, "mismatch /x"],
  ["sint64 as sint32", one("sint64"), one("sint32"), { x: 2n ** 31n }, "mismatch /x"],
  ["sfixed32 as fixed32", one("sfixed32"), one("fixed32"), { x: -1 }, "mismatch /x"],
  ["bytes as a string", one("bytes"), one("string"), { x: Uint8Array.of(0xff) }, "mismatch /x"],
  ["the last packed element", one("repeated int64"), one("repeated int32"), { x: [...Array(200).fill(1n), large] }, "mismatch /x"],
  ["the only element of a list", one("repeated a.N", "message N { int64 y = 1; }"), inner, { x: [{ y: large }] }, "mismatch /x/y"],
  ["a key of a map", one("map<int64, int32>"), one("map<int32, int32>"), { x: { [`${large}`]: 1 } }, "mismatch /x"],
  ["a repeated key", entries, one("map<string, int32>"), { x: [{ key: "a", value: 1 }, { key: "a" }] }, "mismatch /x"],
  ["a message in a list", nested("int64"), nested("int32"), { list: [{ x: 1n }, { x: large }] }, "mismatch /list/x"],
  ["a message in a map", nested("int64"), nested("int32"), { byName: { a: { x: large } } }, "mismatch /byName/x"],
  ["a message in a oneof", nested("int64"), nested("int32"), { o: { case: "chosen", value: { x: large } } }, "mismatch /chosen/x"],
  ["a message in itself", nested("int64"), nested("int32"), { next: { next: { first: { x: large } } } }, "mismatch /next/next/first/x"],
  ["a group", group("int64"), group("int32"), { g: { x: large } }, "mismatch /g/x"],
  ["two fields of a new oneof", apart, together, { a: "a", b: "b" }, "mismatch /o"],
  ["a field in the place of an empty one", apart, proto("string b = 1;"), { a: "a" }, "mismatch /b"],
  ["a renumbered enum value that takes no bytes", mode("HEAT"), mode("OFF", "HEAT"), { x: 0 }, "mismatch /x"],
  ["an inserted enum value", mode("OFF", "LOW", "HIGH"), mode("OFF", "HIGH"), { x: 1 }, "mismatch /x"],
  ["a new value of a closed enum", closed("OFF", "ON"), closed("OFF"), { x: 1 }, "doubtful /x"],
  ["an omitted value with another default", withDefault(1), withDefault(2), {}, "doubtful /x"],
  ["0 under another name", proto("double fahrenheit = 1;"), proto("double celsius = 1;"), { fahrenheit: 0 }, "doubtful /fahrenheit"],
  ["a bool that an enum replaces", proto("bool on = 2;"), mode("OFF", "ON"), { on: true }, "doubtful /on"],
  ["Cap'n Proto: Int64 as Int32", capnp("Int64"), capnp("Int32"), { x: large }, "mismatch /x"],
  ["Cap'n Proto: Int8 as Int16", capnp("Int8"), capnp("Int16"), { x: -1 }, "mismatch /x"],
  ["Cap'n Proto: another type of a member", capnpUnion("Int32"), capnpUnion("Float32"), { x: 1 }, "mismatch /x"],
  ["Cap'n Proto: a swapped member", capnpVoids("a", "b", "c"), capnpVoids("a", "c", "b"), { b: true }, "mismatch /b"],
  ["Cap'n Proto: a renumbered enum value", capnpMode("HEAT", "COOL"), capnpMode("OFF", "HEAT", "COOL"), { list: [{ x: 1 }] }, "mismatch /list/*/x"],
  ["Cap'n Proto: a renamed enum value", capnpMode("HEAT"), capnpMode("COOL"), { list: [{ x: 0 }] }, "doubtful /list/*/x"],
  ["Avro: 0 in another unit", avro({ unit: "°F" }), avro({ unit: "°C" }), { x: 0 }, "mismatch /x"],
  ["Avro: the second use of a record", avroTwice("s"), avroTwice("ms"), { first: null, list: [{ x: 1 }] }, "mismatch /first/x"],
];

function judge(reader: Codec<unknown>, { schema: { notation, text } }: Codec<unknown>) {
  return judgeSchema(reader, { notation, text });
}

/** Has only what the interface of a codec requires, as a user's wrapper would. */
const reversed = (codec: Codec<unknown>): Codec<unknown> => ({
  name: "reversed",
  schema: codec.schema,
  encode: (value) => codec.encode(value).toReversed(),
  decode: (bytes) => codec.decode(bytes.toReversed()),
});

describe.each([
  ["a plain codec", (codec) => codec],
  ["wrappers", (codec) => reversed(compressedCodec(codec, "gzip", { thresholdBytes: 0 }))],
])("with %s", (_, wrap) => {
  function meet(writer: Codec<unknown>, reader: Codec<unknown>, sent: object) {
    const payload = wrap(writer).encode(sent);
    const verdict = judge(wrap(reader), writer);
    const read = () => (verdict.decode ?? wrap(reader).decode)(payload);
    return { finding: verdict.findingOf?.(payload) ?? verdict, read };
  }

  test.each(harmless)("a right value passes: %s", (_title, writer, reader, sent, received) => {
    const { finding, read } = meet(writer, reader, sent);
    expect(finding.kind).toBe("compatible");
    expect(read()).toMatchObject(received);
  });

  test.each(harmful)("a harmed value is found: %s", (_title, writer, reader, sent, expected) => {
    const { kind, obstacle } = meet(writer, reader, sent).finding;
    expect(`${kind} ${obstacle?.path}`).toBe(expected);
  });
});

test("an integer is a mismatch exactly if the decoder changes it", () => {
  const types = ["int32", "uint32", "int64", "uint64"];
  const edges = [0n, 31n, 32n, 63n].flatMap((bits) => [2n ** bits - 1n, 2n ** bits, -(2n ** bits)]);
  for (const [from, to] of types.flatMap((each) => types.map((other) => [each, other]))) {
    const [writer, reader] = [one(from), one(to)];
    const verdict = judge(reader, writer);
    for (const x of edges) {
      const sent = writer.decode(one("uint64").encode({ x: BigInt.asUintN(64, x) }));
      const payload = writer.encode(sent);
      const isRight = BigInt(reader.decode(payload).x) === BigInt(sent.x);
      expect((verdict.findingOf?.(payload) ?? verdict).kind).toBe(
        isRight ? "compatible" : "mismatch",
      );
    }
  }
});

describe("a payload counts as the worst value", () => {
  test.each([0x0b, 0x0a, 0xff])("if it is malformed: %d", (byte) => {
    const payload = new Uint8Array(100_001).fill(byte);
    const verdicts = [
      judge(group("int32"), group("int64")),
      judge(compressedCodec(one("int32"), "gzip"), one("int64")),
      judge(capnp("Int32"), capnp("Int64")),
      judge(avroTwice("s"), avroTwice("ms")),
    ];
    for (const { findingOf } of verdicts) expect(findingOf(payload).kind).toBe("mismatch");
  });

  test("if very many changes meet very many messages", () => {
    const wide = (type: string) => {
      const fields = Array.from({ length: 200 }, (_, at) => `${type} f${at} = ${at + 2};`);
      return proto(`repeated a.R list = 1; ${fields.join(" ")}`);
    };
    const { findingOf } = judge(wide("int32"), wide("int64"));
    const emptyMessages = (count: number) => Buffer.from("0a00".repeat(count), "hex");
    expect(findingOf(emptyMessages(100)).kind).toBe("compatible");
    expect(findingOf(emptyMessages(2_000)).kind).toBe("mismatch");
  });
});

describe("the option enums of capnpCodec", () => {
  test("is required if a class may have enums, and the error names those fields", () => {
    expect(() => capnpCodec(Specimen)).toThrow(/ uint16, colour, .*colours.*option enums/);
    expect(() => capnpCodec(Places)).toThrow(/ places\.visits of Places/);
    expect(() => capnpCodec(Places, { enums: {} })).not.toThrow();
    // The discriminant of a union is no enum field.
    expect(() => capnpCodec(AnyOrder)).not.toThrow();
  });

  test("is compatible with a version without names, and with its own text", () => {
    const named = capnpCodec(Specimen, { enums: { colour: Colour, colours: Colour } });
    const unnamed = capnpCodec(Specimen, { enums: {} });
    expect(judge(named, unnamed).kind).toBe("compatible");
    expect(judge(unnamed, named).kind).toBe("compatible");
    const { text } = capnpMode("OFF", "ON").schema;
    expect(capnpCodec(text).schema.text).toBe(text);
  });

  test("finds a renumbered list of enums in a generated class", () => {
    const [reader, writer] = [Colour, { GREEN: 0, RED: 1 }].map((colours) =>
      capnpCodec(Specimen, { enums: { colours } }),
    );
    expect(judge(reader, writer)).toMatchObject({
      kind: "mismatch",
      obstacle: { path: "/colours" },
    });
  });

  test.each([{ color: Colour }, { isOpen: Colour }, { colour: { RED: 1 } }, { colour: undefined }])(
    "refuses %o",
    (enums) => {
      expect(() => capnpCodec(Specimen, { enums })).toThrow(UsageError);
    },
  );
});

import { expect, test } from "vitest";
import { CodecError, UsageError } from "../util/errors.ts";
import { type AvroSchema, avroCodec } from "./avro.ts";

function reading(...fields: readonly object[]): AvroSchema {
  const tank = { name: "tank", type: "string" };
  return { type: "record", name: "dev.brewery.Reading", fields: [tank, ...fields] };
}

const older = reading({ name: "celsius", type: "int" });
const newer = reading(
  { name: "celsius", type: "double" },
  { name: "sensor", type: "string", default: "?" },
);
const value = { tank: "A", celsius: 11 };

test("a reader that knows the writer's schema reads it by its own", () => {
  const bytes = avroCodec(older).encode(value);
  expect(avroCodec(newer, { writers: [older] }).decode(bytes)).toEqual({ ...value, sensor: "?" });
  expect(() => avroCodec(newer).decode(bytes)).toThrow(
    /written with a schema that is not among writers \(fingerprint [0-9a-f]{16}\)/,
  );
});

/** Reads the field `x` of a record, written with another schema. */
function resolved(reader: AvroSchema, writer: AvroSchema, x: unknown, options = {}): unknown {
  const record = (type: AvroSchema, namespace: string): AvroSchema => ({
    type: "record",
    name: "Beer",
    namespace,
    fields: [{ name: "x", type }],
  });
  const bytes = avroCodec(record(writer, "old"), options).encode({ x });
  const codec = avroCodec<{ x: unknown }>(record(reader, "new"), {
    ...options,
    writers: [record(writer, "old")],
  });
  return codec.decode(bytes).x;
}

test("a writer's schema is taken if some of its values fit, and others are refused", () => {
  const colour = (...symbols: string[]): AvroSchema => ({ type: "enum", name: "Colour", symbols });
  const [two, three] = [colour("PALE", "DARK"), colour("PALE", "RED", "DARK")];
  expect(resolved(two, three, "DARK")).toBe("DARK");
  expect(() => resolved(two, three, "RED")).toThrow(/refused at \/x: .*RED, which the enum/);
  expect(resolved({ ...(two as object), default: "PALE" }, three, "RED")).toBe("PALE");
  expect(resolved("int", ["null", "int"], 5)).toBe(5);
  expect(() => resolved("int", ["null", "int"], null)).toThrow(/cannot read null as int/);
  expect(() => resolved("int", ["null", "string"], null)).toThrow(UsageError);
  expect(() => resolved(two, colour("RED"), "RED")).toThrow(
    /enum new.Colour has none of the symbols RED/,
  );
});

test("a record is refused where it contains one that cannot be read", () => {
  const record = (name: string, ...fields: object[]): object => ({ type: "record", name, fields });
  const list = (type: AvroSchema): AvroSchema => {
    const cask = record(
      "Cask",
      { name: "ale", type: ["null", "Ale"] },
      { name: "size", type: "int" },
    );
    return [record("Ale", { name: "cask", type: ["null", cask] }, { name: "x", type }), "Cask"];
  };
  const bytes = avroCodec(list("int")).encode({ Cask: { ale: { cask: null, x: 5 }, size: 3 } });
  expect(() => avroCodec(list("string"), { writers: [list("int")] }).decode(bytes)).toThrow(
    /refused at .*\/ale: .*field x: cannot read int as string/,
  );
});

test("a type of a union is read as the same one of another union, or as the first that takes it", () => {
  expect(resolved(["null", "string", "long"], ["long", "string"], 5)).toBe(5);
  expect(resolved(["null", "long", "int"], ["null", "int"], 5)).toEqual({ int: 5 });
  expect(resolved(["null", "double", "long"], "int", 5)).toEqual({ double: 5 });
  expect(resolved(["null", "string"], "string", "a")).toBe("a");
});

test("a number stays the same in every type that it may become", () => {
  for (const each of [-(2 ** 52) - 1, Number.MIN_SAFE_INTEGER, 2 ** 52 + 1, -1]) {
    expect(resolved("double", "long", each)).toBe(each);
    expect(resolved("float", "long", each)).toBe(each);
    expect(resolved(["null", "double"], "long", each)).toBe(each);
  }
  expect(resolved("double", "long", 2n ** 62n, { int64: "bigint" })).toBe(2 ** 62);
  expect(resolved("long", "int", 5, { int64: "bigint" })).toBe(5n);
  expect(resolved("double", "float", 0.5)).toBe(0.5);
});

test("fields are found by their aliases, and those that are left out are not looked into", () => {
  const writer = reading({ name: "count", type: "long" }, { name: "other", type: "long" });
  const bytes = avroCodec(writer, { int64: "bigint" }).encode({
    tank: "A",
    count: 5n,
    other: 2n ** 60n,
  });
  const reader = reading(
    { name: "note", type: ["null", "string"], default: null },
    { name: "amount", type: "double", aliases: ["count"] },
    { name: "same", type: "int", aliases: ["none"], default: 7 },
  );
  const arrived = avroCodec<object>(reader, { writers: [writer] }).decode(bytes);
  expect(arrived).toEqual({ tank: "A", note: null, amount: 5, same: 7 });
  expect(Object.keys(arrived)).toEqual(["tank", "note", "amount", "same"]);
});

test("a field may have the name of something that every object inherits", () => {
  const codec = avroCodec(reading({ name: "constructor", type: "string", default: "?" }));
  expect(codec.decode(codec.encode({ tank: "A" }))).toEqual({ tank: "A", constructor: "?" });
  const named = { tank: "A", constructor: "B" };
  expect(codec.decode(codec.encode(named))).toEqual(named);
});

test("a value whose getter encodes another one arrives whole", () => {
  const codec = avroCodec(older);
  const outer = {
    tank: "A",
    get celsius() {
      return codec.encode({ tank: "longer than the other one", celsius: 1 }).length;
    },
  };
  expect(codec.decode(codec.encode(outer))).toEqual({ tank: "A", celsius: 37 });
});

test("an error names the value that does not fit, and its place", () => {
  const list = avroCodec({ type: "array", items: older });
  expect(() => list.encode([value, { ...value, tank: 5 }])).toThrow(
    /value refused at \/1\/tank: 5 is not of the type string/,
  );
  expect(() => list.encode([value, { ...value, tank: "\ud800" }])).toThrow(
    /value refused at \/1\/tank: .* has half a surrogate pair/,
  );
  expect(() => list.encode([{ ...value, price: 3 }])).toThrow(
    "value refused at /0/price: the schema has no field of this name",
  );
  const long = avroCodec(reading({ name: "litres", type: "long" }));
  expect(() => long.encode({ tank: "A", litres: "50" })).toThrow(
    'value refused at /litres: "50" is not of the type long',
  );
  expect(() => avroCodec(["int", "long"]).encode(5)).toThrow(/union of int, long, in an object/);
});

test("a long is a number, or a bigint where that is wanted", () => {
  const bigints = avroCodec<bigint>("long", { int64: "bigint" });
  for (const each of [0n, -1n, 2n ** 63n - 1n, -(2n ** 63n)]) {
    expect(bigints.decode(bigints.encode(each))).toBe(each);
  }
  expect(() => bigints.encode(2n ** 63n)).toThrow(CodecError);
  expect(() => avroCodec<number>("long").decode(bigints.encode(2n ** 60n))).toThrow(CodecError);
  const numbers = avroCodec<number>("long");
  for (const each of [5, -(2 ** 52) - 1, Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER]) {
    expect(numbers.decode(bigints.encode(BigInt(each)))).toBe(each);
    expect(numbers.decode(numbers.encode(each))).toBe(each);
  }
});

test("a long with a logical type is a long like any other", () => {
  const time = { type: "long", logicalType: "timestamp-micros" };
  const before = -(2 ** 52) - 1;
  expect(avroCodec(time).decode(avroCodec(time).encode(before))).toBe(before);
  const bigints = avroCodec(time, { int64: "bigint" });
  expect(bigints.decode(bigints.encode(5n))).toBe(5n);
});

test("a float takes no finite number that would arrive as an infinite one", () => {
  const codec = avroCodec({ type: "array", items: ["null", { type: "float" }] });
  const numbers = [0.5, -3.4e38, Infinity, -Infinity, NaN, null];
  expect(codec.decode(codec.encode(numbers))).toEqual([
    0.5,
    Math.fround(-3.4e38),
    ...numbers.slice(2),
  ]);
  expect(() => codec.encode([1, 1e300])).toThrow(
    /refused at \/1.*: 1e\+300 is not of the type float/,
  );
  expect(() => avroCodec("float").encode(-3.5e38)).toThrow(CodecError);
  const reader = avroCodec("float", { writers: ["int"] });
  expect(reader.decode(avroCodec("int").encode(5))).toBe(5);
});

test("a long in a union is distinguished from other numbers by the name of its type", () => {
  const codec = avroCodec(["null", "int", "long", "double"]);
  for (const each of [null, { int: 5 }, { long: 5 }, { double: 5 }]) {
    expect(codec.decode(codec.encode(each))).toEqual(each);
  }
  const alone = avroCodec(["null", "string", "long"]);
  for (const each of [null, "5", 5]) expect(alone.decode(alone.encode(each))).toBe(each);
});

test("values other than plain data are refused, not sent as empty ones", () => {
  const codec = avroCodec({ type: "map", values: "double" });
  expect(() => codec.encode(new Map([["a", 1]]))).toThrow(/an instance of Map is not plain data/);
  expect(() => codec.encode(new Float64Array(2))).toThrow(/Float64Array is not plain data/);
});

test("an instance is refused if it has data that would be left out", () => {
  class Vessel {
    tank = "A";
  }
  class Measured extends Vessel {
    get celsius(): number {
      return 11;
    }
  }
  const codec = avroCodec(reading({ name: "celsius", type: "int", default: 9 }));
  expect(codec.decode(codec.encode(new Vessel()))).toEqual({ tank: "A", celsius: 9 });
  expect(() => codec.encode(new Measured())).toThrow(/property celsius is inherited/);
});

test("bytes are read as text only if they are UTF-8", () => {
  const writer = avroCodec<Uint8Array>("bytes");
  const codec = avroCodec("string", { writers: ["bytes"] });
  expect(codec.decode(writer.encode(Buffer.from("\ufeffé")))).toBe("\ufeffé");
  expect(() => codec.decode(writer.encode(Uint8Array.of(0xff, 0x41)))).toThrow(CodecError);
});

test("a key __proto__ is refused on both sides, as its value would be lost", () => {
  const codec = avroCodec({ type: "map", values: "int" });
  expect(() => codec.encode(JSON.parse('{ "__proto__": 1 }'))).toThrow(/refused at \/__proto__: /);
  const bytes = codec.encode({ __protO__: 1 });
  expect(codec.decode(bytes)).toEqual({ __protO__: 1 });
  bytes[bytes.lastIndexOf("O".charCodeAt(0))] = "o".charCodeAt(0);
  expect(() => codec.decode(bytes)).toThrow(/a key __proto__/);
});

test("an int has 32 bits", () => {
  const [codec, long] = [avroCodec("int"), avroCodec("long")];
  const bytesOf = (number: number): Uint8Array =>
    Uint8Array.of(...codec.encode(0).subarray(0, 10), ...long.encode(number).subarray(10));
  for (const each of [-(2 ** 31), 2 ** 31 - 1]) expect(codec.decode(bytesOf(each))).toBe(each);
  for (const each of [-(2 ** 31) - 1, 2 ** 31]) {
    expect(() => codec.decode(bytesOf(each))).toThrow(/an int of more than 32 bits/);
  }
});

test("the number of elements without bytes is limited", () => {
  const codec = avroCodec<null[]>({ type: "array", items: "null" });
  const some = Array.from({ length: 9_000 }, () => null);
  expect(codec.decode(codec.encode(some))).toEqual(some);
  const head = codec.encode([]).subarray(0, 10);
  const many = Uint8Array.of(...head, 0xfe, 0xff, 0xff, 0xff, 0x0f, 0);
  expect(() => codec.decode(many)).toThrow(/2147483647 elements, for which it is too short/);
});

test("a block of elements has the size that it announces, by which a reader may pass over it", () => {
  const writer = reading({ name: "dropped", type: { type: "array", items: "int" } });
  const codec = avroCodec(reading(), { writers: [writer] });
  const head = avroCodec(writer).encode({ tank: "", dropped: [] }).subarray(0, 10);
  // An empty text, then a block of one element, with its size.
  const bytesWith = (size: number): Uint8Array => Uint8Array.of(...head, 0, 0x01, size, 0x0a, 0);
  expect(codec.decode(bytesWith(0x02))).toEqual({ tank: "" });
  for (const size of [0x00, 0x04, 0x03]) {
    expect(() => codec.decode(bytesWith(size))).toThrow(/a block of 1 bytes that announces/);
  }
});

test("depthMax applies on both sides, and to cyclic values", () => {
  const node = { type: "record", name: "Node", fields: [{ name: "next", type: ["null", "Node"] }] };
  const codec = avroCodec(node, { depthMax: 3 });
  const nested = (levels: number): unknown => (levels === 0 ? null : { next: nested(levels - 1) });
  expect(codec.decode(codec.encode(nested(3)))).toEqual(nested(3));
  expect(() => codec.encode(nested(4))).toThrow(/nested more than 3 levels \(depthMax\)/);
  expect(() => codec.decode(avroCodec(node).encode(nested(4)))).toThrow(CodecError);
  const loop: { next?: unknown } = {};
  loop.next = loop;
  expect(() => avroCodec(node).encode(loop)).toThrow(CodecError);
});

test("schemas are compared by the rules of Avro", () => {
  const [one, two] = [avroCodec(older).schema, avroCodec(newer).schema];
  if (one === undefined || two === undefined) throw new Error("both have a schema");
  expect(one.notation).toBe("avro");
  expect(JSON.parse(two.text)).toMatchObject({ fields: [{}, {}, { default: "?" }] });
  expect(two.obstaclesFrom(one)).toEqual([]);
  expect(one.obstaclesFrom(two)).toEqual([{ path: "", reason: expect.stringContaining("int") }]);
});

test("a wrong call is a UsageError", () => {
  expect(() => avroCodec({ type: "recor" })).toThrow(UsageError);
  expect(() => avroCodec(older, { writers: [newer] })).toThrow(/cannot read one of writers/);
  expect(() => avroCodec(older, { int64: "both" as never })).toThrow(UsageError);
});

import { describe, expect, test } from "vitest";
import { dataClass, listOf, oneOf, pickleCodec, tupleOf } from "./pickle.ts";

const ascii = new TextEncoder();

test("text of protocol 0 has characters of four and of eight digits", () => {
  const read = (text: string): unknown => pickleCodec().decode(ascii.encode(`V${text}\n.`));
  expect(read("Pils \\U0001f37a")).toBe("Pils 🍺");
  expect(read("\\u00E9\\U0001F37A\\u005cU")).toBe("é🍺\\U");
});

test("undefined is refused where others would shift, and left out where a key is missing", () => {
  const codec = pickleCodec();
  for (const [value, place] of [
    [[1, undefined], "/1"],
    [{ a: [new Map([[1, undefined]])] }, "/a/0/0"],
    [new Set([undefined]), "/0"],
    [undefined, "its root"],
  ] as const) {
    expect(() => codec.encode(value)).toThrow(`value refused at ${place}: undefined`);
  }
  expect(codec.decode(codec.encode({ a: undefined, b: 1 }))).toStrictEqual({ b: 1 });
});

test("a field of any data that is undefined is None in Python, which has the attribute", () => {
  class Tank {
    label: unknown = undefined;
  }
  const codec = pickleCodec(dataClass(Tank, { label: "any" }, { python: "brewery:Tank" }));
  expect(codec.decode(codec.encode(new Tank()))).toEqual({ label: null });
});

test("codecs share the memory that short messages are cut from", () => {
  const [first, second] = [pickleCodec(), pickleCodec()].map((codec) => codec.encode(1).buffer);
  expect(first).toBe(second);
});

test("the time zone of a datetime that is unknown here is refused with advice", () => {
  // CPython 3.11.7: pickle.dumps(datetime(2026, 12, 18, 19, 0, tzinfo=ZoneInfo("Europe/Berlin")), 3)
  const zoned = Buffer.from(
    "8003636461746574696d650a6461746574696d650a7100430a07ea0c121300000000007101636275696c74696e730a" +
      "676574617474720a7102637a6f6e65696e666f0a5a6f6e65496e666f0a710358090000005f756e7069636b6c65" +
      "7104867105527106580d0000004575726f70652f4265726c696e71074b0186710852710986710a52710b2e",
    "hex",
  );
  expect(() => pickleCodec().decode(zoned)).toThrow(
    /ZoneInfo: send it by astimezone\(timezone.utc\)/,
  );
});

test("a float in digits is one that Python writes, however long the line is", () => {
  const read = (line: string): unknown => pickleCodec().decode(ascii.encode(`F${line}\n.`));
  for (const line of ["1", "1.", "-1.5", ".5", "1e+300", "2.5e-05"]) {
    expect(read(line)).toBe(Number(line));
  }
  expect(["nan", "inf", "-inf"].map(read)).toEqual([
    Number.NaN,
    Number.POSITIVE_INFINITY,
    Number.NEGATIVE_INFINITY,
  ]);
  for (const line of ["", ".", "1.5.", "e5", "Infinity", "__proto__", "constructor"]) {
    expect(() => read(line)).toThrow(/an invalid float/);
  }
  // With an expression that goes back for each digit it takes minutes.
  expect(() => read(`${"1".repeat(500_000)}x`)).toThrow(/an invalid float/);
});

test("a member of an Enum may be written as an attribute of it; nothing else of it may be named", () => {
  const colour = oneOf({ RED: 1 }, { python: "paint:Colour" });
  const codec = pickleCodec(tupleOf(colour, "any"));
  const attribute = (name: string): string =>
    `c__builtin__\ngetattr\n(cpaint\nColour\nV${name}\ntR`;
  const read = (name: string): unknown =>
    codec.decode(ascii.encode(`(${attribute(name)}${attribute(name)}t.`));
  expect(read("RED")).toEqual(["RED", "RED"]);
  for (const name of ["BLUE", "__class__"]) {
    expect(() => read(name)).toThrow(/it names paint\.Colour\..*, which is not registered/);
  }
});

describe("many instances cannot share a large state, which would be searched for each", () => {
  class Tank {
    label = "";
  }
  const tanks = pickleCodec(
    listOf(dataClass(Tank, { label: "string" }, { python: "brewery:Tank" })),
  );
  const count = 5_000;
  const label = "Vlabel\nVA\n";
  const large = `(${"NN".repeat(count)}${label}Vint\nI1\nd`;

  test.each([
    ["a dict", tanks, "brewery\nTank", large],
    ["a tuple with a large dict", tanks, "brewery\nTank", `(N${large}t`],
    ["a tuple that is itself large", tanks, "brewery\nTank", `(${"N".repeat(count)}(${label}dt`],
    ["that of a UUID", pickleCodec(), "uuid\nUUID", large],
  ])("%s", (_what, codec, type, state) => {
    const instances = "g1\n)Rg0\nb".repeat(count);
    const bytes = ascii.encode(`${state}p0\n0c${type}\np1\n0(${instances}l.`);
    expect(() => codec.decode(bytes)).toThrow(/expand to too much/);
  });
});

// Written by pickle.dumps of CPython 3.11.7.
test.each([
  [
    "defaultdict",
    "dict(value)",
    "8004953d000000000000008c0b636f6c6c656374696f6e73948c0b64656661756c74646963749493948c086275696c74696e73948c03696e74949394859452948c0161944b01732e",
  ],
  [
    "OrderedDict",
    "dict(value)",
    "80049529000000000000008c0b636f6c6c656374696f6e73948c0b4f726465726564446963749493942952948c0161944b01732e",
  ],
  [
    "Counter",
    "dict(value)",
    "80049528000000000000008c0b636f6c6c656374696f6e73948c07436f756e7465729493947d948c0161944b0173859452942e",
  ],
  [
    "deque",
    "list(value)",
    "8004951f000000000000008c0b636f6c6c656374696f6e73948c0564657175659493942952944b01612e",
  ],
  [
    "Decimal",
    "str(value)",
    "80049521000000000000008c07646563696d616c948c07446563696d616c9493948c03312e3594859452942e",
  ],
  [
    "time",
    "value.isoformat()",
    "80049522000000000000008c086461746574696d65948c0474696d65949394430601000000000094859452942e",
  ],
  [
    "timedelta",
    "value.total_seconds()",
    "80049524000000000000008c086461746574696d65948c0974696d6564656c74619493944b014b004b00879452942e",
  ],
])("the error for a %s recommends %s", (name, advice, hex) => {
  expect(() => pickleCodec().decode(Buffer.from(hex, "hex"))).toThrow(`${name}: send ${advice}`);
});

import { Message } from "capnp-es";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import * as schema from "../../test/support/capnp/specimen.capnp.ts";
import { defaults, everything } from "../../test/support/capnp/specimens.ts";
import { specimenVectors, vectorBytes } from "../../test/support/capnp/vectors.ts";
import { CodecError, UsageError } from "../util/errors.ts";
import { capnpCodec } from "./capnp.ts";

const specimen = capnpCodec(schema.Specimen, { enums: {} });
const tree = capnpCodec(schema.Tree);
const classes = new Map<string, unknown>(Object.entries(schema));

/** Of any of the structs; the type is that of most. */
function codecOf(struct: string): typeof specimen {
  return capnpCodec(classes.get(struct) as typeof schema.Specimen, { enums: {} });
}

/** Packs whole words, without joining those that are zero. */
function pack(bytes: readonly number[]): Uint8Array {
  const packed: number[] = [];
  for (let at = 0; at < bytes.length; at += 8) {
    const word = bytes.slice(at, at + 8);
    const tag = word.reduce((bits, byte, bit) => bits | (byte === 0 ? 0 : 1 << bit), 0);
    packed.push(tag, ...word.filter((byte) => byte !== 0));
    if (tag === 0 || tag === 0xff) packed.push(0);
  }
  return Uint8Array.from(packed);
}

describe("messages of the reference implementation", () => {
  test.each(specimenVectors)("$name: is read alike in one segment and in many", (vector) => {
    const codec = codecOf(vector.struct);
    const value = codec.decode(Buffer.from(vector.hex, "hex"));
    expect(codec.decode(Buffer.from(vector.hex_segments, "hex"))).toEqual(value);
    expect(codec.decode(codec.encode(value))).toEqual(value);
  });

  test.each(specimenVectors)("$name: is refused by name when packed", ({ struct, hex_packed }) => {
    const codec = codecOf(struct);
    const packed = Buffer.from(hex_packed, "hex");
    expect(() => codec.decode(packed)).toThrow(/packed Cap'n Proto message; have its sender/);
  });

  test.each([2, 20, 21, 1_000])("a packed one of %d segments is refused by name", (count) => {
    // As many segments of one word each; the numbers in the table are those of segments less one, then
    // the lengths.
    const table = Uint32Array.from({ length: (count + 2) & ~1 }, (_, at) => (at <= count ? 1 : 0));
    table[0] = count - 1;
    const words = [...Buffer.from(table.buffer)];
    const packed = [...words, ...Array.from({ length: count * 8 }, (_, at) => (at % 8 ? 0 : 7))];
    expect(() => tree.decode(pack(packed))).toThrow(/packed Cap'n Proto message; have its sender/);
  });

  test.each([
    ["void members of unions", { none: true, shape: { square: true } }],
    ["boolean member", { isReady: true }],
    ["text member", { word: "w" }],
    ["struct member", { branch: { label: "leaf", children: [] } }],
    ["group member", { range: { low: -3, high: 4 } }],
    ["list member", { several: ["one", "two"] }],
  ])("%s: only the member that is set exists", (name, set) => {
    const value = specimen.decode(vectorBytes(specimenVectors, name));
    expect(value).toEqual({ ...defaults, ...set });
  });
});

describe("compared with capnp-es", () => {
  test("capnp-es reads what plexo writes", () => {
    const message = new Message(specimen.encode(everything), false);
    const struct = message.getRoot(schema.Specimen);
    expect(struct.int64).toBe(everything.int64);
    expect(struct.isOn).toBe(false);
    expect(struct.text).toBe(everything.text);
    expect(struct.tree.children[1]?.children[0]?.label).toBe("c");
    expect(struct.texts.toArray()).toEqual(everything.texts);
    expect(struct.count).toBe(12);
    expect(struct.shape.circle).toBe(2.5);
  });

  test("plexo reads what capnp-es writes", () => {
    const message = new Message();
    const struct = message.initRoot(schema.Specimen);
    struct.isOn = false;
    struct.uint64 = 5n;
    struct.float32 = 0.5;
    struct.greeting = "hi";
    const places = struct._initPlaces(2);
    places.get(1).name = "second";
    struct._initRange().high = -7;
    expect(specimen.decode(new Uint8Array(message.toArrayBuffer()))).toEqual({
      ...defaults,
      isOn: false,
      uint64: 5n,
      float32: 0.5,
      greeting: "hi",
      places: [
        { name: "", visits: 0 },
        { name: "second", visits: 0 },
      ],
      range: { low: 0, high: -7 },
    });
  });

  test("the generated class is not changed", () => {
    const { size, ...found } = schema.Specimen._capnp;
    expect(size.dataByteLength).toBeGreaterThan(0);
    expect(found.defaultInt16.getInt16(0, true)).toBe(-300);
  });
});

describe("schemas that have changed", () => {
  const older = vectorBytes(specimenVectors, "older places");
  const newer = vectorBytes(specimenVectors, "newer places");
  const places = capnpCodec(schema.Places, { enums: {} });

  test("a field unknown to the sender has its default", () => {
    expect(places.decode(older)).toEqual({
      places: [
        { name: "a", visits: 0 },
        { name: "b", visits: 0 },
      ],
    });
    expect(capnpCodec(schema.NewerPlaces, { enums: {} }).decode(older).places[0]).toEqual({
      name: "a",
      visits: 0,
      rating: 2.5,
      photo: Uint8Array.of(),
      isFree: true,
    });
  });

  test("a field known only to the sender is ignored", () => {
    expect(places.decode(newer).places).toEqual([
      { name: "a", at: { x: 1, y: 2 }, visits: 3 },
      { name: "b", visits: 0 },
    ]);
  });

  test("a union that holds a member this schema does not have is refused", () => {
    const bytes = specimen.encode({ ...defaults, several: [] });
    const low = specimen.encode({ ...defaults, none: true });
    const index = bytes.findIndex((byte, at) => byte === 6 && low[at] === 0);
    bytes[index] = 99;
    expect(() => specimen.decode(bytes)).toThrow("its union holds member 99");
  });

  test("a struct in a union that was not written has its defaults", () => {
    const bytes = specimen.encode({ ...defaults, none: true });
    const other = specimen.encode({ ...defaults, several: [] });
    // The member that is held: `branch`, whose pointer is null.
    bytes[bytes.findIndex((byte, at) => byte === 0 && other[at] === 6)] = 4;
    const value = specimen.decode(bytes);
    expect(value).toEqual({ ...defaults, branch: { label: "", children: [] } });
    expect(specimen.decode(specimen.encode(value))).toEqual(value);
  });
});

describe("errors", () => {
  test("name the place in the value that does not fit, and the expected type", () => {
    const value = {
      ...everything,
      places: [
        { name: "a", visits: 1 },
        { name: "b", visits: -1 },
      ],
    };
    expect(() => specimen.encode(value)).toThrow(
      "value refused at /places/1/visits: -1, where an integer from 0 to 65535 belongs",
    );
  });

  test("name the place in the payload that is invalid", () => {
    const bytes = tree.encode({ label: "a", children: [{ label: "bcd", children: [] }] });
    bytes[Buffer.from(bytes).indexOf("bcd")] = 0xff;
    expect(() => tree.decode(bytes)).toThrow(/payload refused at \/children\/0\/label: .*UTF-8/);
  });

  test("a union wants exactly one member", () => {
    expect(() => specimen.encode(defaults)).toThrow("none given of none, count, isReady");
    const two = { ...defaults, count: 1, word: "w" };
    expect(() => specimen.encode(two)).toThrow("count and word given of");
  });

  test("a value that contains itself, and one too deep, are refused", () => {
    const ring = { label: "a", children: [] as object[] };
    ring.children.push(ring);
    expect(() => tree.encode(ring as never)).toThrow("nested more than 64 levels (depthMax)");
    const shallow = capnpCodec(schema.Tree, { depthMax: 1 });
    const deep = tree.encode({ label: "a", children: [], twin: { label: "b", children: [] } });
    expect(() => shallow.decode(deep)).toThrow(CodecError);
  });

  test("a value of the greatest possible depth works", () => {
    const codec = capnpCodec(schema.Tree, { depthMax: 500 });
    let value: Parameters<typeof codec.encode>[0] = { label: "", children: [] };
    for (let depth = 1; depth < 500; depth++) value = { label: "", children: [], twin: value };
    expect(codec.decode(codec.encode(value))).toEqual(value);
  });

  test("other classes than those of capnp-es, and fields that are not data, are refused at once", () => {
    class Other {}
    expect(() => capnpCodec(Other)).toThrow(UsageError);
    expect(() => capnpCodec(schema.Capable)).toThrow(
      "capnpCodec cannot carry the field unknown of Capable",
    );
    expect(() => capnpCodec(schema.Tree, { depthMax: 501 })).toThrow("from 1 to 500");
  });
});

test("a struct without fields differs from a null pointer", () => {
  const codec = capnpCodec(schema.Empty);
  expect(Buffer.from(codec.encode({})).toString("hex")).toBe("0000000001000000fcffffff00000000");
  expect(codec.decode(codec.encode({}))).toEqual({});
});

test("a Float32 takes no finite number that would arrive as an infinite one", () => {
  const infinite = { ...defaults, none: true, float32: -Infinity, floats: [Infinity] } as const;
  expect(specimen.decode(specimen.encode(infinite))).toEqual(infinite);
  const codecError =
    /refused at \/(float32|floats\/0): .*1e\+300, where a number up to 3.4e38 belongs/;
  expect(() => specimen.encode({ ...infinite, float32: 1e300 })).toThrow(codecError);
  expect(() => specimen.encode({ ...infinite, floats: [-1e300] })).toThrow(codecError);
});

test("numbers stay the same with any default of their field", () => {
  const numbers = fc.record({
    int16: fc.integer({ min: -(2 ** 15), max: 2 ** 15 - 1 }),
    int32: fc.integer({ min: -(2 ** 31), max: 2 ** 31 - 1 }),
    int64: fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }),
    uint8: fc.integer({ min: 0, max: 255 }),
    uint32: fc.integer({ min: 0, max: 2 ** 32 - 1 }),
    float32: fc.float(),
    float64: fc.double(),
    isOn: fc.boolean(),
    flags: fc.array(fc.boolean()),
  });
  fc.assert(
    fc.property(numbers, (given) => {
      const value = { ...defaults, ...given, none: true } as const;
      expect(specimen.decode(specimen.encode(value))).toEqual(value);
    }),
  );
});

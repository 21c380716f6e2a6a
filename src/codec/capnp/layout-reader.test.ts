import { expect, test } from "vitest";
import * as structs from "../../../test/support/capnp/specimen.capnp.ts";
import { UsageError } from "../../util/errors.ts";
import { capnpCodec } from "../capnp.ts";

const samples = [
  [structs.Tree, { label: "a", children: [{ label: "b", children: [] }], twin: undefined }],
  [structs.Place, { name: "here", at: { x: -1, y: 2 }, visits: 3 }],
  [structs.Order, { litres: 5 }],
  [structs.NewerOrder, { pallets: { count: 7 } }],
  [structs.AnyOrder, { cents: 2n ** 60n }],
];

test.each(samples)(
  "a codec made from the schema of another one understands it: %#",
  (type, value) => {
    const codec = capnpCodec(type, { enums: {} });
    const other = capnpCodec(codec.schema.text);
    expect(other.schema.text).toBe(codec.schema.text);
    expect(other.decode(codec.encode(value))).toEqual(codec.decode(codec.encode(value)));
    expect(other.encode(value)).toEqual(codec.encode(value));
    const told = { notation: "capnp", text: codec.schema.text };
    expect(codec.schema.obstaclesFrom(told)).toEqual([]);
  },
);

test("defaults of numbers are those of the schema", () => {
  const text = `struct A {  # 3 words, 0 pointers
  a :Int64 = -5;  # from bit 0
  b :Float32 = -0;  # from bit 64
  c :Bool = true;  # bit 96
  d :UInt16 = 7;  # from bit 112
  e :Float64 = NaN;  # from bit 128
}`;
  const codec = capnpCodec(text);
  expect(codec.schema.text).toBe(text);
  const value = { a: -5n, b: -0, c: true, d: 7, e: Number.NaN };
  const bytes = codec.encode(value);
  expect(bytes.subarray(16).every((byte) => byte === 0)).toBe(true);
  expect(codec.decode(bytes)).toEqual(value);
});

test("what is no definition is refused, and so is a default that it does not tell", () => {
  const { text } = capnpCodec(structs.Specimen, { enums: {} }).schema;
  const broken = "struct A {  # 1 words, 1 pointers\n  b :C;  # pointer 0\n}";
  for (const each of ["", "x", text, broken]) expect(() => capnpCodec(each)).toThrow(UsageError);
});

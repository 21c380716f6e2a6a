import { expect, test } from "vitest";
import { Namespace } from "../../core/namespace.ts";
import { Neuron } from "../../core/neuron.ts";
import { type Compatibility, compatible } from "../../inspect/schemas/compatible.ts";
import { pickleCodec } from "../pickle.ts";
import {
  type Composite,
  dataClass,
  listOf,
  mapOf,
  nullable,
  oneOf,
  optional,
  recordOf,
  type Shape,
  setOf,
  structuredCloneCodec,
  tupleOf,
} from "../structured-clone.ts";

class Cask {
  beer = "";
  litres = 0;
  sensor?: string | undefined;
  next: Cask | null = null;
}

const python = "__main__:Cask";
const older: Composite<Cask> = dataClass(
  Cask,
  { beer: "string", litres: "integer", next: () => nullable(older) },
  { python },
);
const newer: Composite<Cask> = dataClass(
  Cask,
  { beer: "string", litres: "number", sensor: optional("string"), next: () => nullable(newer) },
  { python },
);

function verdict(one: Shape, other: Shape, makeCodec: typeof structuredCloneCodec): Compatibility {
  const [before, after] = [one, other].map(
    (shape) => new Neuron("Cask", new Namespace("dev.brewery"), makeCodec(shape)),
  );
  if (before === undefined || after === undefined) throw new Error("there are two");
  return compatible(before, after);
}

test.each([
  ["structuredCloneCodec", structuredCloneCodec],
  ["pickleCodec", pickleCodec],
])("two versions of a class are compared: %s", (_name, makeCodec) => {
  expect(verdict(newer, newer, makeCodec)).toMatchObject({ backward: true, forward: true });
  expect(verdict(older, newer, makeCodec)).toEqual({
    backward: true,
    forward: false,
    obstacles: [
      { direction: "forward", path: "/litres", reason: "the reader takes integer, not number" },
    ],
  });
});

test("the text is a JSON Schema, with the classes by their names", () => {
  expect(JSON.parse(structuredCloneCodec(older).schema?.text ?? "")).toMatchObject({
    $ref: "#/$defs/Cask",
    $defs: {
      Cask: { properties: { beer: { type: "string" } }, required: ["beer", "litres", "next"] },
    },
  });
});

const samples: readonly (readonly [Shape, ...unknown[]])[] = [
  ["string", "a"],
  ["uuid", "6f1e7a5e-8bd2-11ee-b9d1-0242ac120002"],
  ["day", "2026-12-18"],
  ["number", 5, 1.5, 1e300],
  ["integer", 5],
  ["bigint", 5n, 2n ** 70n],
  ["boolean", true],
  ["bytes", Uint8Array.of(1)],
  ["date", new Date(5)],
  [newer, new Cask()],
  [listOf("string"), [], ["a", "b"]],
  [tupleOf("string", "string"), ["a", "b"]],
  [setOf("string"), new Set(["a"])],
  [setOf("any"), new Set([1])],
  [mapOf("string", "string"), new Map([["a", "b"]])],
  [mapOf("string", "any"), new Map([["a", 1]])],
  [mapOf("number", "string"), new Map([[1, "b"]])],
  [recordOf("string"), {}, { a: "b" }],
  [recordOf("any"), { a: 1 }],
  [nullable("date"), null, new Date(5)],
  [listOf(optional("string")), [undefined, "a"]],
  [oneOf(["a", "b"]), "a", "b"],
  [oneOf({ a: 1 }, { python: "paint:Color" }), "a"],
];

test.each([
  ["structuredCloneCodec", structuredCloneCodec],
  ["pickleCodec", pickleCodec],
])("versions reported as compatible can read each other: %s", (_name, makeCodec) => {
  for (const [writer, ...values] of samples) {
    expect(verdict(writer, writer, makeCodec)).toMatchObject({ backward: true });
    for (const [reader] of samples) {
      if (!verdict(writer, reader, makeCodec).backward) continue;
      for (const value of values) {
        const bytes = makeCodec(writer).encode(value);
        expect(() => makeCodec(reader).decode(bytes)).not.toThrow();
      }
    }
  }
});

test("a codec without a shape has no schema", () => {
  expect(structuredCloneCodec().schema).toBeUndefined();
  expect(pickleCodec().schema).toBeUndefined();
});

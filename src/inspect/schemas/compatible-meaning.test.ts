import { describe, expect, test } from "vitest";
import * as z from "zod";
import { avroCodec } from "../../codec/avro.ts";
import { readLayout } from "../../codec/capnp/layout-reader.ts";
import { CapnpSchema } from "../../codec/capnp/schema.ts";
import { jsonCodec } from "../../codec/json.ts";
import { jsonSchemaDocument } from "../../codec/json-schema/document.ts";
import { definitionSchema } from "../../codec/protobuf/definition-schema.ts";
import { Namespace } from "../../core/namespace.ts";
import { Neuron } from "../../core/neuron.ts";
import { compatible } from "./compatible.ts";

const neuronOf = (schema, options?) =>
  new Neuron("Thing", new Namespace("dev"), { ...jsonCodec(), schema }, options);
const zod = (schema) => jsonCodec(schema, { toWire: (value) => value }).schema;

/** The backward obstacles, as `change path`. */
function changes(older, newer) {
  return compatible(neuronOf(older), neuronOf(newer))
    .obstacles.filter(({ direction }) => direction === "backward")
    .map(({ change, path }) => `${change ?? "refused"} ${path}`);
}

const degrees = (unit) => z.number().meta({ unit });
const optional = z.number().optional();

describe("JSON Schema", () => {
  test.each([
    ["two fields", (each) => z.object({ min: each, max: each }), ["/min", "/max"]],
    ["a nullable field", (each) => z.object({ a: each.nullable() }), ["/a"]],
    ["an array", (each) => z.array(z.object({ a: each })), ["/*/a"]],
    ["a tuple", (each) => z.tuple([z.string(), each]), ["/1"]],
    ["a record", (each) => z.record(z.string(), each), ["/*"]],
    ["an intersection", (each) => z.object({ a: each }).and(z.object({ b: optional })), ["/a"]],
    ["a union", (each) => z.union([z.object({ b: z.string() }), z.object({ a: each })]), ["/a"]],
    [
      "a recursive type",
      (each) => {
        const tree = z.object({ a: each, next: z.lazy(() => tree).optional() });
        return tree;
      },
      ["/a"],
    ],
  ])("a changed unit in %s", (_, around, paths) => {
    const [older, newer] = ["°C", "°F"].map((unit) => zod(around(degrees(unit))));
    expect(changes(older, newer)).toEqual(
      expect.arrayContaining(paths.map((path) => `unit ${path}`)),
    );
    expect(changes(zod(around(z.number())), newer)).toEqual([]);
  });

  test("the reason names both units", () => {
    const { obstacles } = compatible(neuronOf(zod(degrees("°C"))), neuronOf(zod(degrees("°F"))));
    expect(obstacles.map(({ reason }) => reason)).toEqual([
      'the unit is "°C" for the writer and "°F" for the reader',
      'the unit is "°F" for the writer and "°C" for the reader',
    ]);
  });

  test.each([
    [
      "another default",
      { a: z.number().default(20) },
      { a: z.number().default(8) },
      ["default /a"],
    ],
    ["a first default", { a: z.number() }, { a: z.number().default(8) }, []],
    [
      "a generated default",
      { a: z.number().default(1.7e12) },
      { a: z.number().default(Date.now) },
      [],
    ],
    ["a rename", { a: z.number().default(20) }, { b: z.int().default(20) }, ["field /a"]],
    ["a field for one of another type", { a: optional }, { b: z.string().optional() }, []],
    ["a new field", { a: optional }, { a: optional, b: optional }, []],
    [
      "another label",
      { a: optional.meta({ label: "A" }) },
      { a: optional.meta({ label: "B" }) },
      [],
    ],
  ])("%s", (_, older, newer, expected) => {
    expect(changes(zod(z.object(older)), zod(z.object(newer)))).toEqual(expected);
  });

  const v1 = z.object({ target: degrees("°F").default(68) });
  const upgraded = (v2) =>
    z.union([v2, v1.transform(({ target }) => ({ celsius: (target - 32) / 1.8 }))]);

  test("a union with an upgrade reads both versions", () => {
    const v2 = z.object({ celsius: degrees("°C") });
    expect(upgraded(v2).parse({ target: 50 })).toEqual({ celsius: 10 });
    expect(changes(zod(v1), zod(upgraded(v2)))).toEqual([]);
    expect(changes(zod(v2), zod(upgraded(v2)))).toEqual([]);
    expect(changes(zod(upgraded(v2)), zod(upgraded(v2).describe("later")))).toEqual([]);
  });

  test("an upgrade that never runs, because the new version accepts old values, is reported", () => {
    const v2 = z.object({ celsius: degrees("°C").default(20) });
    expect(upgraded(v2).parse({ target: 50 })).toEqual({ celsius: 20 });
    expect(changes(zod(v1), zod(upgraded(v2)))).toEqual(["field /target"]);
  });

  test("unevaluated members depend on the named ones", () => {
    const tuple = (...types) =>
      jsonSchemaDocument({
        type: "array",
        prefixItems: types.map((type) => ({ type })),
        unevaluatedItems: { type: "string" },
      });
    expect(changes(tuple("boolean"), tuple("boolean", "number"))).toEqual(["refused "]);
    expect(changes(tuple("boolean", "number"), tuple("boolean"))).toEqual(["refused "]);
    expect(changes(tuple("integer"), tuple("number"))).toEqual([]);
    const closed = (properties) =>
      jsonSchemaDocument({ type: "object", allOf: [{ properties }], unevaluatedProperties: false });
    expect(changes(closed({ a: {} }), closed({ a: {}, b: {} }))).toEqual([]);
    expect(changes(closed({ a: {}, b: {} }), closed({ a: {} }))).toEqual(["refused "]);
  });
});

const time = (logicalType) => ({ name: "a", type: ["null", { type: "long", logicalType }] });
const double = (name, more?) => ({ name, type: "double", default: 20, ...more });

test.each([
  ["a rename", double("a"), double("b"), ["field /*/a"]],
  ["a rename with an alias", double("a"), double("b", { aliases: ["a"] }), []],
  ["another default of a field that is sent", double("a"), double("a", { default: 8 }), []],
  ["another unit", double("a", { unit: "°C" }), double("a", { unit: "°F" }), ["unit /*/a"]],
  ["a first unit", double("a"), double("a", { unit: "°F" }), []],
  ["another logical type", time("timestamp-millis"), time("timestamp-micros"), ["unit /*/a"]],
])("Avro: %s", (_, older, newer, expected) => {
  const list = (field) =>
    avroCodec({ type: "array", items: { type: "record", name: "dev.Row", fields: [field] } })
      .schema;
  expect(changes(list(older), list(newer))).toEqual(expected);
});

test.each([
  ["another number", "double a = 1;", "double a = 2;", ["field /a"]],
  ["another name and number", "double a = 1;", "double b = 2;", ["field /a"]],
  ["a field for one of another type", "double a = 1;", "string b = 2;", []],
  [
    "another number in an enum",
    "p.E a = 1;\nenum E {\nON = 1;\n}",
    "p.E a = 1;\nenum E {\nON = 2;\n}",
    ["field /a", "default /a"],
  ],
])("Protobuf: %s", (_, older, newer, expected) => {
  const message = (lines) =>
    definitionSchema(
      `// p.M\nsyntax = "proto3";\npackage p;\nmessage M {\n${lines.replace("p.E", "p.M.E")}\n}`,
    );
  expect(changes(message(older), message(newer))).toEqual(expected);
});

test("Cap'n Proto: a field with another name", () => {
  const struct = (name) =>
    new CapnpSchema(
      readLayout(`struct M {  # 1 words, 0 pointers\n  ${name} :Float64;  # from bit 0\n}`),
    );
  expect(changes(struct("celsius"), struct("kelvin"))).toEqual(["field /celsius"]);
});

test.each([
  ["tank", "site", false, false],
  ["tank", true, false, false],
  [({ tank }) => tank, ({ tank, site }) => `${site}/${tank}`, false, false],
  [({ tank }) => tank, "tank", true, true],
  ["tank", (value) => JSON.stringify(value), false, false],
  [undefined, "tank", true, true],
  [true, undefined, true, false],
])("keep: %s becomes %s", (older, newer, backward, forward) => {
  const schema = zod(z.object({ tank: z.string(), site: z.string() }));
  const result = compatible(neuronOf(schema, { keep: older }), neuronOf(schema, { keep: newer }));
  expect(result).toMatchObject({ backward, forward });
  expect(result.obstacles.filter(({ change }) => change !== "key")).toEqual([]);
});

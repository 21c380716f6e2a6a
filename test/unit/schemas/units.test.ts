/** Every tool finds the same unit in a schema. */
import { Ajv } from "ajv";
import { Namespace, Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import { jsonSchemaCodec } from "plexo/json-schema";
import { describe, expect, test } from "vitest";
import * as z from "zod";
import { shapeOf } from "../../../console/page/panels/schema/shape.ts";
import { DeviceType } from "../../../src/devices/home-assistant/device-type.ts";
import { Topics } from "../../../src/devices/home-assistant/topics.ts";
import { openHistory, topic } from "../../support/console/events.ts";
import { csvOf, described, message } from "../../support/exports.ts";

const unit = "°C";
const celsius = z.number().meta({ unit });
const ofZod = (t) => jsonCodec(z.object({ t }));
const $defs = {
  plain: { type: "number" },
  "in K": { type: "number", unit: "K" },
  "in °C": { type: "number", unit },
};
const ofSchema = (t) =>
  jsonSchemaCodec(
    { type: "object", properties: { t }, $defs },
    { ajv: new Ajv({ strict: false }) },
  );

const numbers = [
  ["a number", ofZod(celsius)],
  ["nullable", ofZod(celsius.nullable())],
  ["nullable, with the unit outside", ofZod(z.number().nullable().meta({ unit }))],
  ["optional", ofZod(celsius.optional())],
  ["nullish", ofZod(celsius.nullish())],
  ["with a default", ofZod(celsius.default(1))],
  ["nullable with a default", ofZod(celsius.nullable().default(null))],
  ["a nullable reference", ofZod(z.number().meta({ id: "Celsius", unit }).nullable())],
  ["an intersection", ofZod(z.intersection(z.number().min(0), celsius))],
  ["a union of constants", ofZod(z.union([z.literal(5).meta({ unit }), z.literal(6)]))],
  ["a $ref with a unit beside it", ofSchema({ $ref: "#/$defs/plain", unit })],
  ["a $ref whose unit is overridden", ofSchema({ $ref: "#/$defs/in%20K", unit })],
  ["a percent-encoded $ref", ofSchema({ $ref: "#/$defs/in%20%C2%B0C", title: "T" })],
  ["allOf", ofSchema({ allOf: [{ $ref: "#/$defs/plain" }, { unit }] })],
  ["oneOf with null", ofSchema({ oneOf: [{ type: "null" }, { type: "number", unit }] })],
].map(([name, codec]) => ({ name, codec, t: 5, path: "t", row: "t" }));

const nested = [
  ["in a nullable object", z.object({ a: celsius }).nullable()],
  [
    "in an intersection",
    z.intersection(z.object({ b: z.string() }).meta({ id: "B" }), z.object({ a: celsius })),
  ],
].map(([name, t]) => ({ name, codec: ofZod(t), t: { a: 5 }, path: "t.a", row: "t.a" }));

/** Home Assistant has no entity for these. */
const others = (
  [
    ["a union with a string", z.union([z.string(), celsius]), 5, "t", "t"],
    ["the elements of an array", z.array(celsius.nullable()), [5], "t.0", "t"],
    ["an array", z.array(z.number()).meta({ unit }), [5], "t.0", "t"],
    [
      "in a nullable array",
      z.array(z.object({ a: celsius })).nullable(),
      [{ a: 5 }],
      "t.0.a",
      "t.[].a",
    ],
  ] as const
).map(([name, schema, t, path, row]) => ({ name, codec: ofZod(schema), t, path, row }));

const rowsOf = (shape) => [shape, ...shape.children.flatMap(rowsOf)];

describe.each([...numbers, ...nested, ...others])("$name", ({ codec, t, path, row }) => {
  const schema = { notation: "json-schema", text: codec.schema.text };

  test("has its unit in the schema tab and the form", () => {
    const found = rowsOf(shapeOf(schema.text)).find((each) => each.path.join(".") === row);
    expect(found.unit).toBe(unit);
  });

  test("has its unit in a plot", () => {
    const history = openHistory();
    history.describe(0, { schema });
    history.send(1, { t });
    expect(history.queries.type({ topic }).fields).toMatchObject([{ path, unit }]);
  });

  test("has its unit in an export", async () => {
    const { lines } = await csvOf([described(0, schema), message(1, { t })]);
    expect(lines[0]).toContain(`"${path} (${unit})"`);
  });
});

test.each([...numbers, ...nested])("$name has its unit in Home Assistant", ({ codec }) => {
  const state = new Neuron("Tank", new Namespace("dev"), codec, { keep: true });
  const config = new DeviceType({ state }).configOf("", new Topics("cellar", "homeassistant"));
  const units = Object.values(JSON.parse(config).components).flatMap(
    (each) => each.unit_of_measurement ?? [],
  );
  expect(units).toEqual([unit]);
});

test("the form takes a nullable field as JSON, so that null can be entered", () => {
  const { text } = ofZod(celsius.min(-2).max(30).nullable()).schema;
  expect(shapeOf(text).children).toMatchObject([
    { kind: "other", typeText: "number or null", unit, range: "−2 to 30" },
  ]);
});

describe("variants with different units", () => {
  const variant = (kind, value) => z.object({ kind: z.literal(kind), value });
  const bar = z.number().meta({ unit: "bar" });
  const { text } = jsonCodec(
    z.discriminatedUnion("kind", [
      variant("heat", celsius),
      variant("pressure", bar),
      variant("ratio", z.number()),
    ]),
  ).schema;
  const schema = { notation: "json-schema", text };
  const values = [
    { kind: "heat", value: 20 },
    { kind: "ratio", value: 3 },
    { kind: "pressure", value: 1.2 },
  ];

  test("have their own lines and labels in the console", () => {
    const { describe: announce, send, queries } = openHistory();
    announce(0, { schema });
    for (const [index, value] of values.entries()) send(1 + index, value);
    const { lines } = queries.plot({ topic, field: "value", bucketCount: 5000 });
    expect(lines.map((line) => [line.unit, line.values])).toEqual([
      [unit, [20]],
      [undefined, [3]],
      ["bar", [1.2]],
    ]);
    expect(queries.rows({ rows: [{ topic }] })).toMatchObject([{ text: "1.2", unit: "bar" }]);
  });

  test("have their own columns in an export", async () => {
    const messages = values.map((value, index) => message(1 + index, value));
    const { lines } = await csvOf([described(0, schema), ...messages]);
    expect(lines.slice(0, 4).map((line) => line.split(",").slice(-3))).toEqual([
      ['"value (°C)"', '"value"', '"value (bar)"'],
      ["20", "", ""],
      ["", "3", ""],
      ["", "", "1.2"],
    ]);
  });

  test("give a Home Assistant entity no unit", () => {
    const inUnit = (name) => ({ properties: { t: { unit: name } } });
    const codec = jsonSchemaCodec(
      { type: "object", properties: { t: $defs.plain }, anyOf: [inUnit(unit), inUnit("bar")] },
      { ajv: new Ajv({ strict: false }) },
    );
    const state = new Neuron("Tank", new Namespace("dev"), codec, { keep: true });
    const config = new DeviceType({ state }).configOf("", new Topics("cellar", "homeassistant"));
    expect(config).toContain('"platform":"sensor"');
    expect(config).not.toContain("unit_of_measurement");
  });
});

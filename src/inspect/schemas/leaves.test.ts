import { expect, test } from "vitest";
import * as z from "zod";
import { avroCodec } from "../../codec/avro.ts";
import { jsonCodec } from "../../codec/json.ts";
import { readUnits } from "./declared-units.ts";
import { disputedIn, leavesOf } from "./leaves.ts";

const inUnit = (unit) => z.number().meta({ unit });
const unitsOf = ({ schema }, value) =>
  Object.fromEntries(leavesOf(value, readUnits(schema)).map(({ name, unit }) => [name, unit]));

test("an array has the unit on which its elements agree", () => {
  const [list, pair] = [z.array(inUnit("°F")), z.tuple([inUnit("°C"), inUnit("bar")])];
  const codec = jsonCodec(z.object({ list, empty: list, pair }));
  expect(unitsOf(codec, { list: [68, 69], empty: [], pair: [20, 1] })).toEqual({
    list: "°F",
    empty: "°F",
  });
});

test("Avro has units in fields, unions, arrays, maps, named records and times", () => {
  const probe = {
    type: "record",
    name: "Probe",
    fields: [{ name: "t", type: "double", unit: "K" }],
  };
  const fields = [
    { name: "a", type: probe },
    { name: "b", type: ["null", "Probe"] },
    { name: "level", type: ["null", "double"], unit: "l" },
    { name: "doses", type: { type: "array", items: { type: "double", unit: "ml" } } },
    { name: "times", type: { type: "map", values: { type: "int", unit: "s" } } },
    { name: "at", type: { type: "long", logicalType: "timestamp-micros" } },
  ];
  const codec = avroCodec({ type: "record", name: "R", namespace: "dev.brewery", fields });
  const value = { a: { t: 1 }, b: { t: 1 }, level: 1, doses: [1], times: { boil: 1 }, at: 1 };
  expect(unitsOf(codec, value)).toEqual({
    "a.t": "K",
    "b.t": "K",
    level: "l",
    doses: "ml",
    "times.boil": "s",
    at: "µs",
  });
});

test.each(['{"unit"', '{"unit":5,"type":"record","fields":[null,{}]}'])(
  "malformed Avro has no units: %s",
  (text) => {
    expect(unitsOf({ schema: { notation: "avro", text } }, { t: 1 })).toEqual({});
  },
);

test("two spellings of one unit are not disputed", () => {
  const disputed = (...units) => [
    ...disputedIn(units.map((unit) => [{ name: "t", value: 1, unit }])),
  ];
  expect([disputed("C", "°C"), disputed("°C", "°F")]).toEqual([[], ["t"]]);
});

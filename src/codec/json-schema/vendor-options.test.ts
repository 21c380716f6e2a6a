import { toStandardJsonSchema } from "@valibot/to-json-schema";
import { msgpackCodec } from "plexo/msgpack";
import * as v from "valibot";
import { expect, test } from "vitest";
import { z } from "zod";
import { compareSchemas } from "../compare-schemas.ts";
import { readFields } from "./fields.ts";

const schemaOf = (member) => msgpackCodec(z.object({ member })).schema;

test.each([
  ["a Map", z.map(z.string(), z.number()), z.string()],
  ["a Set", z.set(z.string()), z.number()],
  ["a class", z.instanceof(RegExp), z.string()],
  ["a limit of a bigint", z.bigint().max(5n), z.bigint()],
])("a reader with %s, which its schema lacks, is a doubt", (_, reader, writer) => {
  expect(compareSchemas(schemaOf(reader), schemaOf(writer))).toContainEqual({
    path: "/member",
    reason: "the reader checks more than its schema says",
    isDoubt: true,
  });
});

const celsius = { unit: "°C", maximum: 30 };
const decode = (tenths) => tenths / 10;
const encode = (degrees) => degrees * 10;
const tenthsOf = (input) => z.codec(input, z.number(), { decode, encode });
const tenths = tenthsOf(z.number());
const labelled = tenthsOf(z.number().max(300).meta({ unit: "0.1 °C" }));
const quantityOf = (schema, options = {}) => {
  const { unit, keywords } = readFields(msgpackCodec(schema, options).schema);
  return [unit, keywords.maximum];
};

test.each([
  ["a z.codec", tenths.meta(celsius)],
  ["an optional z.codec", tenths.meta(celsius).optional()],
  ["a nullable z.codec", tenths.nullable().meta(celsius)],
  ["a z.codec with an id", tenths.meta({ ...celsius, id: "Tenths" }).nullable()],
  ["an array of z.codec", z.array(tenths).meta(celsius)],
  ["a transform", z.number().transform(decode).meta(celsius), { toWire: encode }],
  ["a preprocess", z.preprocess(decode, z.number().meta(celsius)), { toWire: encode }],
  [
    "a transform of valibot",
    toStandardJsonSchema(v.pipe(v.number(), v.transform(decode), v.metadata(celsius))),
    { toWire: encode },
  ],
])("the unit and range of %s do not label the wire value", (_, schema, options = {}) => {
  expect(quantityOf(schema, options)).toEqual([undefined, undefined]);
});

test.each([
  ["alone", labelled],
  ["below those of the output", labelled.meta(celsius)],
  ["inside a wrapper", labelled.meta(celsius).optional().meta(celsius)],
])("the unit and range of a conversion's input are announced %s", (_, schema) => {
  expect(quantityOf(schema)).toEqual(["0.1 °C", 300]);
});

test("a transform without toWire keeps its unit, because it cannot change the number", () => {
  expect(quantityOf(z.number().transform(Math.abs).meta(celsius))).toEqual(["°C", 30]);
});

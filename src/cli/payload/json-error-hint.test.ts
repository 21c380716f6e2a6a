import { expect, test } from "vitest";
import { payloadReaderOf } from "./payload-text.ts";

test.each([
  ["{", /is incomplete/],
  ['  "a": 1,', /more than one value|comma/],
  ["[", /is incomplete/],
  ['{"a": 1,', /is incomplete/],
  ['{"a": "b', /is incomplete/],
  ['{"a":1}{"a":2}', /more than one value.*jq -c \./],
  ['{"a":1}, {"a":2}', /more than one value.*a line of its own, without commas/],
  ['"tank","celsius"', /more than one value.*mlr --icsv/],
  ["11,4", /more than one value.*mlr --icsv/],
  ['{"a":1},', /leave out the commas/],
  ["'{\"a\":1}'", /double quotes.*none around it/],
  ["{'a':1}", /double quotes/],
  ["{“a”:1}", /double quotes/],
  ['{"a":“b”}', /double quotes/],
  ["Temperatures", /leave out titles.*string_UTF-8/],
  ["tank,celsius", /leave out titles.*mlr --icsv/],
  ["---", /leave out titles/],
  ["{a:1}", /double quotes/],
  ["// exported", /leave out titles and comments/],
  ['{"a":1, }', /no comma before };/],
  ["[1,]", /no comma before ];/],
  ['{"a":NaN}', /^not JSON: Unexpected token 'N', [^;]*$/],
])("for the line %s, the error names the cure", async (line, cure) => {
  const read = await payloadReaderOf("dev.X.json");
  expect(() => read(line)).toThrow(cure);
});

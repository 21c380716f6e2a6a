import fc from "fast-check";
import { generateTypes } from "plexo/schemas";
import { expect, test } from "vitest";
import * as z from "zod";
import { snippetsOf } from "./code/snippets.ts";
import { compact, indented } from "./json-text.ts";
import { differenceOf } from "./messages/difference.ts";
import { shapeOf } from "./schema/shape.ts";
import { draftOf, jsonOf, readNumber } from "./send/draft.ts";
import { runsOf } from "./why/near-miss.ts";

const schema = JSON.stringify(
  z.toJSONSchema(
    z.object({
      id: z.number(),
      "a/b": z.string().max(3).optional(),
      cone: z.object({ isOn: z.boolean(), depth: z.number().gt(-1.5) }).optional(),
      tags: z.array(z.string()).optional(),
      owner: z.string().nullable().optional(),
    }),
  ),
);
const shape = shapeOf(schema);

test("indenting and compacting agree with JSON.stringify", () => {
  fc.assert(
    fc.property(fc.jsonValue({ maxDepth: 8 }), (value) => {
      const [short, long] = [JSON.stringify(value), JSON.stringify(value, null, 2)];
      expect([indented(short), compact(long)]).toEqual([long, short]);
    }),
  );
});

test("a difference finds the last digit of a long integer, and tells dotted names from nesting", () => {
  const { tokens, removed } = differenceOf(
    '{"n":[1,9007199254740993],"a.b":1}',
    '{"a":{"b":1},"n":[1,9007199254740992]}',
  );
  expect(tokens.filter(({ change }) => change)).toMatchObject([
    { change: "changed", text: "9007199254740993", previous: "9007199254740992" },
    { change: "added", text: "1" },
  ]);
  expect(removed).toEqual(["a.b"]);
});

test.each([
  '{"id":18446744073709551615}',
  '{"id":1,"a/b":"x","cone":{"isOn":false,"depth":0},"tags":["a,b"],"owner":null}',
])("a form gives back %s", (json) => {
  expect(jsonOf(shape, draftOf(shape, json))).toEqual({ json, problems: new Map() });
});

test.each(['{"id":1,"other":2}', '{"id":"1"}', '{"id":1,"a/b":""}', '{"a/b":"\\n"}', "[]", "{"])(
  "a form refuses %s, which it would change",
  (json) => expect(draftOf(shape, json)).toBeUndefined(),
);

test.each([
  [".5", "0.5"],
  ["5.", "5"],
  ["+5", "5"],
  ["05", "5"],
  [",5", "0.5"],
  ["5,", "5"],
  ["-0,125", "-0.125"],
  ["1013,250", "1013.250"],
  ["1,0480", "1.0480"],
  ["1,048", { problem: "1,048 is ambiguous. Enter 1048 or 1,0480." }],
  ["10,000", { problem: "10,000 is ambiguous. Enter 10000 or 10." }],
  ["-1,500", { problem: "-1,500 is ambiguous. Enter -1500 or -1,5." }],
  ...[".", "-", "e5", "1.500,5", "1,2,3", "9 5", "+-5"].map((text) => [
    text,
    { problem: "Enter a number, such as 12.5." },
  ]),
])("the typed number %s is read as %j", (text, expected) => {
  expect(readNumber(text)).toEqual(expected);
});

test("a number may be typed loosely, but not with an ambiguous comma", () => {
  const read = (text) => jsonOf(shape, new Map([["/id", text]]));
  expect([" −.5 ", "+007", "1e3", "18,5"].map((text) => read(text).json)).toEqual([
    '{"id":-0.5}',
    '{"id":7}',
    '{"id":1e3}',
    '{"id":18.5}',
  ]);
  for (const text of ["1,500", "1,500.5", "1,500,000", "0x10", "1e999", ""])
    expect(read(text).problems.size).toBe(1);
});

test("a schema that refers to itself many times has a bounded form", () => {
  const properties = Object.fromEntries(Array.from({ length: 50 }, (_, at) => [at, { $ref: "#" }]));
  const count = ({ children }) => children.reduce((sum, child) => sum + count(child), 1);
  expect(count(shapeOf(JSON.stringify({ properties })))).toBeLessThan(1000);
});

test.each([
  ["Temperature", "Temprature", "Temp[e]rature"],
  ["Temprature", "Temperature", "Temprature"],
  ["SetPoint", "Setpoint", "Set[P]oint"],
  ["Readings", "Reading", "Reading[s]"],
])("%s beside %s is marked as %s", (name, other, marked) => {
  const runs = runsOf(name, other);
  expect(runs.map(({ text, isDifferent }) => (isDifferent ? `[${text}]` : text)).join("")).toBe(
    marked,
  );
});

test.each([
  ["dev.Ask.custom", "dev.Reply.json", []],
  ["dev.Ask.json", "dev.Reply.custom", []],
  ["dev.Ask.json", "dev.Reply.json", [expect.stringContaining("plexus.ask(AskQuestion, ")]],
])(
  "the snippets for %s, with replies of %s, use no other type",
  async (topic, answerTopic, texts) => {
    const module = await generateTypes([{ topic, listeners: [{ answerTopic }] }]);
    const snippets = snippetsOf({ topic, codec: topic.split(".")[2], answerTopic }, module, []);
    expect(snippets.map(({ text }) => text)).toEqual(texts);
  },
);

test("a schema that doubles at each reference has a form in bounded time", () => {
  const $defs = Object.fromEntries(
    Array.from({ length: 60 }, (_, at) => {
      const next = { $ref: `#/$defs/d${at + 1}` };
      return [`d${at}`, { allOf: [next, next] }];
    }),
  );
  const properties = { a: { $ref: "#/$defs/d0" } };
  expect(shapeOf(JSON.stringify({ type: "object", properties, $defs })).children).toHaveLength(1);
});

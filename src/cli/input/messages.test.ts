import { PassThrough, Readable } from "node:stream";
import fc from "fast-check";
import { expect, test } from "vitest";
import { payloadReaderOf } from "../payload/payload-text.ts";
import { lineBytesMax } from "./lines.ts";
import { inputOfArguments, inputOfLines } from "./messages.ts";

async function sent(text: string, topic = "a.B.json"): Promise<string> {
  const [message] = inputOfArguments([text], await payloadReaderOf(topic));
  return new TextDecoder().decode(message?.payload);
}

test.each([
  ["{'tank':'A','n':12345678901234567890}", '{"tank":"A","n":12345678901234567890}'],
  [" ['a', {'b': 'it\\u0027s'}]", '["a", {"b": "it\\u0027s"}]'],
  [String.raw`['it\'s', 'C:\\']`, String.raw`["it's", "C:\\"]`],
  [`{"a":"it's 'so'"}`, `{"a":"it's 'so'"}`],
])("the argument %s is sent as %s", async (text, json) => {
  expect(await sent(text)).toBe(json);
});

test.each([
  ["cmd makes of JSON in single quotes", "'{n:1}'"],
  ["Windows PowerShell makes of it", "{n:1}"],
  ["has both kinds of quotes", `{'a':"b"}`],
  ["has an apostrophe in a string", "{'a':'it's'}"],
])("what %s is refused, with a form that works", async (_, text) => {
  await expect(sent(text)).rejects.toThrow(/not JSON: .*"{'n':1}"$/);
});

test("text keeps its single quotes", async () => {
  expect(await sent("{'a':1}", "a.B.string_UTF-8")).toBe("{'a':1}");
});

async function linesOf(input: string | Readable, topic = "a.B.json"): Promise<string[][]> {
  const stream = typeof input === "string" ? Readable.from([Buffer.from(input)]) : input;
  const messages = inputOfLines(stream, await payloadReaderOf(topic), new AbortController().signal);
  const found: string[][] = [];
  for await (const { place, payload } of messages)
    found.push([place, new TextDecoder().decode(payload)]);
  return found;
}

test("an indented value is one message, with all its digits", async () => {
  const input =
    '\ufeff{\r\n  "n": 12345678901234567890,\r\n\r\n  "s": "}\\""\r\n}\r\n\ufeff7\n[\n1]';
  expect(await linesOf(input)).toEqual([
    ["lines 1 to 5", '{\n  "n": 12345678901234567890,\n\n  "s": "}\\""\n}'],
    ["line 6", "7"],
    ["lines 7 to 8", "[\n1]"],
  ]);
});

test("indentation never changes the values", async () => {
  await fc.assert(
    fc.asyncProperty(fc.array(fc.jsonValue()), fc.nat(2), async (values, indent) => {
      const texts = values.map((value) => JSON.stringify(value, null, indent));
      expect((await linesOf(texts.join("\n"))).map(([, text]) => text)).toEqual(texts);
    }),
  );
});

test.each([
  ["{bad\n", /^line 1: not JSON/],
  ['{"a":1\n{"a":2}\n', /^lines 1 to 2: not JSON/],
  ['{"a":\n{"a":2}\n{"a":3}\n', /^lines 1 to 3: not JSON/],
  ['{"a":"b\n', /^line 1: not JSON: the value is incomplete/],
  ['{\n"a": 1,\n}\n', /^lines 1 to 3: not JSON: JSON allows no comma before }/],
])("%j is refused while the input is still open", async (text, error) => {
  const stream = new PassThrough();
  stream.write(text);
  await expect(linesOf(stream)).rejects.toThrow(error);
});

test("a value that the input cuts off is refused", async () => {
  await expect(linesOf('{\n"a": 1\n')).rejects.toThrow(/^lines 1 to 2: .* is incomplete/);
});

test("an indented value is as limited as a line", { tags: "long" }, async () => {
  const item = `"${"a".repeat(lineBytesMax / 4)}",\n`;
  await expect(linesOf(`[\n${item.repeat(4)}`)).rejects.toThrow(/^line 1: the value has more than/);
});

test("a bracket joins no lines of text", async () => {
  expect(await linesOf("{\n}\n", "a.B.string_UTF-8")).toHaveLength(2);
});

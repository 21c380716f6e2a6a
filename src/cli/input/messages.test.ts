import { expect, test } from "vitest";
import { payloadReaderOf } from "../payload/payload-text.ts";
import { inputOfArguments } from "./messages.ts";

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

import { expect, test } from "vitest";
import { UsageError } from "../../util/errors.ts";
import { TopicTemplate } from "./topic-template.ts";

const template = (text) => new TopicTemplate(text, "the topic");

test.each([
  ["tele/{tank}/SENSOR", "tele/+/SENSOR", "tele/tank 1.a/SENSOR", { tank: "tank 1.a" }],
  ["t/tilt_{color}", "t/+", "t/tilt_Red", { color: "Red" }],
  ["{a}-{b}.x", "+", "p-q-r.x", { a: "p", b: "q-r" }],
  ["z/{...name}", "z/+/#", "z/cellar/north", { name: "cellar/north" }],
  ["z/{...name}/{last}", "z/+/#", "z/a/b/c", { name: "a/b", last: "c" }],
  ["+/$state", "+/$state", "press/$state", {}],
])("%s subscribes to %s and matches %s", (text, filter, topic, captures) => {
  expect(template(text).filter).toBe(filter);
  expect(template(text).match(topic)).toEqual(captures);
});

test.each([
  ["a/{b}", "a/b/c"],
  ["a/{b}", "a/"],
  ["a/{...b}", "a"],
  ["t/tilt_{color}", "t/other"],
  ["ab{x}ba", "aba"],
  ["{a}-{b}", "p-"],
  ["z/{...name}/set", "z/a/b/get"],
])("%s does not match %s", (text, topic) => {
  expect(template(text).match(topic)).toBeUndefined();
});

test.each([
  "",
  "a/#",
  "a/b+",
  "a/{b",
  "a/{}",
  "{a}{b}",
  "{a}/{a}",
  "x{...a}",
  "{...a}/{...b}",
  "a\0",
])("the template %j is refused", (text) => {
  expect(() => template(text)).toThrow(UsageError);
});

test.each(["a/b", "+", "#", "", "a\0", "\ud800", "$SYS", "x".repeat(2_000), undefined, Number.NaN])(
  "the field %j is refused for publishing",
  (name) => {
    expect(() => template("{name}/set").formatForPublishing({ name })).toThrow(UsageError);
  },
);

test("numbers fill a level, and a spanning capture may contain slashes", () => {
  expect(template("{...a}/POWER{n}").formatForPublishing({ a: "x/y", n: 2 })).toBe("x/y/POWER2");
});

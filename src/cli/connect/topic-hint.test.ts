import { expect, test } from "vitest";
import { topicHint } from "./topic-hint.ts";

test.each([
  ["dev.plant.Pressure", '"dev.plant.Pressure.>"'],
  ["dev.plant", '"dev.plant.>"'],
  ["dev", '"dev.>"'],
  ["dev.plant.*", '"dev.plant.>"'],
  ["dev.*.Pressure", '"dev.*.Pressure.>"'],
  ["dev.plant.Pressure.jsonl", '"dev.plant.Pressure.jsonl.>"'],
])("for %s, which has no known codec, %s is suggested", (topic, proposal) => {
  expect(topicHint(topic)).toBe(
    `${topic} does not end in a known codec, such as json; did you mean ${proposal}?`,
  );
});

test.each([
  ["#", '">"'],
  ["dev/brewery/#", '"dev.brewery.>"'],
  ["dev/brewery/+", '"dev.brewery.>"'],
  ["dev/+/Temperature/json", '"dev.*.Temperature.json"'],
  ["dev/brewery/Temperature", '"dev.brewery.Temperature.>"'],
])("for %s, which is written as in MQTT, %s is suggested", (topic, proposal) => {
  expect(topicHint(topic)).toMatch(/^.* is written as in MQTT; /);
  expect(topicHint(topic)).toContain(`did you mean ${proposal}?`);
});

test.each([
  ">",
  "a/b.C.json",
  "dev.>",
  "dev.plant.Pressure.json",
  "dev.plant.*.string_UTF-8",
  "dev.plant.Pressure.structured-clone",
  "dev.plant.Pressure.json_brotli_xchacha20-poly1305",
  "dev.plant.Pressure.*",
  "dev.plant.*.*",
  "*",
])("%s needs no hint", (topic) => {
  expect(topicHint(topic)).toBeUndefined();
});

test("where only whole topics will do, no pattern is proposed", () => {
  expect(topicHint("dev.home.Door", true)).toContain('did you mean "dev.home.Door.json"?');
});

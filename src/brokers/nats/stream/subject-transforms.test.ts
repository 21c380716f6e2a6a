import { expect, test } from "vitest";
import { findDivertingTransform } from "./subject-transforms.ts";

const topic = "dev.brewery.Temperature.json";

test.each([
  ["dev.>", "archive.dev.>", topic, true],
  ["", "archive.>", "dev.>", true],
  ["dev.*.>", "dev.{{wildcard(1)}}.{{partition(3,1)}}.>", topic, true],
  ["dev.>", "archive.dev.>", `archive.${topic}`, false],
  ["dev.>", "archive.dev.>", ">", false],
  ["dev.*.>", "dev.{{wildcard(1)}}.{{partition(3,1)}}.>", "dev.brewery.2.>", false],
  ["dev.cellar.>", "archive.>", "dev.>", false],
  ["legacy.>", "dev.brewery.>", topic, false],
  ["dev.*.>", "dev.$1.>", topic, false],
  ["dev.*.*.*", "dev.{{split(1,-)}}", topic, false],
])("a transform from %j to %s diverts %s: %s", (src, dest, subject, isDiverted) => {
  const transform = { src, dest };
  const found = findDivertingTransform({ subjects: [">"], subject_transform: transform }, subject);
  expect(found).toBe(isDiverted ? transform : undefined);
});

test("a source's transform diverts a subject only if nothing else brings it", () => {
  const transform = { src: "dev.>", dest: "site.dev.>" };
  const source = { name: "A", subject_transforms: [transform] };
  expect(findDivertingTransform({ sources: [source] }, topic)).toBe(transform);
  expect(findDivertingTransform({ sources: [source] }, `site.${topic}`)).toBeUndefined();
  expect(findDivertingTransform({ sources: [source, { name: "B" }] }, topic)).toBeUndefined();
  expect(findDivertingTransform({ sources: [source], subjects: ["dev.>"] }, topic)).toBeUndefined();
});

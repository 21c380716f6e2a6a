import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { readCpuSeconds, readSlowestFiles } from "./step-times.js";

let folder: string;
let path: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "plexo-step-times-"));
  path = join(folder, "times");
});
afterEach(() => rmSync(folder, { recursive: true }));

test.each([
  ["dash", "0m0.000000s 0m0.250000s\n1m2.500000s 0m3.000000s\n"],
  ["bash with a decimal comma", "0m0,000s 0m0,250s\n1m2,500s 0m3,000s\n"],
])("the CPU time is the sum of the times that %s prints", (_shell, text) => {
  writeFileSync(path, text);
  expect(readCpuSeconds(path)).toBe(65.75);
});

test("the ten slowest files come in order, without an incomplete last line", () => {
  const lines = Array.from({ length: 12 }, (_, durationMs) => JSON.stringify({ durationMs }));
  writeFileSync(path, [...lines, '{"name'].join("\n"));
  const durationsMs = readSlowestFiles(path).map(({ durationMs }) => durationMs);
  expect(durationsMs).toEqual([11, 10, 9, 8, 7, 6, 5, 4, 3, 2]);
});

test("a step that has written nothing has no times", () => {
  expect(readCpuSeconds(path)).toBeUndefined();
  expect(readSlowestFiles(path)).toEqual([]);
});

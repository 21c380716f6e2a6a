import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import process from "node:process";
import { expect, onTestFinished, test } from "vitest";

test.each([
  ["--help", 0, /^usage: /],
  ["failing.mjs", 1, /The program failed on both/],
])("compare-release %s exits with %i", (argument, status, output) => {
  // A checkout whose build does nothing.
  const cwd = mkdtempSync(join(tmpdir(), "plexo-compare-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  mkdirSync(join(cwd, "scripts"));
  writeFileSync(join(cwd, "scripts", "build.js"), "");
  symlinkSync(resolve("test"), join(cwd, "test"), "junction");
  writeFileSync(join(cwd, "failing.mjs"), "process.exit(3);");
  const script = resolve("scripts/compare-release.js");
  const result = spawnSync(process.execPath, [script, argument], { cwd, encoding: "utf8" });
  expect(result).toMatchObject({ status, stdout: expect.stringMatching(output) });
});

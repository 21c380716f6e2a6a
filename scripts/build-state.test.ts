import { mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import process from "node:process";
import { afterEach, beforeEach, expect, test } from "vitest";
import { isBuildCurrent, recordBuild } from "./build-state.js";

const startedMs = Date.UTC(2026, 0, 1);
const before = new Date(startedMs - 1);
const after = new Date(startedMs + 1);
const files = [
  "src/io/listener.ts",
  "console/api.ts",
  "bench/pair.ts",
  "test/support/relay.ts",
  "package.json",
  "package-lock.json",
  "scripts/bundle.js",
  "scripts/bundle-console.js",
  "scripts/bundle-pure.js",
  "scripts/entry-points.js",
  "scripts/bundle-declarations.js",
  "tsconfig.base.json",
  "tsconfig.json",
  "src/tsconfig.build.json",
  "scripts/tsconfig.programs.json",
];
const sources = [...files, "src/io", "src", "console", "bench"];

const checkout = process.cwd();
let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "plexo-build-state-"));
  process.chdir(folder);
  for (const path of ["dist/index.js", "build/test/support/relay.js", ...files]) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, '{ "include": ["../bench"] }');
  }
  for (const path of sources) utimesSync(path, before, before);
});
afterEach(() => {
  process.chdir(checkout);
  rmSync(folder, { recursive: true });
});

test("a build that has not ended well is not current", () => {
  expect(isBuildCurrent()).toBe(false);
});

test("a build is current while all it reads is older", () => {
  recordBuild(startedMs);
  expect(isBuildCurrent()).toBe(true);
});

test.each(sources)("a change to %s since the build began makes it stale", (path) => {
  recordBuild(startedMs);
  utimesSync(path, after, after);
  expect(isBuildCurrent()).toBe(false);
});

test("packages installed in a folder of programs do not count", () => {
  mkdirSync("bench/node_modules/mitt", { recursive: true });
  utimesSync("bench/node_modules/mitt", after, after);
  utimesSync("bench", before, before);
  recordBuild(startedMs);
  expect(isBuildCurrent()).toBe(true);
});

test.each(["src/io/listener.ts", "test/support/relay.ts"])("%s removed makes it stale", (path) => {
  recordBuild(startedMs);
  rmSync(path);
  expect(isBuildCurrent()).toBe(false);
});

test.each(["dist", "build"])("a build without %s is not current", (made) => {
  recordBuild(startedMs);
  rmSync(made, { recursive: true });
  expect(isBuildCurrent()).toBe(false);
});

// @module-tag long
import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import process from "node:process";
import { pathToFileURL } from "node:url";
import { afterEach, beforeEach, expect, test } from "vitest";
import { readSlowestFiles } from "../../../scripts/step-times.js";

let folder: string;

function write(name: string, text: string): void {
  writeFileSync(join(folder, name), text);
}

function runVitest(...args: string[]): string {
  const vitest = [resolve("node_modules/vitest/vitest.mjs"), "run", "--root", folder];
  const env = { ...process.env, NO_COLOR: "1", FILE_TIMES: join(folder, "times.ndjson") };
  return spawnSync(process.execPath, [...vitest, ...args], { env, encoding: "utf8" }).stdout;
}

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "plexo-vitest-"));
  const scripts = pathToFileURL(resolve("scripts")).href;
  write(
    "vitest.config.js",
    `import { BriefReporter } from "${scripts}/brief-reporter.js";
    import { moduleCacheKey } from "${scripts}/module-cache-key.js";
    import { fileTimesReporter } from "${scripts}/step-times.js";
    export default {
      plugins: [moduleCacheKey],
      test: {
        name: "unit",
        globals: true,
        tags: [{ name: "long" }],
        experimental: { fsModuleCache: true, fsModuleCachePath: ${JSON.stringify(join(folder, "cache"))} },
        reporters: [new BriefReporter(), fileTimesReporter],
      },
    };`,
  );
});
afterEach(() => rmSync(folder, { recursive: true }));

test("the summary counts long tests separately from skipped tests, and says how to run them", () => {
  write("long.test.js", 'describe("long", { tags: "long" }, () => test("first", () => {}));');
  write(
    "mixed.test.js",
    `test("short", () => {});
    test("second", { tags: "long" }, () => {});
    test.skip("for another system", () => {});`,
  );
  const output = runVitest("--tags-filter=!long");
  expect(output).toContain("Test Files  1 passed (1)");
  expect(output).toContain("Tests  1 passed | 1 skipped (2)");
  expect(output).toMatch(/Left out {2}2 long tests.*\n +npx vitest run --project unit\n/);
  const timed = readSlowestFiles(join(folder, "times.ndjson"));
  expect(timed.map(({ name }) => name)).toContain("mixed.test.js");
});

test("the module cache hides no change to a source or to the compiler's settings", () => {
  const writeSettings = (useDefineForClassFields: boolean) =>
    write("tsconfig.json", JSON.stringify({ compilerOptions: { useDefineForClassFields } }));
  writeSettings(true);
  write("tank.ts", "export class Tank { celsius?: number }");
  write(
    "tank.test.js",
    `import { Tank } from "./tank.ts";
    test("fields", () => console.log(\`fields: [\${Object.keys(new Tank())}]\`));`,
  );
  expect(runVitest()).toContain("fields: [celsius]");
  expect(readdirSync(join(folder, "cache")).length).toBeGreaterThan(1);
  write("tank.ts", "export class Tank { litres?: number }");
  expect(runVitest()).toContain("fields: [litres]");
  writeSettings(false);
  expect(runVitest()).toContain("fields: []");
});

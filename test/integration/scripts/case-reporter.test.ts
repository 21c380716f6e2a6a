// @module-tag long
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, test } from "vitest";
import { readReport } from "../../../scripts/reports.js";

const reporter = pathToFileURL(resolve("scripts/case-reporter.js")).href;
const files = {
  "vitest.config.js": `
    import { caseReporter } from "${reporter}";
    export default { test: { globals: true, reporters: [caseReporter] } };`,
  "tests.test.js": `
    test("it works", () => {});
    test("it does not", () => { throw new Error("1 is not 2\\nfar from it"); });
    test.skip("it is not asked", () => {});
    test.todo("it may come");`,
  "broken.test.js": `throw new Error("no module b");`,
  "careless.test.js": `
    test("it leaves a promise to reject", async () => {
      void Promise.reject(new Error("nobody awaits this"));
      await new Promise((resolve) => setTimeout(resolve, 10));
    });`,
  "deadly.test.js": `test("it kills its process", () => { process.kill(process.pid, "SIGKILL"); });`,
};

test("each test that ran is a case, and so is each failure outside the tests", () => {
  const folder = mkdtempSync(join(tmpdir(), "plexo-cases-"));
  try {
    for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
    const path = join(folder, "report.json");
    const args = [resolve("node_modules/vitest/vitest.mjs"), "run", "--root", folder];
    const env = { ...process.env, CASE_REPORT: path };
    expect(spawnSync(process.execPath, args, { env }).status).toBe(1);
    const cases = readReport(path).map(({ name, ok, detail }) => [name, ok, detail]);
    expect(new Set(cases)).toEqual(
      new Set([
        ["tests.test.js: it works", true, ""],
        ["tests.test.js: it does not", false, "1 is not 2"],
        ["careless.test.js: it leaves a promise to reject", true, ""],
        ["broken.test.js", false, "no module b"],
        ["outside the tests", false, "nobody awaits this"],
        ["deadly.test.js: it kills its process", false, "has not ended"],
        [
          "outside the tests",
          false,
          "[vitest-pool]: Worker forks emitted error. Worker exited unexpectedly",
        ],
      ]),
    );
  } finally {
    rmSync(folder, { recursive: true });
  }
});

import { execFile } from "node:child_process";
import process from "node:process";
import { promisify } from "node:util";
import { expect, test } from "vitest";

test("the tests of values from other realms pass when they run in a realm of their own, as in Jest", async () => {
  const vitest = [
    "node_modules/vitest/vitest.mjs",
    "run",
    "--project=unit",
    "src/codec/realm.test.ts",
  ];
  const { CASE_REPORT: _, ...env } = process.env;
  const { stdout } = await promisify(execFile)(process.execPath, [...vitest, "--pool=vmThreads"], {
    env: { ...env, NO_COLOR: "1" },
  });
  expect(stdout).toMatch(/Tests {2}\d+ passed/);
});

/** Settings by every way in. test/release/settings/ runs the same scenes with earlier releases. */
import { readFileSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import { setUpPython } from "../python-driver.ts";
import { scenes } from "./scenes.ts";
import { configurations, testSite } from "./suite.ts";
import { current } from "./versions.ts";

beforeAll(setUpPython);

for (const configuration of configurations)
  testSite({ ...configuration, servers: current, clients: current });

test("Guarantees has these promises", () => {
  const page = readFileSync("docs/guarantees.md", "utf8");
  expect(scenes.filter(({ promise }) => !page.includes(`\n### ${promise}\n`))).toEqual([]);
});

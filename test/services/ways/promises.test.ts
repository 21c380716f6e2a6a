/** Every promise, by every way in. */
import { readFileSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import { setUpPython } from "./python-driver.ts";
import { scenes } from "./scenes.ts";
import { openSite } from "./site.ts";
import { ways } from "./ways.ts";

const rows = scenes.map(({ promise, run, lacks = [] }) => ({
  promise,
  cells: Array.from(ways, ([name, way]) => {
    const lack = lacks.find((each) => each.ways.includes(name));
    return { name, way, result: lack?.instead ?? "yes", run: lack?.run ?? run };
  }),
}));

beforeAll(setUpPython);

for (const { promise, cells } of rows) {
  for (const { name, way, result, run } of cells) {
    // oxlint-disable-next-line vitest/expect-expect -- The scene has the assertions.
    test.concurrent(`${promise}: ${name} (${result})`, async (context) => {
      await run(await openSite(way, context));
    });
  }
}

test("Guarantees shows these results", () => {
  const page = readFileSync("docs/guarantees.md", "utf8");
  const head = ["promise", ...ways.keys()];
  const body = rows.map(({ promise, cells }) => [promise, ...cells.map(({ result }) => result)]);
  const lines = [head, head.map(() => "---"), ...body].map((line) => `| ${line.join(" | ")} |`);
  expect(page.split("\n\n").find((part) => part.startsWith("| promise |"))).toBe(lines.join("\n"));
  for (const { promise } of rows) expect(page).toContain(`\n### ${promise}\n`);
});

import { readdirSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";

const files = readdirSync("test/unit/testing-page").filter(
  (name) => name.endsWith(".ts") && name !== "page.test.ts",
);

test.each(files)("the page on unit testing shows %s, which the tests run", (name) => {
  const page = readFileSync("docs/testing.md", "utf8");
  expect(page).toContain(`\`${name}\``);
  expect(page).toContain(
    `\`\`\`ts\n${readFileSync(`test/unit/testing-page/${name}`, "utf8")}\`\`\``,
  );
});

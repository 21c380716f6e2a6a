import { readFileSync } from "node:fs";
import { expect, test } from "vitest";

const [, ...sections] = readFileSync("docs/guarantees.md", "utf8").split(/^### /m);
const guarantees = sections.map((text) => [text.slice(0, text.indexOf("\n")), text]);

test.each(guarantees)("the guarantee '%s' links to tests that exist", (_, text) => {
  const links = [...text.matchAll(/\[([^\]]+)\]\(\.\.\/([^)]+\.ts)\)/g)];
  expect(links).not.toEqual([]);
  const missing = links.filter(([, title = "", path = ""]) => {
    // A link omits the placeholder with which the title of a table-driven test begins.
    const source = readFileSync(path, "utf8").replaceAll(/"(?:%s|seed %i:) /g, '"');
    return !source.includes(`"${title}"`);
  });
  expect(missing.map(([link]) => link)).toEqual([]);
});

import { readdirSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { openable } from "../../../src/plexus/openable.ts";
import { commandNamesIn, TestShell } from "../../support/cli/shell.ts";

function textOf(path: string): string {
  return readFileSync(new URL(`../../../${path}`, import.meta.url), "utf8");
}

test.each(["shared", "subscriber", "publisher"])(
  "the README shows the %s.mjs that the tests run",
  (name) => {
    const program = textOf(`examples/quickstart/${name}.mjs`);
    expect(textOf("README.md")).toContain(`\`\`\`js\n${program}\`\`\``);
  },
);

test.each([["protocols/epgm", "epgm"]])(
  "the page on %s shows the example that the tests run",
  (page, name) => {
    const example = textOf(`examples/${name}.ts`);
    const program = example.slice(example.indexOf("import"));
    expect(textOf(`docs/${page}.md`)).toContain(`\`\`\`ts\n${program}\`\`\``);
  },
);

test("the reference has a row for every entry point of the package", () => {
  const manifest = JSON.parse(textOf("package.json")) as { readonly exports: object };
  const entryPoints = Object.keys(manifest.exports).filter((key) => key !== "./package.json");
  const page = textOf("docs/README.md");
  for (const key of entryPoints) expect(page).toContain(`\n| \`plexo${key.slice(1)}\` |`);
});

test("the reference has a row for every scheme of a URL", () => {
  const page = textOf("docs/transports.md");
  for (const { schemes } of openable) {
    for (const scheme of schemes) expect(page).toContain(`\n| \`${scheme}://`);
  }
});

test("the reference has a row for every command", async () => {
  const { stdout } = await new TestShell().run("help");
  const names = commandNamesIn(stdout);
  expect(names).toContain("echo");
  const page = textOf("docs/cli.md");
  expect(names.filter((name) => !page.includes(`\n| \`${name} `))).toEqual([]);
});

test("the index links to every page in docs/", () => {
  const pages = readdirSync("docs", { encoding: "utf8", recursive: true })
    .map((path) => path.replaceAll("\\", "/"))
    .filter((path) => path.endsWith(".md") && path !== "README.md");
  expect(pages).toContain("protocols/zmtp.md");
  const index = textOf("docs/README.md");
  expect(pages.filter((path) => !index.includes(`](${path})`))).toEqual([]);
});

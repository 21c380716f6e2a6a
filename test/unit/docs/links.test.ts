import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";

/** Folders with documents, at any depth. Of the top folder, only its own files count. */
const folders = ["docs", "examples", "demo", "bench", "src", "test"];

const documents = [
  ...readdirSync("."),
  ...folders.flatMap((folder) =>
    readdirSync(folder, { encoding: "utf8", recursive: true }).map((path) => join(folder, path)),
  ),
].filter((path) => path.endsWith(".md"));

test("there are documents", () => {
  expect(documents).toContain("README.md");
  expect(documents).toContain(join("docs", "guide.md"));
});

test.each(documents)("all files that %s links to exist", (document) => {
  const targets = [...readFileSync(document, "utf8").matchAll(/\]\(([^)]+)\)/g)]
    .map(([, target = ""]) => target.replace(/#.*$/, ""))
    .filter((target) => target !== "" && !/^[a-z]+:/.test(target));
  expect(targets.filter((target) => !existsSync(join(dirname(document), target)))).toEqual([]);
});

/** As GitHub makes it. */
function anchorOf(heading: string): string {
  return heading
    .replaceAll(/\]\([^)]*\)/g, "")
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}\s_-]/gu, "")
    .replaceAll(" ", "-");
}

function anchorsIn(document: string): readonly string[] {
  return [...readFileSync(document, "utf8").matchAll(/^#+ (.*)$/gm)].map(([, heading = ""]) =>
    anchorOf(heading),
  );
}

test.each(documents)("all headings that %s links to exist", (document) => {
  const targets = [...readFileSync(document, "utf8").matchAll(/\]\(([^)#:]*)#([^)]+)\)/g)];
  const missing = targets.filter(([, path = "", anchor = ""]) => {
    const target = path === "" ? document : join(dirname(document), path);
    return target.endsWith(".md") && !anchorsIn(target).includes(anchor);
  });
  expect(missing.map(([link]) => link)).toEqual([]);
});

/** Returns the files of a folder, without those that tools have installed or generated there. */
function sourcesIn(folder: string): readonly string[] {
  return readdirSync(folder, { withFileTypes: true })
    .filter(({ name }) => !/^(\..*|node_modules|__pycache__|venv|dist|build|target)$/.test(name))
    .flatMap((entry) => {
      const path = join(folder, entry.name);
      if (entry.isDirectory()) return sourcesIn(path);
      return entry.isFile() ? [path] : [];
    });
}

/** Matches `docs/page.md`, `docs/page.md#anchor`, `"Heading" in docs/page.md` and `docs/page.md, "Heading"`. */
const reference = /(?:"([^"\n]+)" in )?\b(docs\/[\w/.-]+\.md)(?:#([\w-]+)|, "([^"\n]+)")?/g;

test("all pages and headings that messages, comments and examples name exist", () => {
  const references = ["src", "console", "clients", "examples", "scripts"]
    .flatMap(sourcesIn)
    .flatMap((file) =>
      [...readFileSync(file, "utf8").matchAll(reference)].map(
        ([, before, page = "", anchor, after]) => ({
          file,
          page,
          anchor,
          heading: before ?? after,
        }),
      ),
    );
  expect(references.length).toBeGreaterThan(10);
  const missing = references.filter(({ page, anchor, heading }) => {
    if (!existsSync(page)) return true;
    if (anchor !== undefined) return !anchorsIn(page).includes(anchor);
    if (heading === undefined) return false;
    // A message may quote only the first words of a heading.
    return !anchorsIn(page).some((each) => `${each}-`.startsWith(`${anchorOf(heading)}-`));
  });
  expect(missing).toEqual([]);
});

test("all files that ARCHITECTURE.md and the READMEs in src name exist", () => {
  const sources = ["src", "console"]
    .flatMap((folder) => readdirSync(folder, { encoding: "utf8", recursive: true }))
    .map((path) => `/${path.replaceAll("\\", "/")}`);
  const pages = ["ARCHITECTURE.md", ...documents.filter((path) => path.startsWith("src"))];
  const named = pages.flatMap((page) => [
    ...readFileSync(page, "utf8").matchAll(/`([\w/-]+\.ts)`/g),
  ]);
  expect(named.length).toBeGreaterThan(10);
  const missing = named
    .map(([, path = ""]) => path)
    .filter((path) => !sources.some((source) => source.endsWith(`/${path}`)));
  expect(missing).toEqual([]);
});

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";

/** Folders with documents, at any depth. Of the top folder, only its own files count. */
const folders = ["docs", "examples", "demo", "bench", "test"];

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

/** As GitHub makes them of headings. */
function anchorsIn(document: string): readonly string[] {
  return [...readFileSync(document, "utf8").matchAll(/^#+ (.*)$/gm)].map(([, heading = ""]) =>
    heading
      .replaceAll(/\]\([^)]*\)/g, "")
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}\s_-]/gu, "")
      .replaceAll(" ", "-"),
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

test("all files that ARCHITECTURE.md names exist", () => {
  const sources = ["src", "console"]
    .flatMap((folder) => readdirSync(folder, { encoding: "utf8", recursive: true }))
    .map((path) => `/${path.replaceAll("\\", "/")}`);
  const named = [...readFileSync("ARCHITECTURE.md", "utf8").matchAll(/`([\w/-]+\.ts)`/g)];
  expect(named.length).toBeGreaterThan(10);
  const missing = named
    .map(([, path = ""]) => path)
    .filter((path) => !sources.some((source) => source.endsWith(`/${path}`)));
  expect(missing).toEqual([]);
});

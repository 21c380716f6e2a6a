/** The manual's recipes for React and Next.js compile in a strict project with a bundler's settings. */
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import process from "node:process";
import { expect, onTestFinished, test } from "vitest";
import { tsc } from "../../../scripts/compiler.js";
import { blocksOf, blockWith } from "../../support/manual.ts";

const guide = "docs/web-pages.md";
const compilerOptions = {
  strict: true,
  target: "ES2022",
  module: "ESNext",
  moduleResolution: "bundler",
  jsx: "react-jsx",
  types: ["node", "vite/client"],
  skipLibCheck: true,
  noEmit: true,
};

/** The file that a block names in its first line. */
const nameOf = (block: string) => /^\/\/ (\S+\.tsx?)\n/.exec(block)?.[1];
const isForNext = (block: string) => /^(?:app\/|next\.|instrumentation)/.test(nameOf(block) ?? "");

test("all TSX of the manual compiles with each connection.ts, and so do the files for Next.js", () => {
  // Inside the checkout, where "plexo" is this package and React is installed.
  const root = mkdtempSync(resolve("build/recipes-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const write = (name: string, text: string) => {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), text);
  };

  const components = readdirSync("docs", { recursive: true })
    .filter((name) => name.endsWith(".md"))
    .flatMap((name) => blocksOf(join("docs", name), "tsx"))
    .filter((block) => !isForNext(block));
  expect(components.length).toBeGreaterThanOrEqual(3);
  const rendered = blockWith(guide, "emptyStore");
  const app = rendered.replace(/^export const client .*/m, blockWith(guide, "shared.client"));
  expect(app).not.toBe(rendered);
  const browser = blockWith(guide, "// connection.ts") + blockWith(guide, "import.meta.hot");
  const connections = { browser, rendered, app };
  for (const [folder, connection] of Object.entries(connections)) {
    write(`${folder}/types.ts`, blockWith(guide, "// types.ts"));
    write(`${folder}/connection.ts`, connection);
    for (const [index, block] of components.entries())
      write(`${folder}/${nameOf(block) ?? `block-${index}.tsx`}`, block);
  }
  const nextFiles = blocksOf(guide).filter(isForNext);
  expect(nextFiles.map(nameOf)).toEqual(
    expect.arrayContaining(["instrumentation.ts", "app/page.tsx", "app/actions.ts"]),
  );
  // Next.js is not installed, and the table is the reader's own.
  write("next.d.ts", 'declare module "next/server" { function connection(): Promise<void> }');
  write(
    "app/table.ts",
    "export declare function Table(props: { rows: { tank: string }[] }): null;",
  );
  for (const block of nextFiles) write(nameOf(block), block);
  write("tsconfig.json", JSON.stringify({ compilerOptions }));

  const result = spawnSync(process.execPath, [tsc, "-p", root], { encoding: "utf8" });
  expect(result).toMatchObject({ stdout: "", stderr: "", status: 0 });
});

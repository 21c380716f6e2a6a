/** The ways to get plexo into a page. None of them has any settings. */

import { execFile } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import process from "node:process";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { serve, servePage, type TestBrowser } from "../harness.ts";
import { bundle, type Site } from "../site.ts";
import { expectExchange } from "./exchange.ts";
import { openScene, pageSource } from "./scene.ts";

const sites = { esbuild: () => servePage(pageSource), Vite: viteSite, "an import map": plainSite };

export function buildTests(browser: TestBrowser): void {
  test.for(Object.entries(sites))(
    "a page made with %s exchanges messages, state and requests with its server",
    async ([, makeSite]) => {
      const { plexus, open } = await openScene(browser, await makeSite());
      await expectExchange(plexus, await open());
    },
  );
}

async function viteSite(): Promise<Site> {
  const project = mkdtempSync(join(tmpdir(), "plexo-vite-"));
  onTestFinished(() => rmSync(project, { recursive: true }));
  for (const name of ["dist", "package.json"]) {
    cpSync(name, join(project, "node_modules/plexo", name), { recursive: true });
  }
  for (const name of ["page.ts", "vocabulary.ts"]) {
    cpSync(new URL(name, import.meta.url), join(project, name));
  }
  const html = `<!doctype html><script type="module" src="./page.ts"></script>`;
  writeFileSync(join(project, "index.html"), html);
  const vite = resolve("node_modules/vite/bin/vite.js");
  const { stderr } = await promisify(execFile)(process.execPath, [vite, "build"], { cwd: project });
  expect(stderr, "warnings of Vite").toBe("");
  return await serve({ folder: join(project, "dist") });
}

/** The browser loads the files of `dist` as they are. */
async function plainSite(): Promise<Site> {
  const { exports } = JSON.parse(readFileSync("package.json", "utf8")) as {
    exports: Record<string, { default: string }>;
  };
  const imports = Object.fromEntries(
    ["", "/json", "/websocket"].map((path) => [
      `plexo${path}`,
      exports[`.${path}`]?.default.replace("./dist", ""),
    ]),
  );
  const html = `<!doctype html><script type="importmap">${JSON.stringify({ imports })}</script>
    <script type="module">${await bundle(pageSource, { external: ["plexo"] })}</script>`;
  return await serve({ files: { "/index.html": html }, folder: "dist" });
}

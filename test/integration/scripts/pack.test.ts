// @module-tag long
import { exec } from "node:child_process";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { gunzipSync } from "node:zlib";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { environment } from "../../support/set-up/packed-project.ts";

vi.setConfig({ testTimeout: 120_000 });

const tarball = "plexo-1.2.3.tgz";

/** A small checkout with the real script and hook. */
let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "plexo checkout "));
  const { postpack } = JSON.parse(readFileSync("package.json", "utf8")).scripts;
  const manifest = {
    name: "plexo",
    version: "1.2.3",
    type: "module",
    files: [],
    scripts: { postpack },
  };
  cpSync("scripts/pack.js", join(folder, "scripts/pack.js"));
  writeFileSync(join(folder, "scripts/build.js"), "");
  writeFileSync(join(folder, "package.json"), JSON.stringify(manifest));
  writeFileSync(join(folder, "README.md"), "See [the build](scripts/build.js).");
  writeFileSync(join(folder, "LICENSE"), "");
});
afterEach(() => rmSync(folder, { recursive: true }));

async function run(command: string, variables = {}): Promise<string> {
  const env = { ...environment, npm_config_update_notifier: "false", ...variables };
  return (await promisify(exec)(command, { cwd: folder, env })).stdout.trim();
}

const contentOf = (path: string): string => gunzipSync(readFileSync(join(folder, path))).toString();

test("npm pack gives the package of a release, and prints only its name", async () => {
  mkdirSync(join(folder, "out"));
  expect(await run("npm pack --silent --pack-destination out")).toBe(tarball);
  await run("node scripts/pack.js");
  const content = contentOf(`out/${tarball}`);
  expect(content).toContain("the build (`scripts/build.js` in the repository)");
  expect(content).not.toContain("postpack");
  expect(content).toBe(contentOf(".cache/plexo.tgz"));
});

test("a dry run writes no tarball", async () => {
  await run("npm pack --dry-run");
  expect(existsSync(join(folder, tarball))).toBe(false);
});

test("a failure leaves no tarball", async () => {
  rmSync(join(folder, "LICENSE"));
  await expect(run("npm pack")).rejects.toThrow("LICENSE");
  expect(existsSync(join(folder, tarball))).toBe(false);
});

test("the hook refuses to publish the folder, and names the right command", async () => {
  const hook = run("node scripts/pack.js --postpack", { npm_command: "publish" });
  await expect(hook).rejects.toThrow(`npm publish ./${tarball}`);
});

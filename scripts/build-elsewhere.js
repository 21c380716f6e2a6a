/**
 * Builds the package where its own tools are missing: Bun runs the script `prepare` of a dependency from a git
 * URL without its devDependencies. They are installed in a folder that is removed afterwards.
 */
import { spawnSync } from "node:child_process";
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";

/** What the build loads. */
const tools = [
  "@typescript/native/package.json",
  "esbuild",
  "rolldown",
  "rollup",
  "rollup-plugin-dts",
];

/** True if this folder, or one around it, has what the build needs. */
export function hasTools() {
  const { resolve } = createRequire(import.meta.url);
  try {
    for (const name of tools) resolve(name);
    return true;
  } catch {
    return false;
  }
}

export function buildElsewhere() {
  const folder = mkdtempSync(join(tmpdir(), "plexo-build-"));
  try {
    const isSource = (/** @type {string} */ path) => basename(path) !== "node_modules";
    cpSync(".", folder, { recursive: true, filter: isSource });
    run("npm ci --ignore-scripts --no-audit --no-fund", folder);
    run("node scripts/build.js", folder);
    cpSync(join(folder, "dist"), "dist", { recursive: true });
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/**
 * @param {string} command
 * @param {string} cwd
 */
function run(command, cwd) {
  const { status } = spawnSync(command, { cwd, shell: true, stdio: "inherit" });
  if (status !== 0) throw new Error(`${command} failed`);
}

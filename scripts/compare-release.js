/**
 * Runs one program on the previous release and on this checkout, and compares the output and the exit code.
 * Exits with 0 only if the program succeeds on both with the same output.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import process from "node:process";

const [program = "", ...args] = process.argv.slice(2);
const usage = "usage: node scripts/compare-release.js PROGRAM [ARGUMENT...]";
if (program === "--help" || program === "-h") {
  console.log(usage);
  process.exit(0);
}
if (!statSync(program, { throwIfNoEntry: false })?.isFile()) {
  if (program !== "") console.error(`${program} is not a file`);
  console.error(usage);
  process.exit(2);
}
execFileSync(process.execPath, ["scripts/build.js", "--if-stale"], { stdio: "inherit" });
// Not a static import, because the file exists only after a build.
/** @type {unknown} */
const built = await import(
  new URL("../build/test/support/previous-release.js", import.meta.url).href
);
const { installPreviousRelease, previousRelease } =
  /** @type {typeof import("../test/support/previous-release.ts")} */ (built);

// Within the repository, where the program finds the dependencies, and "plexo" means this checkout.
mkdirSync(".cache", { recursive: true });
const folder = mkdtempSync(resolve(".cache", "compare-"));
process.once("exit", () => rmSync(folder, { recursive: true, force: true }));

installPreviousRelease(join(folder, "release"));
const before = run("release");
const after = run("checkout");
if (before.result === after.result) {
  const verdict = after.ok
    ? `The results of ${previousRelease.version} and the checkout are equal.`
    : `The program failed on both ${previousRelease.version} and the checkout, with the same output.`;
  console.log(`${after.result}\n${verdict}`);
  process.exitCode = after.ok ? 0 : 1;
} else {
  const diff = ["--no-pager", "diff", "--no-index", "--text", "release.txt", "checkout.txt"];
  const { error } = spawnSync("git", diff, { cwd: folder, stdio: "inherit" });
  if (error !== undefined) throw error;
  console.log(`\nThe results of ${previousRelease.version} (-) and the checkout (+) differ.`);
  if (!before.ok && !after.ok) console.log("The program failed on both.");
  process.exitCode = 1;
}

/**
 * Runs a copy of the program in the folder `name`, and writes the result to `name`.txt.
 * @param {string} name
 */
function run(name) {
  const cwd = join(folder, name);
  const copy = join(cwd, basename(program));
  mkdirSync(cwd, { recursive: true });
  copyFileSync(program, copy);
  const { error, status, signal, stdout, stderr } = spawnSync(process.execPath, [copy, ...args], {
    cwd,
    encoding: "utf8",
    maxBuffer: 64 * 2 ** 20,
  });
  if (error !== undefined) throw error;
  const output = stderr === "" ? stdout : `${stdout}standard error:\n${stderr}`;
  const result = `${output.replaceAll(cwd, ".")}ended with ${status ?? signal}\n`;
  writeFileSync(`${cwd}.txt`, result);
  return { result, ok: status === 0 };
}

/**
 * Runs one program on the last release and on this checkout, and compares the output and the exit code.
 * Exits with 0 only if the program succeeds on both with the same output.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import process from "node:process";

const lastRelease = { version: "0.9.0", commit: "c535acbc" };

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

// Within the repository, where the program finds the dependencies, and "plexo" means this checkout.
mkdirSync(".cache", { recursive: true });
const folder = mkdtempSync(resolve(".cache", "compare-"));
process.once("exit", () => rmSync(folder, { recursive: true, force: true }));

installRelease(join(folder, "release"));
const before = run("release");
const after = run("checkout");
if (before.result === after.result) {
  const verdict = after.ok
    ? `The results of ${lastRelease.version} and the checkout are equal.`
    : `The program failed on both ${lastRelease.version} and the checkout, with the same output.`;
  console.log(`${after.result}\n${verdict}`);
  process.exitCode = after.ok ? 0 : 1;
} else {
  const diff = ["--no-pager", "diff", "--no-index", "--text", "release.txt", "checkout.txt"];
  const { error } = spawnSync("git", diff, { cwd: folder, stdio: "inherit" });
  if (error !== undefined) throw error;
  console.log(`\nThe results of ${lastRelease.version} (-) and the checkout (+) differ.`);
  if (!before.ok && !after.ok) console.log("The program failed on both.");
  process.exitCode = 1;
}

/** @param {string} project */
function installRelease(project) {
  const installed = join(project, "node_modules", "plexo");
  mkdirSync(installed, { recursive: true });
  const packed = `test/golden/plexo-${lastRelease.commit}.tgz`;
  execFileSync("tar", ["-xzf", packed, "-C", installed, "--strip-components=1"]);
  // Without a package of its own, the program would import the checkout.
  writeFileSync(join(project, "package.json"), JSON.stringify({ type: "module", private: true }));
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

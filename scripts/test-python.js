/**
 * Installs clients/python into a new virtual environment, and runs ruff, mypy and pytest on it.
 * Then tests the clients of the two newest releases with the current server, and the current client with their servers.
 * With `--older`, it tests the other releases instead.
 * It needs Python 3.11 or later. The variable PYTHON names another command than python3.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { cpSync, mkdirSync, symlinkSync } from "node:fs";
import { join, resolve } from "node:path";
import process from "node:process";
import { checkWithPython } from "./python-check.js";
import { finishWith } from "./reports.js";

const basePython = process.env["PYTHON"] ?? "python3";
const environment = resolve(".cache/python-client");
const python = join(environment, "bin/python");
const inPackage = /** @type {const} */ ({ cwd: "clients/python", stdio: "inherit" });
const checks = ["ruff check", "ruff format --check", "mypy", "pytest -q"];
const newestReleases = { "0.8.0": "034bba3e", "0.9.0": "c535acbc" };
const olderReleases = { "0.6.0": "6398ae39", "0.7.0": "05e4eeb2" };
const releases = process.argv.includes("--older") ? olderReleases : newestReleases;
/** Leaves out the tests that need no server, and those of the current manual. */
const acrossVersions = "pytest -q --ignore=tests/test_types.py --ignore=tests/test_manual.py";

execFileSync(process.execPath, ["scripts/build.js", "--if-stale"], { stdio: "inherit" });
await installVenvIfMissing();
execFileSync(basePython, ["-m", "venv", "--clear", environment], inPackage);
execFileSync(
  python,
  ["-m", "pip", "install", "-q", "-r", "tests/requirements.txt", "."],
  inPackage,
);

const cases = [];
for (const command of checks) cases.push(await checkWithPython(python, command, command));
for (const [version, commit] of Object.entries(releases)) {
  // These tests often wait, so both directions run at once. Each has its own folder and server.
  const directions = await Promise.all([
    checkWithPython(
      python,
      `client of ${version}, current server`,
      acrossVersions,
      withReleasedClient(commit),
    ),
    checkWithPython(
      python,
      `current client, server of ${version}`,
      acrossVersions,
      withReleasedServer(commit),
    ),
  ]);
  cases.push(...directions);
}
finishWith(cases);

/** Debian's Python needs a separate package to create environments. */
async function installVenvIfMissing() {
  if (spawnSync(basePython, ["-c", "import ensurepip"]).status === 0) return;
  // Not a static import, because the file exists only after a build.
  /** @type {unknown} */
  const built = await import(
    new URL("../build/test/support/set-up/debian.js", import.meta.url).href
  );
  const debian = /** @type {typeof import("../test/support/set-up/debian.ts")} */ (built);
  if (await debian.mayInstallFromDebian()) await debian.installFromDebian(["python3-venv"]);
}

/**
 * The tests start the server in the `dist` beside `clients`. PYTHONPATH precedes the installed client.
 * @param {string} commit
 */
function withReleasedClient(commit) {
  const root = unpack(`plexo-connect-${commit}`);
  symlinkSync(resolve("dist"), join(root, "dist"));
  const cwd = join(root, inPackage.cwd);
  return { cwd, env: { ...process.env, PYTHONPATH: join(cwd, "src") } };
}

/** @param {string} commit */
function withReleasedServer(commit) {
  const cwd = join(unpack(`plexo-${commit}`), "package", inPackage.cwd);
  for (const part of ["pyproject.toml", "tests"]) {
    cpSync(join(inPackage.cwd, part), join(cwd, part), { recursive: true });
  }
  return { cwd };
}

/**
 * Unpacks an archive of test/golden into the environment, which each run clears, and returns its folder.
 * @param {string} name
 */
function unpack(name) {
  const folder = join(environment, name);
  mkdirSync(folder);
  execFileSync("tar", ["-xzf", `test/golden/${name}.tgz`, "-C", folder]);
  return folder;
}

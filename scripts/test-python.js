/**
 * Installs clients/python into a new virtual environment, and runs ruff, mypy and pytest on it.
 * It needs Python 3.11 or later. The variable PYTHON names another command than python3.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { join, resolve } from "node:path";
import process from "node:process";
import { checkWithPython } from "./python-check.js";
import { finishWith } from "./reports.js";

const basePython = process.env["PYTHON"] ?? "python3";
const environment = resolve(".cache/python-client");
const python = join(environment, "bin/python");
const inPackage = /** @type {const} */ ({ cwd: "clients/python", stdio: "inherit" });
const checks = ["ruff check", "ruff format --check", "mypy", "pytest -q"];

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

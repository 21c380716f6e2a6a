/**
 * Installs clients/python into a new virtual environment, and runs ruff, mypy and pytest on it.
 * It needs Python 3.11 or later. The variable PYTHON names another command than python3.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { join, resolve } from "node:path";
import process from "node:process";
import { finishWith } from "./reports.js";

const environment = resolve(".cache/python-client");
const python = join(environment, "bin/python");
const inPackage = /** @type {const} */ ({ cwd: "clients/python", stdio: "inherit" });
const checks = ["ruff check", "ruff format --check", "mypy", "pytest -q"];

execFileSync(process.execPath, ["scripts/build.js", "--if-stale"], { stdio: "inherit" });
execFileSync(process.env["PYTHON"] ?? "python3", ["-m", "venv", "--clear", environment], inPackage);
execFileSync(
  python,
  ["-m", "pip", "install", "-q", "-r", "tests/requirements.txt", "."],
  inPackage,
);

finishWith(
  checks.map((name) => {
    const { status, signal } = spawnSync(python, ["-m", ...name.split(" ")], inPackage);
    const ok = status === 0;
    return { name, ok, detail: ok ? "" : `it ended with ${status ?? signal}` };
  }),
);

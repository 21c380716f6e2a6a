/**
 * Tests the Python client on the oldest and the newest supported Python, each with the oldest and the newest
 * libraries that pyproject.toml allows. Arguments name other versions of Python. Needs micromamba or uv.
 */
import { execFileSync } from "node:child_process";
import { rmSync } from "node:fs";
import { resolve } from "node:path";
import process from "node:process";
import { obtainPython } from "./obtain-python.js";
import { checkWithPython } from "./python-check.js";
import { finishWith } from "./reports.js";

const versions = process.argv.length > 2 ? process.argv.slice(2) : ["3.11", "3.15"];
const resolutions = { oldest: "lowest-direct", newest: "highest" };
const tools = ["pytest", "pytest-asyncio", "pytest-timeout"];
const inPackage = /** @type {const} */ ({ cwd: "clients/python", stdio: "inherit" });

execFileSync(process.execPath, ["scripts/build.js", "--if-stale"], { stdio: "inherit" });

const cases = [];
for (const version of versions) {
  // These tests often wait, so both sets of libraries run at once.
  const checks = Object.entries(resolutions).map(([age, resolution]) =>
    checkWithPython(
      install(version, resolution),
      `Python ${version}, ${age} libraries`,
      "pytest -q",
    ),
  );
  cases.push(...(await Promise.all(checks)));
}
finishWith(cases);

/**
 * Installs the client into a new virtual environment, and returns its Python.
 * @param {string} version
 * @param {string} resolution How uv chooses the versions of the libraries.
 */
function install(version, resolution) {
  const { uv, python } = obtainPython(resolve(".cache/pythons", version), version);
  const environment = resolve(".cache/pythons", `${version}-${resolution}`);
  rmSync(environment, { recursive: true, force: true });
  execFileSync(uv, ["venv", "-q", "-p", python, environment], inPackage);
  const installations = [
    // A library that is older than this Python may have no wheel for it. uv then takes the next that has one.
    [`--resolution=${resolution}`, "--only-binary=:all:", "--all-extras", "-r", "pyproject.toml"],
    ["-q", "-c", "tests/requirements.txt", ...tools],
    ["-q", "--no-deps", "--reinstall", "."],
  ];
  for (const args of installations) {
    execFileSync(uv, ["pip", "install", "-p", environment, ...args], inPackage);
  }
  return `${environment}/bin/python`;
}

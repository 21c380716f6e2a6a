/** obtainPython: gets a version of Python through micromamba or uv. */
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync } from "node:fs";

/**
 * Returns the uv to use, and its argument for that Python. uv finds an installed version, or downloads it.
 * @param {string} folder Where micromamba installs both. They stay until that folder is deleted.
 * @param {string} version Such as "3.11".
 * @returns {{ uv: string, python: string }}
 */
export function obtainPython(folder, version) {
  const installed = { uv: `${folder}/bin/uv`, python: `${folder}/bin/python` };
  if (Object.values(installed).every((path) => existsSync(path))) return installed;
  if (isOnPath("micromamba")) {
    const args = ["create", "-q", "-y", "-p", folder, "-c", "conda-forge"];
    execFileSync("micromamba", [...args, `python=${version}`, "uv"], { stdio: "inherit" });
    return installed;
  }
  if (isOnPath("uv")) return { uv: "uv", python: version };
  throw new Error(`This step needs Python ${version}; install micromamba or uv, which can get it`);
}

/** @param {string} program */
function isOnPath(program) {
  return spawnSync(program, ["--version"], { stdio: "ignore" }).status === 0;
}

/** Installation state: checks whether node_modules has the packages of package-lock.json. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";

/**
 * @typedef {object} LockedPackage
 * @property {string} [version]
 * @property {string} [integrity]
 * @property {boolean} [optional]
 * @property {string[]} [os]
 * @property {string[]} [cpu]
 * @property {string[]} [libc]
 */

/** npm lists the installed packages in this file, after it has installed all of them. */
export const installationRecord = "node_modules/.package-lock.json";

/**
 * Returns false if an installation is missing, was interrupted, omitted packages, or followed another
 * lock file. It compares contents, because git changes the times of files.
 */
export function isInstallationCurrent() {
  try {
    const installed = packagesIn(installationRecord);
    return Object.entries(packagesIn("package-lock.json")).every(([folder, wanted]) => {
      const isProject = folder === "";
      const found = installed[folder];
      if (found === undefined) return isProject || !isRequired(wanted);
      const isSame = found.version === wanted.version && found.integrity === wanted.integrity;
      return isSame && existsSync(join(folder, "package.json"));
    });
  } catch {
    // A file is missing or malformed. `npm ci` replaces the record, or explains the lock file's problem.
    return false;
  }
}

/**
 * The binaries of compilers are optional packages, but the build needs those for this platform.
 * @param {LockedPackage} locked
 */
function isRequired({ optional = false, os = [], cpu = [], libc }) {
  if (!optional) return true;
  return os.includes(process.platform) && cpu.includes(process.arch) && libc === undefined;
}

/** @param {string} lockFile */
function packagesIn(lockFile) {
  const text = readFileSync(lockFile, "utf8");
  return /** @type {{ packages: Record<string, LockedPackage> }} */ (JSON.parse(text)).packages;
}

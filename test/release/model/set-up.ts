/** Installs Spin and the C compiler that it needs from Debian, if they are missing and we may do so. */
import { installFromDebian, mayInstallFromDebian } from "../../support/set-up/debian.ts";
import { run, runs } from "../../support/set-up/process.ts";

/**
 * @returns The version of Spin.
 * @throws {Error} (rejects) if one is missing, and cannot be installed. The message says how to get it.
 */
export async function setUpSpin(): Promise<string> {
  const missing = await missingPackages();
  if (missing.length > 0 && (await mayInstallFromDebian())) await installFromDebian(missing);
  const stillMissing = await missingPackages();
  if (stillMissing.length > 0) {
    throw new Error(
      `the model check needs ${stillMissing.join(" and ")} on the path. On Debian as root: ` +
        `apt-get install ${stillMissing.join(" ")}; Spin for others is at spinroot.com`,
    );
  }
  return (await run("spin", ["-V"])).trim();
}

/** The Debian packages of the missing commands. */
async function missingPackages(): Promise<string[]> {
  const missing: string[] = [];
  if (!(await runs("spin", ["-V"]))) missing.push("spin");
  if (!(await runs("gcc", ["--version"]))) missing.push("gcc", "libc6-dev");
  return missing;
}

/** The previous release of this package, which shows what an upgrade changes. */
import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

export const previousRelease = { version: "0.10.0", archive: "test/golden/plexo-0de5657a.tgz" };

/**
 * Makes a folder a project whose programs import the previous release as "plexo".
 * @param project A folder within the repository, where the release finds its dependencies.
 */
export function installPreviousRelease(project: string): void {
  const installed = join(project, "node_modules", "plexo");
  mkdirSync(installed, { recursive: true });
  execFileSync("tar", ["-xzf", previousRelease.archive, "-C", installed, "--strip-components=1"]);
  // Without a package of their own, the programs would import this checkout.
  writeFileSync(join(project, "package.json"), JSON.stringify({ type: "module", private: true }));
}

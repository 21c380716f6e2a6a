/** BuiltPackage: a build of the current sources, for tests that start other processes. */
import { execFileSync } from "node:child_process";
import { copyFileSync, cpSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import process from "node:process";
import { isBuildCurrent } from "../../scripts/build-state.js";

export class BuiltPackage {
  readonly #directory: string;

  /**
   * Copies `dist`, because the next build replaces it. If `dist` is older than the sources, builds a
   * new one, without checking types.
   */
  constructor() {
    // Within the repository, where the dependencies are found, but separate from its own builds.
    mkdirSync(".cache", { recursive: true });
    this.#directory = mkdtempSync(resolve(".cache", "package-"));
    const dist = join(this.#directory, "dist");
    if (isBuildCurrent()) {
      cpSync("dist", dist, { recursive: true });
    } else {
      const program = `await (await import("./scripts/bundle.js")).bundle(process.argv[1])`;
      execFileSync(process.execPath, ["--input-type=module", "--eval", program, dist]);
    }
    // Gives the directory the name of the package, because the command imports `plexo` by name.
    copyFileSync("package.json", join(this.#directory, "package.json"));
  }

  /** @param name Relative to `dist`, such as `cli/main.js`. */
  file(name: string): string {
    return join(this.#directory, "dist", name);
  }

  remove(): void {
    rmSync(this.#directory, { recursive: true });
  }
}

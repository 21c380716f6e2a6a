/** ReleasedPackage: a release of this package, to be loaded beside the current sources. */
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";

export class ReleasedPackage {
  readonly #folder: string;
  readonly #installed: string;

  /** @param commit That of the release; by default the first one. */
  constructor(
    commit:
      | "6e1bd76"
      | "e1bdc62a"
      | "4bf95755"
      | "ef526646"
      | "b96e2754"
      | "6398ae39"
      | "05e4eeb2"
      | "034bba3e"
      | "c535acbc" = "6e1bd76",
  ) {
    // Within the repository, where its dependencies are found. What is in `node_modules` is run as it is.
    mkdirSync(".cache", { recursive: true });
    this.#folder = mkdtempSync(resolve(".cache", "released-"));
    this.#installed = join(this.#folder, "node_modules", "plexo");
    mkdirSync(this.#installed, { recursive: true });
    const packed = resolve(`test/golden/plexo-${commit}.tgz`);
    execFileSync("tar", ["-xzf", packed, "-C", this.#installed, "--strip-components=1"]);
  }

  /** @param name Relative to `dist`, without the extension, such as `ganglion/pair`. */
  load(name: string) {
    return import(pathToFileURL(this.file(name)).href);
  }

  /** @param name As for `load`. */
  file(name: string): string {
    return join(this.#installed, "dist", `${name}.js`);
  }

  remove(): void {
    rmSync(this.#folder, { recursive: true });
  }
}

/** A new project outside the repository, in which the packed plexo is installed. */
import { exec, execFile } from "node:child_process";
import { mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { isBuildCurrent } from "../../../scripts/build-state.js";

const checkout = fileURLToPath(new URL("../../..", import.meta.url));

// npm tells its scripts the folder of their project. Another npm started by them would use the same
// one.
const environment = Object.fromEntries(
  Object.entries(process.env).filter(([name]) => !name.toLowerCase().startsWith("npm_")),
);

/** The fields of a package.json that the tests read. */
export interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly exports: Readonly<Record<string, unknown>>;
  readonly dependencies: Readonly<Record<string, string>>;
  readonly peerDependencies: Readonly<Record<string, string>>;
}

export const manifest = await manifestIn(checkout);

async function manifestIn(folder: string): Promise<Manifest> {
  // "as": npm has read the same file.
  return JSON.parse(await readFile(join(folder, "package.json"), "utf8")) as Manifest;
}

/** The names of the dependencies of a package, and of theirs. */
async function requiredBy({ dependencies = {} }: Partial<Manifest>): Promise<string[]> {
  const names = Object.keys(dependencies);
  const indirect = await Promise.all(
    names.map(async (name) => requiredBy(await manifestIn(join(checkout, "node_modules", name)))),
  );
  return [...new Set([...names, ...indirect.flat()])];
}

export class EmptyProject {
  readonly folder: string;

  private constructor(folder: string) {
    this.folder = folder;
  }

  /**
   * Packs the built plexo, and the installed versions of all packages that it requires, directly or
   * not. Installs these tarballs without a registry and without npm's cache.
   * @throws {Error} if the build is older than the sources.
   */
  static async withPlexo(): Promise<EmptyProject> {
    if (!isBuildCurrent()) {
      throw new Error("dist is not what the sources would give; run: npm run build");
    }
    const project = new EmptyProject(await mkdtemp(join(tmpdir(), "plexo-package-")));
    try {
      await project.#installPlexo();
    } catch (error) {
      await project[Symbol.asyncDispose]();
      throw error;
    }
    return project;
  }

  async #installPlexo(): Promise<void> {
    const required = (await requiredBy(manifest)).map((name) => `./node_modules/${name}`);
    const here = { cwd: checkout, env: environment };
    await promisify(execFile)(process.execPath, ["scripts/pack.js", this.folder], here);
    await promisify(exec)(
      `npm pack --ignore-scripts --pack-destination "${this.folder}" ${required.join(" ")}`,
      here,
    );
    const tarballs = (await readdir(this.folder)).map((tarball) => `./${tarball}`);
    // An empty one, so that a missing tarball fails on every machine.
    const cache = this.path(".npm");
    await this.write("package.json", '{ "private": true, "type": "module" }');
    await promisify(exec)(`npm install --offline --cache "${cache}" ${tarballs.join(" ")}`, {
      cwd: this.folder,
      env: environment,
    });
  }

  /** Adds packages that are installed in this repository, with their dependencies. */
  async link(names: readonly string[]): Promise<void> {
    for (const name of names) {
      const place = this.path("node_modules", name);
      await mkdir(dirname(place), { recursive: true });
      // Other links need privileges on Windows. Other systems ignore the type.
      await symlink(join(checkout, "node_modules", name), place, "junction");
    }
  }

  path(...parts: readonly string[]): string {
    return join(this.folder, ...parts);
  }

  async write(name: string, text: string): Promise<void> {
    await writeFile(this.path(name), text);
  }

  /**
   * Runs `node` in the project with these arguments.
   * @returns Its output.
   * @throws {Error} if the exit code is not 0.
   */
  async node(...args: readonly string[]): Promise<string> {
    const { stdout } = await promisify(execFile)(process.execPath, args, {
      cwd: this.folder,
      env: environment,
    });
    return stdout;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await rm(this.folder, { recursive: true, force: true });
  }
}

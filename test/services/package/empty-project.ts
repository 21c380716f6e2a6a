/** A new project outside the repository, in which the packed plexo is installed. */
import { execFile } from "node:child_process";
import { cp, mkdir, mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import process from "node:process";
import { promisify } from "node:util";
import { inject } from "vitest";
import { checkout, environment } from "../../support/set-up/packed-project.ts";

export class EmptyProject {
  readonly folder: string;

  private constructor(folder: string) {
    this.folder = folder;
  }

  /** Copies the project that the global setup has installed. */
  static async withPlexo(): Promise<EmptyProject> {
    const project = new EmptyProject(await mkdtemp(join(tmpdir(), "plexo-package-")));
    await cp(inject("packedProject"), project.folder, { recursive: true, verbatimSymlinks: true });
    return project;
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

/** Packs plexo, and installs it in a new project outside the repository. */
import { exec, execFile } from "node:child_process";
import { mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { isBuildCurrent } from "../../../scripts/build-state.js";

export const checkout: string = fileURLToPath(new URL("../../..", import.meta.url));

// npm tells its scripts the folder of their project. Another npm started by them would use the same
// one.
export const environment: NodeJS.ProcessEnv = Object.fromEntries(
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

export const manifest: Manifest = await manifestIn(checkout);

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

/**
 * Packs the built plexo, and the installed versions of all packages that it requires, directly or
 * not. Installs these tarballs without a registry and without npm's cache.
 * @returns The folder of the project, which the caller removes.
 * @throws {Error} (rejects) if the build is older than the sources.
 */
export async function setUpPackedProject(): Promise<string> {
  if (!isBuildCurrent()) {
    throw new Error("dist is not what the sources would give; run: npm run build");
  }
  const folder = await mkdtemp(join(tmpdir(), "plexo-packed-"));
  try {
    await install(folder);
  } catch (error) {
    await rm(folder, { recursive: true, force: true });
    throw error;
  }
  return folder;
}

async function install(folder: string): Promise<void> {
  const required = (await requiredBy(manifest)).map((name) => `./node_modules/${name}`);
  const here = { cwd: checkout, env: environment };
  await promisify(execFile)(process.execPath, ["scripts/pack.js", folder], here);
  await promisify(exec)(
    `npm pack --ignore-scripts --pack-destination "${folder}" ${required.join(" ")}`,
    here,
  );
  const tarballs = (await readdir(folder)).map((tarball) => `./${tarball}`);
  // An empty one, so that a missing tarball fails on every machine.
  const cache = join(folder, ".npm");
  await writeFile(join(folder, "package.json"), '{ "private": true, "type": "module" }');
  await promisify(exec)(`npm install --offline --cache "${cache}" ${tarballs.join(" ")}`, {
    cwd: folder,
    env: environment,
  });
  await rm(cache, { recursive: true, force: true });
}

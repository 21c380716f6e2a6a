/** Released: the releases of this package as peers, with the same programs as the current one. */
import { cpSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { run } from "../../../support/set-up/process.ts";
import type { Peer } from "../peer.ts";

const releases = {
  released: { commit: "6e1bd76", description: "the first release of this package" },
  "released-0.2": { commit: "e1bdc62a", description: "release 0.2.0 of this package" },
  "released-0.3": { commit: "4bf95755", description: "release 0.3.0 of this package" },
  "released-0.4": { commit: "ef526646", description: "release 0.4.0 of this package" },
  "released-0.5": { commit: "b96e2754", description: "release 0.5.0 of this package" },
  "released-0.6": { commit: "6398ae39", description: "release 0.6.0 of this package" },
  "released-0.7": { commit: "05e4eeb2", description: "release 0.7.0 of this package" },
  "released-0.8": { commit: "034bba3e", description: "release 0.8.0 of this package" },
  "released-0.9": { commit: "c535acbc", description: "release 0.9.0 of this package" },
} as const;

export type Release = keyof typeof releases;

/**
 * Unpacks it into a folder of this process, because the programs may have changed, and another run may be
 * using its own copy.
 */
export async function setUpReleased(name: Release): Promise<Peer> {
  const { commit, description } = releases[name];
  const packed = resolve(`test/golden/plexo-${commit}.tgz`);
  const folder = folderOf(name);
  process.once("exit", () => rmSync(folder, { recursive: true, force: true }));
  const installed = `${folder}/node_modules/plexo`;
  mkdirSync(installed, { recursive: true });
  // Its other packages are found in the folders above, among those of this repository.
  await run("tar", ["-xzf", packed, "-C", installed, "--strip-components=1"]);
  // Without a package of their own the programs would belong to this one, and import it.
  writeFileSync(`${folder}/package.json`, JSON.stringify({ type: "module", private: true }));
  for (const part of ["lines.js", "peers/ours"]) {
    cpSync(fileURLToPath(new URL(`../${part}`, import.meta.url)), `${folder}/${part}`, {
      recursive: true,
    });
  }
  return {
    name,
    description,
    command: (program) => [process.execPath, programOfReleased(program, name)],
  };
}

/** The file of one of its programs. */
export function programOfReleased(program: string, name: Release = "released"): string {
  return `${folderOf(name)}/peers/ours/${program}.js`;
}

function folderOf(name: Release): string {
  return resolve(".cache/interop", `${name}.${process.pid}`);
}

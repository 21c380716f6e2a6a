/** The previous release of this package as a peer, with the same programs as the current code. */
import { cpSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { installPreviousRelease, previousRelease } from "../../../support/previous-release.ts";
import type { Peer } from "../peer.ts";

/** Each run has its own, because the programs may have changed, and another run may be using its copy. */
export const previousFolder = resolve(".cache/interop", `previous.${process.pid}`);

export function setUpPrevious(): Peer {
  process.once("exit", () => rmSync(previousFolder, { recursive: true, force: true }));
  installPreviousRelease(previousFolder);
  for (const part of ["lines.js", "peers/ours"]) {
    const source = fileURLToPath(new URL(`../${part}`, import.meta.url));
    cpSync(source, join(previousFolder, part), { recursive: true });
  }
  const quickstart = "examples/quickstart";
  cpSync(quickstart, join(previousFolder, quickstart), { recursive: true });
  return {
    name: "previous",
    description: `release ${previousRelease.version} of this package`,
    command: (program) => [process.execPath, programOfPrevious(program)],
  };
}

/** The file of one of its programs. */
export function programOfPrevious(program: string): string {
  return join(previousFolder, "peers/ours", `${program}.js`);
}

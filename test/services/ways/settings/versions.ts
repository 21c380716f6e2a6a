/** The programs of the scenes, on the current package or on a release. */
import { execFileSync } from "node:child_process";
import { cpSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { ReleasedPackage } from "../../../support/released-package.ts";
import { pythonClientEnv } from "../../../support/set-up/python-client.ts";
import type { DriverOptions } from "../driver.ts";
import * as library from "./programs/library.js";

export interface Version {
  readonly name: "current" | keyof typeof commits;
  readonly command: string;
  /** The folder programs/, or its copy in a release. */
  readonly programs: string;
  readonly library: typeof library;
  readonly pythonEnv: typeof pythonClientEnv;
}

const commits = {
  "0.6": "6398ae39",
  "0.7": "05e4eeb2",
  "0.8": "034bba3e",
  "0.9": "c535acbc",
} as const;

export const current: Version = {
  name: "current",
  command: resolve("dist/cli/main.js"),
  programs: resolve("test/services/ways/settings/programs"),
  library,
  pythonEnv: pythonClientEnv,
};

export async function unpack(
  name: keyof typeof commits,
  defer: DriverOptions["defer"],
): Promise<Version> {
  const released = new ReleasedPackage(commits[name]);
  defer(() => released.remove());
  const programs = dirname(released.file("programs/library"));
  cpSync(current.programs, programs, { recursive: true });
  execFileSync("tar", ["-xzf", `test/golden/plexo-connect-${commits[name]}.tgz`, "-C", programs]);
  return {
    name,
    command: released.file("cli/main"),
    programs,
    library: (await released.load("programs/library")) as typeof library,
    pythonEnv: { PYTHONPATH: join(programs, "clients/python/src") },
  };
}

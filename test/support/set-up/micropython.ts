/** MicroPython, installed or from conda-forge or Debian, with the client `umqtt.simple` from PyPI. */
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import process from "node:process";
import { mayInstallFromDebian, unpackFromDebian } from "./debian.ts";
import { MissingPeer } from "./missing-peer.ts";
import { run, runs } from "./process.ts";
import { findPython } from "./python.ts";

export interface MicroPythonProgram {
  readonly file: string;
  /** With the folder of `umqtt.simple`. */
  readonly env: NodeJS.ProcessEnv;
}

const folder = resolve(".cache/micropython");
const library = resolve(".cache/micropython-umqtt");
const files = ["micropython", `${folder}/bin/micropython`, `${folder}/usr/bin/micropython`];

/** @throws {MissingPeer} (rejects) if either is missing. The message says how to get it. */
export async function setUpMicroPython(): Promise<MicroPythonProgram> {
  let file = await look();
  // Debian 12 has no such package.
  if (file === undefined && (await runs("micromamba", ["--version"]))) {
    rmSync(folder, { recursive: true, force: true });
    const create = ["create", "-q", "-y", "-p", folder, "-c", "conda-forge", "micropython"];
    await run("micromamba", create).catch((error: unknown) => console.log(String(error)));
    file = await look();
  }
  if (file === undefined && (await mayInstallFromDebian())) {
    await unpackFromDebian(folder, ["micropython"]);
    file = await look();
  }
  if (file === undefined) {
    throw new MissingPeer(
      "no micropython on the path; get one from micropython.org, or from your system's packages",
    );
  }
  if (!existsSync(`${library}/umqtt/simple.py`)) await installClient();
  return { file, env: { ...process.env, MICROPYPATH: `.frozen:${library}` } };
}

async function look(): Promise<string | undefined> {
  for (const file of files) if (await runs(file, ["-c", "pass"])) return file;
  return undefined;
}

/** Its archive has no setup.py, so pip unpacks it and then fails. `--no-clean` keeps the files. */
async function installClient(): Promise<void> {
  const python = await findPython();
  const download = join(library, "download");
  rmSync(library, { recursive: true, force: true });
  mkdirSync(download, { recursive: true });
  const args = [
    "-m",
    "pip",
    "download",
    "--no-deps",
    "--no-clean",
    "micropython-umqtt.simple==1.3.4",
  ];
  const options = { cwd: download, env: { ...process.env, TMPDIR: download } };
  const outcome = await run(python, args, options).catch(String);
  const paths = readdirSync(download, { encoding: "utf8", recursive: true });
  const module = paths.find((path) => path.endsWith("umqtt/simple.py"));
  if (module === undefined) throw new MissingPeer(`umqtt.simple cannot be downloaded: ${outcome}`);
  renameSync(join(download, dirname(module)), join(library, "umqtt"));
}

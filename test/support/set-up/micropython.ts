/** MicroPython, an installed one or Debian's, with the MQTT client `umqtt.simple` from PyPI. */
import { existsSync } from "node:fs";
import { resolve } from "node:path";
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
const files = ["micropython", `${folder}/usr/bin/micropython`];

/** @throws {MissingPeer} (rejects) if either is missing. The message says how to get it. */
export async function setUpMicroPython(): Promise<MicroPythonProgram> {
  let file = await look();
  if (file === undefined && (await mayInstallFromDebian())) {
    await unpackFromDebian(folder, ["micropython"]);
    file = await look();
  }
  if (file === undefined) {
    throw new MissingPeer(
      "no micropython on the path; get one from micropython.org, or on Debian as root by: " +
        "apt-get install micropython",
    );
  }
  if (!existsSync(`${library}/umqtt/simple.py`)) await installClient();
  return { file, env: { ...process.env, MICROPYPATH: `.frozen:${library}` } };
}

async function look(): Promise<string | undefined> {
  for (const file of files) if (await runs(file, ["-c", "pass"])) return file;
  return undefined;
}

async function installClient(): Promise<void> {
  const python = await findPython();
  const install = ["-m", "pip", "install", "--no-deps", "--target", library];
  try {
    await run(python, [...install, "micropython-umqtt.simple==1.3.4"]);
  } catch (cause) {
    throw new MissingPeer(`umqtt.simple cannot be installed: ${String(cause)}`, { cause });
  }
}

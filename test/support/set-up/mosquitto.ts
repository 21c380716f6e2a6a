/** The MQTT broker mosquitto: an installed one, or Debian's. */
import { resolve } from "node:path";
import process from "node:process";
import { mayInstallFromDebian, unpackFromDebian } from "./debian.ts";
import { MissingPeer } from "./missing-peer.ts";
import { run } from "./process.ts";

export interface MosquittoProgram {
  readonly file: string;
  /** With the folder of its libraries. */
  readonly env: NodeJS.ProcessEnv;
  /** Such as `2.0.11`. */
  readonly version: string;
}

const folder = resolve(".cache/mosquitto");
/** Debian installs it in a folder that only root has in its path. */
const files = ["mosquitto", "/usr/sbin/mosquitto", `${folder}/usr/sbin/mosquitto`];
/** With the libraries that other packages rarely bring. */
const packages = ["mosquitto", "libcjson1", "libdlt2", "libmosquitto1", "libwrap0"];

/** @throws {MissingPeer} (rejects) if there is none. The message says how to get one. */
export async function setUpMosquitto(): Promise<MosquittoProgram> {
  const found = await look();
  if (found !== undefined) return found;
  // Unpacked, not installed, because it would start a service at each boot.
  if (await mayInstallFromDebian()) await unpackFromDebian(folder, packages);
  const unpacked = await look();
  if (unpacked !== undefined) return unpacked;
  throw new MissingPeer(
    "no mosquitto on the path; get one from mosquitto.org, or on Debian as root by: " +
      "apt-get install mosquitto",
  );
}

async function look(): Promise<MosquittoProgram | undefined> {
  const libraries = await run("sh", ["-c", 'echo "$0"/usr/lib/*-linux-gnu', folder]);
  const env = { ...process.env, LD_LIBRARY_PATH: libraries.trim() };
  for (const file of files) {
    // Only its help tells the version, and that ends with an error.
    const text = await run("sh", ["-c", '"$0" -h || true', file], { env });
    const version = /^mosquitto version (\S+)/.exec(text)?.[1];
    if (version !== undefined) return { file, env, version };
  }
  return undefined;
}

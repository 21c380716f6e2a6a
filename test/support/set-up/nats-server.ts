/** The program nats-server: the pinned current release, or the system's. */
import { resolve } from "node:path";
import process from "node:process";
import { mayInstallFromDebian, unpackFromDebian } from "./debian.ts";
import { MissingPeer } from "./missing-peer.ts";
import { run, runs } from "./process.ts";

export interface NatsServerProgram {
  readonly file: string;
  /** Such as `2.9.10`. */
  readonly version: string;
}

const currentVersion = "2.15.3";
const folder = resolve(".cache/nats-server");
/** Debian installs it in a folder that only root has in its path. */
const systemFiles = ["nats-server", "/usr/sbin/nats-server", `${folder}/usr/sbin/nats-server`];

/**
 * Builds the current release once, because Debian 12 has only 2.9.
 * @throws {MissingPeer} (rejects) if Go is missing.
 */
export async function setUpCurrentNatsServer(): Promise<NatsServerProgram> {
  const binFolder = `${folder}-${currentVersion}`;
  const file = resolve(binFolder, "nats-server");
  const found = await look([file]);
  if (found !== undefined) return found;
  if (!(await runs("go", ["version"]))) {
    throw new MissingPeer(
      `building nats-server ${currentVersion} needs Go 1.26 or later; get it from go.dev, ` +
        "or set TEST_NATS=system to test with the nats-server on your path",
    );
  }
  console.log(`building nats-server ${currentVersion} into ${binFolder}, once`);
  await run("go", ["install", `github.com/nats-io/nats-server/v2@v${currentVersion}`], {
    env: { ...process.env, GOBIN: binFolder },
  });
  return { file, version: currentVersion };
}

/**
 * Finds the system's nats-server: an installed one, or Debian's.
 * @throws {MissingPeer} (rejects) if there is none. The message says how to get one.
 */
export async function setUpNatsServer(): Promise<NatsServerProgram> {
  const found = await look(systemFiles);
  if (found !== undefined) return found;
  // Unpacked, not installed, because it would start a service at each boot.
  if (await mayInstallFromDebian()) await unpackFromDebian(folder, ["nats-server"]);
  const unpacked = await look(systemFiles);
  if (unpacked !== undefined) return unpacked;
  throw new MissingPeer(
    "no nats-server on the path; get one from nats.io, or on Debian as root by: " +
      "apt-get install nats-server",
  );
}

async function look(files: readonly string[]): Promise<NatsServerProgram | undefined> {
  for (const file of files) {
    const text = await run(file, ["--version"]).catch(() => "");
    const version = /^nats-server: v(\S+)/.exec(text)?.[1];
    if (version !== undefined) return { file, version };
  }
  return undefined;
}

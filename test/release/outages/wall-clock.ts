/** A boot with a wrong wall clock for some processes, through libfaketime. Their monotonic clock stays right. */
import { existsSync, readdirSync, renameSync, writeFileSync } from "node:fs";
import { installFromDebian, mayInstallFromDebian } from "../../support/set-up/debian.ts";
import { MissingPeer } from "../../support/set-up/missing-peer.ts";

interface WallClock {
  readonly env: Record<string, string>;
  /** Sets the right time, as NTP does. The processes have it within two seconds. */
  correct(): void;
}

/** @throws {MissingPeer} (rejects) without libfaketime. */
export async function makeWallClock(file: string, behindMs: number): Promise<WallClock> {
  if (!findLibrary() && (await mayInstallFromDebian())) await installFromDebian(["libfaketime"]);
  const library = findLibrary();
  if (library === undefined) throw new MissingPeer("install libfaketime");
  writeFileSync(file, `-${behindMs / 1_000}\n`);
  return {
    env: {
      NODE_OPTIONS: `--import=${new URL("programs/just-booted.js", import.meta.url).href}`,
      LD_PRELOAD: library,
      FAKETIME_TIMESTAMP_FILE: file,
      FAKETIME_CACHE_DURATION: "1",
      FAKETIME_DONT_FAKE_MONOTONIC: "1",
      FAKETIME_FORCE_MONOTONIC_FIX: "0",
    },
    correct() {
      writeFileSync(`${file}.new`, "+0\n");
      renameSync(`${file}.new`, file);
    },
  };
}

function findLibrary(): string | undefined {
  return readdirSync("/usr/lib")
    .map((folder) => `/usr/lib/${folder}/faketime/libfaketimeMT.so.1`)
    .find(existsSync);
}

/**
 * Checks the requirements of a `Lan`: the right to create network namespaces, and the commands for it.
 */
import process from "node:process";
import { installFromDebian, mayInstallFromDebian } from "../../../support/set-up/debian.ts";
import { MissingPeer } from "../../../support/set-up/missing-peer.ts";
import { run, runs } from "../../../support/set-up/process.ts";
import { removeLeftovers } from "./lan.ts";

const packages = ["iproute2", "nftables"];

let checked: Promise<void> | undefined;

/** @throws {MissingPeer} (rejects) if something is missing. The message says how to get it. */
export function setUpNamespaces(): Promise<void> {
  // Concurrent checks would create and remove the same namespaces.
  checked ??= checkRequirements();
  return checked;
}

async function checkRequirements(): Promise<void> {
  if (process.platform !== "linux" || process.getuid?.() !== 0) {
    throw new MissingPeer("network namespaces are made on Linux, by root");
  }
  if (!(await hasCommands()) && (await mayInstallFromDebian())) await installFromDebian(packages);
  if (!(await hasCommands())) {
    throw new MissingPeer(
      `the commands ip and nft are needed; on Debian, by root: apt-get install ${packages.join(" ")}`,
    );
  }
  await tryNamespace();
  await removeLeftovers();
}

async function hasCommands(): Promise<boolean> {
  return (await runs("ip", ["-V"])) && (await runs("nft", ["--version"]));
}

/** Even root may lack the right to create namespaces, for example in a container. */
async function tryNamespace(): Promise<void> {
  const name = `plexo-interop-${process.pid}-try`;
  try {
    await run("ip", ["netns", "add", name]);
    await run("ip", ["netns", "del", name]);
  } catch (cause) {
    throw new MissingPeer(`no network namespace can be made here: ${String(cause)}`, { cause });
  }
}

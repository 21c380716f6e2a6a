/** The command `capnp` of Cap'n Proto: an installed one, or Debian's. */
import { execFileSync } from "node:child_process";
import { installFromDebian, mayInstallFromDebian } from "./debian.ts";
import { MissingPeer, peersArePromised } from "./missing-peer.ts";
import { runs } from "./process.ts";

const file = "capnp";

/** Runs the command with `input` as its standard input. @returns Its standard output. */
export function runCapnpTool(args: readonly string[], input: Uint8Array | string): Uint8Array {
  return execFileSync(file, args, { input });
}

/**
 * Makes sure that the command is available. In CI it is installed if necessary.
 * @throws {MissingPeer} (rejects) if the command is missing. The message says how to install it.
 */
export async function setUpCapnpTool(): Promise<void> {
  if (await isHere()) return;
  // An ordinary run does not install anything.
  if (peersArePromised() && (await mayInstallFromDebian())) await installFromDebian(["capnproto"]);
  if (await isHere()) return;
  throw new MissingPeer(
    "no capnp on the path; get it from capnproto.org, or on Debian as root by: " +
      "apt-get install capnproto",
  );
}

function isHere(): Promise<boolean> {
  return runs(file, ["--version"]);
}

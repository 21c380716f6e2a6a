/** Sets up the tools for the EPGM cases: network namespaces, nftables, and a libzmq with EPGM. */
import process from "node:process";
import { installFromDebian, mayInstallFromDebian } from "../../../support/set-up/debian.ts";
import { MissingPeer } from "../../../support/set-up/missing-peer.ts";
import { run } from "../../../support/set-up/process.ts";
import { setUpNamespaces } from "./namespaces.ts";
import type { Runtimes } from "./participant.ts";

export interface EpgmTools extends Runtimes {
  readonly description: string;
}

const describe = `
import platform, zmq
assert zmq.has("pgm")
print("libzmq", zmq.zmq_version(), "with EPGM, by pyzmq", zmq.pyzmq_version(),
      "on Python", platform.python_version())
`;

/** A version of Node with SO_REUSEPORT for UDP sockets, which exists since 22.12. */
const sharingLine = "24";

/** Debian's package supports EPGM, unlike the wheels on PyPI. */
const packages = ["python3-zmq"];

/** @throws {MissingPeer} (rejects) if something is missing. The message says how to get it. */
export async function setUpEpgmTools(): Promise<EpgmTools> {
  await setUpNamespaces();
  const found = await look();
  if (found === undefined && (await mayInstallFromDebian())) await installFromDebian(packages);
  const tools = found ?? (await look());
  if (tools === undefined) {
    throw new MissingPeer(
      "a Python is needed with a pyzmq whose libzmq has EPGM; " +
        `on Debian, by root: apt-get install ${packages.join(" ")}`,
    );
  }
  return { ...tools, node: process.execPath, sharingNode: await nodeThatShares() };
}

/** The newest Node of this major version, from npm. */
async function nodeThatShares(): Promise<string> {
  try {
    return (await run(process.execPath, ["scripts/print-node.js", sharingLine])).trim();
  } catch (cause) {
    throw new MissingPeer(`no Node ${sharingLine} from npm: ${String(cause)}`, { cause });
  }
}

interface Python {
  /** A Python whose pyzmq has a libzmq with EPGM. */
  readonly python: string;
  readonly description: string;
}

async function look(): Promise<Python | undefined> {
  for (const python of ["/usr/bin/python3", "python3"]) {
    const description = await run(python, ["-c", describe]).catch(() => undefined);
    if (description !== undefined) return { python, description: description.trim() };
  }
  return undefined;
}

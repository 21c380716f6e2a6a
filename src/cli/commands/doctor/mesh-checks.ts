/** Checks what `mesh://` needs: its ports and the shared key. */

import { PlexoError } from "plexo";
import {
  beaconPort,
  checkBeaconPort,
  meshPorts,
  reachRemedy,
} from "../../../ganglion/mesh/inspect.ts";
import { readEnvironmentKey } from "../../../io/key-file.ts";
import type { Finding } from "./finding.ts";
import { examinePort, holderCommand } from "./port-check.ts";

const check = "mesh";
const { first, last } = meshPorts;
const ports = `UDP port ${beaconPort} and TCP ports ${first} to ${last}`;

/** A problem is only a note, because the other transports work without these ports. */
export async function examineMeshPorts(): Promise<Finding> {
  try {
    await checkBeaconPort();
  } catch (error) {
    if (!(error instanceof PlexoError)) throw error;
    const text = `mesh:// cannot use UDP port ${beaconPort}`;
    const remedy = `see who has it (${holderCommand(beaconPort)}) and stop it`;
    return { check, state: "note", text, evidence: error.message, remedy };
  }
  for (let number: number = first; number <= last; number += 1) {
    const { state } = await examinePort({ number, isWanted: false });
    const evidence = `TCP port ${number} is free`;
    if (state === "ok") return { check, state, text: `mesh:// can use ${ports}`, evidence };
  }
  const text = `mesh:// finds no free TCP port from ${first} to ${last}`;
  return { check, state: "note", text, remedy: "stop a program, or use mesh://?port=NUMBER" };
}

export async function examineKey(): Promise<Finding> {
  const remedy = "npx plexo keygen --shared FILE, and set PLEXO_KEY=FILE on each machine";
  const wrong = { check: "key", state: "wrong", text: "The key of PLEXO_KEY is unusable" } as const;
  let key: Uint8Array | undefined;
  try {
    key = await readEnvironmentKey();
  } catch (error) {
    if (!(error instanceof PlexoError)) throw error;
    return { ...wrong, evidence: error.message };
  }
  if (key === undefined) {
    const text = "Without a key, mesh:// and multicast:// stay on this machine";
    const evidence = "PLEXO_KEY is not set";
    return {
      check: "key",
      state: "note",
      text,
      evidence,
      remedy: `to reach others, ${reachRemedy}`,
    };
  }
  if (key.length < 32) return { ...wrong, evidence: "it has fewer than 32 bytes", remedy };
  return {
    check: "key",
    state: "note",
    text: "PLEXO_KEY protects mesh:// and multicast://",
    remedy: "give every program the same key",
  };
}

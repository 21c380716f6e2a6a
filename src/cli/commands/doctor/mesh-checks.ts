/** Checks what `mesh://` needs: its ports, the firewall and the shared key. */

import process from "node:process";
import { PlexoError } from "plexo";
import type { MulticastInterface } from "plexo/epgm";
import {
  beaconPort,
  checkBeaconPort,
  meshPlaceOf,
  meshPorts,
  reachRemedy,
} from "../../../ganglion/mesh/inspect.ts";
import { readEnvironmentKey } from "../../../io/key-file.ts";
import type { Finding } from "./finding.ts";
import { examineFirewall } from "./firewall/check.ts";
import { remedyOn } from "./firewall/remedy.ts";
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

/** Checks every interface that the mesh of a URL uses. Equal findings are given once. */
export async function examineMeshFirewall(url: string): Promise<readonly Finding[]> {
  const findings = new Map<string, Finding>();
  // One after the other, because each check opens files.
  for (const via of meshPlaceOf(url)?.used ?? [])
    for (const each of await examineFirewallOn(via)) findings.set(JSON.stringify(each), each);
  return [...findings.values()];
}

/** Where the rules cannot be read, the remedy has the commands of the usual firewalls. */
async function examineFirewallOn(via: MulticastInterface): Promise<readonly Finding[]> {
  const needs = { networkInterface: via, port: beaconPort, tcp: [], isMesh: true };
  const found = await examineFirewall(needs);
  const known = found.flatMap((each): Finding | [] =>
    each.state === "unseen" ? [] : { ...each, check },
  );
  const unseen = found.find(({ state }) => state === "unseen");
  if (unseen === undefined || via.internal) return known;
  const commands = [
    `ufw allow in ${beaconPort}/udp && ufw allow in ${first}:${last}/tcp`,
    `firewall-cmd --permanent --add-port=${beaconPort}/udp --add-port=${first}-${last}/tcp && firewall-cmd --reload`,
  ];
  const remedy =
    process.platform === "linux"
      ? { remedy: `as root: ${commands.join("; or with firewalld: ")}`, commands }
      : remedyOn(process.platform, beaconPort, [`${first}-${last}`]);
  const text = `Whether the firewall allows mesh:// its ${ports}`;
  return [...known, { ...unseen, check, text, ...remedy }];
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

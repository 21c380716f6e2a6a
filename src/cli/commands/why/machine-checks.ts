/**
 * Runs the checks of `plexo doctor` that can explain why other programs do not reach this machine.
 */

import { type Ganglion, UsageError } from "plexo";
import type { MulticastInterface } from "plexo/epgm";
import type { Finding } from "plexo/network";
import { traitsOf } from "../../../plexus/openable.ts";
import { listenerOf } from "../../connect/observe.ts";
import type { Finding as MachineFinding } from "../doctor/finding.ts";
import { examineFirewall } from "../doctor/firewall/check.ts";
import { examineMeshFirewall } from "../doctor/mesh-checks.ts";
import { examineInterface, examineLoopback, findInterface } from "../doctor/multicast-checks.ts";

/**
 * Checks the interfaces that the command uses.
 * @param urls The URLs of the ganglia, which may name an interface.
 * @param isAlone True if no program was found, not even on another transport.
 */
export async function examineMachine(
  ganglia: readonly Ganglion[],
  urls: readonly string[],
  isAlone: boolean,
): Promise<readonly Finding[]> {
  const isNamed = urls.some((url) => traitsOf(url).multicastOf?.(url) !== undefined);
  const places = ganglia.flatMap(({ name, confinement }) => {
    const multicast = traitsOf(name).multicastOf?.(name);
    // The checks are for IPv4, and prove nothing about an IPv6 network.
    return multicast?.ipv4 === undefined
      ? []
      : { ...multicast.ipv4, interface: multicast.interface, confinement };
  });
  const found = await Promise.all(
    places.map(async ({ network, confinement, ...place }) => {
      const networkInterface = await findInterface(place);
      if (networkInterface === undefined) return [];
      const tcp: readonly [] = [];
      const firewall = examineFirewall({ networkInterface, port: place.port, network, tcp });
      const own = confinement === undefined ? examineInterface(networkInterface, isNamed) : [];
      const text = `No program was found on ${networkInterface.name}: none runs, or its network does not carry multicast`;
      const remedy =
        "VLANs, VPNs, Docker and switches with IGMP snooping but no querier stop multicast; mesh:// in all programs works there";
      const silence = { check: "network", state: "unseen", text, remedy } as const;
      const carrier = isAlone && !networkInterface.internal ? [silence] : [];
      return [...own, await examineLoopback(place), ...(await firewall), ...carrier];
    }),
  );
  const meshes = await Promise.all(urls.map(examineMeshFirewall));
  return [...found.flat(), ...meshes.flat(), ...(await examineListeners(urls))].flatMap(findingOf);
}

/** Checks whether the firewall admits connections to the ports that the URLs listen on. */
async function examineListeners(urls: readonly string[]): Promise<readonly MachineFinding[]> {
  const found = await Promise.all(
    urls.flatMap(tcpListenerOf).map(async ({ host, port }) => {
      const networkInterface = await findLocalInterface(host, port);
      if (networkInterface === undefined || networkInterface.internal) return [];
      const findings = await examineFirewall({
        networkInterface,
        port,
        tcp: [{ number: port, isWanted: true }],
      });
      return findings.filter(({ details }) => details?.["protocol"] === "tcp");
    }),
  );
  return found.flat();
}

interface Listener {
  /** Undefined for all addresses. */
  readonly host: string | undefined;
  readonly port: number;
}

/** Where a program with this URL listens over TCP. */
function tcpListenerOf(url: string): readonly Listener[] {
  const listener = listenerOf(url);
  const [, host, port] = /^(.+):(\d+)$/.exec(listener?.address ?? "") ?? [];
  if (port === undefined) return [];
  return [{ host: listener?.isWildcard ? undefined : host, port: Number(port) }];
}

/** The interface with this address; undefined if the address belongs to another machine. */
async function findLocalInterface(
  host: string | undefined,
  port: number,
): Promise<MulticastInterface | undefined> {
  try {
    return await findInterface({ interface: host, port });
  } catch (error) {
    if (error instanceof UsageError) return undefined;
    throw error;
  }
}

function findingOf(finding: MachineFinding): Finding | [] {
  const { check, state, text, evidence, remedy, details } = finding;
  // This machine cannot see whether the switch needs IGMP.
  const isIgmp = details?.["protocol"] === "igmp";
  // Nor whether the missing program is behind an unused interface, or can dial this one.
  const isPossible = state === "note" && (check === "interface" || check === "mesh");
  if (state !== "wrong" && !isIgmp && !isPossible && check !== "network") return [];
  // Without a network, the programs on this machine still reach each other.
  const isCertain = state === "wrong" && check !== "interface" && !isIgmp;
  return { cause: "machine", state: isCertain ? "wrong" : "unseen", text, evidence, remedy };
}

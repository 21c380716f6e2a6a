/**
 * Runs the checks of `plexo doctor` that can explain why other programs do not reach this machine.
 */

import type { Ganglion } from "plexo";
import type { Finding } from "plexo/network";
import { traitsOf } from "../../../plexus/openable.ts";
import type { Finding as MachineFinding } from "../doctor/finding.ts";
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
      : { port: multicast.ipv4.port, interface: multicast.interface, confinement };
  });
  const found = await Promise.all(
    places.map(async ({ confinement, ...place }) => {
      const networkInterface = await findInterface(place);
      if (networkInterface === undefined) return [];
      const own = confinement === undefined ? examineInterface(networkInterface, isNamed) : [];
      const text = `No program was found on ${networkInterface.name}: none runs, a firewall blocks UDP port ${place.port}, or the network does not carry multicast`;
      const remedy =
        "npx plexo doctor prints the commands that open the port; VLANs, VPNs, Docker and switches with IGMP snooping but no querier stop multicast; mesh:// in all programs works there";
      const silence = { check: "network", state: "unseen", text, remedy } as const;
      const carrier = isAlone && !networkInterface.internal ? [silence] : [];
      return [...own, await examineLoopback(place), ...carrier];
    }),
  );
  return found.flat().flatMap(findingOf);
}

function findingOf(finding: MachineFinding): Finding | [] {
  const { check, state, text, evidence, remedy } = finding;
  // This machine cannot see whether the missing program is behind an unused interface.
  const isPossible = state === "note" && check === "interface";
  if (state !== "wrong" && !isPossible && check !== "network") return [];
  // Without a network, the programs on this machine still reach each other.
  const isCertain = state === "wrong" && check !== "interface";
  return { cause: "machine", state: isCertain ? "wrong" : "unseen", text, evidence, remedy };
}

/** The kinds of traffic that a firewall must allow for plexo. */

import type { MulticastInterface } from "plexo/epgm";
import { broadcastAddressesOf, meshPorts } from "../../../../ganglion/mesh/inspect.ts";
import type { Port } from "../port-check.ts";
import { type Packet, spanOf } from "./packet.ts";

export interface TrafficNeeds {
  readonly networkInterface: MulticastInterface;
  /** The UDP port for multicast. */
  readonly port: number;
  /** The multicast groups. Default: 239.255.0.0/16. */
  readonly network?: string;
  readonly tcp: readonly Port[];
  /** True for the traffic of a mesh, with its beacons on `port`. */
  readonly isMesh?: boolean;
}

export interface Flow {
  /** Such as `incoming UDP to port 5560`. */
  readonly name: string;
  /** True if plexo cannot work without this flow. */
  readonly isNeeded: boolean;
  /** What happens if the flow is blocked, unless that is obvious. */
  readonly effect?: string;
  /** All of them must pass. */
  readonly packets: readonly Packet[];
  /** A flow whose remedy also helps this one. */
  readonly partOf?: Flow;
}

/** Source: RFC 3376, 4.1.12 and 4.2.14. Other queries, and reports of version 2, go to the group. */
const igmpGroups = { in: "224.0.0.1", out: "224.0.0.22" } as const;

export function flowsOf({
  networkInterface,
  port,
  network = "239.255.0.0/16",
  tcp,
  isMesh,
}: TrafficNeeds): readonly Flow[] {
  // An address with a label is listed as eth0:1.
  const at = {
    interface: networkInterface.name.split(":")[0] ?? "",
    address: networkInterface.address,
  };
  const control = controlGroupOf(network);
  return (["in", "out"] as const).flatMap((way) => {
    const direction = way === "in" ? "incoming" : "outgoing";
    const udp = { ...at, way, protocol: "udp", port } as const;
    if (isMesh) return meshFlowsOf(udp, direction);
    const multicast: Flow = {
      name: `${direction} UDP to port ${port}`,
      isNeeded: true,
      packets: [control, network].map((group) => ({ ...udp, group })),
    };
    const repairs: Flow = {
      name: `${direction} unicast UDP to port ${port}`,
      isNeeded: false,
      effect: "requests to retransmit lost datagrams travel only by multicast",
      packets: [udp],
      partOf: multicast,
    };
    const igmp: Flow = {
      name: `${direction} IGMP`,
      isNeeded: false,
      effect: `behind a switch with IGMP snooping, multicast ${way === "in" ? "stops after some minutes" : "does not arrive"}`,
      packets: [igmpGroups[way], network].map((group) => ({ ...at, way, protocol: "igmp", group })),
    };
    const connections = tcp.map(({ number, isWanted }): Flow => {
      return {
        name: `${direction} TCP to port ${number}`,
        isNeeded: isWanted && way === "in",
        packets: connectionOf({ ...at, way, protocol: "tcp", port: number }),
      };
    });
    return [multicast, repairs, ...(networkInterface.internal ? [] : [igmp]), ...connections];
  });
}

function meshFlowsOf(udp: Packet, direction: string): readonly Flow[] {
  const { first, last } = meshPorts;
  const broadcasts = broadcastAddressesOf(udp.address).map((group) => ({
    ...udp,
    group,
    isBroadcast: true,
  }));
  const tcp = connectionOf({ ...udp, protocol: "tcp", port: first, portLast: last });
  return [
    {
      name: `a mesh's ${direction} UDP to port ${udp.port}`,
      isNeeded: false,
      packets: [udp, ...broadcasts],
    },
    {
      name: `a mesh's ${direction} TCP to ports ${first} to ${last}`,
      isNeeded: false,
      packets: tcp,
    },
  ];
}

function connectionOf(first: Packet): readonly Packet[] {
  const back = first.way === "in" ? "out" : "in";
  return [first, { ...first, way: back, stage: "reply" }, { ...first, stage: "established" }];
}

/** The group where nodes find each other: the second address of the network. */
function controlGroupOf(network: string): string {
  const address = (spanOf(network)?.first ?? 0) + 1;
  return [24, 16, 8, 0].map((shift) => (address >>> shift) & 255).join(".");
}

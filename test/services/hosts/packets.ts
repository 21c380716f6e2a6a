/** Counts the packets that a host puts on its LAN. */
import type { Lan } from "../interop/epgm/lan.ts";

/** The kernel sends ICMPv6 by itself, for some seconds after a link has come up. */
const rules = `
  meta l4proto ipv6-icmp accept
  ether type arp counter name ARP accept
  meta l4proto igmp counter name IGMP accept
  meta l4proto udp counter name UDP accept
  meta l4proto tcp counter name TCP accept
  counter name other`;

export const noPackets = { ARP: 0, IGMP: 0, UDP: 0, TCP: 0, other: 0 };
export type PacketCounts = typeof noPackets;

/** Counts at the switch's port of the first host. @returns A function that reads the counters. */
export async function countPackets(lan: Lan): Promise<() => Promise<PacketCounts>> {
  const counters = Object.keys(noPackets).map((name) => `counter ${name} { }`);
  await lan.switch.nft(`table netdev capture {
    ${counters.join("\n")}
    chain c { type filter hook ingress device "port0.1" priority 0; ${rules}; }
  }`);
  return async () => {
    const listed = await lan.switch.nft("list counters table netdev capture");
    const counts = [...listed.matchAll(/counter (\w+) \{\s*packets (\d+)/g)];
    const entries = counts.map(([, name, count]) => [name, Number(count)] as const);
    return Object.fromEntries(entries) as PacketCounts;
  };
}

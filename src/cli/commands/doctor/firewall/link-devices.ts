/**
 * Finds the devices below a Linux interface, and their filters outside the firewall (XDP, tc).
 *
 * Source: ip-link(8), tc(8).
 */
import { outputOf } from "../command-output.ts";
import type { Gap } from "./read-rules.ts";

export interface Link {
  /** Whether the interface is a bridge, or is on top of one. */
  readonly isBridge: boolean;
  /** The ports of a bridge or bond, the parent of a VLAN, and so on. */
  readonly lower: readonly string[];
  readonly gaps: readonly Gap[];
}

interface Device {
  readonly ifname: string;
  readonly master?: string;
  readonly link?: string | null;
  readonly xdp?: unknown;
  readonly linkinfo?: { readonly info_kind?: string };
}

const install = "install iproute2, with ip and tc";

export async function readLink(name: string): Promise<Link> {
  const { text, why = "ip does not list the interface" } = await outputOf("ip", [
    "-json",
    "-details",
    "link",
    "show",
  ]);
  const devices = devicesOf(text);
  const own = devices.find(({ ifname }) => ifname === name);
  if (own === undefined) return { isBridge: true, lower: [], gaps: [{ why, remedy: install }] };
  const stack = new Set([own]);
  for (const { ifname, link, linkinfo } of stack) {
    // The link of a veth device is its peer.
    const parent = linkinfo?.info_kind === "veth" ? undefined : link;
    for (const each of devices)
      if (each.master === ifname || each.ifname === parent) stack.add(each);
  }
  const all = [...stack];
  const gaps = all.flatMap(({ ifname, xdp }) =>
    xdp === undefined ? [] : { why: `${ifname} has an XDP program`, remedy: "see ip link show" },
  );
  if (own.master !== undefined) {
    gaps.push({ why: `rules may see ${name} as ${own.master}`, remedy: "see ip link show" });
  }
  return {
    isBridge: all.some(({ linkinfo }) => linkinfo?.info_kind === "bridge"),
    lower: all.slice(1).map(({ ifname }) => ifname),
    gaps: [...gaps, ...(await trafficFiltersOf(all))],
  };
}

function devicesOf(json = "[]"): readonly Device[] {
  try {
    // "as": this is the format that ip prints.
    return JSON.parse(json) as readonly Device[];
  } catch {
    return [];
  }
}

/** tc filters are attached to the queueing disciplines ingress and clsact. */
async function trafficFiltersOf(devices: readonly Device[]): Promise<readonly Gap[]> {
  const { text, why = "" } = await outputOf("tc", ["qdisc", "show"]);
  if (text === undefined) return [{ why, remedy: install }];
  const filtered = [...text.matchAll(/^qdisc (?:ingress|clsact) \S+ dev (\S+)/gm)];
  return filtered.flatMap(([, name]) =>
    devices.some(({ ifname }) => ifname === name)
      ? { why: `${name} may have filters of tc`, remedy: "see tc qdisc show" }
      : [],
  );
}

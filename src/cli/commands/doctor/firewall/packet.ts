/**
 * Models a packet that plexo sends or receives, as the possible values of nftables expressions.
 *
 * Source: libnftables-json(5), expressions; nft(8), data types.
 */
import { isIPv4 } from "node:net";

export interface Packet {
  readonly way: "in" | "out";
  readonly interface: string;
  /** The IPv4 address of the interface. */
  readonly address: string;
  readonly protocol: "tcp" | "udp" | "igmp";
  /** The port of the side that listens. */
  readonly port?: number;
  /** The end of a range that begins at `port`. */
  readonly portLast?: number;
  /** The destination group, a network of groups, or a broadcast address; undefined for unicast. */
  readonly group?: string;
  readonly isBroadcast?: boolean;
  /** For TCP after the first packet: the listener's reply, or the client's later packets. */
  readonly stage?: "reply" | "established";
}

/** A packet as one chain sees it. */
export interface PacketView {
  readonly packet: Packet | "arp";
  /** `unknown` before connection tracking; `optional` after a rule that may have turned it off. */
  readonly tracking: "on" | "optional" | "unknown";
  /** Whether the chain may see another device than the interface, such as a port of a bridge. */
  readonly isBelow: boolean;
}

/** Any number from `first` to `last`. */
export interface Span {
  readonly first: number;
  readonly last: number;
  /** The numbers that nft prints as names. */
  readonly names?: Readonly<Record<string, number>>;
  /** `flags` are bits. For a `protocol`, any name that is not listed stands for another number. */
  readonly kind?: "flags" | "protocol";
}

/**
 * The values that an expression may have: empty if the packet lacks the field, undefined if any
 * value is possible.
 */
export type Values = readonly (Span | string)[] | undefined;

const protocols = { igmp: 2, tcp: 6, udp: 17 } as const;
const states = { invalid: 1, established: 2, related: 4, new: 8, untracked: 64 } as const;
const translations = { snat: 16, dnat: 32 } as const;
const tcpFlags = { fin: 1, syn: 2, rst: 4, psh: 8, ack: 16, urg: 32, ecn: 64, cwr: 128 } as const;

/** Headers that exclude each other, and the headers of network protocols other than IPv4. */
const headers: ReadonlySet<string> = new Set(
  "ah arp comp dccp esp gre icmp icmpv6 igmp ip6 sctp tcp udp udplite".split(" "),
);

/** Unicast addresses, without 0.0.0.0/8 and 127.0.0.0/8. */
const otherHosts: readonly Span[] = [
  { first: 2 ** 24, last: 127 * 2 ** 24 - 1 },
  { first: 128 * 2 ** 24, last: 224 * 2 ** 24 - 1 },
];

/** The ephemeral ports that a system may choose for a socket. */
const ephemeralPorts: Span = { first: 1024, last: 65_535 };

interface Expression {
  readonly payload?: {
    readonly protocol?: string;
    readonly field?: string;
    readonly tunnel?: string;
  };
  readonly meta?: { readonly key: string };
  readonly ct?: { readonly key: string };
  readonly fib?: { readonly result: string; readonly flags?: unknown };
}

export function valuesOf(expression: unknown, { packet, tracking, isBelow }: PacketView): Values {
  // "as": the format is given by libnftables-json(5). Other expressions have none of these members.
  const { payload, meta, ct, fib } = (expression ?? {}) as Expression;
  if (packet === "arp") return arpValuesOf(payload?.protocol, meta?.key);
  if (payload?.protocol !== undefined && payload.tunnel === undefined) {
    return fieldOf(payload.protocol, payload.field, packet);
  }
  if (meta !== undefined) return metaOf(meta.key, packet, isBelow);
  if (ct !== undefined && tracking !== "unknown") return trackingOf(ct.key, packet, tracking);
  const flags = [fib?.flags].flat().join();
  const isOfTarget = flags === "daddr" || (flags === "daddr,iif" && packet.way === "in");
  if (fib?.result !== "type" || !isOfTarget || isBelow) return undefined;
  if (packet.group !== undefined) return [packet.isBroadcast ? "broadcast" : "multicast"];
  return [packet.way === "in" || isLoopback(packet) ? "local" : "unicast"];
}

/** The addresses of `10.0.0.1` or `10.0.0.0/8`; undefined for any other text. */
export function spanOf(network: string): Span | undefined {
  const [address = "", length = "32"] = network.split("/");
  if (!isIPv4(address) || !/^\d+$/.test(length)) return undefined;
  const count = 2 ** (32 - Number(length));
  const number = address.split(".").reduce((sum, part) => sum * 256 + Number(part), 0);
  const first = number - (number % count);
  return { first, last: first + count - 1 };
}

function arpValuesOf(header = "", key = ""): Values {
  if (key === "protocol") return ["arp"];
  const isOfIp = header === "ip" || (header !== "arp" && headers.has(header));
  return isOfIp || key === "l4proto" ? [] : undefined;
}

function fieldOf(header: string, field: string | undefined, packet: Packet): Values {
  if (header === "ip") return ipFieldOf(field, packet);
  if (header !== packet.protocol && header !== "th") return headers.has(header) ? [] : undefined;
  const { port, stage } = packet;
  if (port === undefined) return undefined;
  if (field === "dport" || field === "sport") {
    const own = { first: port, last: packet.portLast ?? port };
    return [(field === "sport") === (stage === "reply") ? own : ephemeralPorts];
  }
  if (header !== "tcp" || field !== "flags") return undefined;
  const { syn, ack } = tcpFlags;
  const flags = stage === undefined ? syn : stage === "reply" ? syn | ack : ack;
  return [{ ...exactly(flags), names: tcpFlags, kind: "flags" }];
}

function ipFieldOf(field: string | undefined, packet: Packet): Values {
  const { way, address, protocol, group } = packet;
  if (field === "protocol") return protocolOf(packet);
  if (field !== "saddr" && field !== "daddr") return undefined;
  const isOwn = (field === "daddr") === (way === "in") || isLoopback(packet);
  const known = (field === "daddr" ? group : undefined) ?? (isOwn ? address : undefined);
  // A switch without an address sends its queries from 0.0.0.0.
  if (known === undefined) return protocol === "igmp" ? [exactly(0), ...otherHosts] : otherHosts;
  const span = spanOf(known);
  return span && [span];
}

function metaOf(key: string, packet: Packet, isBelow: boolean): Values {
  const { way, interface: name, group } = packet;
  switch (key) {
    case "l4proto":
      return protocolOf(packet);
    case "nfproto":
      return isBelow ? undefined : ["ipv4"];
    case "protocol":
      return isBelow ? undefined : ["ip"];
    case "pkttype":
      if (way === "out" || isLoopback(packet)) return undefined;
      return [group === undefined ? "host" : packet.isBroadcast ? "broadcast" : "multicast"];
    case "iif":
    case "iifname":
      return way === "in" && !isBelow ? [name] : undefined;
    case "oif":
    case "oifname":
      return way === "out" && !isBelow ? [name] : undefined;
    default:
      return undefined;
  }
}

/**
 * plexo's datagrams and IGMP get no reply from the same address and port, so their state stays
 * `new`.
 */
function trackingOf(key: string, { stage }: Packet, tracking: PacketView["tracking"]): Values {
  if (key === "status") return [{ ...exactly(0), names: translations, kind: "flags" }];
  if (key !== "state") return undefined;
  const state = stage === undefined ? states.new : states.established;
  return (tracking === "on" ? [state] : [state, states.untracked]).map((each) => ({
    ...exactly(each),
    names: states,
    kind: "flags",
  }));
}

function protocolOf({ protocol }: Packet): Values {
  return [{ ...exactly(protocols[protocol]), names: protocols, kind: "protocol" }];
}

function isLoopback({ address }: Packet): boolean {
  return address.startsWith("127.");
}

function exactly(number: number): Span {
  return { first: number, last: number };
}

/** Which IPv4 addresses a mesh may use. */

export interface MeshAddress {
  readonly host: string;
  readonly port: number;
}

/** One address of a local interface. */
export interface Subnet {
  readonly address: string;
  readonly netmask: string;
}

export interface AddressRules {
  readonly hasKey: boolean;
  /** True if the mesh stays on this machine. */
  readonly isLocal: boolean;
  readonly subnets: readonly Subnet[];
}

/** A member takes the first of these TCP ports that is free. */
export const meshPorts = { first: 5600, last: 5663 } as const;
export const loopback = "127.0.0.1";

const privateSubnets: readonly Subnet[] = [
  { address: "127.0.0.0", netmask: "255.0.0.0" },
  { address: "10.0.0.0", netmask: "255.0.0.0" },
  { address: "172.16.0.0", netmask: "255.240.0.0" },
  { address: "192.168.0.0", netmask: "255.255.0.0" },
  { address: "100.64.0.0", netmask: "255.192.0.0" },
];

function numberOf(host: string): number {
  return host.split(".").reduce((sum, each) => (sum << 8) | Number(each), 0);
}

export function contains({ address, netmask }: Subnet, host: string): boolean {
  return ((numberOf(address) ^ numberOf(host)) & numberOf(netmask)) === 0;
}

export function isLoopback(host: string): boolean {
  return host.startsWith("127.");
}

/** Undefined for a subnet of one or two addresses, such as that of a VPN. */
export function broadcastAddressOf({ address, netmask }: Subnet): string | undefined {
  const hostBits = ~numberOf(netmask) >>> 0;
  const all = numberOf(address) | hostBits;
  return hostBits < 3 ? undefined : [24, 16, 8, 0].map((shift) => (all >>> shift) & 0xff).join(".");
}

/** Why the mesh exchanges nothing with a host; undefined if it may. */
export function refusalOfHost(host: string, { hasKey, isLocal }: AddressRules): string | undefined {
  if (isLocal && !isLoopback(host)) return "this mesh stays on its own machine";
  if (hasKey || privateSubnets.some((each) => contains(each, host))) return undefined;
  return "a mesh without a key uses only private addresses";
}

/** Like `refusalOfHost`, for an address from a peer's list, which must not lead to other services. */
export function refusalOfListed(
  { host, port }: MeshAddress,
  rules: AddressRules,
): string | undefined {
  if (/^(?:0|169\.254)\./.test(host)) return "it is a link-local address";
  const isAttached = rules.subnets.some((each) => contains(each, host));
  if (isAttached || (port >= meshPorts.first && port <= meshPorts.last))
    return refusalOfHost(host, rules);
  return `it is on another subnet, and its port is not from ${meshPorts.first} to ${meshPorts.last}; add it to peers`;
}

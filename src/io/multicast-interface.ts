/** Multicast interface: finds the network interface that a host uses for multicast. */
import { createSocket } from "node:dgram";
import { TransportError, UsageError } from "../errors.ts";
import { formatIp, parseIp } from "../protocol/ip.ts";
import { deviceOf, hostInterfaces } from "./host-interfaces.ts";

/** A network interface, with one of its addresses. */
export interface MulticastInterface {
  /** The system's name for it: `eth0`. */
  readonly name: string;
  /** Its address, of the same family as the group. */
  readonly address: string;
  readonly family: "IPv4" | "IPv6";
  /** Whether it is the loopback interface, which reaches this host alone. */
  readonly internal: boolean;
}

/**
 * @param given The name or an address of an interface. By default it is the one that the route to
 *   `group` uses, mostly that of the default route, or the loopback interface if there is no route.
 * @param home The interface used before, if it reached other hosts. By default it is kept while it is
 *   there, whatever the route, because its peers may not be on another one.
 * @throws {UsageError} if there is no such interface, or it has no address of the group's family.
 * @throws {TransportError} if none can be found, or the system cannot list them.
 */
export async function findMulticastInterface(
  given: string | undefined,
  group: string,
  home?: MulticastInterface,
): Promise<MulticastInterface> {
  const family = group.includes(":") ? "IPv6" : "IPv4";
  const all = interfacesOf(family);
  if (given !== undefined && given !== "") {
    const wanted = canonical(given);
    const found = all.find(({ name, address }) => name === given || canonical(address) === wanted);
    if (found !== undefined) return found;
    throw new UsageError(
      `no interface "${given}" with an ${family} address; there are: ${namesOf(all)}`,
      { details: { interface: given, family } },
    );
  }
  const kept = all.find((each) => home !== undefined && isSameInterface(each, home));
  if (kept !== undefined) return kept;
  const routed = await localAddressTowards(group, family);
  const found =
    all.find(({ address }) => routed !== undefined && canonical(address) === canonical(routed)) ??
    // It has a new address, and its route may follow.
    all.find(({ name }) => home !== undefined && deviceOf(name) === deviceOf(home.name)) ??
    all.find(({ internal }) => internal);
  if (found !== undefined) return found;
  throw new TransportError(
    `no route leads to ${group}, and there is no loopback interface; name an interface`,
    { details: { group, family } },
  );
}

/**
 * Whether the host still has the interface, with this address.
 * @throws {TransportError} if the system cannot list them.
 */
export function isPresent(via: MulticastInterface): boolean {
  return interfacesOf(via.family).some((each) => isSameInterface(each, via));
}

/**
 * The interfaces that reach other hosts.
 * @throws {TransportError} if the system cannot list them.
 */
export function externalInterfaces(family: "IPv4" | "IPv6"): readonly MulticastInterface[] {
  return interfacesOf(family).filter(({ internal }) => !internal);
}

/** Whether interface and address are the same. */
export function isSameInterface(left: MulticastInterface, right: MulticastInterface): boolean {
  return deviceOf(left.name) === deviceOf(right.name) && left.address === right.address;
}

function interfacesOf(family: "IPv4" | "IPv6"): MulticastInterface[] {
  return [...hostInterfaces()].flatMap(([name, addresses]) =>
    addresses.flatMap((each) =>
      each.family === family
        ? { name, address: each.address, family, internal: each.internal }
        : [],
    ),
  );
}

function namesOf(all: readonly MulticastInterface[]): string {
  return all.map(({ name, address }) => `${name} (${address})`).join(", ") || "none";
}

/** Makes different spellings of one IPv6 address equal. */
function canonical(address: string): string {
  const bytes = parseIp(address);
  return bytes === undefined ? address : formatIp(bytes);
}

/**
 * Finds the local address that the system uses towards `group`, by connecting a UDP socket. Sends
 * nothing.
 */
function localAddressTowards(group: string, family: "IPv4" | "IPv6"): Promise<string | undefined> {
  return new Promise((resolve) => {
    const socket = createSocket(family === "IPv4" ? "udp4" : "udp6");
    const end = (address: string | undefined): void => {
      socket.close();
      resolve(address);
    };
    socket.once("error", () => end(undefined));
    socket.connect(9, group, () => end(socket.address().address));
  });
}

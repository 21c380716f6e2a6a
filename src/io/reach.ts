/** Decides whether a transport that finds its own peers may leave this machine: only with a key, or `open`. */
import { isIPv4 } from "node:net";
import { isLoopback, loopback } from "../protocol/mesh/addresses.ts";
import { UsageError } from "../util/errors.ts";
import { hostInterfaces } from "./host-interfaces.ts";

export const reachRemedy: string =
  'set PLEXO_KEY=FILE to the key that your machines share ("npx plexo keygen --shared FILE" creates one), ' +
  "or add ?open to the URL, which admits every host on the network";

/** The options that bear on the decision. */
export interface ReachOptions {
  readonly hasKey: boolean;
  readonly open?: boolean | undefined;
  readonly interface?: string | undefined;
  readonly family?: "IPv4" | "IPv6" | undefined;
  readonly peers?: readonly { readonly host: string }[] | undefined;
}

export interface Reach {
  /** The only interface to use; undefined if the transport may choose. */
  readonly interface: string | undefined;
  /** Why the transport stays on this machine, with the remedies. Undefined if its user has decided. */
  readonly confinement: string | undefined;
}

/**
 * @param name What messages call the transport.
 * @throws {UsageError} if the options lead to other machines, without a key or `open`.
 * @throws {TransportError} if the system cannot list its interfaces.
 */
export function decideReach(
  name: string,
  options: ReachOptions,
  remedy: string = reachRemedy,
): Reach {
  // An empty name, as from an unset variable, selects no interface.
  const named = options.interface || undefined;
  if (options.hasKey || options.open === true) return { interface: named, confinement: undefined };
  const refuse = (what: string): never => {
    throw new UsageError(`${name} has no key, so it may not use ${what}; ${remedy}`);
  };
  const seed = options.peers?.find(({ host }) => !isOwnHost(host));
  if (seed !== undefined) refuse(`the seed ${seed.host}`);
  if (named !== undefined) {
    const address = loopbackAddressOf(named, options.family) ?? refuse(`the interface ${named}`);
    return { interface: address, confinement: undefined };
  }
  // Linux has no IPv6 multicast on loopback.
  if (options.family === "IPv6") refuse("an IPv6 network");
  const confinement = `${name} has no key, so it stays on this machine; to reach others, ${remedy}`;
  return { interface: loopback, confinement };
}

/**
 * A name is not enough, because the loopback interface can also have addresses that other hosts reach.
 * @returns Undefined for any other interface.
 */
function loopbackAddressOf(named: string, family: string = "IPv4"): string | undefined {
  if (isLoopbackAddress(named)) return named;
  const addresses = hostInterfaces().get(named) ?? [];
  return addresses.find((each) => each.family === family && isLoopbackAddress(each.address))
    ?.address;
}

/** Resolves no name, because the query would leave the machine. */
function isOwnHost(host: string): boolean {
  if (host === "localhost" || isLoopbackAddress(host)) return true;
  return [...hostInterfaces().values()].flat().some(({ address }) => address === host);
}

function isLoopbackAddress(text: string): boolean {
  return text === "::1" || (isIPv4(text) && isLoopback(text));
}

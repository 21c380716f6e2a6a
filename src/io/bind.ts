/** Opens listening servers: at a socket path, or at one port on all addresses of a host. */
import { type AddressInfo, createServer, type Server, type Socket } from "node:net";
import { allHosts, type TcpAddress } from "./address.ts";
import { type LookUp, systemResolver } from "./host-resolver.ts";
import { hasErrorCode } from "./system-error.ts";

/** The callbacks through which servers report to their owner. */
export interface ServerHooks {
  accepted(socket: Socket): void;
  /** A listening server has had an error, and keeps listening. */
  failed(cause: Error): void;
}

type BindAddress =
  | { readonly path: string }
  | { readonly host: string; readonly port: number; readonly ipv6Only?: boolean };

/** How many free ports to try, since a port may be free on one address but in use on another. */
const triesMax = 10;

/** Rejects with the system's error. */
export function bind(address: BindAddress, hooks: ServerHooks): Promise<Server> {
  return new Promise((resolve, reject) => {
    const server = createServer({ allowHalfOpen: true });
    server.on("connection", (socket) => hooks.accepted(socket));
    server.once("error", reject);
    // Exclusive, because in a cluster the primary process would otherwise bind with its own
    // permissions, and distribute the connections among all workers that listen at the same
    // address.
    server.listen({ ...address, exclusive: true }, () => {
      server.off("error", reject);
      server.on("error", (cause) => hooks.failed(cause));
      resolve(server);
    });
  });
}

/**
 * Listens at each local address of the host. Port 0 selects a port that is free on all of them. On
 * failure, closes all servers and rejects with the system's error.
 * @returns The servers, and the address of the first.
 */
export async function bindTcp(
  { host, port }: TcpAddress,
  hooks: ServerHooks,
  addressesOf: LookUp = (name) => systemResolver.addressesOf(name),
): Promise<{ readonly bound: readonly Server[]; readonly first: TcpAddress }> {
  // Two sockets, because a dual-stack socket fails on machines without IPv6.
  const all = [{ host: "0.0.0.0" }, { host: "::", ipv6Only: true }];
  const named = async () => (await addressesOf(host)).map((each) => ({ host: each }));
  const hosts: readonly Host[] = host === allHosts ? all : await named();
  for (let triesLeft = port === 0 ? triesMax : 1; ; triesLeft--) {
    const bound: Server[] = [];
    try {
      return { bound, first: await bindEach(hosts, port, hooks, bound) };
    } catch (cause) {
      for (const server of bound) server.close();
      const isTaken = bound.length > 0 && hasErrorCode(cause, "EADDRINUSE");
      if (!isTaken || triesLeft === 1) throw cause;
    }
  }
}

interface Host {
  readonly host: string;
  readonly ipv6Only?: boolean;
}

/** @param bound Collects the servers that have been opened. */
async function bindEach(
  hosts: readonly Host[],
  port: number,
  hooks: ServerHooks,
  bound: Server[],
): Promise<TcpAddress> {
  let address: TcpAddress | undefined;
  let missing: unknown;
  for (const host of hosts) {
    try {
      const server = await bind({ ...host, port: address?.port ?? port }, hooks);
      bound.push(server);
      address ??= addressOf(server);
    } catch (cause) {
      // The hosts file often maps localhost to ::1 even on machines without IPv6.
      if (!hasErrorCode(cause, "EADDRNOTAVAIL", "EAFNOSUPPORT")) throw cause;
      missing ??= cause;
    }
  }
  if (address === undefined) throw missing;
  return address;
}

function addressOf(server: Server): TcpAddress {
  // "as": a server that listens on a port has such an address.
  const { address, port } = server.address() as AddressInfo;
  return { host: address, port };
}

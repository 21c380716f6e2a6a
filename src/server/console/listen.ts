/** Binds the HTTP server to its address. */
import { once } from "node:events";
import type { Server } from "node:http";
import type { AddressInfo } from "node:net";
import { TransportError } from "plexo";

export interface ListenOptions {
  readonly host: string;
  /** 0 lets the system choose. */
  readonly port: number;
  /** How many consecutive ports to try. */
  readonly portCount: number;
}

/** @throws {TransportError} if the address cannot be bound. */
export async function listen(
  server: Server,
  { host, port, portCount }: ListenOptions,
): Promise<AddressInfo> {
  try {
    await once(server.listen(port, host), "listening");
  } catch (cause) {
    // "as": the event `error` of a server has a system error.
    const { code, message } = cause as NodeJS.ErrnoException;
    const isTaken = code === "EADDRINUSE";
    if (isTaken && portCount > 1) {
      return await listen(server, { host, port: port + 1, portCount: portCount - 1 });
    }
    const reason = isTaken ? "the port is in use; choose another with --port" : message;
    throw new TransportError(`the console cannot listen on port ${port} of ${host}: ${reason}`, {
      cause,
    });
  }
  // "as": only a socket with a path has a string as its address.
  return server.address() as AddressInfo;
}

/** @param address As the system reports it for a bound socket. */
export function isLoopback(address: string): boolean {
  return /^(?:(?:::ffff:)?127\.[\d.]+|::1)$/.test(address);
}

/** The origin at which a browser on this machine reaches the server. */
export function originOf({ address, port }: AddressInfo): string {
  const host = address === "0.0.0.0" || address === "::" ? "127.0.0.1" : address;
  return `http://${host.includes(":") ? `[${host}]` : host}:${port}`;
}

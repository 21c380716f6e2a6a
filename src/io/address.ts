/** The types of TCP and Unix-domain socket addresses, and their formatting. */
import { TransportError } from "../util/errors.ts";

/** A TCP host and port. */
export interface TcpAddress {
  /**
   * A host name or an IP address. Listening at a name binds each of its addresses that is local.
   * `*` means all local addresses, `0.0.0.0` all IPv4 addresses and `::` all IPv6 addresses.
   */
  readonly host: string;
  /** When listening, 0 lets the system choose a free port. */
  readonly port: number;
  readonly path?: undefined;
}

/** A Unix-domain socket: a file through which processes on one machine connect. Not on Windows. */
export interface IpcAddress {
  /**
   * The path of the socket file. A relative path is resolved against the working directory at the
   * time of the call.
   */
  readonly path: string;
  readonly host?: undefined;
  readonly port?: undefined;
}

/**
 * The address at which one peer listens and to which the other connects. The protocol is the same
 * over TCP and Unix-domain sockets.
 */
export type StreamAddress = TcpAddress | IpcAddress;

/** The address of a peer. */
export interface PeerAddress {
  /** The peer's address, for display. */
  readonly remote: string;
  /** The address of an outgoing connection; undefined for an incoming one. */
  readonly address?: StreamAddress | undefined;
}

export const portMax: number = 0xffff;

/** The wildcard host, for listening on all local addresses. */
export const allHosts = "*";

/** Formats an address for display: `127.0.0.1:5580`, `[::1]:5580`, `/run/brewery.sock`. */
export function formatAddress({ host, port, path }: StreamAddress): string {
  if (path !== undefined) return path;
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}

/**
 * The beginning of a ganglion's URL: `pair://127.0.0.1:5580`, `pair+ipc:///run/brewery.sock`.
 * @param scheme The scheme for TCP.
 */
export function formatUrl(scheme: string, address: StreamAddress): string {
  if (address.path === undefined) return `${scheme}://${formatAddress(address)}`;
  const path = encodeURI(address.path).replace(/[?#]/g, encodeURIComponent);
  return `${scheme}+ipc://${path}`;
}

/** The error for an address where this process cannot listen. */
export function listenError(address: StreamAddress, why: string, cause?: unknown): TransportError {
  return new TransportError(`cannot listen at ${formatAddress(address)}: ${why}`, {
    cause,
    details: { address },
  });
}

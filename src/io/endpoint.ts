/** What listeners and connectors share: the interface of their owner, and the peer's address. */
import type { Socket } from "node:net";
import type { TransportError } from "../util/errors.ts";
import { formatAddress, type PeerAddress, type StreamAddress } from "./address.ts";
import type { Connection, ConnectionSink } from "./connection.ts";

/** The callbacks through which listeners and connectors report to their owner. */
export interface EndpointOwner {
  /** A new connection, whose handshake has begun. It belongs to the owner. */
  accept(connection: Connection): ConnectionSink;
  /**
   * A connection attempt failed, or an incoming connection was rejected. Called for each failure;
   * the endpoint keeps running.
   * @param peer The origin of a rejected connection.
   */
  failed(error: TransportError, peer?: PeerAddress): void;
}

/**
 * The peer's address, for display. For a Unix-domain socket it is the same as the local address.
 */
export function remoteOf({ remoteAddress, remotePort }: Socket, address: StreamAddress): string {
  if (address.path !== undefined) return address.path;
  // Undefined if the socket has closed already.
  if (remoteAddress === undefined || remotePort === undefined) return "unknown:unknown";
  // A dual-stack socket reports IPv4-mapped IPv6 addresses: RFC 4291, 2.5.5.2.
  const host = remoteAddress.replace(/^::ffff:(?=[\d.]+$)/, "");
  return formatAddress({ host, port: remotePort });
}

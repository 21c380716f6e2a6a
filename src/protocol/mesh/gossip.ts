/** What a member tells its peers: the addresses of its own connections. */
import { PeerError } from "../../util/errors.ts";
import { ByteReader } from "../byte-reader.ts";
import { ByteWriter } from "../byte-writer.ts";
import { bytesOfId, idOf } from "../kept/control-codec.ts";
import type { MeshAddress } from "./addresses.ts";

/** The most peers that a member knows, connected or not. */
export const peersMax = 255;

export interface Gossip {
  /** True once the sender's own discovery has ended, so that its list is complete. */
  readonly isSettled: boolean;
  /** Where the sender looks for peers. Members on one host with the same scope find the same ones. */
  readonly scope: string;
  /** By instance id. A peer on the sender's host has a loopback address. */
  readonly peers: ReadonlyMap<string, MeshAddress>;
}

export function encodeGossip({ isSettled, scope, peers }: Gossip): Uint8Array {
  const writer = new ByteWriter();
  writer.byte(isSettled ? 1 : 0);
  writer.text(scope);
  writer.varint(peers.size);
  for (const [id, { host, port }] of peers) {
    writer.bytes(bytesOfId(id));
    writer.bytes(Uint8Array.from(host.split("."), Number));
    writer.varint(port);
  }
  return writer.finish();
}

/** Ignores bytes after the list. @throws {PeerError} if the message is malformed. */
export function decodeGossip(bytes: Uint8Array): Gossip {
  const reader = new ByteReader(bytes);
  const [isSettled, scope, count] = [(reader.byte() & 1) !== 0, reader.text(), reader.varint()];
  if (count > peersMax)
    throw new PeerError(`a list of ${count} peers, at most ${peersMax} accepted`);
  const peers = new Map<string, MeshAddress>();
  for (let left = count; left > 0; left--) {
    const [id, host, port] = [idOf(reader.bytes(8)), reader.bytes(4).join("."), reader.varint()];
    if (port === 0 || port > 0xffff) throw new PeerError(`a peer with the port ${port}`);
    peers.set(id, { host, port });
  }
  return { isSettled, scope: scope.slice(0, 256), peers };
}

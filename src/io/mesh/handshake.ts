/** The start of a connection in a mesh: beacons, TLS if there is a key, and the admission of one session. */
import type { Socket } from "node:net";
import { readUint32, writeUint32 } from "../../protocol/big-endian.ts";
import {
  beaconByteCount,
  decodeBeacon,
  encodeBeacon,
  type ReceivedBeacon,
} from "../../protocol/mesh/beacon.ts";
import type { Membership } from "../../protocol/mesh/membership.ts";
import { TransportError } from "../../util/errors.ts";
import type { MeshKeys } from "./keys.ts";

export interface HandshakeParts {
  readonly membership: Membership;
  readonly keys: MeshKeys | undefined;
  readonly isIncoming: boolean;
  /** Takes the socket of an admitted session. Returns false to refuse it. */
  readonly begin: (socket: Socket, peer: ReceivedBeacon, session: number) => boolean;
}

/**
 * Resolves with the peer's beacon. Unless `begin` has taken the socket, it is closed: the peer is this
 * member itself, has another name or key, or is connected already.
 * @throws {PeerError | TransportError} (rejects) if the handshake fails. The caller destroys the socket.
 */
export async function shakeHands(plain: Socket, parts: HandshakeParts): Promise<ReceivedBeacon> {
  const { membership, keys, isIncoming, begin } = parts;
  const own = membership.beaconOf("beacon");
  plain.setNoDelay(true).write(encodeBeacon(own, keys?.sign));
  const peer = decodeBeacon(await read(plain, beaconByteCount), keys?.sign);
  let socket = plain;
  if (peer.id !== own.id && peer.name === own.name && peer.mismatch === undefined) {
    if (keys !== undefined) socket = await keys.secure(plain, isIncoming);
    const isLower = own.id < peer.id;
    if (!isLower) socket.write(bytesOf(membership.endedSessionOf(peer.id)));
    const received = readUint32(await read(socket, 4), 0);
    const session = isLower ? (membership.admit(peer.id, received) ?? 0) : received;
    if (isLower) socket.write(bytesOf(session));
    const isOpen = !socket.destroyed && !socket.readableEnded;
    if (session > 0 && isOpen && begin(socket, peer, session)) return peer;
  }
  socket.destroySoon();
  return peer;
}

function bytesOf(number: number): Uint8Array {
  const bytes = new Uint8Array(4);
  writeUint32(bytes, 0, number);
  return bytes;
}

/** Leaves further bytes in the socket. */
function read(socket: Socket, count: number): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    const end = (bytes?: unknown): void => {
      socket.off("readable", check).off("end", end).off("close", end);
      if (bytes instanceof Uint8Array && bytes.length === count) resolve(bytes);
      else reject(new TransportError("the connection ended during its handshake"));
    };
    const check = (): void => {
      const bytes: unknown = socket.read(count);
      if (bytes !== null) end(bytes);
    };
    if (socket.destroyed || socket.readableEnded) end();
    else socket.on("readable", check).on("end", end).on("close", end);
  });
}

/**
 * The one datagram of a mesh, which also begins each TCP connection. All have the same length, so a
 * reply is never larger than its query. docs/protocols/mesh.md has the format.
 */
import { PeerError } from "../../util/errors.ts";
import { bytesOfId, idOf } from "../kept/control-codec.ts";
import { asciiBytes } from "../zmtp/ascii.ts";

export const beaconPort = 5599;
export const beaconByteCount = 82;
export const nameLengthMax = 32;
/** How many programs a reply to a seed query lists. */
const listedPortsMax = 8;

const magic = [0x50, 0x4c, 0x58, 0x4d];
const version = 1;
const at = {
  version: 4,
  kind: 5,
  tag: 6,
  hasKey: 7,
  id: 8,
  port: 16,
  name: 18,
  ports: 50,
  mac: 66,
};

/**
 * `query` is a beacon that wants replies. `seed` asks for the programs of one host, and `probe` for
 * those of any mesh.
 */
const kinds = ["beacon", "query", "seed", "probe", "reply"] as const;

export interface Beacon {
  readonly kind: (typeof kinds)[number];
  /** The instance id, in 16 hexadecimal digits. */
  readonly id: string;
  readonly name: string;
  /** The TCP port. */
  readonly port: number;
  /** In a seed query and its reply: the number of the seed, from 1. Otherwise 0. */
  readonly tag: number;
  /** In such a reply: the TCP ports of the host's programs in the mesh that was asked for. */
  readonly ports: readonly number[];
}

/** How the sender's key differs from the local one. */
export type KeyMismatch = "has-key" | "no-key" | "other-key";

export interface ReceivedBeacon extends Beacon {
  readonly mismatch: KeyMismatch | undefined;
}

/** Returns a message authentication code of at least 16 bytes. */
export type Signer = (bytes: Uint8Array) => Uint8Array;

export function isMeshName(name: string): boolean {
  return name.length <= nameLengthMax && /^[\w.-]*$/.test(name);
}

export function encodeBeacon(beacon: Beacon, sign: Signer | undefined): Uint8Array {
  const bytes = new Uint8Array(beaconByteCount);
  const view = new DataView(bytes.buffer);
  bytes.set([...magic, version, kinds.indexOf(beacon.kind), beacon.tag, sign ? 1 : 0]);
  bytes.set(bytesOfId(beacon.id), at.id);
  view.setUint16(at.port, beacon.port);
  bytes.set(asciiBytes(beacon.name), at.name);
  for (const [index, port] of beacon.ports.slice(0, listedPortsMax).entries())
    view.setUint16(at.ports + 2 * index, port);
  if (sign)
    bytes.set(sign(bytes.subarray(0, at.mac)).subarray(0, beaconByteCount - at.mac), at.mac);
  return bytes;
}

/** @throws {PeerError} if the bytes are no beacon of this version. */
export function decodeBeacon(bytes: Uint8Array, sign: Signer | undefined): ReceivedBeacon {
  if (bytes.length !== beaconByteCount || magic.some((each, index) => bytes[index] !== each))
    throw new PeerError("it is not from a plexo mesh");
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const kind = kinds[view.getUint8(at.kind)];
  if (bytes[at.version] !== version || kind === undefined)
    throw new PeerError("it is from a later version of the mesh protocol");
  const name = String.fromCharCode(...bytes.subarray(at.name, at.ports)).replace(/\0+$/, "");
  if (!isMeshName(name)) throw new PeerError("the name of its mesh is invalid");
  const ports = Array.from({ length: listedPortsMax }, (_, index) =>
    view.getUint16(at.ports + 2 * index),
  );
  return {
    kind,
    id: idOf(bytes.subarray(at.id)),
    name,
    port: view.getUint16(at.port),
    tag: view.getUint8(at.tag),
    ports: ports.filter((port) => port > 0),
    mismatch: mismatchOf(bytes, sign),
  };
}

function mismatchOf(bytes: Uint8Array, sign: Signer | undefined): KeyMismatch | undefined {
  const hasKey = bytes[at.hasKey] !== 0;
  if (sign === undefined) return hasKey ? "has-key" : undefined;
  if (!hasKey) return "no-key";
  const mac = sign(bytes.subarray(0, at.mac));
  // In constant time.
  const bits = bytes
    .subarray(at.mac)
    .reduce((sum, each, index) => sum | (each ^ (mac[index] ?? 0)), 0);
  return bits === 0 ? undefined : "other-key";
}

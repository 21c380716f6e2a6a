/** What the `plexo` command can find out about meshes without joining one. */
import { Origin } from "../../core/impulse-id.ts";
import { systemClock } from "../../io/clock.ts";
import { environmentKeyPath } from "../../io/key-file.ts";
import { BeaconSocket } from "../../io/mesh/beacon-socket.ts";
import { MeshInterfaces } from "../../io/mesh/interfaces.ts";
import { interfacesOf, type MulticastInterface } from "../../io/multicast-interface.ts";
import { decideReach } from "../../io/reach.ts";
import { isLoopback, refusalOfHost } from "../../protocol/mesh/addresses.ts";
import { decodeBeacon, encodeBeacon } from "../../protocol/mesh/beacon.ts";
import { PeerError, TransportError } from "../../util/errors.ts";
import { schemeOf } from "../url.ts";
import { readMeshUrl } from "./url.ts";

export { reachRemedy } from "../../io/reach.ts";
export { meshPorts } from "../../protocol/mesh/addresses.ts";
export { beaconPort } from "../../protocol/mesh/beacon.ts";

/** The wait after each probe. Wi-Fi may lose a broadcast, or delay it by 300 ms. */
const pausesMs = [100, 350];
const meshesMax = 64;

export interface ProbedMesh {
  readonly hasKey: boolean;
  /** True if it has replied only on loopback. */
  readonly isLocal: boolean;
}

/** @returns The meshes that reply on this interface or on loopback, by name. */
export async function probeMeshes(via: string): Promise<ReadonlyMap<string, ProbedMesh>> {
  const meshes = new Map<string, ProbedMesh>();
  const socket = new BeaconSocket("probe");
  try {
    // As with a key: a mesh that has one may use public addresses.
    const interfaces = new MeshInterfaces(via, true);
    await socket.open(interfaces.isLocal, (bytes, { host }) => {
      try {
        const { kind, name, mismatch } = decodeBeacon(bytes, undefined);
        if (kind !== "reply" || !interfaces.covers(host) || meshes.size >= meshesMax) return;
        const isLocal = isLoopback(host) && meshes.get(name)?.isLocal !== false;
        meshes.set(name, { hasKey: mismatch !== undefined, isLocal });
      } catch (error) {
        if (!(error instanceof PeerError)) throw error;
      }
    });
    const beacon = { kind: "probe", id: new Origin().text, name: "", port: 0, tag: 0 } as const;
    const bytes = encodeBeacon({ ...beacon, ports: [] }, undefined);
    for (const pauseMs of pausesMs) {
      for (const host of interfaces.broadcastAddresses) socket.send(bytes, host);
      await new Promise<void>((resolve) => systemClock.startTimer(pauseMs, resolve));
    }
  } catch (error) {
    // The probe is only a hint.
    if (!(error instanceof TransportError)) throw error;
  } finally {
    await socket.close();
  }
  return meshes;
}

/** @throws {TransportError} (rejects) if a mesh could not open its UDP port. */
export async function checkBeaconPort(): Promise<void> {
  const socket = new BeaconSocket();
  try {
    await socket.open(true, () => {});
  } finally {
    await socket.close();
  }
}

/** Where the mesh of a URL runs. */
export interface MeshPlace {
  readonly name: string;
  readonly hasBeacons: boolean;
  /** The interfaces that it uses, once for each address. */
  readonly used: readonly MulticastInterface[];
  /** The local addresses that it would also use if it had a key. */
  readonly publicAddresses: readonly string[];
}

/**
 * @returns Undefined for the URL of another transport.
 * @throws {UsageError} if the mesh could not be opened with this URL.
 */
export function meshPlaceOf(url: string): MeshPlace | undefined {
  if (schemeOf(url.trim()) !== "mesh") return undefined;
  const { key, options } = readMeshUrl(url.trim());
  const hasKey = key !== undefined || environmentKeyPath() !== undefined;
  const rules = new MeshInterfaces(decideReach(url, { ...options, hasKey }).interface, hasKey);
  const covered = interfacesOf("IPv4").filter(({ address }) => rules.covers(address));
  const used = covered.filter(({ address }) => refusalOfHost(address, rules) === undefined);
  return {
    name: options.name ?? "",
    hasBeacons: options.discovery !== false,
    used,
    publicAddresses: covered.filter((each) => !used.includes(each)).map(({ address }) => address),
  };
}

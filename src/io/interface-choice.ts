/**
 * Decides whether a multicast node without a named interface leaves an interface that still works.
 *
 * Peers on other hosts hold a node on its interface. Peers on its own host do not prevent a return,
 * because programs that fall back together are each other's peers on the substitute.
 */
import { deviceOf } from "./host-interfaces.ts";
import { InterfaceFilter } from "./interface-filter.ts";
import { type MulticastInterface, namedInterface } from "./multicast-interface.ts";

/** Where a node has peers: nowhere, only on its own host, or on another host. */
export type PeerReach = "none" | "local" | "remote";

const ranks: Readonly<Record<PeerReach, number>> = { none: 0, local: 1, remote: 2 };

/** A local peer that falls silent this soon after another interface got the route has moved there. */
const followMs = 15_000;

/** A node that has just started may notice the route this much later than the silence. */
const routeDelayMs = 4_000;

export interface InterfaceFacts {
  readonly nowMs: number;
  /** The interface in use. */
  readonly current: MulticastInterface;
  /** The peers on `current`. */
  readonly peers: PeerReach;
  /** The interfaces that have a link and an address. */
  readonly available: readonly MulticastInterface[];
  /** The interface with the route to the groups, which a new node would use. */
  readonly preferred: MulticastInterface | undefined;
}

/** `report` means that the node stays, and names `other` in an incident. */
export interface InterfaceDecision {
  readonly action: "move" | "report";
  readonly other: MulticastInterface;
}

export class InterfaceChoice {
  /** The highest rank of peers that each device has had, in the order of their first peers. */
  readonly #history = new Map<string, number>();
  /** The devices to which the node may follow the route. A VPN that starts later is not among them. */
  readonly #expected: Set<string>;
  #preferredDevice: string | undefined;
  #preferredSinceMs = 0;
  #localSilenceMs = Number.NEGATIVE_INFINITY;
  #reportedDevice: string | undefined;

  /** @param downDevices The devices that had no link or address when the node started. */
  constructor(downDevices: Iterable<string>) {
    this.#expected = new Set(downDevices);
  }

  /** Records the peers on the interface in use. */
  observe(via: MulticastInterface, peers: PeerReach): void {
    if (via.internal) return;
    const device = deviceOf(via.name);
    this.#expected.add(device);
    if (ranks[peers] > this.#rankOf(via)) this.#history.set(device, ranks[peers]);
  }

  /** Records that a peer on this host has fallen silent without closing. */
  localPeerFellSilent(nowMs: number): void {
    this.#localSilenceMs = nowMs;
  }

  /** @returns Undefined if the node stays, and has nothing new to report. */
  decide(facts: InterfaceFacts): InterfaceDecision | undefined {
    const preferredDevice = facts.preferred && deviceOf(facts.preferred.name);
    if (preferredDevice !== this.#preferredDevice) this.#preferredSinceMs = facts.nowMs;
    this.#preferredDevice = preferredDevice;

    const decision = this.#returnHome(facts) ?? this.#followRoute(facts);
    if (decision?.action === "report") {
      const isNew = decision.other.name !== this.#reportedDevice;
      this.#reportedDevice = decision.other.name;
      return isNew ? decision : undefined;
    }
    // Peers that come and go do not repeat the report.
    if (decision !== undefined || facts.preferred?.name !== this.#reportedDevice)
      this.#reportedDevice = undefined;
    return decision;
  }

  #returnHome({ current, peers, available }: InterfaceFacts): InterfaceDecision | undefined {
    const [home] = [...this.#history.keys()]
      .flatMap((device) => available.filter(({ name }) => deviceOf(name) === device))
      .sort((left, right) => this.#rankOf(right) - this.#rankOf(left));
    if (home === undefined || isSameDevice(home, current)) return undefined;
    return { action: peers === "remote" ? "report" : "move", other: home };
  }

  #followRoute({ current, peers, preferred }: InterfaceFacts): InterfaceDecision | undefined {
    if (preferred === undefined || preferred.internal) return undefined;
    if (peers === "remote" || isSameDevice(preferred, current)) return undefined;
    const silenceAfterMs = this.#localSilenceMs - this.#preferredSinceMs;
    const hasPeerMoved = silenceAfterMs >= -routeDelayMs && silenceAfterMs <= followMs;
    const isFree = this.#rankOf(current) < ranks.remote && (peers === "none" || hasPeerMoved);
    if (!isFree || !this.#expected.has(deviceOf(preferred.name)))
      return { action: "report", other: preferred };
    // The local peers that the node has had here must not draw it back.
    this.#history.delete(deviceOf(current.name));
    return { action: "move", other: preferred };
  }

  #rankOf({ name }: MulticastInterface): number {
    return this.#history.get(deviceOf(name)) ?? ranks.none;
  }
}

/**
 * Classifies the peers whose heartbeats have arrived from `hosts`.
 * @throws {TransportError} if the system cannot list its interfaces.
 */
export function reachOf(
  hosts: readonly string[],
  current: MulticastInterface,
  available: readonly MulticastInterface[],
): PeerReach {
  const others = hosts.filter(
    (host) => namedInterface(host, [current, ...available]) === undefined,
  );
  if (others.length > 0) {
    // The sockets' own filter has a cache, so it briefly admits the network of a link that is back.
    const filter = new InterfaceFilter(current);
    if (others.some((host) => !filter.isElsewhere(host))) return "remote";
  }
  return others.length < hosts.length ? "local" : "none";
}

function isSameDevice(left: MulticastInterface, right: MulticastInterface): boolean {
  return deviceOf(left.name) === deviceOf(right.name);
}

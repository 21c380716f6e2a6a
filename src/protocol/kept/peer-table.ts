/** The table of other plexuses that have sent control messages about one topic. */
import { obtain } from "../../util/collections/obtain.ts";
import { type Channel, type Route, relays } from "./channel.ts";
import type { PlexusId } from "./control-messages.ts";
import { Peer } from "./peer.ts";

/** The duration of a subscription. A subscriber renews it three times per lease. */
export const leaseMs = 30_000;
/** Every subscriber renews its lease within this time. */
export const renewalMs: number = leaseMs / 3;
/** The size limit of the table. Further plexuses are ignored. */
const peersMax = 16_384;

/** The addressees of one message, and where it goes next. */
export interface Recipients {
  readonly route: Route;
  readonly to: readonly PlexusId[];
}

export class PeerTable extends Map<PlexusId, Peer> {
  /** When to check for expired entries. */
  #forgetAtMs: number = Number.POSITIVE_INFINITY;
  /** The entries that have had a lease. A bridge visits them for each heartbeat of each sender. */
  readonly #subscribers = new Set<Peer>();

  /** @param route The route by which the plexus's message arrived. */
  getOrAdd(id: PlexusId, route: Route, nowMs: number): Peer | undefined {
    const known = this.get(id);
    if (known !== undefined || this.size >= peersMax) return known;
    const remote = new Peer(route, nowMs);
    this.set(id, remote);
    this.#forgetAtMs = Math.min(this.#forgetAtMs, nowMs + leaseMs);
    return remote;
  }

  setLease(remote: Peer, untilMs: number): void {
    remote.subscribedUntilMs = untilMs;
    this.#subscribers.add(remote);
  }

  /**
   * Removes expired entries.
   * @returns When to call again.
   */
  wake(nowMs: number): number {
    // Scan only occasionally, because the table may be large.
    if (nowMs < this.#forgetAtMs) return this.#forgetAtMs;
    for (const [id, remote] of this) {
      if (Math.max(remote.subscribedUntilMs, remote.lastSeenMs + leaseMs) > nowMs) continue;
      this.delete(id);
      this.#subscribers.delete(remote);
    }
    this.#forgetAtMs = this.size > 0 ? nowMs + leaseMs / 3 : Number.POSITIVE_INFINITY;
    return this.#forgetAtMs;
  }

  hasSubscribers(nowMs: number): boolean {
    for (const remote of this.#subscribers) if (remote.isSubscribed(nowMs)) return true;
    return false;
  }

  /** The distinct routes to subscribers on which heartbeats go in batches. */
  batchedRoutes(nowMs: number): Route[] {
    return distinctRoutes(this.#subscribers, (it) => it.takesBatches && it.isSubscribed(nowMs));
  }

  /**
   * The distinct routes to subscribers.
   * @param except A channel whose subscribers already have the message.
   */
  subscriberRoutes(nowMs: number, except?: Channel): Route[] {
    const isWanted = (remote: Peer): boolean =>
      remote.isSubscribed(nowMs) &&
      // Without `except`, the message is of this plexus itself.
      (except !== undefined || !remote.wanted.isUnmatched) &&
      relays(except, remote.routeToSubscriber.channel);
    return distinctRoutes(this.#subscribers, isWanted, true);
  }

  /**
   * Groups the plexuses that one message can reach: on a broadcast channel all neighbours, and
   * elsewhere those behind one neighbour. A bridge never shares a message that it must forward, because
   * it may hold its own back.
   * @param routeOf Returns undefined to leave a plexus out. Unknown plexuses are left out too.
   */
  groupByRoute(
    ids: Iterable<PlexusId>,
    routeOf: (remote: Peer) => Route | undefined = (remote) => remote.routeToSubscriber,
  ): Recipients[] {
    const byChannel = new Map<Channel, Map<unknown, { route: Route; to: PlexusId[] }>>();
    for (const id of ids) {
      const remote = this.get(id);
      const route = remote && routeOf(remote);
      if (remote === undefined || route === undefined) continue;
      const { channel } = route;
      const isNeighbour = remote.follow?.hops === 0;
      const isShared = channel.isBroadcastOnly ? isNeighbour : !isNeighbour;
      const shared = channel.isBroadcastOnly ? { channel, peer: undefined } : route;
      const groups = obtain(byChannel, channel, () => new Map());
      const group = obtain(groups, isShared ? shared.peer : remote, () => ({ route, to: [] }));
      group.to.push(id);
      if (group.to.length > 1) group.route = shared;
    }
    return [...byChannel.values()].flatMap((groups) => [...groups.values()]);
  }
}

function distinctRoutes(
  peers: Iterable<Peer>,
  isWanted: (peer: Peer) => boolean,
  hasSpares = false,
): Route[] {
  const routes: Route[] = [];
  // Most channels have one route, and a server asks for a thousand of them with each heartbeat.
  const firstPeers = new Map<Channel, string | undefined>();
  const furtherPeers = new Map<Channel, Set<string | undefined>>();
  const add = (route: Route): void => {
    const { channel } = route;
    const peer = channel.isBroadcastOnly ? undefined : route.peer;
    if (!firstPeers.has(channel)) firstPeers.set(channel, peer);
    else if (firstPeers.get(channel) === peer || furtherPeers.get(channel)?.has(peer)) return;
    else furtherPeers.set(channel, (furtherPeers.get(channel) ?? new Set()).add(peer));
    routes.push({ channel, peer });
  };
  for (const remote of peers) {
    if (!isWanted(remote)) continue;
    add(remote.routeToSubscriber);
    if (hasSpares) for (const spare of remote.spareRoutes) add(spare);
  }
  return routes;
}

/**
 * Detects that the connection towards a sender has closed, here or at a bridge, and passes the
 * notice on to the subscribers behind this plexus.
 */

import type { Route } from "./channel.ts";
import { keptHopsMax, type PlexusId, type RouteLost } from "./control-messages.ts";
import type { ControlSink } from "./control-sink.ts";
import type { Peer } from "./peer.ts";
import type { PeerTable } from "./peer-table.ts";

export class RouteLosses {
  readonly #topic: string;
  readonly #sink: ControlSink;
  readonly #peerTable: PeerTable;

  constructor(topic: string, sink: ControlSink, peerTable: PeerTable) {
    this.#topic = topic;
    this.#sink = sink;
    this.#peerTable = peerTable;
  }

  /** Returns the senders whose connection has closed since they were last seen. */
  detect(nowMs: number): PlexusId[] {
    const lost: PlexusId[] = [];
    for (const [from, remote] of this.#peerTable) {
      if (!remote.isReachableSender || !remote.hasClosedRoute(this.#sink.channels)) continue;
      this.#passOn({ kind: "lost", topic: this.#topic, from, hops: 0 }, remote, nowMs);
      lost.push(from);
    }
    return lost;
  }

  /** Returns a notice for each sender that was reached through a peer whose connection has broken. */
  detectBehind({ channel, peer }: Route, nowMs: number): RouteLost[] {
    const notices: RouteLost[] = [];
    for (const [from, remote] of this.#peerTable) {
      const route = remote.routeToSender;
      if (!remote.isReachableSender || route.peer !== peer || route.channel !== channel) continue;
      const isOffline = remote.isDirectSender;
      const notice: RouteLost = { kind: "lost", topic: this.#topic, from, hops: 0, isOffline };
      this.#passOn(notice, remote, nowMs);
      notices.push(notice);
    }
    return notices;
  }

  /** Returns false unless the notice comes from the bridge that has forwarded the sender's heartbeats. */
  accept(notice: RouteLost, from: Route, nowMs: number): boolean {
    const remote = this.#peerTable.get(notice.from);
    if (remote?.isReachableSender !== true || notice.hops >= keptHopsMax) return false;
    const { channel, peer } = remote.routeToSender;
    if (channel !== from.channel || peer !== from.peer) return false;
    this.#passOn({ ...notice, hops: notice.hops + 1 }, remote, nowMs);
    return true;
  }

  #passOn(notice: RouteLost, sender: Peer, nowMs: number): void {
    sender.isReachableSender = false;
    const routes = this.#peerTable.subscriberRoutes(nowMs, sender.routeToSender.channel);
    for (const route of routes) this.#sink.send(route, notice);
  }
}

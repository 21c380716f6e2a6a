/** The requester's side of direct requests: it remembers the path that each replica has asked for. */

import { systemClock } from "../../../io/clock.ts";
import { evictOldest } from "../../../util/collections/evict-oldest.ts";
import type { DirectChannel } from "./channel.ts";
import { type Path, toReplicas } from "./messages.ts";

interface ProbedPeer {
  /** Undefined if the peer has not responded, so it may be a group member that does not relay. */
  path: Path | undefined;
  warnedMs: number;
}

/** A forgotten peer names its path again after the next `hello`. */
const peersMax = 16_384;
const warningIntervalMs = 10_000;

export class RequesterPaths {
  readonly #channel: DirectChannel;
  /** By peer and topic. */
  readonly #peers = new Map<string, ProbedPeer>();

  constructor(channel: DirectChannel) {
    this.#channel = channel;
  }

  /** Call it before a `hello`. The probe shows the replica that direct requests would arrive. */
  probe(topic: string, peer: string, isOpening: boolean): void {
    const known = this.#peers.get(peer + topic);
    if (known === undefined) {
      this.#peers.set(peer + topic, { path: undefined, warnedMs: Number.NEGATIVE_INFINITY });
      evictOldest(this.#peers, peersMax);
    }
    if (isOpening || known?.path !== "topic") this.#channel.send(topic, peer, { kind: "probe" });
  }

  /** @returns False if the peer was not probed. */
  set(topic: string, peer: string, path: Path): boolean {
    const known = this.#peers.get(peer + topic);
    if (known !== undefined) known.path = path;
    return known !== undefined;
  }

  /** Chooses the path of a request, and warns the replicas of a peer that has named none. */
  choose(topic: string, peer: string): "topic" | "direct" {
    const known = this.#peers.get(peer + topic);
    if (known === undefined || known.path === "topic") return "topic";
    if (known.path !== undefined) return "direct";
    const nowMs = systemClock.nowMs();
    if (nowMs - known.warnedMs > warningIntervalMs) {
      known.warnedMs = nowMs;
      this.#channel.send(topic, toReplicas, { kind: "subscribe" });
    }
    return "topic";
  }
}

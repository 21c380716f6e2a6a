/**
 * Sends the heartbeats of one topic, which say that the sender is alive and what its last change
 * was.
 *
 * A sender counts as new for 10 s. Over connections alone, that time starts when it first has to send.
 */

import { type Channel, type Route, relays } from "./channel.ts";
import type { Heartbeat } from "./control-messages.ts";
import type { ControlSink } from "./control-sink.ts";
import { type PeerTable, renewalMs } from "./peer-table.ts";
import { beatMsMin } from "./sender-liveness.ts";
import type { CacheChange, TopicCache } from "./topic-cache.ts";

export interface HeartbeatsOwner extends ControlSink {
  /** The heartbeat interval of each topic. */
  readonly beatMs: number;
  /** The topics that are sending heartbeats. Each adds and removes itself. */
  readonly beating: Set<object>;
  /** Includes the topic in the batches of heartbeats, for as long as it has routes for them. */
  batch(topic: Heartbeats, nowMs: number): void;
  /** The time for a heartbeat of the topic, if it gets one. */
  sentAtMsFor(topic: string): number | undefined;
}

export class Heartbeats {
  #cache: TopicCache | undefined;
  /** Until this time, subscribers that are not known here yet may be receiving messages. */
  #newUntilMs: number = Number.NEGATIVE_INFINITY;
  readonly name: string;
  readonly #owner: HeartbeatsOwner;
  readonly #peerTable: PeerTable;
  #nextAtMs: number = Number.POSITIVE_INFINITY;
  /** The interval before the next regular heartbeat. One in between must not announce a shorter one. */
  #plannedMs = 0;
  /** The peers to which the last batch went, by channel. They need no other regular heartbeat. */
  #batched = new Map<Channel, Set<string | undefined>>();

  constructor(topic: string, owner: HeartbeatsOwner, peerTable: PeerTable) {
    this.name = topic;
    this.#owner = owner;
    this.#peerTable = peerTable;
  }

  /** The sender's values; undefined if it keeps none for this topic. */
  get cache(): TopicCache | undefined {
    return this.#cache;
  }

  /** @param hasMessages False if only known subscribers receive the values. */
  begin(cache: TopicCache, hasMessages: boolean, nowMs: number): void {
    this.#cache = cache;
    if (this.#peerTable.batchedRoutes(nowMs).length > 0) this.startBatches(nowMs);
    if (hasMessages) this.#newUntilMs = nowMs + renewalMs;
  }

  /** True while the close notice must be broadcast. */
  isNew(nowMs: number): boolean {
    return this.#cache !== undefined && nowMs < this.#newUntilMs;
  }

  /**
   * Sends the close notice and clears the cache. A new sender broadcasts the notice, preceded by
   * its withdrawals, because subscribers that missed them can no longer request a resync.
   */
  end(nowMs: number): void {
    const cache = this.#cache;
    if (cache === undefined) return;
    const isForAll = this.isNew(nowMs);
    const routes = this.routesFor({ isForAll }, nowMs);
    for (const { withdrawn, change } of isForAll ? cache.withdrawals : []) {
      this.#sendAll(routes, { ...this.#message(), latest: change, withdrawn, isForAll });
    }
    this.#sendAll(routes, { ...this.#message(), intervalMs: 0, isForAll });
    cache.clear();
    this.#cache = undefined;
  }

  /**
   * The routes for a heartbeat, own or forwarded.
   * @param except The channel on which it arrived.
   */
  routesFor({ isForAll }: Pick<Heartbeat, "isForAll">, nowMs: number, except?: Channel): Route[] {
    if (!isForAll) return this.#peerTable.subscriberRoutes(nowMs, except);
    const channels = this.#owner.channels.filter(
      (channel) => relays(except, channel) && channel.carries(this.name),
    );
    return channels.flatMap((channel) => {
      const peers = channel.isShared ? [undefined] : (channel.neighbours ?? channel.peers ?? []);
      return [...peers].map((peer): Route => ({ channel, peer }));
    });
  }

  /**
   * Schedules heartbeats, which continue while there is a cache and a subscriber. A new subscriber
   * expects the default interval until its first heartbeat, so that one comes no later.
   */
  schedule(nowMs: number): void {
    if (this.#cache === undefined || !this.#peerTable.hasSubscribers(nowMs)) return;
    if (!this.isScheduled) this.#owner.beating.add(this);
    this.#nextAtMs = Math.min(this.#nextAtMs, nowMs + beatMsMin);
    this.#plannedMs = beatMsMin;
  }

  get isScheduled(): boolean {
    return this.#nextAtMs !== Number.POSITIVE_INFINITY;
  }

  /** A subscriber has asked for batches. */
  startBatches(nowMs: number): void {
    if (this.#cache !== undefined) this.#owner.batch(this, nowMs);
  }

  /** The routes for the batch that is being sent. Other routes get their own heartbeats from now on. */
  batchedRoutes(nowMs: number): Route[] {
    const routes = this.#peerTable.batchedRoutes(nowMs);
    this.#batched = new Map();
    for (const { channel, peer } of routes) {
      this.#batched.set(channel, (this.#batched.get(channel) ?? new Set()).add(peer));
    }
    return routes;
  }

  #isBatched({ channel, peer }: Route): boolean {
    return this.#batched.get(channel)?.has(peer) === true;
  }

  /** Sends the next scheduled heartbeat right after the current message. */
  hasten(nowMs: number): void {
    if (this.isScheduled) this.#nextAtMs = nowMs + 1;
  }

  /** @returns When to call again. */
  wake(nowMs: number): number {
    if (nowMs < this.#nextAtMs) return this.#nextAtMs;
    this.#nextAtMs = Number.POSITIVE_INFINITY;
    if (this.#cache === undefined || !this.#peerTable.hasSubscribers(nowMs)) {
      this.#owner.beating.delete(this);
      return this.#nextAtMs;
    }
    const routes = this.#peerTable.subscriberRoutes(nowMs).filter((it) => !this.#isBatched(it));
    // Batches do not count against the limit of heartbeats.
    if (routes.length > 0) this.#owner.beating.add(this);
    else this.#owner.beating.delete(this);
    this.#plannedMs = this.#owner.beatMs;
    this.send(routes);
    this.#nextAtMs = nowMs + this.#plannedMs;
    return this.#nextAtMs;
  }

  /** @param change The message that was just withdrawn, or marked as stale. */
  send(routes: readonly Route[], change?: CacheChange): void {
    if (routes.length === 0) return;
    const message = { ...this.#message(), ...change };
    for (const route of routes) {
      const isSlower = message.intervalMs > beatMsMin && this.#isBatched(route);
      this.#owner.send(route, isSlower ? { ...message, intervalMs: beatMsMin } : message);
    }
  }

  /** Asks all peers on a channel to announce their subscribers. */
  findSubscribers(channel: Channel): void {
    this.#sendAll([{ channel, peer: undefined }], { ...this.#message(), seeks: true });
  }

  /** Like `findSubscribers`, but on all channels, and bridges forward it. */
  findAllSubscribers(nowMs: number): void {
    if (this.#cache === undefined) return;
    const message = { ...this.#message(), seeks: true, isForAll: true };
    this.#sendAll(this.routesFor(message, nowMs), message);
  }

  #sendAll(routes: readonly Route[], message: Heartbeat): void {
    for (const route of routes) this.#owner.send(route, message);
  }

  #message(): Heartbeat {
    const { id: from, beatMs } = this.#owner;
    const intervalMs = Math.max(beatMs, this.#plannedMs);
    const number = this.#owner.nextNumber();
    const latest = this.#cache?.latest ?? -1;
    const head = { kind: "beat", topic: this.name, from, hops: 0, number } as const;
    const flags = { withdrawn: undefined, seeks: false, isForAll: false };
    const sender = { name: this.#owner.nameFor(this.name), storeId: this.#cache?.storeId };
    const sentAtMs = this.#owner.sentAtMsFor(this.name);
    return { ...head, latest, intervalMs, sentAtMs, ...flags, ...sender };
  }
}

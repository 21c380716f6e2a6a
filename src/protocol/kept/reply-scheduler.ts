/**
 * Schedules the replies to the subscribers of one topic. On a broadcast channel, simultaneous
 * requests share one reply, because every subscriber would have to read all separate replies.
 */

import type { Channel, Route } from "./channel.ts";
import type { Follow, PlexusId, Snapshot } from "./control-messages.ts";
import type { ControlSink } from "./control-sink.ts";
import type { Heartbeats } from "./heartbeats.ts";
import type { PeerTable } from "./peer-table.ts";
import { type SnapshotPart, snapshotParts } from "./snapshot-parts.ts";

/**
 * After a broadcast reply, the next one waits this long per known plexus, to collect more requests.
 */
const pauseEachMs = 2;
/**
 * The upper bound on that wait, because some subscribers end their initial sync after a quiet
 * period.
 */
const pauseMsMax = 100;

/** What the scheduler needs from its `TopicProtocol`. */
export interface ReplySchedulerParts {
  readonly peerTable: PeerTable;
  readonly heartbeats: Heartbeats;
  /** The channels to which a `Follow` from this route was forwarded. */
  forwardChannels(follow: Follow, from: Route): readonly Channel[];
  /**
   * Announces the known subscribers.
   * @param unacknowledged The new subscribers that still wait for a `FollowAck`.
   */
  announceSubscribers(route: Route, unacknowledged: ReadonlySet<PlexusId>, nowMs: number): void;
}

/** What a subscriber is waiting for. */
interface PendingReply {
  /** The `Follow` to acknowledge. */
  readonly follow: Follow | undefined;
  /** The subscriber wants a snapshot of the changes after this message. */
  readonly since: number | undefined;
  /** The subscriber wants to know the last change. */
  readonly wantsBeat: boolean;
}

/** A pending announcement of the known subscribers on a broadcast channel. */
interface Announcement {
  /** Undefined for all peers. */
  readonly peer: string | undefined;
  /** Subscribers whose `Follow` was not acknowledged yet, so it is forwarded as new. */
  readonly unacknowledged: ReadonlySet<PlexusId>;
}

const nothing: PendingReply = { follow: undefined, since: undefined, wantsBeat: false };

export class ReplyScheduler {
  readonly #topic: string;
  readonly #sink: ControlSink;
  readonly #parts: ReplySchedulerParts;
  readonly #pending = new Map<PlexusId, PendingReply>();
  readonly #announcements = new Map<Channel, Announcement>();
  /** For each broadcast channel: the earliest time of the next reply. */
  readonly #nextAtMs = new WeakMap<Channel, number>();

  constructor(topic: string, sink: ControlSink, parts: ReplySchedulerParts) {
    this.#topic = topic;
    this.#sink = sink;
    this.#parts = parts;
  }

  /** The new subscribers that still wait for a `FollowAck`. */
  get unacknowledged(): ReadonlySet<PlexusId> {
    const unacknowledged = [...this.#pending].filter(([, { follow }]) => follow !== undefined);
    return new Set(unacknowledged.map(([id]) => id));
  }

  /** Records what a subscriber is waiting for; `wake` sends it. */
  schedule(id: PlexusId, what: Partial<PendingReply>): void {
    this.#pending.set(id, { ...nothing, ...this.#pending.get(id), ...what });
  }

  /** Records that a new peer on a broadcast channel needs to learn the subscribers. */
  scheduleAnnouncement({ channel, peer }: Route): void {
    const before = this.#announcements.get(channel);
    const unacknowledged = new Set([...(before?.unacknowledged ?? []), ...this.unacknowledged]);
    this.#announcements.set(channel, {
      peer: before === undefined ? peer : undefined,
      unacknowledged,
    });
  }

  /** Drops the pending reply of a subscriber that has left. */
  forget(id: PlexusId): void {
    this.#pending.delete(id);
  }

  /**
   * Sends the pending replies, except those that wait to be combined.
   * @returns When to call again.
   */
  wake(nowMs: number): number {
    if (this.#pending.size === 0 && this.#announcements.size === 0) return Number.POSITIVE_INFINITY;
    let nextMs = Number.POSITIVE_INFINITY;
    const together = new Map<Channel, PlexusId[]>();
    for (const id of [...this.#pending.keys()]) {
      const { routeToSubscriber: route, follow } = this.#parts.peerTable.get(id) ?? {};
      if (route === undefined) this.#pending.delete(id);
      // A reply to a subscriber behind a bridge must be forwarded, so it cannot be combined.
      else if (!route.channel.isBroadcastOnly || follow?.hops !== 0)
        this.#reply([id], route.channel);
      else {
        const ids = together.get(route.channel);
        if (ids === undefined) together.set(route.channel, [id]);
        else ids.push(id);
      }
    }
    for (const channel of new Set([...this.#announcements.keys(), ...together.keys()])) {
      nextMs = Math.min(nextMs, this.#replyOn(channel, together.get(channel) ?? [], nowMs));
    }
    return nextMs;
  }

  /** @returns When to call again. */
  #replyOn(channel: Channel, ids: readonly PlexusId[], nowMs: number): number {
    const nextAtMs = this.#nextAtMs.get(channel) ?? nowMs;
    if (nowMs < nextAtMs) return nextAtMs;
    const { peerTable } = this.#parts;
    const count = Math.max(peerTable.size, channel.peers?.size ?? 0);
    this.#nextAtMs.set(channel, nowMs + Math.min(pauseEachMs * count, pauseMsMax));
    const announcement = this.#announcements.get(channel);
    if (announcement !== undefined) {
      this.#announcements.delete(channel);
      this.#parts.announceSubscribers(
        { channel, peer: announcement.peer },
        announcement.unacknowledged,
        nowMs,
      );
    }
    this.#reply(ids, channel);
    return Number.POSITIVE_INFINITY;
  }

  /** Bridges forward a message with a single addressee, so such a message must not be broadcast. */
  #routeTo(ids: Iterable<PlexusId>, channel: Channel): Route {
    const [first, ...others] = ids;
    const remote = first === undefined ? undefined : this.#parts.peerTable.get(first);
    const isOne = remote !== undefined && others.length === 0;
    return isOne ? remote.routeToSubscriber : { channel, peer: undefined };
  }

  #reply(ids: readonly PlexusId[], channel: Channel): void {
    const follows = new Map<PlexusId, Follow>();
    const wanted = new Map<PlexusId, number>();
    let wantsBeat = false;
    for (const id of ids) {
      const pending = this.#pending.get(id) ?? nothing;
      const { follow } = pending;
      this.#pending.delete(id);
      if (follow && this.#sink.isPreparing?.(this.#topic, follow.keys))
        this.schedule(id, { follow });
      else if (follow) follows.set(id, follow);
      if (pending.since !== undefined) wanted.set(id, pending.since);
      wantsBeat ||= pending.wantsBeat;
    }
    if (follows.size > 0 && !this.#sendFollowAck(follows, this.#routeTo(follows.keys(), channel))) {
      for (const [id, follow] of follows) this.schedule(id, { follow });
    }
    if (wanted.size > 0) this.#sendSnapshot(wanted, this.#routeTo(wanted.keys(), channel));
    if (wantsBeat) this.#parts.heartbeats.send([this.#routeTo(ids, channel)]);
  }

  /** @returns False if it is not known yet to which peers the `Follow` is forwarded. */
  #sendFollowAck(follows: ReadonlyMap<PlexusId, Follow>, route: Route): boolean {
    // All the requests arrived on the same channel, so the first represents them.
    const [first] = follows.values();
    const channels = first === undefined ? [] : this.#parts.forwardChannels(first, route);
    if (channels.some(({ isOpening }) => isOpening)) return false;
    const areListed = channels.every(({ peers }) => peers !== undefined);
    const isDiscovering = areListed && channels.some((channel) => channel.isDiscovering);
    const hasUnreachable = channels.some((each) => each.hasUnreachable || each.isDisconnected);
    // An unmatched subscriber gets no snapshot, so it must not wait for one.
    const isUnmatched = first && this.#parts.peerTable.get(first.from)?.wanted.isUnmatched;
    this.#sink.send(route, {
      kind: "here",
      ...this.#headerTo([...follows.keys()]),
      names: [...new Set(this.#sink.channels.map(({ name }) => name))],
      others: [...new Set(channels.flatMap(({ peers }) => [...(peers ?? [])]))],
      isSure: areListed && !isDiscovering,
      ...(isDiscovering && { isDiscovering }),
      ...(hasUnreachable && { hasUnreachable }),
      latest: isUnmatched ? -1 : (this.#parts.heartbeats.cache?.latest ?? -1),
      answers: [...follows.values()].map(({ number }) => number),
    });
    return true;
  }

  /** @param wanted For each subscriber, the message after which its snapshot starts. */
  #sendSnapshot(wanted: ReadonlyMap<PlexusId, number>, route: Route): void {
    const { heartbeats, peerTable } = this.#parts;
    const { cache } = heartbeats;
    if (cache === undefined) return;
    const to = [...wanted.keys()];
    const counts = new Map<PlexusId, number>();
    for (const id of to) {
      const remote = peerTable.get(id);
      if (remote !== undefined) counts.set(id, ++remote.snapshotCount);
    }
    const isWanted = (): boolean =>
      to.some((id) => peerTable.get(id)?.snapshotCount === counts.get(id));
    const isFirst = to.every((id) => wanted.get(id) === -1 && counts.get(id) === 1);
    const parts = snapshotParts(cache, Math.min(...wanted.values()), isFirst);
    this.#sink.sendSequence(route, this.#messages(parts, to, isWanted), this.#topic);
  }

  /** Ends early if all addressees have requested another snapshot. */
  *#messages(
    parts: Iterable<SnapshotPart>,
    to: readonly PlexusId[],
    isWanted: () => boolean,
  ): Generator<Snapshot> {
    for (const part of parts) {
      if (!isWanted()) return;
      yield { kind: "told", ...this.#headerTo(to), ...part, name: this.#sink.nameFor(this.#topic) };
    }
  }

  #headerTo(to: readonly PlexusId[]): Pick<Snapshot, "topic" | "from" | "hops" | "to"> {
    return { topic: this.#topic, from: this.#sink.id, hops: 0, to };
  }
}

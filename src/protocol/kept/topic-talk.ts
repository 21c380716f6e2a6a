/**
 * The kept-value protocol for one topic, in three roles: sender, subscriber and bridge. A bridge
 * stores no values, only the route to each plexus.
 */
import { Beats, type BeatsOwner } from "./beats.ts";
import { Following, type FollowingOwner } from "./following.ts";
import type { Line, Way } from "./line.ts";
import {
  type Ask,
  type Beat,
  type Follow,
  type Here,
  type KeptMessage,
  type KeptValue,
  keptHopsMax,
  type Letter,
  type PlexusId,
  type Told,
} from "./message.ts";
import { leaseMs, Parties, renewalMs } from "./parties.ts";
import type { Party } from "./party.ts";
import { Replies } from "./replies.ts";
import { askAgainMs, type RollCallResult } from "./roll-call.ts";
import type { Shelf } from "./shelf.ts";
import type { View } from "./view.ts";

/** What a `TopicProtocol` needs from its plexus. */
export interface TopicTalkOwner extends BeatsOwner {
  /** A kept value has arrived, and must be decoded and passed to `TopicSubscriber.put`. */
  took(topic: string, sender: PlexusId, value: KeptValue): void;
  /** A `Unicast` for this plexus has arrived. */
  lettered(topic: string, sender: PlexusId, content: Uint8Array): void;
  ready(topic: string, result: Extract<RollCallResult, { isOver: true }>): void;
}

export class TopicTalk<T> {
  readonly topic: string;
  readonly #owner: TopicTalkOwner;
  readonly #parties = new Parties();
  readonly #beats: Beats;
  readonly #replies: Replies;
  #subscriber: Following<T> | undefined;
  #followAtMs: number = Number.POSITIVE_INFINITY;
  /** The number of the last `follow` of this plexus. */
  #followNumber = 0;
  /** The number of the first `follow` of the current subscription. */
  #firstFollowNumber = 0;
  /** When to repeat an unacknowledged `follow`, in case a message was lost. */
  #retryAtMs: number = Number.POSITIVE_INFINITY;

  constructor(topic: string, owner: TopicTalkOwner) {
    this.topic = topic;
    this.#owner = owner;
    this.#beats = new Beats(topic, owner, this.#parties);
    this.#replies = new Replies(topic, owner, {
      parties: this.#parties,
      beats: this.#beats,
      linesBeyond: (question, from) => this.#linesBeyond(question, from),
      greet: ({ line, peer }, asking, nowMs) =>
        this.#announceSubscribers(line, [peer], asking, nowMs),
    });
  }

  get shelf(): Shelf | undefined {
    return this.#beats.shelf;
  }

  get following(): Following<T> | undefined {
    return this.#subscriber;
  }

  /** True if this object holds no state and can be discarded. */
  get isIdle(): boolean {
    return !this.#beats.shelf && !this.#subscriber && this.#parties.size === 0;
  }

  // The sender.

  /** Starts serving the kept values of the topic. */
  keepOn(shelf: Shelf, hasMessages: boolean, nowMs: number): void {
    this.#beats.begin(shelf, hasMessages, nowMs);
    // Existing subscribers may not be known here.
    for (const line of this.#lines) if (line.isShared) this.#beats.seek(line);
    this.#beats.plan(nowMs);
  }

  /** Announces that a message was withdrawn. */
  withdrew(sequence: number, nowMs: number): void {
    this.#subscriber?.view.withdraw(this.#owner.id, sequence);
    if (this.#parties.hasFollowers(nowMs))
      this.#beats.send(this.#parties.followerWays(nowMs), sequence);
  }

  /** Immediately sends all changes after a message, for a topic that has no ordinary messages. */
  tellNews(after: number, nowMs: number): void {
    for (const part of this.#beats.shelf?.since(after) ?? []) {
      if (this.#subscriber !== undefined) {
        for (const value of part.values) this.#owner.took(this.topic, this.#owner.id, value);
        if (part.alive !== undefined) {
          this.#subscriber.view.prune(this.#owner.id, part.alive, part.latest);
        }
      }
      for (const [to, party] of this.#parties) {
        if (!party.follows(nowMs)) continue;
        this.#owner.say(party.wayToFollower, {
          kind: "told",
          ...this.#header(),
          to: [to],
          ...part,
        });
      }
    }
  }

  /** Whether the topic has a subscriber, local or remote. */
  isFollowed(nowMs: number): boolean {
    return this.#subscriber !== undefined || this.#parties.hasFollowers(nowMs);
  }

  /** Whether the given plexus subscribes. */
  isFollowedBy(id: PlexusId, nowMs: number): boolean {
    return this.#parties.get(id)?.follows(nowMs) === true;
  }

  /** Announces that this sender closes. */
  goodbye(nowMs: number): void {
    if (this.#subscriber !== undefined) this.unfollow();
    this.#beats.end(nowMs);
  }

  /** True while the close notice must be broadcast. */
  isNewSender(nowMs: number): boolean {
    return this.#beats.isNew(nowMs);
  }

  // The subscriber.

  follow(view: View<T>, nowMs: number): void {
    const { topic } = this;
    const owner = this.#owner;
    const subscriberOwner: FollowingOwner = {
      id: owner.id,
      get lines() {
        return owner.lines.filter((line) => line.takes(topic));
      },
      ask: (sender, since) => this.#requestResync(sender, since),
      took: (sender, value) => owner.took(topic, sender, value),
      isHeld: (sender) => {
        // A new sender may have sent only ordinary messages so far, on any channel.
        const line = this.#parties.get(sender)?.wayToSender.line;
        return line?.isHeld ?? owner.lines.some(({ isHeld }) => isHeld);
      },
      ready: (result) => owner.ready(topic, result),
    };
    this.#subscriber = new Following(view, subscriberOwner, nowMs);
    for (const value of this.#beats.shelf?.values ?? []) owner.took(topic, owner.id, value);
    this.#sendFollow();
    this.#firstFollowNumber = this.#followNumber;
    this.#followAtMs = nowMs + renewalMs;
    this.#retryAtMs = nowMs + askAgainMs;
  }

  /** Renews the lease early, so that a bridge that has just started learns of this subscriber. */
  renew(): void {
    if (this.#subscriber !== undefined) this.#sendFollow();
  }

  unfollow(): void {
    this.#subscriber = undefined;
    this.#followAtMs = Number.POSITIVE_INFINITY;
    this.#broadcast({ kind: "follow", ...this.#floodedHeader(), leaseMs: 0, isNew: false });
  }

  /**
   * Sends a `Unicast` to a plexus.
   * @returns False if the plexus is not known.
   */
  write(to: PlexusId, content: Uint8Array): boolean {
    const way = this.#parties.get(to)?.wayToSender;
    if (way === undefined) return false;
    this.#owner.say(way, { kind: "letter", ...this.#header(), to: [to], content });
    return true;
  }

  /** The route to a known plexus. */
  wayTo(id: PlexusId): Way | undefined {
    return this.#parties.get(id)?.wayToSender;
  }

  // All roles.

  /**
   * Announces the known subscribers to plexuses that have joined a channel.
   * @param peers `undefined` stands for all peers of a channel that has just opened and cannot list
   *   them.
   */
  peersCame(line: Line, peers: readonly (string | undefined)[], nowMs: number): void {
    if (!line.takes(this.topic)) return;
    // A broadcast costs no more than a unicast here, and peers ignore what they already know.
    const recipients = line.isShared ? [undefined] : peers;
    if (line.isOverheard) this.#replies.greet({ line, peer: undefined });
    else this.#announceSubscribers(line, recipients, this.#replies.asking, nowMs);
    this.#subscriber?.peersCame(nowMs);
    if (this.#beats.shelf !== undefined && peers.includes(undefined)) this.#beats.seek(line);
  }

  /** Announces the local subscriber, and those behind other channels. */
  #announceSubscribers(
    line: Line,
    recipients: readonly (string | undefined)[],
    asking: ReadonlySet<PlexusId>,
    nowMs: number,
  ): void {
    const send = (message: Follow): void => {
      for (const peer of recipients) this.#owner.say({ line, peer }, message);
    };
    for (const [from, party] of this.#parties) {
      const leftMs = Math.ceil(party.followsUntilMs - nowMs);
      // A plexus that has only requested a resync so far will send its own `follow`.
      if (leftMs <= 0 || party.follow === undefined || party.follow.way.line === line) continue;
      const { topic } = this;
      const { number } = party.follow;
      const hops = party.follow.hops + 1;
      if (hops > keptHopsMax) continue;
      const isNew = asking.has(from);
      send({ kind: "follow", topic, from, hops, number, leaseMs: leftMs, isNew });
    }
    if (this.#subscriber === undefined) return;
    const { isNew } = this.#subscriber;
    // Reuse the number, or neighbours would reroute through the new peer.
    const number = this.#followNumber;
    send({ kind: "follow", ...this.#header(), number, leaseMs, isNew });
  }

  /**
   * Handles plexuses leaving a channel. Senders behind them may still be alive, so a new `follow`
   * gives them another route to this subscriber.
   */
  peersWent(line: Line, gone: ReadonlySet<string>): void {
    if (this.#subscriber === undefined) return;
    this.#subscriber.peersWent();
    const parties = [...this.#parties.values()];
    if (parties.some((party) => party.isCutOff(line, gone))) this.#sendFollow();
  }

  /** Called when peers have left a channel, or a channel has opened. */
  peersChanged(nowMs: number): void {
    this.#subscriber?.peersChanged(nowMs);
    for (const [id, party] of this.#parties) {
      const { line, peer } = party.wayToSender;
      const isLost = peer !== undefined && line.peers?.has(peer) === false;
      if (isLost) this.#subscriber?.lostWay(id, nowMs);
    }
  }

  /**
   * @returns False if the message needs no wake-up, like most duplicates from redundant bridges.
   */
  receive(message: KeptMessage, way: Way, nowMs: number): boolean {
    if (message.from === this.#owner.id) return false;
    const party = this.#parties.meet(message.from, way, nowMs);
    if (party === undefined) return false;
    party.heardMs = nowMs;
    if (message.kind === "beat" || message.kind === "follow") {
      const result = party.hear(message, way, nowMs);
      if (result === "old") return false;
      if (message.kind === "beat") this.#handleHeartbeat(message, way, nowMs);
      else this.#handleFollow(message, party, way, result === "news", nowMs);
    } else if (message.to.includes(this.#owner.id)) this.#handleAddressed(message, party, nowMs);
    else this.#forwardAddressed(message, way);
    return message.kind !== "letter";
  }

  /** @returns When to call again. */
  wake(nowMs: number): number {
    const beatAtMs = this.#beats.wake(nowMs);
    if (nowMs >= this.#followAtMs) {
      this.#followAtMs = nowMs + renewalMs;
      this.#sendFollow();
    }
    if (nowMs >= this.#retryAtMs) {
      this.#retryAtMs = Number.POSITIVE_INFINITY;
      if (this.#subscriber?.isNew === true) this.#sendFollow();
    }
    let nextMs = Math.min(beatAtMs, this.#followAtMs, this.#retryAtMs);
    if (this.#subscriber !== undefined) nextMs = Math.min(nextMs, this.#subscriber.wake(nowMs));
    return Math.min(nextMs, this.#replies.wake(nowMs), this.#parties.wake(nowMs));
  }

  // Incoming messages.

  #handleFollow(message: Follow, party: Party, from: Way, isUnseen: boolean, nowMs: number): void {
    const wasSubscriber = party.follows(nowMs);
    const isKnown = party.followsUntilMs !== Number.NEGATIVE_INFINITY;
    const isSubscriber = message.leaseMs > 0;
    party.followsUntilMs = isSubscriber ? nowMs + message.leaseMs : Number.NEGATIVE_INFINITY;
    this.#forwardFollow(message, from);
    if (!isSubscriber) {
      // Cancel the snapshot that is being sent to the peer.
      party.toldCount += 1;
      this.#replies.forget(message.from);
    }
    if (!isSubscriber || !isUnseen) return;
    if (message.isNew) this.#replies.owe(message.from, { question: message });
    if (this.#beats.shelf === undefined) return;
    // A long-standing subscriber that never got a snapshot from here has only just met this sender,
    // or was away so long that its entry expired. It would request a resync, but sending a small
    // cache right away is faster.
    const needsSnapshot =
      message.isNew || (!isKnown && party.toldCount === 0 && this.#beats.shelf.isShort);
    if (!wasSubscriber && needsSnapshot) this.#replies.owe(message.from, { since: -1 });
    else if (!wasSubscriber || message.isNew) this.#replies.owe(message.from, { wantsBeat: true });
    this.#beats.plan(nowMs);
  }

  #handleHeartbeat(message: Beat, way: Way, nowMs: number): void {
    const hops = message.hops + 1;
    // Most plexuses have only one channel, and this is called for every heartbeat.
    const isBridge = this.#owner.lines.some((line) => line !== way.line);
    const ways =
      isBridge && hops <= keptHopsMax ? this.#beats.waysFor(message, nowMs, way.line) : [];
    if (ways.length > 0) {
      const forwarded = { ...message, hops };
      for (const each of ways) this.#owner.say(each, forwarded);
    }
    this.#subscriber?.beat(message, nowMs);
    if (!message.seeks) return;
    if (way.line.isOverheard) this.#replies.greet(way);
    else this.#announceSubscribers(way.line, [way.peer], this.#replies.asking, nowMs);
  }

  #handleAddressed(message: Here | Ask | Told | Letter, party: Party, nowMs: number): void {
    switch (message.kind) {
      case "here":
        // Ignore the acknowledgement of an earlier subscription, because more may have been kept
        // since.
        if (this.#isForCurrentSubscription(message)) this.#subscriber?.here(message, nowMs);
        break;
      case "ask":
        if (party.hasLeft) break;
        party.followsUntilMs = Math.max(party.followsUntilMs, nowMs + leaseMs);
        // A correct subscriber does not request resyncs more often than this.
        if (this.#beats.shelf === undefined || nowMs < party.askedMs + askAgainMs) break;
        party.askedMs = nowMs;
        this.#replies.owe(message.from, { since: message.since });
        this.#beats.plan(nowMs);
        break;
      case "told":
        this.#subscriber?.told(message, nowMs);
        break;
      case "letter":
        this.#owner.lettered(this.topic, message.from, message.content);
        break;
      default:
        message satisfies never;
    }
  }

  #isForCurrentSubscription({ to, answers }: Here): boolean {
    return (answers[to.indexOf(this.#owner.id)] ?? -1) >= this.#firstFollowNumber;
  }

  // Forwarding.

  #forwardFollow(message: Follow, from: Way): void {
    const hops = message.hops + 1;
    for (const line of this.#linesBeyond(message, from)) {
      this.#owner.say({ line, peer: undefined }, { ...message, hops });
    }
  }

  #linesBeyond({ hops }: Follow, from: Way): Line[] {
    return hops >= keptHopsMax ? [] : this.#lines.filter((line) => line !== from.line);
  }

  #forwardAddressed(message: Here | Ask | Told | Letter, from: Way): void {
    const [to, ...others] = message.to;
    if (to === undefined || others.length > 0) return;
    const party = this.#parties.get(to);
    const isForSender = message.kind === "ask" || message.kind === "letter";
    const way = isForSender ? party?.wayToSender : party?.wayToFollower;
    const hops = message.hops + 1;
    if (way === undefined || hops > keptHopsMax) return;
    // The message may return on the same channel to another peer, if it did not take the shortest
    // route.
    if (way.line === from.line && way.peer === from.peer) return;
    this.#owner.say(way, { ...message, hops });
  }

  // Outgoing messages.

  /** During the initial sync every `follow` sets `isNew`, because it may overtake earlier ones. */
  #sendFollow(): void {
    const head = this.#floodedHeader();
    this.#followNumber = head.number;
    const isNew = this.#subscriber?.isNew === true;
    this.#broadcast({ kind: "follow", ...head, leaseMs, isNew });
  }

  #requestResync(to: PlexusId, since: number): void {
    const way = this.#parties.get(to)?.wayToSender;
    if (way !== undefined)
      this.#owner.say(way, { kind: "ask", ...this.#header(), to: [to], since });
  }

  #broadcast(message: Follow): void {
    for (const line of this.#lines) this.#owner.say({ line, peer: undefined }, message);
  }

  get #lines(): Line[] {
    return this.#owner.lines.filter((line) => line.takes(this.topic));
  }

  #header(): { topic: string; from: PlexusId; hops: number } {
    return { topic: this.topic, from: this.#owner.id, hops: 0 };
  }

  #floodedHeader(): { topic: string; from: PlexusId; hops: number; number: number } {
    return { ...this.#header(), number: this.#owner.nextNumber() };
  }
}

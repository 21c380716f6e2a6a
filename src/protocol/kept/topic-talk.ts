/**
 * TopicTalk: what one plexus says and passes on about one topic: as a sender that keeps values, as
 * a follower, and as a bridge between others. A bridge stores no values, only by which way each
 * plexus was heard.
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

/** What the talk about a topic needs from its plexus. */
export interface TopicTalkOwner extends BeatsOwner {
  /** A kept value has arrived, to be decoded and given to `Following.put`. */
  took(topic: string, sender: PlexusId, value: KeptValue): void;
  /** A letter for this plexus has arrived. */
  lettered(topic: string, sender: PlexusId, content: Uint8Array): void;
  ready(topic: string, result: Extract<RollCallResult, { isOver: true }>): void;
}

export class TopicTalk<T> {
  readonly topic: string;
  readonly #owner: TopicTalkOwner;
  readonly #parties = new Parties();
  readonly #beats: Beats;
  readonly #replies: Replies;
  #following: Following<T> | undefined;
  #followAtMs: number = Number.POSITIVE_INFINITY;
  /** The number of the last `follow` of this plexus. */
  #followNumber = 0;
  /** The number of the first `follow` since it began to follow. */
  #firstFollowNumber = 0;
  /** When to repeat an unanswered question, because a message may have been lost. */
  #askAgainAtMs: number = Number.POSITIVE_INFINITY;

  constructor(topic: string, owner: TopicTalkOwner) {
    this.topic = topic;
    this.#owner = owner;
    this.#beats = new Beats(topic, owner, this.#parties);
    this.#replies = new Replies(topic, owner, {
      parties: this.#parties,
      beats: this.#beats,
      linesBeyond: (question, from) => this.#linesBeyond(question, from),
      greet: ({ line, peer }, asking, nowMs) => this.#tellFollowers(line, [peer], asking, nowMs),
    });
  }

  get shelf(): Shelf | undefined {
    return this.#beats.shelf;
  }

  get following(): Following<T> | undefined {
    return this.#following;
  }

  /** True if it can be forgotten. */
  get isIdle(): boolean {
    return !this.#beats.shelf && !this.#following && this.#parties.size === 0;
  }

  // The sender.

  /** This plexus keeps values of the topic from now on. */
  keepOn(shelf: Shelf, hasMessages: boolean, nowMs: number): void {
    this.#beats.begin(shelf, hasMessages, nowMs);
    // Existing followers may not be known here.
    for (const line of this.#lines) if (line.isShared) this.#beats.seek(line);
    this.#beats.plan(nowMs);
  }

  /** A message was withdrawn. */
  withdrew(sequence: number, nowMs: number): void {
    this.#following?.view.withdraw(this.#owner.id, sequence);
    if (this.#parties.hasFollowers(nowMs))
      this.#beats.send(this.#parties.followerWays(nowMs), sequence);
  }

  /** Tells at once what was kept or withdrawn after a message, because no message carries it. */
  tellNews(after: number, nowMs: number): void {
    for (const part of this.#beats.shelf?.since(after) ?? []) {
      if (this.#following !== undefined) {
        for (const value of part.values) this.#owner.took(this.topic, this.#owner.id, value);
        if (part.alive !== undefined) {
          this.#following.view.prune(this.#owner.id, part.alive, part.latest);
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

  /** Whether somebody follows, here or elsewhere. */
  isFollowed(nowMs: number): boolean {
    return this.#following !== undefined || this.#parties.hasFollowers(nowMs);
  }

  /** Whether this other plexus follows. */
  isFollowedBy(id: PlexusId, nowMs: number): boolean {
    return this.#parties.get(id)?.follows(nowMs) === true;
  }

  /** Announces that this sender closes. */
  goodbye(nowMs: number): void {
    if (this.#following !== undefined) this.unfollow();
    this.#beats.end(nowMs);
  }

  /** True while its goodbye has to go to all. */
  isNewSender(nowMs: number): boolean {
    return this.#beats.isNew(nowMs);
  }

  // The follower.

  follow(view: View<T>, nowMs: number): void {
    const { topic } = this;
    const owner = this.#owner;
    const followingOwner: FollowingOwner = {
      id: owner.id,
      get lines() {
        return owner.lines.filter((line) => line.takes(topic));
      },
      ask: (sender, since) => this.#ask(sender, since),
      took: (sender, value) => owner.took(topic, sender, value),
      isHeld: (sender) => {
        // A new sender may have sent only ordinary messages, through any line.
        const line = this.#parties.get(sender)?.wayToSender.line;
        return line?.isHeld ?? owner.lines.some(({ isHeld }) => isHeld);
      },
      ready: (result) => owner.ready(topic, result),
    };
    this.#following = new Following(view, followingOwner, nowMs);
    for (const value of this.#beats.shelf?.values ?? []) owner.took(topic, owner.id, value);
    this.#sayFollow();
    this.#firstFollowNumber = this.#followNumber;
    this.#followAtMs = nowMs + renewalMs;
    this.#askAgainAtMs = nowMs + askAgainMs;
  }

  /** Renews the lease early, so that a bridge that has just started learns of this follower. */
  renew(): void {
    if (this.#following !== undefined) this.#sayFollow();
  }

  unfollow(): void {
    this.#following = undefined;
    this.#followAtMs = Number.POSITIVE_INFINITY;
    this.#toAll({ kind: "follow", ...this.#head(), leaseMs: 0, isNew: false });
  }

  /** Sends a letter to a plexus that has been heard. @returns False if it was not. */
  write(to: PlexusId, content: Uint8Array): boolean {
    const way = this.#parties.get(to)?.wayToSender;
    if (way === undefined) return false;
    this.#owner.say(way, { kind: "letter", ...this.#header(), to: [to], content });
    return true;
  }

  /** The route to a plexus that has been heard. */
  wayTo(id: PlexusId): Way | undefined {
    return this.#parties.get(id)?.wayToSender;
  }

  // Everybody.

  /**
   * Plexuses have appeared on a line: they learn who follows.
   * @param peers `undefined` stands for all peers of a line that cannot know them, and has just
   *   opened.
   */
  peersCame(line: Line, peers: readonly (string | undefined)[], nowMs: number): void {
    if (!line.takes(this.topic)) return;
    // A message to all costs no more than to one, and those who know it already ignore it.
    const hearers = line.isShared ? [undefined] : peers;
    if (line.isOverheard) this.#replies.greet({ line, peer: undefined });
    else this.#tellFollowers(line, hearers, this.#replies.asking, nowMs);
    this.#following?.peersCame(nowMs);
    if (this.#beats.shelf !== undefined && peers.includes(undefined)) this.#beats.seek(line);
  }

  /** Says who follows, here and behind other lines. */
  #tellFollowers(
    line: Line,
    hearers: readonly (string | undefined)[],
    asking: ReadonlySet<PlexusId>,
    nowMs: number,
  ): void {
    const say = (message: Follow): void => {
      for (const peer of hearers) this.#owner.say({ line, peer }, message);
    };
    for (const [from, party] of this.#parties) {
      const leftMs = Math.ceil(party.followsUntilMs - nowMs);
      // A plexus that has only sent an `ask` so far will announce itself that it follows.
      if (leftMs <= 0 || party.follow === undefined || party.follow.way.line === line) continue;
      const { topic } = this;
      const { number } = party.follow;
      const hops = party.follow.hops + 1;
      if (hops > keptHopsMax) continue;
      const isNew = asking.has(from);
      say({ kind: "follow", topic, from, hops, number, leaseMs: leftMs, isNew });
    }
    if (this.#following === undefined) return;
    const { isNew } = this.#following;
    // With a new number, plexuses that are near already would take the way through the newcomer for
    // the best.
    const number = this.#followNumber;
    say({ kind: "follow", ...this.#header(), number, leaseMs, isNew });
  }

  /**
   * Plexuses have left a line. The senders behind them may still be there, and learn now by which
   * way this follower is reached.
   */
  peersWent(line: Line, gone: ReadonlySet<string>): void {
    if (this.#following === undefined) return;
    this.#following.peersWent();
    const parties = [...this.#parties.values()];
    if (parties.some((party) => party.isCutOff(line, gone))) this.#sayFollow();
  }

  /** Plexuses have left a line, or it has opened. */
  peersChanged(nowMs: number): void {
    this.#following?.peersChanged(nowMs);
    for (const [id, party] of this.#parties) {
      const { line, peer } = party.wayToSender;
      const isLost = peer !== undefined && line.peers?.has(peer) === false;
      if (isLost) this.#following?.lostWay(id, nowMs);
    }
  }

  /** @returns False if it was of no use, like most messages that arrive through several bridges. */
  receive(message: KeptMessage, way: Way, nowMs: number): boolean {
    if (message.from === this.#owner.id) return false;
    const party = this.#parties.meet(message.from, way, nowMs);
    if (party === undefined) return false;
    party.heardMs = nowMs;
    if (message.kind === "beat" || message.kind === "follow") {
      const result = party.hear(message, way, nowMs);
      if (result === "old") return false;
      if (message.kind === "beat") this.#beaten(message, way, nowMs);
      else this.#followed(message, party, way, result === "news", nowMs);
    } else if (message.to.includes(this.#owner.id)) this.#receiveOwn(message, party, nowMs);
    else this.#passBack(message, way);
    return message.kind !== "letter";
  }

  /** @returns When to call again. */
  wake(nowMs: number): number {
    const beatAtMs = this.#beats.wake(nowMs);
    if (nowMs >= this.#followAtMs) {
      this.#followAtMs = nowMs + renewalMs;
      this.#sayFollow();
    }
    if (nowMs >= this.#askAgainAtMs) {
      this.#askAgainAtMs = Number.POSITIVE_INFINITY;
      if (this.#following?.isNew === true) this.#sayFollow();
    }
    let nextMs = Math.min(beatAtMs, this.#followAtMs, this.#askAgainAtMs);
    if (this.#following !== undefined) nextMs = Math.min(nextMs, this.#following.wake(nowMs));
    return Math.min(nextMs, this.#replies.wake(nowMs), this.#parties.wake(nowMs));
  }

  // Incoming messages.

  #followed(message: Follow, party: Party, from: Way, isNews: boolean, nowMs: number): void {
    const wasFollower = party.follows(nowMs);
    const isKnown = party.followsUntilMs !== Number.NEGATIVE_INFINITY;
    const isFollower = message.leaseMs > 0;
    party.followsUntilMs = isFollower ? nowMs + message.leaseMs : Number.NEGATIVE_INFINITY;
    this.#passOn(message, from);
    if (!isFollower) {
      // What is being sent to it ends.
      party.toldCount += 1;
      this.#replies.forget(message.from);
    }
    if (!isFollower || !isNews) return;
    if (message.isNew) this.#replies.owe(message.from, { question: message });
    if (this.#beats.shelf === undefined) return;
    // A plexus that has followed for long, but never got values from here, has only now met this
    // sender, or was away for so long that it was forgotten here. It would ask what has changed; a
    // short shelf is sent sooner.
    const isStranger =
      message.isNew || (!isKnown && party.toldCount === 0 && this.#beats.shelf.isShort);
    if (!wasFollower && isStranger) this.#replies.owe(message.from, { since: -1 });
    else if (!wasFollower || message.isNew) this.#replies.owe(message.from, { wantsBeat: true });
    this.#beats.plan(nowMs);
  }

  #beaten(message: Beat, way: Way, nowMs: number): void {
    const hops = message.hops + 1;
    // Most plexuses have one line only, and this is called for every beat.
    const isBridge = this.#owner.lines.some((line) => line !== way.line);
    const ways =
      isBridge && hops <= keptHopsMax ? this.#beats.waysFor(message, nowMs, way.line) : [];
    if (ways.length > 0) {
      const passedOn = { ...message, hops };
      for (const each of ways) this.#owner.say(each, passedOn);
    }
    this.#following?.beat(message, nowMs);
    if (!message.seeks) return;
    if (way.line.isOverheard) this.#replies.greet(way);
    else this.#tellFollowers(way.line, [way.peer], this.#replies.asking, nowMs);
  }

  #receiveOwn(message: Here | Ask | Told | Letter, party: Party, nowMs: number): void {
    switch (message.kind) {
      case "here":
        // It may answer a `follow` from before this plexus stopped following and began again. More
        // was kept since.
        if (this.#isAnswered(message)) this.#following?.here(message, nowMs);
        break;
      case "ask":
        if (party.hasLeft) break;
        party.followsUntilMs = Math.max(party.followsUntilMs, nowMs + leaseMs);
        // A follower does not ask more often.
        if (this.#beats.shelf === undefined || nowMs < party.askedMs + askAgainMs) break;
        party.askedMs = nowMs;
        this.#replies.owe(message.from, { since: message.since });
        this.#beats.plan(nowMs);
        break;
      case "told":
        this.#following?.told(message, nowMs);
        break;
      case "letter":
        this.#owner.lettered(this.topic, message.from, message.content);
        break;
      default:
        message satisfies never;
    }
  }

  #isAnswered({ to, answers }: Here): boolean {
    return (answers[to.indexOf(this.#owner.id)] ?? -1) >= this.#firstFollowNumber;
  }

  // Forwarding.

  #passOn(message: Follow, from: Way): void {
    const hops = message.hops + 1;
    for (const line of this.#linesBeyond(message, from)) {
      this.#owner.say({ line, peer: undefined }, { ...message, hops });
    }
  }

  #linesBeyond({ hops }: Follow, from: Way): Line[] {
    return hops >= keptHopsMax ? [] : this.#lines.filter((line) => line !== from.line);
  }

  #passBack(message: Here | Ask | Told | Letter, from: Way): void {
    const [to, ...others] = message.to;
    if (to === undefined || others.length > 0) return;
    const party = this.#parties.get(to);
    const isForSender = message.kind === "ask" || message.kind === "letter";
    const way = isForSender ? party?.wayToSender : party?.wayToFollower;
    const hops = message.hops + 1;
    if (way === undefined || hops > keptHopsMax) return;
    // It may go back on the same line to another peer: the way that led here was not the shortest.
    if (way.line === from.line && way.peer === from.peer) return;
    this.#owner.say(way, { ...message, hops });
  }

  // Outgoing messages.

  /** While there are answers to come, each repeats the question, as it may overtake those before. */
  #sayFollow(): void {
    const head = this.#head();
    this.#followNumber = head.number;
    const isNew = this.#following?.isNew === true;
    this.#toAll({ kind: "follow", ...head, leaseMs, isNew });
  }

  #ask(to: PlexusId, since: number): void {
    const way = this.#parties.get(to)?.wayToSender;
    if (way !== undefined)
      this.#owner.say(way, { kind: "ask", ...this.#header(), to: [to], since });
  }

  #toAll(message: Follow): void {
    for (const line of this.#lines) this.#owner.say({ line, peer: undefined }, message);
  }

  get #lines(): Line[] {
    return this.#owner.lines.filter((line) => line.takes(this.topic));
  }

  #header(): { topic: string; from: PlexusId; hops: number } {
    return { topic: this.topic, from: this.#owner.id, hops: 0 };
  }

  #head(): { topic: string; from: PlexusId; hops: number; number: number } {
    return { ...this.#header(), number: this.#owner.nextNumber() };
  }
}

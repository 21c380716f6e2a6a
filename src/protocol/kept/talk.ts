/** KeptTalk: what a plexus says to others about kept values, its own and those that it follows. */
import type { Machine } from "../machine.ts";
import { beatMsMin, type Following, type MessageId, silenceMsMax } from "./following.ts";
import type { Line, Way } from "./line.ts";
import type { KeptMessage, KeptValue, PlexusId } from "./message.ts";
import type { Shelf } from "./shelf.ts";
import { TopicTalk, type TopicTalkOwner } from "./topic-talk.ts";
import type { View } from "./view.ts";

/** A message, and the way by which it came. */
export interface Heard {
  readonly message: KeptMessage;
  readonly way: Way;
}

export type KeptOutput = SayOutput | TellOutput | TookOutput | ReadyOutput | LetterOutput;

interface SayOutput {
  readonly kind: "say";
  readonly way: Way;
  readonly message: KeptMessage;
}

/** Messages to be sent one after the other, when there is room for each. */
interface TellOutput {
  readonly kind: "tell";
  readonly way: Way;
  readonly topic: string;
  readonly messages: Iterator<KeptMessage>;
}

/** A kept value has arrived: decode it, and give it to `put` of the topic's `Following`. */
interface TookOutput {
  readonly kind: "took";
  readonly topic: string;
  readonly sender: PlexusId;
  readonly value: KeptValue;
}

/** A letter has arrived. Its content is a view. */
interface LetterOutput {
  readonly kind: "letter";
  readonly topic: string;
  readonly sender: PlexusId;
  readonly content: Uint8Array;
}

/** A new follower has heard everybody, or has given up on some. */
export interface ReadyOutput {
  readonly kind: "ready";
  readonly topic: string;
  /** False if there may be others, because a transport cannot know who is there. */
  readonly isSure: boolean;
  /** Who did not answer. */
  readonly missing: readonly string[];
}

export interface KeptTalkOptions {
  readonly id: PlexusId;
  /** Read each time, because ganglia come and go. */
  readonly lines: () => readonly Line[];
}

/** The most beats a second, for all topics together. */
const beatsPerSecondMax = 200;
/** How many topics others can make it remember. */
const topicsMax = 16_384;
/** Deadlines are rounded up to a multiple of this, so that topics are looked at together. */
const tickMs = 50;

const nobody: ReadonlySet<string> = new Set();

export class KeptTalk<T> implements Machine<Heard, KeptOutput> {
  readonly #owner: TopicTalkOwner;
  readonly #lines: () => readonly Line[];
  readonly #peers = new Map<Line, ReadonlySet<string>>();
  readonly #topics = new Map<string, TopicTalk<T>>();
  /** The topics for which beats are sent. */
  readonly #beating = new Set<object>();
  #outputs: KeptOutput[] = [];
  #number = 0;
  #wakeAtMs: number = Number.POSITIVE_INFINITY;

  constructor({ id, lines }: KeptTalkOptions) {
    this.#lines = lines;
    const beatMs = (): number => this.#beatMs();
    this.#owner = {
      id,
      get lines() {
        return lines();
      },
      get beatMs() {
        return beatMs();
      },
      beating: this.#beating,
      nextNumber: () => this.#number++,
      say: (way, message) => this.#outputs.push({ kind: "say", way, message }),
      tell: (way, messages, topic) => this.#outputs.push({ kind: "tell", way, messages, topic }),
      took: (topic, sender, value) => this.#outputs.push({ kind: "took", topic, sender, value }),
      lettered: (topic, sender, content) =>
        this.#outputs.push({ kind: "letter", topic, sender, content }),
      ready: (topic, { isSure, missing }) =>
        this.#outputs.push({ kind: "ready", topic, isSure, missing }),
    };
  }

  get deadlineMs(): number | undefined {
    return this.#wakeAtMs === Number.POSITIVE_INFINITY ? undefined : this.#wakeAtMs;
  }

  /** True if this plexus keeps or follows something. */
  get isUsed(): boolean {
    for (const { shelf, following } of this.#topics.values()) if (shelf || following) return true;
    return false;
  }

  following(topic: string): Following<T> | undefined {
    return this.#topics.get(topic)?.following;
  }

  receive({ message, way }: Heard, nowMs: number): void {
    const topic = this.#topics.get(message.topic) ?? this.#meet(message.topic);
    if (topic === undefined) return;
    if (topic.receive(message, way, nowMs)) this.#plan(topic.wake(nowMs));
  }

  wake(nowMs: number): void {
    if (nowMs < this.#wakeAtMs) return;
    this.#wakeAtMs = Number.POSITIVE_INFINITY;
    for (const [name, topic] of this.#topics) {
      this.#plan(topic.wake(nowMs));
      if (topic.isIdle) this.#topics.delete(name);
    }
  }

  drain(): KeptOutput[] {
    const outputs = this.#outputs;
    if (outputs.length > 0) this.#outputs = [];
    return outputs;
  }

  /**
   * Takes note of an ordinary message.
   * @returns True if it is news, to be given to `put` of the topic's `Following`.
   */
  heardMessage(topic: string, id: MessageId, nowMs: number): boolean {
    const { following } = this.#topics.get(topic) ?? {};
    if (following === undefined) return false;
    this.#plan(nowMs + silenceMsMax);
    return following.heardMessage(id, nowMs);
  }

  /**
   * This plexus keeps values of a topic from now on.
   * @param hasMessages False if changes go by `tellNews`.
   */
  keepOn(topic: string, shelf: Shelf, nowMs: number, hasMessages = true): void {
    this.#act(topic, nowMs, (talk) => talk.keepOn(shelf, hasMessages, nowMs));
  }

  /** A message was withdrawn from the shelf. */
  withdrew(topic: string, sequence: number, nowMs: number): void {
    this.#act(topic, nowMs, (talk) => talk.withdrew(sequence, nowMs));
  }

  /**
   * Tells followers at once what was kept or withdrawn after a message. Only for a topic without
   * messages: otherwise they get each as it is sent.
   */
  tellNews(topic: string, after: number, nowMs: number): void {
    this.#topics.get(topic)?.tellNews(after, nowMs);
  }

  /** See `TopicTalk.renew`. */
  renew(topic: string): void {
    this.#topics.get(topic)?.renew();
  }

  /** Sends a letter to a plexus that was heard about a topic. @returns False if it was not. */
  write(topic: string, to: PlexusId, content: Uint8Array): boolean {
    return this.#topics.get(topic)?.write(to, content) ?? false;
  }

  /** The route to a plexus that was heard about a topic. */
  wayTo(topic: string, id: PlexusId): Way | undefined {
    return this.#topics.get(topic)?.wayTo(id);
  }

  /** Whether another plexus follows a topic. */
  isFollowedBy(topic: string, id: PlexusId, nowMs: number): boolean {
    return this.#topics.get(topic)?.isFollowedBy(id, nowMs) ?? false;
  }

  /** Whether somebody follows a topic, here or elsewhere. */
  isFollowed(topic: string, nowMs: number): boolean {
    return this.#topics.get(topic)?.isFollowed(nowMs) ?? false;
  }

  follow(topic: string, view: View<T>, nowMs: number): void {
    this.#act(topic, nowMs, (talk) => talk.follow(view, nowMs));
  }

  unfollow(topic: string, nowMs: number): void {
    this.#act(topic, nowMs, (talk) => talk.unfollow());
  }

  /** Ganglia have come or gone, or their peers. */
  peersChanged(nowMs: number): void {
    const lines = new Set(this.#lines());
    for (const [line, peers] of this.#peers) {
      if (lines.has(line)) continue;
      this.#peers.delete(line);
      for (const topic of this.#topics.values()) topic.peersWent(line, peers);
    }
    for (const line of lines) {
      // Messages sent while it opens may reach nobody.
      if (line.peers === undefined && line.isOpening) continue;
      const before = this.#peers.get(line);
      const { peers: given = nobody } = line;
      // Usually one of many lines has changed.
      if (before !== undefined && isSame(before, given)) continue;
      const peers = new Set(given);
      this.#peers.set(line, peers);
      const gone = new Set([...(before ?? [])].filter((peer) => !peers.has(peer)));
      if (gone.size > 0) for (const topic of this.#topics.values()) topic.peersWent(line, gone);
      const come: (string | undefined)[] = [...peers].filter((peer) => before?.has(peer) !== true);
      // Its peers are unknown, so all are told.
      if (line.peers === undefined && before === undefined) come.push(undefined);
      if (come.length === 0) continue;
      for (const topic of this.#topics.values()) topic.peersCame(line, come, nowMs);
    }
    for (const topic of this.#topics.values()) topic.peersChanged(nowMs);
    this.#wakeAtMs = Math.min(this.#wakeAtMs, nowMs);
  }

  /** True while a goodbye has to go to all, because some followers may not be known yet. */
  isNewSender(nowMs: number): boolean {
    return [...this.#topics.values()].some((topic) => topic.isNewSender(nowMs));
  }

  /** What is kept here is stale from now on. What others say is still passed on. */
  goodbye(nowMs: number): void {
    for (const topic of this.#topics.values()) topic.goodbye(nowMs);
  }

  /** Says goodbye, and forgets everything. */
  close(nowMs: number): void {
    this.goodbye(nowMs);
    this.#topics.clear();
    this.#wakeAtMs = Number.POSITIVE_INFINITY;
  }

  #act(name: string, nowMs: number, action: (topic: TopicTalk<T>) => void): void {
    let topic = this.#topics.get(name);
    if (topic === undefined) this.#topics.set(name, (topic = new TopicTalk<T>(name, this.#owner)));
    action(topic);
    this.#plan(topic.wake(nowMs));
  }

  /** A topic that others speak of. */
  #meet(name: string): TopicTalk<T> | undefined {
    if (this.#topics.size >= topicsMax) return undefined;
    const topic = new TopicTalk<T>(name, this.#owner);
    this.#topics.set(name, topic);
    return topic;
  }

  #plan(atMs: number): void {
    if (atMs >= this.#wakeAtMs) return;
    this.#wakeAtMs = Math.min(this.#wakeAtMs, Math.ceil(atMs / tickMs) * tickMs);
  }

  #beatMs(): number {
    return Math.max(beatMsMin, Math.ceil((this.#beating.size * 1_000) / beatsPerSecondMax));
  }
}

function isSame(some: ReadonlySet<string>, others: ReadonlySet<string>): boolean {
  if (some.size !== others.size) return false;
  for (const each of some) if (!others.has(each)) return false;
  return true;
}

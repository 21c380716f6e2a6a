/**
 * KeptValues: follows what other plexuses keep, and sends them what is kept here. Loaded on demand,
 * so that programs without kept values need not load this code.
 */

import { ClosedError, PeerError, UsageError } from "../../errors.ts";
import type { Ganglion } from "../../ganglion/ganglion.ts";
import type { Talk } from "../../ganglion/talk.ts";
import { type Label, type Origin, originOfText, textOfOrigin } from "../../identity.ts";
import { Impulse } from "../../impulse.ts";
import { notesOf } from "../../impulse-fields.ts";
import { failureIncident, type Incident } from "../../incident.ts";
import { systemClock } from "../../io/clock.ts";
import { WakingClock } from "../../io/waking-clock.ts";
import type { Neuron } from "../../neuron.ts";
import { decodeFields } from "../../protocol/compact/fields.ts";
import { decodeKeptMessage } from "../../protocol/kept/codec.ts";
import { type MessageId, sendersMax } from "../../protocol/kept/following.ts";
import type { Way } from "../../protocol/kept/line.ts";
import type { KeptMessage, KeptValue, PlexusId } from "../../protocol/kept/message.ts";
import type { Shelf } from "../../protocol/kept/shelf.ts";
import type { KeptOutput, ReadyOutput } from "../../protocol/kept/talk.ts";
import { type Ledger, Receptor } from "../../receptor.ts";
import type { StateSource } from "../../state.ts";
import type { Subscription } from "../../subscription.ts";
import { because } from "../../text/cause.ts";
import type { Joint } from "../joint.ts";
import { Neighbours } from "../network/neighbours.ts";
import { onlyPermitted } from "../network/permitted.ts";
import type { Sitter } from "../network/portrait.ts";
import { Presence } from "../network/presence.ts";
import { answersTopic, isOnlyTalk, networkTopic } from "../network/topic.ts";
import { inEffectMsMax, within } from "../within.ts";
import { Conversation } from "./conversation.ts";
import { Feed, type Waiting } from "./feed.ts";
import { Followed, followedValuesMax, type Taker } from "./followed.ts";
import type { Leaving } from "./goodbye.ts";
import type { Keeper, KeeperWatcher } from "./keeper.ts";
import { muteTalk } from "./mute-talk.ts";
import { PlexusLine } from "./plexus-line.ts";
import { type LineWay, say, tell } from "./say.ts";

export { CallRouter } from "../calls/router.ts";
export { sitterOf } from "../network/sitter.ts";
export { sayGoodbye } from "./goodbye.ts";

/** What kept values need of their plexus. */
export interface KeptOwner {
  readonly name: string;
  readonly origin: Origin;
  /** Whether the filters of the plexus let a topic pass. */
  capable(topic: string): boolean;
  /** Connects a receptor to the messages of a neuron. */
  addReceptor(neuron: Neuron, receptor: Receptor): Subscription;
  /** Where the deliveries of a neuron's messages are counted. */
  ledgerOf(neuron: Neuron): Ledger;
  report(incident: Incident): void;
  /** What it says about itself; undefined if it stays hidden. */
  readonly sitter: Sitter | undefined;
}

export interface EarlyMessage {
  readonly value: unknown;
  readonly impulse: Impulse;
}

export class KeptValues implements KeeperWatcher, Leaving {
  readonly #owner: KeptOwner;
  readonly #keeper: Keeper;
  readonly #clock = new WakingClock(systemClock);
  #lines: readonly PlexusLine[] = [];
  #isClosed = false;
  readonly #values: Conversation;
  readonly #network: Conversation;
  readonly #neighbours = new Neighbours();
  readonly #followed = new Map<string, Followed>();
  readonly #presence: Presence | undefined;
  /** Topics without messages about which this plexus says something. */
  readonly #spoken = new Set<string>();
  /** Called with each letter from another plexus. It may throw a PeerError. */
  lettered: ((sender: PlexusId, content: Uint8Array) => void) | undefined;
  #last = { originHigh: 0, originLow: 0, text: "" };

  /** @param keeper Has the values of this plexus. */
  constructor(owner: KeptOwner, keeper: Keeper) {
    this.#owner = owner;
    this.#keeper = keeper;
    const { text: id } = owner.origin;
    const perform = (output: KeptOutput): void => this.#perform(output);
    this.#values = new Conversation(id, this.#clock, perform);
    this.#network = new Conversation(id, this.#clock, perform);
    this.#presence = owner.sitter && this.#presenceOf(owner.sitter);
    keeper.watcher = this;
    for (const [topic, shelf] of keeper.shelves) this.keepsFrom(topic, shelf);
  }

  // For the keeper.

  keepsFrom(topic: string, shelf: Shelf): void {
    const hasMessages = !isOnlyTalk(topic);
    if (!hasMessages) this.#spoken.add(topic);
    this.#attend(topic);
    this.#about(topic).act((talk, nowMs) => talk.keepOn(topic, shelf, nowMs, hasMessages));
  }

  withdrew(topic: string, sequence: number): void {
    this.#about(topic).act((talk, nowMs) => talk.withdrew(topic, sequence, nowMs));
  }

  /** Sends at once what was put on a shelf after a change, if no message does. */
  tellNews(topic: string, after: number): void {
    this.#about(topic).act((talk, nowMs) => talk.tellNews(topic, after, nowMs));
  }

  /** Renews the subscription to a topic now. */
  renew(topic: string): void {
    this.#about(topic).act((talk) => talk.renew(topic));
  }

  /** Whether a plexus asks questions, and so marks the messages that are questions by notes. */
  isAsker(id: PlexusId): boolean {
    return this.#values.talk.isFollowedBy(answersTopic, id, this.#clock.nowMs());
  }

  /** The route to a plexus that asks or answers. */
  wayTo(id: PlexusId): Way | undefined {
    return this.#values.talk.wayTo(answersTopic, id);
  }

  /** @param ganglion Undefined for the plexus around this one. */
  lineOf(ganglion: Ganglion | undefined): PlexusLine | undefined {
    return this.#isClosed ? undefined : this.#lines.find((line) => line.ganglion === ganglion);
  }

  /** Sends something to a plexus that answers questions, or asks. */
  write(to: PlexusId, content: Uint8Array): void {
    this.#values.act((talk) => talk.write(answersTopic, to, content));
  }

  #presenceOf(sitter: Sitter): Presence {
    return new Presence(sitter, {
      keepOn: (shelf) => this.keepsFrom(networkTopic, shelf),
      tellNews: (after) => this.tellNews(networkTopic, after),
      isWatched: () => this.#network.talk.isFollowed(networkTopic, this.#clock.nowMs()),
    });
  }

  // The follower.

  /**
   * What a state of the neuron shows.
   * @param early Messages that came before this code was there.
   */
  sourceOf<T>(neuron: Neuron<T>, early: Iterable<EarlyMessage> = []): StateSource<T> {
    const followed = this.#follow(neuron);
    for (const { value, impulse } of early) {
      // What this plexus itself still keeps is there already.
      const isOwn = impulse.label && this.#senderOf(impulse.label) === this.#owner.origin.text;
      if (isOwn !== true) this.#heard(followed, value, impulse);
    }
    return followed.sourceFor<T>();
  }

  /** Gives a receptor of the neuron the values kept now, in addition to its messages. */
  feed(neuron: Neuron, receptor: Receptor, { ended }: Subscription): void {
    const followed = this.#follow(neuron);
    const taker: Taker = (value, impulse) => feed.take(value, impulse);
    const isKept = (waiting: Waiting): boolean => followed.isKept(taker, waiting);
    const feed = new Feed(followed.neuron, receptor, followed.ledger, isKept);
    followed.add(taker);
    followed.tellAll(taker);
    void ended.then(() => followed.leave(taker));
  }

  #follow(neuron: Neuron): Followed {
    const known = this.#followed.get(neuron.name);
    if (known !== undefined) return known;
    const { name: topic } = neuron;
    const followed = new Followed(
      neuron,
      this.#owner.origin.text,
      this.#owner.ledgerOf(neuron),
      () => {
        subscription?.unsubscribe();
        this.#followed.delete(topic);
        this.#about(topic).act((talk, nowMs) => talk.unfollow(topic, nowMs));
        if (!this.#topics.has(topic)) this.#attend(topic, false);
        followed.end(new ClosedError("the state was closed before it was ready"));
      },
    );
    // First, so that the others send new messages before the kept ones.
    const hear = (value: unknown, impulse: Impulse): void => this.#heard(followed, value, impulse);
    const subscription = !isOnlyTalk(topic)
      ? this.#owner.addReceptor(neuron, new Receptor(neuron, hear, {}))
      : undefined;
    if (subscription !== undefined) {
      followed.inEffect = within(inEffectMsMax, subscription.ready);
    }
    this.#followed.set(topic, followed);
    if (topic === networkTopic) {
      this.#presence?.begin(true);
      // First, because `ready` does not wait for plexuses that are neither there nor known to be
      // coming.
      for (const { talk } of this.#lines) talk.call?.();
    }
    this.#attend(topic);
    this.#about(topic).act((talk, nowMs) => talk.follow(topic, followed.view, nowMs));
    return followed;
  }

  /** Whether messages of a topic are taken note of here. */
  isFollowing(topic: string): boolean {
    return this.#followed.has(topic);
  }

  /** An ordinary message has arrived. */
  #heard(followed: Followed, value: unknown, { label }: Impulse): void {
    const { name: topic } = followed.neuron;
    const id = label && { sender: this.#senderOf(label), sequence: label.sequence };
    this.#values.act((talk, nowMs) => {
      const isNews = !id || talk.heardMessage(topic, id, nowMs);
      if (isNews) this.#put(followed, value, id);
    });
  }

  /** Nearly all messages come from the sender of the one before. */
  #senderOf(label: Label): PlexusId {
    const { originHigh, originLow } = label;
    const isSame = originLow === this.#last.originLow && originHigh === this.#last.originHigh;
    if (!isSame) this.#last = { originHigh, originLow, text: textOfOrigin(label) };
    return this.#last.text;
  }

  /** A kept value has arrived. */
  #took(followed: Followed, sender: PlexusId, { sequence, payload, fields }: KeptValue): void {
    const { neuron } = followed;
    const label = { ...originOfText(sender), sequence, hops: 0 };
    // A copy, because a reactant may get it later.
    const impulse = Impulse.ofBytes(neuron, payload.slice(), undefined, label);
    let value: unknown;
    try {
      if (fields.length > 0) impulse.mark(notesOf(decodeFields(fields)));
      value = impulse.valueBy(neuron);
    } catch (cause) {
      followed.ledger.unreadable(impulse, cause);
      return;
    }
    if (this.#put(followed, value, { sender, sequence }) !== "taken") return;
    followed.took(value, impulse);
  }

  /** Asks servers for what they have stored, if no sender has sent a value. */
  async #seekStored(followed: Followed): Promise<void> {
    const { neuron } = followed;
    if (!followed.wantsStored || isOnlyTalk(neuron.name)) return;
    const lines = this.#lines.filter((line) => line.takes(neuron.name));
    const answers = lines.flatMap(({ talk }) => talk.stored?.(neuron.name) ?? []);
    if (answers.length === 0) return;
    for (const impulse of await Promise.all(answers)) {
      if (impulse === undefined) continue;
      try {
        followed.tookStored(impulse.valueBy(neuron), impulse);
      } catch (cause) {
        this.#failed(neuron.name, "a stored value cannot be read", cause);
      }
    }
  }

  async #becameReady(followed: Followed, output: ReadyOutput): Promise<void> {
    followed.hasHeardAll = true;
    // All messages from now on should arrive, also from senders that keep nothing.
    await followed.inEffect;
    await this.#seekStored(followed);
    followed.becameReady(output);
  }

  #put(followed: Followed, value: unknown, id: MessageId | undefined): string {
    const { neuron } = followed;
    try {
      const key = neuron.keyOf(value);
      const result =
        this.#about(neuron.name).talk.following(neuron.name)?.put(key, value, id) ?? "old";
      if (result === "full") followed.ledger.dropped("queue-full", 1, fullError(neuron));
      return result;
    } catch (cause) {
      this.#failed(neuron.name, "the key of a kept value cannot be found", cause);
      return "old";
    }
  }

  /** How many kept values of a topic have arrived. */
  keptCount(topic: string): number {
    return this.#followed.get(topic)?.keptCount ?? 0;
  }

  #about(topic: string): Conversation {
    return topic === networkTopic ? this.#network : this.#values;
  }

  // The others.

  /**
   * The plexus has other ganglia, or they take other topics.
   * @param above The way to the plexus around this one, if there is one.
   */
  setJoints(joints: readonly Joint[], above: Talk | undefined): void {
    const lines = joints
      .filter(({ ganglion, talk }) => talk !== undefined || ganglion.external)
      .map(({ ganglion, talk }) => this.#lineTo(ganglion, talk ?? muteTalk));
    if (above !== undefined) lines.push(this.#lineTo(undefined, above));
    this.#setLines(lines);
  }

  /** The same line again, as long as the ganglion is there. */
  #lineTo(ganglion: Ganglion | undefined, talk: Talk): PlexusLine {
    const known = this.#lines.find((line) => line.ganglion === ganglion && line.talk === talk);
    return known ?? new PlexusLine(ganglion, talk);
  }

  #setLines(lines: readonly PlexusLine[]): void {
    const before = this.#lines;
    this.#lines = lines;
    const isBridge = lines.filter(({ talk }) => talk !== muteTalk).length > 1;
    for (const line of lines) {
      line.talk.attend(">", isBridge);
      if (before.includes(line)) continue;
      for (const topic of this.#topics) if (line.takes(topic)) line.talk.attend(topic, true);
    }
    this.peersChanged();
  }

  get #topics(): Set<string> {
    const always = this.#presence === undefined ? [] : [networkTopic];
    return new Set([
      ...always,
      ...this.#spoken,
      ...this.#keeper.shelves.keys(),
      ...this.#followed.keys(),
    ]);
  }

  #attend(topic: string, wanted = true): void {
    for (const line of this.#lines) if (line.takes(topic)) line.talk.attend(topic, wanted);
  }

  /** Remote plexuses have appeared or gone. */
  peersChanged(): void {
    this.#values.lines = this.#lines;
    this.#network.lines = this.#neighbours.linesOn(this.#lines);
    for (const about of [this.#values, this.#network]) {
      about.act((talk, nowMs) => talk.peersChanged(nowMs));
    }
    // A server that could not be asked before may be there.
    for (const followed of this.#followed.values()) void this.#seekStored(followed);
  }

  /**
   * Something was said.
   * @param from The ganglion through which it came; undefined for the plexus around.
   * @param topic What it may be about; undefined for anything.
   */
  heard(
    bytes: Uint8Array,
    from: Ganglion | undefined,
    peer: string | undefined,
    topic?: string,
  ): void {
    const line = this.lineOf(from);
    if (line === undefined) return;
    const message = this.#read(() => decodeKeptMessage(bytes));
    if (message === undefined || (topic !== undefined && message.topic !== topic)) return;
    const takes = (about: string): boolean => line.takes(about) && this.#owner.capable(about);
    if (!isOnlyTalk(message.topic) && !takes(message.topic)) {
      this.#decline(message, { line, peer });
      return;
    }
    if (message.topic === networkTopic && message.kind === "follow") {
      this.#presence?.begin(message.isNew);
      // Before the reply is made, which has to wait for the peers that are asked to join.
      if (message.isNew) for (const each of this.#lines) if (each !== line) each.talk.call?.();
    }
    const about = this.#about(message.topic);
    const nearest = about === this.#network ? this.#neighbours.lineTo(line, peer) : line;
    about.receive({ message: onlyPermitted(message, takes), way: { line: nearest, peer } });
    if (message.kind !== "told" || !message.to.includes(this.#owner.origin.text)) return;
    this.#followed.get(message.topic)?.told(message.from);
  }

  /**
   * The topic is not allowed here. A new follower is told so, because it would wait for an answer.
   */
  #decline(message: KeptMessage, way: LineWay): void {
    if (message.kind !== "follow" || !message.isNew) return;
    void say(way, {
      kind: "here",
      topic: message.topic,
      from: this.#owner.origin.text,
      hops: 0,
      to: [message.from],
      names: [way.line.name],
      others: [],
      isSure: true,
      latest: -1,
      answers: [message.number],
    });
  }

  get isNewSender(): boolean {
    return this.#values.talk.isNewSender(this.#clock.nowMs());
  }

  get isOpening(): boolean {
    return this.#lines.some(({ isOpening }) => isOpening);
  }

  goodbye(): void {
    this.#values.act((talk, nowMs) => talk.goodbye(nowMs));
  }

  /** Tells the others that the values kept here are no longer valid. */
  close(): void {
    this.#isClosed = true;
    this.#presence?.close();
    this.#values.close();
    this.#network.close();
    const why = new ClosedError(`${this.#owner.name} was closed`);
    for (const followed of this.#followed.values()) followed.end(why);
    this.#followed.clear();
  }

  #perform(output: KeptOutput): void {
    switch (output.kind) {
      case "say":
        void say(output.way as LineWay, output.message);
        break;
      case "tell":
        void tell(output.way as LineWay, output.messages);
        break;
      case "took": {
        const followed = this.#followed.get(output.topic);
        if (followed !== undefined) this.#took(followed, output.sender, output.value);
        break;
      }
      case "letter":
        this.#read(() => this.lettered?.(output.sender, output.content));
        break;
      case "ready": {
        const followed = this.#followed.get(output.topic);
        if (followed !== undefined) void this.#becameReady(followed, output);
        break;
      }
      default:
        output satisfies never;
    }
  }

  #failed(topic: string, what: string, cause: unknown): void {
    const incident = failureIncident("reactant-failed", what, cause);
    this.#owner.report({ topic, ganglion: this.#owner.name, ...incident });
  }

  /** Reads a message from another plexus. Malformed ones are dropped, with an incident. */
  #read<T>(read: () => T): T | undefined {
    try {
      return read();
    } catch (cause) {
      if (!(cause instanceof PeerError)) throw cause;
      const message = because("a malformed message from another plexus was dropped", cause);
      const { name: ganglion } = this.#owner;
      this.#owner.report({ kind: "dropped", reason: "malformed", message, ganglion, cause });
      return undefined;
    }
  }
}

function fullError({ name: topic }: Neuron): UsageError {
  return new UsageError(
    `the state of ${topic} is full with ${followedValuesMax} values, or ${sendersMax} senders; let senders ` +
      "withdraw some",
    { details: { topic, followedValuesMax, sendersMax } },
  );
}

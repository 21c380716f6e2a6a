/**
 * Takes the broadcasts about offers only to the requesters and responders of the same request types.
 *
 * All types share the topic of the offers. Each broadcast still takes that topic's subjects, for
 * bridges. Other programs receive a copy on the subject of a type instead.
 */

import type { BroadcastFrames } from "../../ganglion/control/broadcast-frames.ts";
import { decodeKeptMessage, encodeKeptMessage } from "../../protocol/kept/control-codec.ts";
import { answersTopic } from "../../protocol/requests/control-priority.ts";
import type { ControlListener, ControlMedium } from "./control-medium.ts";
import {
  relaySubjectOf,
  type Side,
  subjectOf,
  toSenders,
  toSubscribers,
  typeSubjectOf,
} from "./control-subjects.ts";

/** With more topics on one side, a program exchanges broadcasts with all. */
const topicsMax = 100;

interface OfferSubjectsOwner {
  plexusId(): string | undefined;
  publish(subject: string, frame: Uint8Array): void;
}

/** The subscriptions of this program as a requester, or as a responder. */
class TypeSubscriptions {
  readonly topics = new Set<string>();
  readonly #medium: ControlMedium;
  readonly #side: Side;
  readonly #subscriptions: (() => void)[] = [];
  #listener: ControlListener | undefined;

  constructor(medium: ControlMedium, side: Side) {
    this.#medium = medium;
    this.#side = side;
  }

  get isListening(): boolean {
    return this.#listener !== undefined;
  }

  listen(listener: ControlListener | undefined): void {
    for (const unsubscribe of this.#subscriptions.splice(0)) unsubscribe();
    this.#listener = listener;
    for (const topic of this.topics) this.#subscribe(topic);
  }

  add(topic: string): void {
    this.topics.add(topic);
    this.#subscribe(topic);
  }

  subjectsFor(side: Side): string[] {
    return Array.from(this.topics, (topic) => typeSubjectOf(topic, side));
  }

  #subscribe(topic: string): void {
    if (this.#listener === undefined) return;
    const subject = typeSubjectOf(topic, this.#side);
    this.#subscriptions.push(this.#medium.subscribe(subject, this.#listener));
  }
}

export class OfferSubjects {
  readonly #medium: ControlMedium;
  readonly #frames: BroadcastFrames;
  readonly #owner: OfferSubjectsOwner;
  readonly #asked: TypeSubscriptions;
  readonly #offered: TypeSubscriptions;
  /** For each subject of which this program gets only copies: subscribes to the subject itself. */
  readonly #widenings = new Set<() => void>();
  /** The last `follow` of this plexus, while some responders do not receive it. */
  #follow: Uint8Array | undefined;
  #hasAllTypes = false;

  constructor(medium: ControlMedium, frames: BroadcastFrames, owner: OfferSubjectsOwner) {
    this.#medium = medium;
    this.#frames = frames;
    this.#owner = owner;
    this.#asked = new TypeSubscriptions(medium, "requesters");
    this.#offered = new TypeSubscriptions(medium, "responders");
  }

  /** Like `ControlMedium.subscribe`, for a control subject of the offers. */
  subscribe(subject: string, listener: ControlListener): () => void {
    const { name } = this.#frames;
    if (this.#hasAllTypes || subject === subjectOf(answersTopic, name))
      return this.#medium.subscribe(subject, listener);
    const subscriptions = [this.#medium.subscribe(relaySubjectOf(subject), listener)];
    const widen = (): void => void subscriptions.push(this.#medium.subscribe(subject, listener));
    this.#widenings.add(widen);
    const types = this.#typesOf(subject);
    types?.listen(listener);
    return () => {
      types?.listen(undefined);
      this.#widenings.delete(widen);
      for (const unsubscribe of subscriptions) unsubscribe();
    };
  }

  #typesOf(subject: string): TypeSubscriptions | undefined {
    if (subject === subjectOf(answersTopic, toSenders)) return this.#offered;
    return subject === subjectOf(answersTopic, toSubscribers) ? this.#asked : undefined;
  }

  /** From now on, this program exchanges broadcasts with all requesters and responders. */
  includeAllTypes(): void {
    if (this.#hasAllTypes) return;
    this.#hasAllTypes = true;
    for (const widen of this.#widenings) widen();
    // Further topics are no longer announced, so both sides meet the remaining programs now.
    this.#publishToAll(toSenders, this.#follow);
    this.#publishToAll(toSubscribers, this.#query());
    this.#follow = undefined;
  }

  #publishToAll(to: string, frame: Uint8Array | undefined): void {
    if (frame === undefined) return;
    const subject = subjectOf(answersTopic, to);
    this.#owner.publish(relaySubjectOf(subject), frame);
    this.#owner.publish(subject, frame);
  }

  /** Publishes a message for all on `subject`, and its copies. */
  broadcast(subject: string, message: Uint8Array): void {
    const decoded = decodeKeptMessage(message);
    const frame = this.#frames.frame(message, undefined);
    if (decoded?.kind === "follow") this.#noteFollow(frame, decoded.leaseMs > 0, decoded.keys);
    for (const each of [...this.#copySubjects(decoded?.kind, subject), subject])
      this.#owner.publish(each, frame);
  }

  #noteFollow(frame: Uint8Array, isSubscribed: boolean, topics?: readonly string[]): void {
    this.#follow = undefined;
    if (isSubscribed && topics === undefined) this.includeAllTypes();
    for (const topic of topics ?? []) this.#add(this.#asked, topic);
    if (isSubscribed && !this.#hasAllTypes) this.#follow = frame;
  }

  #copySubjects(kind: string | undefined, subject: string): string[] {
    const isOfTypes = kind === "follow" || kind === "beat" || kind === "query";
    if (this.#hasAllTypes || !isOfTypes) return [relaySubjectOf(subject)];
    if (kind === "follow") return this.#asked.subjectsFor("responders");
    // Replicas must learn of a new member of their queue group; see `Replica.groupChanged`.
    const replicas = kind === "beat" ? this.#offered.subjectsFor("responders") : [];
    return [...this.#offered.subjectsFor("requesters"), ...replicas];
  }

  /** The plexus handles the requests of a topic. */
  respondsTo(topic: string): void {
    const query = this.#add(this.#offered, topic) ? this.#query() : undefined;
    if (query !== undefined) this.#owner.publish(typeSubjectOf(topic, "requesters"), query);
  }

  /** Undefined before the first offer, at which the plexus itself queries the requesters. */
  #query(): Uint8Array | undefined {
    const from = this.#offered.isListening ? this.#owner.plexusId() : undefined;
    if (from === undefined) return undefined;
    const query = encodeKeptMessage({ kind: "query", topic: answersTopic, from, hops: 0 });
    return this.#frames.frame(query, undefined);
  }

  /** Call it before each plain message, which a responder executes unless it knows the sender as a requester. */
  beforeMessage(topic: string): void {
    const follow = this.#follow;
    if (follow !== undefined && this.#add(this.#asked, topic))
      this.#owner.publish(typeSubjectOf(topic, "responders"), follow);
  }

  /** @returns True if the topic is new, and has subjects of its own. */
  #add(types: TypeSubscriptions, topic: string): boolean {
    if (this.#hasAllTypes || types.topics.has(topic)) return false;
    if (types.topics.size < topicsMax) types.add(topic);
    else this.includeAllTypes();
    return !this.#hasAllTypes;
  }
}

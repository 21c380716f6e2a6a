/**
 * Carries control messages over NATS on their own subjects, bypassing streams and queue groups; see
 * `Subjects.controlSubjectOf`. A plexus without permission for these subjects exchanges no control
 * messages, but otherwise works.
 */

import { PeerError, UsageError } from "../../errors.ts";
import { Origin } from "../../impulse-id.ts";
import { callKinds } from "../../protocol/requests/call-kinds.ts";
import { isPattern, type TopicPattern } from "../../topic.ts";
import type { Wait } from "../../waiting/wait.ts";
import type { CallCarrier } from "../call-carrier.ts";
import { BroadcastFrames } from "../control/broadcast-frames.ts";
import type { ServerStore } from "../server-store.ts";
import type { Talk } from "../talk.ts";
import type { ReceivedMessage } from "./headers.ts";
import type { NatsLink, NatsSubscription } from "./link.ts";
import type { Subjects } from "./subjects.ts";

/** After sending this many bytes, the carrier waits for the server to catch up. */
const aheadBytesMax = 1024 * 1024;
/** How many topics with an oversized value are remembered. Beyond that, reports may repeat. */
const reportedMax = 1_000;

/** The suffix of a unicast subject: the name of the target peer. */
const unicastSuffix = /\.[0-9a-f]{16}$/;

/** What the carrier needs from its ganglion. */
export interface NatsControlOwner {
  /** True until there is a connection, or the first attempt has failed. */
  isOpening(): boolean;
  received(message: Uint8Array, peer: string, topic: string): void;
  malformed(topic: string, cause: PeerError): void;
  /** A message is too long for the server. Called once for each topic. */
  tooLong(topic: string, cause: UsageError): void;
  /** Undefined without a stream. */
  readonly store: ServerStore | undefined;
}

export class NatsControlCarrier implements Talk {
  readonly peers = undefined;
  readonly isShared = true;
  readonly isOverheard = false;
  /** Never: messages wait in a backlog, so a slow reactant does not block control messages. */
  readonly isHeld = false;
  /** @internal */
  readonly store: ServerStore | undefined;
  readonly realm?: string;
  calls: CallCarrier | undefined;
  readonly #frames = new BroadcastFrames(new Origin().text);
  readonly #headByteCount = this.#frames.frame(new Uint8Array(0), undefined).length;
  readonly #link: NatsLink;
  readonly #subjects: Subjects;
  readonly #owner: NatsControlOwner;
  /** For each target, the subscriptions to its broadcast and unicast control subjects. */
  readonly #subscriptions = new Map<TopicPattern, readonly NatsSubscription[]>();
  /** The subjects that the server has denied on this connection. */
  readonly #refused = new Set<string>();
  /** The topics with a message that was too long. */
  readonly #reported = new Set<string>();
  /** The topics whose replies arrive here. They stay subscribed. */
  readonly #pinned = new Set<string>();
  #aheadBytes = 0;

  constructor(link: NatsLink, subjects: Subjects, owner: NatsControlOwner) {
    this.#link = link;
    this.#subjects = subjects;
    this.#owner = owner;
    this.store = owner.store;
    if (subjects.prefix !== undefined) this.realm = `prefix ${subjects.prefix}`;
  }

  get name(): string {
    return this.#frames.name;
  }

  get isOpening(): boolean {
    return this.#owner.isOpening();
  }

  get isDisconnected(): boolean {
    return !this.#link.isConnected;
  }

  messageBytesMax(): number {
    return this.#link.messageBytesMax - this.#headByteCount;
  }

  attend(target: TopicPattern, wanted: boolean): void {
    const known = this.#subscriptions.get(target);
    if (wanted === (known !== undefined) || (!wanted && this.#pinned.has(target))) return;
    if (known !== undefined) {
      this.#subscriptions.delete(target);
      for (const subscription of known) void this.#link.unsubscribe(subscription);
      return;
    }
    const subject = this.#subjects.controlSubjectOf(target);
    // A pattern matches both subjects. Unicasts have their own subject: otherwise each of a hundred
    // nodes that start together would receive the snapshots for all the others.
    const subjects = isPattern(target) ? [subject] : [subject, `${subject}.${this.name}`];
    const subscriptions = subjects.map((each) => this.#subscriptionTo(each, target));
    this.#subscriptions.set(target, subscriptions);
    for (const subscription of subscriptions) this.#link.subscribe(subscription);
  }

  expect(topic: string): void {
    this.attend(topic, true);
  }

  /** Subscribes to the control messages of a topic until `leave`. */
  pin(topic: string): void {
    this.#pinned.add(topic);
    this.attend(topic, true);
  }

  #subscriptionTo(subject: string, target: TopicPattern): NatsSubscription {
    return {
      subject,
      queue: undefined,
      callback: (error, message) => {
        if (error === null) this.#receive(target, message);
      },
    };
  }

  /** Ends all subscriptions, because the plexus has detached. */
  leave(): void {
    this.#pinned.clear();
    for (const target of [...this.#subscriptions.keys()]) this.attend(target, false);
  }

  say(topic: string, message: Uint8Array, peer: string | undefined): Wait {
    const broadcastSubject = this.#subjects.controlSubjectOf(topic);
    const subject = peer === undefined ? broadcastSubject : `${broadcastSubject}.${peer}`;
    if (!this.#link.isConnected || this.#link.isClosing || this.#refused.has(broadcastSubject)) {
      return undefined;
    }
    const frame = this.#frames.frame(message, peer);
    const bytesMax = this.#link.messageBytesMax;
    if (frame.length > bytesMax) {
      this.#tooLong(topic, frame.length, bytesMax);
      return undefined;
    }
    this.#link.publishUncounted(subject, frame, {});
    this.#aheadBytes += frame.length;
    if (this.#aheadBytes < aheadBytesMax) return undefined;
    this.#aheadBytes = 0;
    // If the connection breaks, the peers request what was lost.
    return this.#link.flushed().catch(() => {});
  }

  /** The next connection may permit more. */
  disconnected(): void {
    this.#refused.clear();
  }

  /** Records that the server does not permit publishing to the subject. */
  refused(subject: string): void {
    this.#refused.add(subject.replace(unicastSuffix, ""));
  }

  #receive(target: TopicPattern, { subject, data }: ReceivedMessage): void {
    let topic = isPattern(target) ? this.#subjects.topicOfControl(subject) : target;
    try {
      const frame = this.#frames.read(data);
      if (frame?.isUnicast === true && isPattern(target)) topic = topic.replace(unicastSuffix, "");
      // The server sends a copy per subscription; use the one from the topic's own subscription.
      if (isPattern(target) && this.#subscriptions.has(topic)) return;
      // Ignore requests: they must use their type's subject, where the server checks permissions.
      if (frame === undefined || frame.message[0] === callKinds.request) return;
      this.#owner.received(frame.message, frame.from, topic);
    } catch (cause) {
      if (!(cause instanceof PeerError)) throw cause;
      this.#owner.malformed(topic, cause);
    }
  }

  #tooLong(topic: string, byteCount: number, bytesMax: number): void {
    if (this.#reported.has(topic)) return;
    if (this.#reported.size === reportedMax) this.#reported.clear();
    this.#reported.add(topic);
    const cause = new UsageError(
      `late subscribers do not get a kept value of ${topic}: with its metadata, it has ` +
        `${byteCount} bytes, and the NATS server takes ${bytesMax} at most; raise max_payload there, or ` +
        "keep shorter values",
      { details: { topic, byteCount, bytesMax } },
    );
    this.#owner.tooLong(topic, cause);
  }
}

/**
 * Carries control messages through a broker (NATS or MQTT), on the subjects of `control-subjects.ts`.
 * They bypass streams and queue groups. A plexus without permission for those subjects exchanges no
 * control messages, but otherwise works.
 *
 * A new sender contacts only its subscribers. A responder's start and a first
 * request cost about 12 deliveries for each replica, and 8 more, in a fleet of any size.
 *
 * Hidden subscribers, and users without the subject of the descriptions, miss the notice of a
 * bridge that has just connected. They reach it with their next renewal, within 10 s.
 */

import type { CallCarrier } from "../../core/call-carrier.ts";
import type { Impulse } from "../../core/impulse.ts";
import { Origin } from "../../core/impulse-id.ts";
import type { Incident } from "../../core/incident.ts";
import type { ServerStore } from "../../core/server-store.ts";
import type { Talk } from "../../core/talk.ts";
import { isPattern, type TopicPattern } from "../../core/topic.ts";
import { BroadcastFrames } from "../../ganglion/control/broadcast-frames.ts";
import { afterMicrotasks } from "../../io/after-microtasks.ts";
import { background, type ClockTimer } from "../../io/clock.ts";
import { isHistoryReply } from "../../protocol/history/direction.ts";
import {
  decodeKeptMessage,
  encodeKeptMessage,
  isBridgeNotice,
  isFollow,
  isFromSender,
  isQuery,
  isSnapshot,
} from "../../protocol/kept/control-codec.ts";
import { networkTopic } from "../../protocol/kept/network-topic.ts";
import { leaseMs } from "../../protocol/kept/peer-table.ts";
import { callKinds, isResponderFrame } from "../../protocol/requests/call-kinds.ts";
import { answersTopic } from "../../protocol/requests/control-priority.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { PeerError, TransportError, UsageError } from "../../util/errors.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import { BridgedSubjects } from "./bridged-subjects.ts";
import type { ControlMedium } from "./control-medium.ts";
import {
  isCopySubject,
  isOwnTopic,
  permissionFor,
  subjectOf,
  topicOfPermission,
  topicOfSubject,
  toSenders,
  toSubscribers,
  valuesSubjectOf,
} from "./control-subjects.ts";
import { OfferSubjects } from "./offer-subjects.ts";

/** After sending this many bytes, the carrier waits for the server to catch up. */
const aheadBytesMax = 1024 * 1024;
/** How many reported problems are remembered. Beyond that, reports may repeat. */
const reportedMax = 1_000;
/** The limit of each table by topic. The oldest entry goes first. */
const topicsMax = 16_384;

/** A `former` subscriber still takes the batches of heartbeats that travel under the topic. */
type Role = "sender" | "subscriber" | "former" | "requester" | "bridge";

interface Attended {
  readonly roles: Set<Role>;
  /** By subject, the function that unsubscribes. */
  readonly subscriptions: Map<string, () => void>;
  formerTimer?: Pick<ClockTimer, "cancel">;
  /** Pending while the server may still refuse the first message of this sender. */
  firstVerdict?: Wait;
}

/** What the carrier needs from its ganglion. */
export interface ControlOwner {
  /** True until there is a connection, or the first attempt has failed. */
  isOpening(): boolean;
  isLoading?(): boolean;
  plexusId(): string | undefined;
  received(message: Uint8Array, peer: string, topic: string): void;
  malformed(topic: string, cause: PeerError): void;
  /** A message is too long for the server. Called once for each topic. */
  tooLong(topic: string, cause: UsageError): void;
  report(incident: Incident): void;
  /** Resolves when the server has taken or refused all messages that were offered before. */
  sent(): Promise<void>;
  /** See `LocalSender.publishDenied`. */
  publishDenied(topic: string, what: "message" | "values"): void;
  /** The server has refused a bridge's subscription to all control subjects. */
  patternRefused(): void;
  readonly hasLogin: boolean;
  /** Undefined without a stream. */
  readonly store: ServerStore | undefined;
}

export class BrokeredControl implements Talk {
  readonly peers = undefined;
  readonly isShared = true;
  readonly isOverheard = false;
  /** @internal */
  readonly isDirected = true;
  /** Never: messages wait in a backlog, so a slow reactant does not block control messages. */
  readonly isHeld = false;
  /** @internal */
  readonly store: ServerStore | undefined;
  readonly realm?: string;
  /** @internal True if this client has a login, or the server has ever denied it something. */
  mayRestrictReaders: boolean;
  calls: CallCarrier | undefined;
  watchPeers: Talk["watchPeers"];
  /** @internal If true, a bridge subscribes only to the control subjects of the topics that cross it. */
  bridgesSparingly = false;
  /** @internal */
  readonly bridged: BridgedSubjects;
  /** @internal True if the server has refused the subjects on which programs describe themselves. */
  lacksDescriptions = false;
  readonly #frames = new BroadcastFrames(new Origin().text);
  readonly #headByteCount = this.#frames.frame(new Uint8Array(0), undefined).length;
  readonly #link: ControlMedium;
  readonly #owner: ControlOwner;
  readonly #attended = new Map<TopicPattern, Attended>();
  /** The permissions to publish that the server has denied on this connection. */
  readonly #denied = new Set<string>();
  /** The topics whose last message the server has refused. A new connection does not change that. */
  readonly #refusedTopics = new Map<string, { isChecking?: boolean }>();
  /** The topics of which the server has taken a message on this connection. */
  readonly #permittedTopics = new Set<string>();
  readonly #offers: OfferSubjects;
  readonly #reported = new Set<string>();
  /** The topic of the plexus's descriptions; undefined if the plexus is hidden. */
  #expected: string | undefined;
  #aheadBytes = 0;
  /** The round trip that the topics of this event-loop tick share. */
  #nextRoundTrip: Wait;
  /** The same for their messages, which may still be queued. */
  #nextSent: Wait;

  constructor(link: ControlMedium, owner: ControlOwner) {
    this.#link = link;
    this.#owner = owner;
    this.store = owner.store;
    this.mayRestrictReaders = owner.hasLogin;
    if (link.prefix !== undefined) this.realm = `prefix ${link.prefix}`;
    this.bridged = new BridgedSubjects(link, (subject, frame) =>
      this.#receive(">", subject, frame),
    );
    this.#offers = new OfferSubjects(link, this.#frames, {
      plexusId: () => owner.plexusId(),
      publish: (subject, frame) => {
        if (link.isOpen) void this.#publishFrame(answersTopic, subject, frame);
      },
    });
  }

  get name(): string {
    return this.#frames.name;
  }

  get isOpening(): boolean {
    return this.#owner.isOpening();
  }

  /** @internal */
  get isLoading(): boolean {
    return this.#owner.isLoading?.() === true;
  }

  get isDisconnected(): boolean {
    return !this.#link.isConnected;
  }

  messageBytesMax(): number {
    return this.#link.messageBytesMax - this.#headByteCount;
  }

  /** The router uses this for a bridge's pattern, and `attendAs` for topics. */
  attend(target: TopicPattern, wanted: boolean): void {
    const wasBridge = this.#attended.has(">");
    if (wanted && isPattern(target)) this.#offers.includeAllTypes();
    this.#setRole(target, isPattern(target) ? "bridge" : "sender", wanted);
    if (!this.#attended.has(">")) this.bridged.unsubscribe();
    else if (this.bridgesSparingly) this.bridged.subscribe();
    if (!wasBridge) this.#announceBridge();
  }

  /** @internal */
  attendAs(topic: string, role: "sender" | "subscriber", wanted: boolean): void {
    const attended = this.#attended.get(topic);
    if (!wanted && role === "subscriber" && attended?.roles.has(role) === true) {
      // A sender that misses the end of the subscription continues until its lease expires.
      this.#setRole(topic, "former", true);
      attended.formerTimer?.cancel();
      attended.formerTimer = background.startTimer(leaseMs, () =>
        this.#setRole(topic, "former", false),
      );
    }
    this.#setRole(topic, role, wanted);
  }

  expect(topic: string): void {
    this.#setRole(topic, "sender", true);
    if (this.#expected === topic) return;
    this.#expected = topic;
    this.#queryObservers();
  }

  connected(): void {
    this.#queryObservers();
    this.#announceBridge();
  }

  /** Without this notice, a restarted bridge would pass no heartbeats until the next renewals. */
  #announceBridge(): void {
    const [topic, from] = [networkTopic, this.#owner.plexusId()];
    if (from === undefined || !this.#attended.has(">")) return;
    void this.say(topic, encodeKeptMessage({ kind: "bridged", topic, from, hops: 0 }), undefined);
  }

  /**
   * Asks the observers to subscribe here, also if the plexus has not loaded its control code. They
   * would otherwise have to renew their subscriptions at all programs.
   */
  #queryObservers(): void {
    if (this.#expected !== undefined) this.#query(this.#expected);
  }

  #query(topic: string): void {
    const from = this.#owner.plexusId();
    if (from === undefined) return;
    void this.say(topic, encodeKeptMessage({ kind: "query", topic, from, hops: 0 }), undefined);
  }

  /** Subscribes to the replies of a topic until `leave`. */
  pin(topic: string): void {
    this.#setRole(topic, "requester", true);
  }

  /** Receives the subscriptions of a topic's requesters from now on. */
  respondsTo(topic: string): void {
    this.#offers.respondsTo(topic);
  }

  /** Ends all subscriptions, because the plexus has detached. */
  leave(): void {
    this.#expected = undefined;
    this.bridged.unsubscribe();
    for (const [target, { roles, formerTimer }] of this.#attended) {
      formerTimer?.cancel();
      for (const role of [...roles]) this.#setRole(target, role, false);
    }
  }

  #setRole(target: TopicPattern, role: Role, wanted: boolean): void {
    const known = this.#attended.get(target);
    if (wanted === (known?.roles.has(role) === true)) return;
    const attended: Attended = known ?? { roles: new Set(), subscriptions: new Map() };
    const { roles, subscriptions } = attended;
    if (wanted) roles.add(role);
    else roles.delete(role);
    if (roles.size > 0) this.#attended.set(target, attended);
    else this.#attended.delete(target);
    const subjects = new Set([...roles].flatMap((each) => this.#subjectsOf(target, each)));
    for (const [subject, unsubscribe] of subscriptions) {
      if (!subjects.has(subject) && subscriptions.delete(subject)) unsubscribe();
    }
    const medium = target === answersTopic ? this.#offers : this.#link;
    for (const subject of subjects) {
      if (subscriptions.has(subject)) continue;
      const unsubscribe = medium.subscribe(subject, {
        toleratesDuplicates: true,
        receive: (arrivedOn, frame) => this.#receive(target, arrivedOn, frame),
        denied: (cause) => this.#subscriptionDenied(target, subject, cause),
      });
      subscriptions.set(subject, unsubscribe);
    }
  }

  #subscriptionDenied(target: TopicPattern, subject: string, cause: unknown): void {
    if (target === networkTopic) this.lacksDescriptions = true;
    if (isPattern(target)) {
      if (this.#attended.has(target)) this.bridged.subscribe();
      this.#announceBridge();
      this.#owner.patternRefused();
      return;
    }
    // Nothing needs a type's common subject.
    if (subject !== target || isOwnTopic(target))
      this.#reportDenied("subscribe", permissionFor(subject), cause);
  }

  /**
   * Unicasts have their own subject: otherwise each of a hundred programs that start together would
   * receive the snapshots for all the others.
   */
  #subjectsOf(target: TopicPattern, role: Role): string[] {
    if (role === "bridge") return this.bridgesSparingly ? [] : [target];
    const inbox = subjectOf(target, this.name);
    if (role === "sender") return [target, inbox, subjectOf(target, toSenders)];
    const values = valuesSubjectOf(target, this.name);
    if (role === "former") return [values];
    if (role === "requester") return [inbox, values];
    const broadcasts = valuesSubjectOf(target, toSubscribers);
    return isOwnTopic(target) ? [target, inbox, broadcasts] : [inbox, values, broadcasts];
  }

  say(topic: string, message: Uint8Array, peer: string | undefined): Wait {
    if (!this.#link.isOpen) return undefined;
    if (this.#refusedTopics.has(topic) && isOfPublisher(message)) return undefined;
    const verdict = isSnapshot(message) ? this.#attended.get(topic)?.firstVerdict : undefined;
    if (verdict !== undefined) return verdict.then(() => this.say(topic, message, peer));
    if (peer === undefined) this.#holdSnapshots(topic, message);
    if (this.#attended.has(">") && !isOwnTopic(topic)) this.#noteBridged(topic, message);
    return this.#publish(topic, subjectFor(topic, message, peer), message, peer);
  }

  #noteBridged(topic: string, message: Uint8Array): void {
    if (isFollow(message)) this.bridged.reads(topic);
    else if (isFromSender(message)) this.#bridgeSends(topic);
  }

  /** A bridge without the wildcard has missed the subscriptions to a topic that it did not send. */
  #bridgeSends(topic: string): void {
    if (this.bridged.sends(topic)) this.#query(topic);
  }

  /** A subscriber's reply to the query can overtake the server's refusal of the first message. */
  #holdSnapshots(topic: string, broadcast: Uint8Array): void {
    const attended = isOwnTopic(topic) ? undefined : this.#attended.get(topic);
    if (attended === undefined || !isFromSender(broadcast)) return;
    const beat = decodeKeptMessage(broadcast);
    if (beat?.kind !== "beat" || beat.hops > 0 || !beat.seeks) return;
    this.#nextRoundTrip ??= this.#roundTrip();
    attended.firstVerdict = this.#nextRoundTrip.then(() => (attended.firstVerdict = undefined));
  }

  async #roundTrip(): Promise<void> {
    await afterMicrotasks();
    this.#nextRoundTrip = undefined;
    await this.#link.flushed().catch(() => {});
    // The client libraries report a refusal in a later microtask.
    await afterMicrotasks();
  }

  #publish(topic: string, subject: string, message: Uint8Array, peer?: string): Wait {
    if (topic !== answersTopic || peer !== undefined)
      return this.#publishFrame(topic, subject, this.#frames.frame(message, peer));
    this.#offers.broadcast(subject, message);
    return undefined;
  }

  #publishFrame(topic: string, subject: string, frame: Uint8Array): Wait {
    if (this.#denied.size > 0 && this.#denied.has(permissionFor(subject))) return undefined;
    const bytesMax = this.#link.messageBytesMax;
    if (frame.length > bytesMax) {
      this.#tooLong(topic, frame.length, bytesMax);
      return undefined;
    }
    this.#link.publish(subject, frame);
    this.#aheadBytes += frame.length;
    if (this.#aheadBytes < aheadBytesMax) return undefined;
    this.#aheadBytes = 0;
    // If the connection breaks, the peers request what was lost.
    return this.#link.flushed().catch(() => {});
  }

  /** The next connection may permit more. */
  disconnected(): void {
    this.#denied.clear();
    this.#permittedTopics.clear();
    this.#reported.clear();
    this.lacksDescriptions = false;
    if (!this.bridgesSparingly) this.bridged.unsubscribe();
  }

  /** Records that the server does not permit publishing to a control subject. */
  denied(subject: string, cause: unknown): void {
    const permission = permissionFor(subject);
    evictOldest(this.#denied.add(permission), topicsMax);
    this.#reportDenied("publish", permission, cause);
    const topic = topicOfPermission(permission);
    if (!isOwnTopic(topic) && permission === valuesSubjectOf(topic, "*"))
      this.#owner.publishDenied(topic, "values");
  }

  #reportDenied(action: "publish" | "subscribe", permission: string, cause: unknown): void {
    this.mayRestrictReaders = true;
    const topic = topicOfPermission(permission);
    // A user may be meant to stay unlisted, or to ask only other services.
    if (isOwnTopic(topic) || !this.#isFirstReport(`${action} ${topic}`)) return;
    const { names, nameOf } = this.#link;
    const message =
      `${names.server} does not let this client ${action} to ${nameOf(permission)}, so no heartbeats, ` +
      `snapshots or replies of ${topic} get through; see docs/permissions.md for what its login needs`;
    this.#owner.report({
      kind: "connection-failed",
      code: "broker-refused",
      topic,
      message,
      cause,
    });
  }

  /** The server has refused a message, so heartbeats and snapshots must not carry its value past it. */
  messageRefused(topic: string): void {
    this.mayRestrictReaders = true;
    this.#permittedTopics.delete(topic);
    evictOldest(this.#refusedTopics.set(topic, {}), topicsMax);
    this.#owner.publishDenied(topic, "message");
  }

  /**
   * Call it for each message. If the server has refused an earlier one, and takes this one, the
   * permissions have changed.
   */
  messageOffered(topic: string, impulse: Impulse): void {
    if (impulse.call === undefined) this.#offers.beforeMessage(topic);
    if (this.#attended.has(">")) this.#bridgeSends(topic);
    const refusal = this.#refusedTopics.size === 0 ? undefined : this.#refusedTopics.get(topic);
    if (refusal === undefined || refusal.isChecking) return;
    refusal.isChecking = true;
    const accepted = (): void => {
      if (this.#refusedTopics.get(topic) === refusal) this.#refusedTopics.delete(topic);
    };
    Promise.resolve()
      .then(() => this.#owner.sent())
      .then(accepted, () => (refusal.isChecking = false));
  }

  /** @internal */
  verdictOn(topic: string, isWithdrawal = false): Wait {
    // A withdrawal is a control message, which has its own permission.
    const isInDoubt =
      this.mayRestrictReaders && (isWithdrawal || !this.#permittedTopics.has(topic));
    if (!isInDoubt || !this.#link.isConnected) return undefined;
    this.#nextSent ??= this.#sent();
    return this.#nextSent.then(() => {
      if (!(isWithdrawal ? this.refuses(topic) : this.#refusedTopics.has(topic))) {
        if (this.#link.isConnected && !isWithdrawal)
          evictOldest(this.#permittedTopics.add(topic), topicsMax);
        return;
      }
      const { server } = this.#link.names;
      const what = isWithdrawal ? "withdrawals" : "messages";
      throw new TransportError(
        `${server} denies ${what} of ${topic}; see docs/permissions.md for what the login needs`,
        { details: { topic } },
      );
    });
  }

  async #sent(): Promise<void> {
    await afterMicrotasks();
    this.#nextSent = undefined;
    // The transport reports a broken connection, and a refusal in a later microtask.
    await this.#owner.sent().catch(() => {});
    await afterMicrotasks();
  }

  /** @internal */
  refuses(topic: string): boolean {
    if (this.#refusedTopics.has(topic)) return true;
    return this.#denied.has(valuesSubjectOf(topic, "*"));
  }

  #receive(target: TopicPattern, subject: string, data: Uint8Array): void {
    let topic = isPattern(target) ? subject : target;
    try {
      const frame = this.#frames.read(data);
      // Ignore requests: they must use their type's topic, where the server checks permissions.
      if (frame === undefined || frame.message[0] === callKinds.request) return;
      const { message, from } = frame;
      if (isPattern(target)) {
        if (isCopySubject(subject)) return;
        topic = topicOfSubject(subject, frame.isUnicast);
        // The server sends a copy per subscription; use the one from the topic's own subscription.
        if (this.#attended.get(topic)?.subscriptions.has(subject) === true) return;
      }
      if (this.#accepts(topic, subject, message)) this.#owner.received(message, from, topic);
    } catch (cause) {
      if (!(cause instanceof PeerError)) throw cause;
      this.#owner.malformed(topic, cause);
    }
  }

  #accepts(topic: string, subject: string, message: Uint8Array): boolean {
    // Other programs need not load their control code for it.
    if (isBridgeNotice(message))
      return [...this.#attended.values()].some(
        ({ roles }) => roles.has("subscriber") || roles.has("bridge"),
      );
    const isOfState = isFollow(message) || changesState(message);
    if (!isOfState) return true;
    if (!isOwnTopic(topic)) {
      const isRight = isFollow(message)
        ? subject !== topic
        : subject.startsWith(valuesSubjectOf(topic, ""));
      if (!isRight) this.#reportUnprotected(topic);
      return isRight;
    }
    // Other subscribers would all reply, and remember each other.
    const isServed = this.#attended.has(">") || this.#attended.get(topic)?.roles.has("sender");
    return !isFollow(message) || isServed === true;
  }

  #reportUnprotected(topic: string): void {
    if (!this.#isFirstReport(`unprotected ${topic}`)) return;
    const message =
      `a program on ${this.#link.names.server} uses subjects of ${topic} on which a reader may publish, so it ` +
      "exchanges no heartbeats, snapshots or replies with this one; upgrade it, or give plexo 0.10 the option protectedState";
    this.#owner.report({ kind: "peer-refused", code: "old-version", topic, message });
  }

  #isFirstReport(what: string): boolean {
    if (this.#reported.has(what)) return false;
    if (this.#reported.size === reportedMax) this.#reported.clear();
    this.#reported.add(what);
    return true;
  }

  #tooLong(topic: string, byteCount: number, bytesMax: number): void {
    if (!this.#isFirstReport(`long ${topic}`)) return;
    const { limit } = this.#link.names;
    const cause = new UsageError(
      `late subscribers do not get a kept value of ${topic}: with its metadata, it has ` +
        `${byteCount} bytes, and the limit is ${bytesMax}; raise ${limit}, or ` +
        "keep shorter values",
      { details: { topic, byteCount, bytesMax } },
    );
    this.#owner.tooLong(topic, cause);
  }
}

function subjectFor(topic: string, message: Uint8Array, peer: string | undefined): string {
  // `welcome` takes the way of the replies, so that no request runs whose reply would be denied.
  if (!isOwnTopic(topic) && (isOfPublisher(message) || isResponderFrame(message)))
    return valuesSubjectOf(topic, peer ?? toSubscribers);
  if (peer !== undefined) return subjectOf(topic, peer);
  if (isQuery(message)) return valuesSubjectOf(topic, toSubscribers);
  return isFollow(message) ? subjectOf(topic, toSenders) : topic;
}

/** Whether a control message needs the permission to publish its topic. */
function isOfPublisher(message: Uint8Array): boolean {
  return isFromSender(message) || isHistoryReply(message);
}

/** A reply counts too, because the states of its type take its value. */
function changesState(message: Uint8Array): boolean {
  return isOfPublisher(message) || message[0] === callKinds.reply;
}
